// expect: the struct must convert the old state
//
// The stored states would have no way into the new struct.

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
  using messages = understudy::commands<add>;
};

const auto* types = &understudy::detail::outline_of_kind<cart>;
