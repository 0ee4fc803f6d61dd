// expect: a query of a kind depends only on the state
//
// A waiting caller would miss a reply that changes with the time.

#include <understudy/structures/mailboxes/kind.hpp>

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct is_old {
    using reply = bool;
  };
  using messages = understudy::commands<>;
  using queries = understudy::queries<is_old>;
  bool query(is_old, understudy::read_at at) const { return at.index.value > 100; }
};

const auto answer = understudy::detail::open_state<cart>;
