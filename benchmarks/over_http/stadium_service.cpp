// SPDX-License-Identifier: BSL-1.0
//
// A service with the seats of an event in one actor, which the script `stadium` loads.

#include <understudy/actors.hpp>

#include <string>
#include <string_view>

struct event {
  static constexpr std::string_view kind_name = "event";

  struct open {
    int first = 0;
    int count = 0;
  };
  /// Takes the seat over from any other buyer, so the load never ends.
  struct hold {
    int seat = 0;
    std::string buyer;
  };
  using messages = understudy::commands<open, hold>;
  struct buyer {
    int seat = 0;
  };
  using queries = understudy::queries<buyer>;

  static understudy::structures::kind_options hosting() { return {.runs_ahead = true}; }

  void handle(open what) {
    for (int seat = what.first; seat < what.first + what.count; ++seat)
      seats[seat] = "nobody";
  }

  void handle(const hold& what) {
    auto& held_by = seats.at(what.seat);
    if (held_by == what.buyer)
      understudy::refuse("the buyer already has this seat");
    held_by = what.buyer;
  }

  [[nodiscard]] std::string query(buyer what) const { return seats.at(what.seat); }

  understudy::entry_map<int, std::string> seats;
};

int main(int argc, char** argv) {
  return understudy::run_actors<event>(argc, argv,
                                       {.offers = {"event/open", "event/hold", "event/buyer"}});
}
