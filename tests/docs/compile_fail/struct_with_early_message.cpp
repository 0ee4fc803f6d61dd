// expect: each further message needs at least the `since` of the new struct
//
// The previous struct would get a message that it has no handler for.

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
  static constexpr std::uint32_t since = 2;
  static cart from(const previous&) { return {}; }
  using messages = understudy::commands<add, clear>;
};

const auto* types = &understudy::detail::outline_of_kind<cart>;
