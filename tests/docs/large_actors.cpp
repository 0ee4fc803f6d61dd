// SPDX-License-Identifier: BSL-1.0
// The code of docs/developing/large-actors.md.

#include <understudy/actors.hpp>

#include <string>
#include <string_view>

namespace large_actors_page {

struct event {
  static constexpr std::string_view kind_name = "event";
  struct hold {
    int seat = 0;
    std::string buyer;
  };
  using messages = understudy::commands<hold>;

  void handle(const hold& what) {
    if (!buyers.try_emplace(what.seat, what.buyer).second)
      understudy::refuse("the seat is taken");
  }

  struct is_free {
    int seat = 0;
  };
  using queries = understudy::queries<is_free>;
  [[nodiscard]] bool query(is_free what) const { return !buyers.contains(what.seat); }

  understudy::entry_map<int, std::string> buyers;
};

understudy::structures::hosted_kind events() {
  return understudy::structures::kind<event>();
}

} // namespace large_actors_page
