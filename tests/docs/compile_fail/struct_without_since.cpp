// expect: a struct with `previous` needs a new version
//
// No switch would tell the hosts when to convert.

#include <understudy/structures/mailboxes/kind.hpp>

struct add {};
struct clear {};

struct first {
  static constexpr std::string_view kind_name = "cart";
  using messages = understudy::commands<add>;
};

struct cart {
  static constexpr std::string_view kind_name = "cart";
  using previous = first;
  static cart from(const previous&) { return {}; }
  using messages = understudy::commands<add>;
};

const auto* types = &understudy::detail::outline_of_kind<cart>;
