// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Times the commands and the refusals of one state machine, without a node.

#include <understudy/core/cow_map.hpp>
#include <understudy/detail/base/machine/typed_machine.hpp>

#include "feature_table.hpp"

#include <cstddef>
#include <map>
#include <print>
#include <string_view>
#include <tuple>

namespace benchmarks {

struct booking {
  using reply = int;
  std::size_t account = 0;
  bool fails = false;
};

template <class Map, bool RefusesFirst> struct bookings {
  using commands = understudy::commands<booking>;
  static constexpr bool refuses_first = RefusesFirst;

  int apply(const booking& what) {
    if (what.fails)
      understudy::refuse("the account is closed");
    return ++accounts[what.account];
  }

  Map accounts;
};

/// A refusal follows 100 commands.
template <class Machine> void print_refusal_row(std::string_view name, std::size_t keys) {
  constexpr std::size_t commands = 1'000'000;
  constexpr std::size_t refusals = 100;
  const auto port = understudy::make_port<Machine>()->copy_in(1, understudy::protocol_newest);
  const auto book = [&](std::size_t count, bool fails) {
    return time_of([&] {
      for (std::size_t i = 0; i < count; ++i)
        std::ignore = port->apply(
            understudy::encode_command<Machine>(booking{i * 7'919 % keys, fails}), {}, nullptr);
    });
  };
  book(keys, false);
  const auto command = book(commands, false) / commands;
  book(1, true);
  item_cost refused{0};
  for (std::size_t i = 0; i < refusals; ++i) {
    book(100, false);
    refused += book(1, true);
  }
  std::println("{:<28}{:>9}{:>12.2f}{:>12.1f}", name, keys, command.count(),
               refused.count() / refusals);
}

inline void print_refusal_table() {
  using plain = std::map<std::size_t, int>;
  std::println("{:<28}{:>9}{:>12}{:>12}", "state", "keys", "command µs", "refusal µs");
  for (const std::size_t keys : {1'000UZ, 100'000UZ}) {
    print_refusal_row<bookings<plain, false>>("std::map", keys);
    print_refusal_row<bookings<understudy::cow_map<std::size_t, int>, false>>("cow_map", keys);
    print_refusal_row<bookings<plain, true>>("std::map, refuses_first", keys);
  }
}

} // namespace benchmarks
