// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Visits the requests of a state machine, or of a kind of named actors.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/machine.hpp>

#include <cstddef>
#include <string>

namespace understudy::testing::releases {

struct request_place {
  std::string list;   ///< `command`, `message` or `query`
  std::size_t number; ///< in that list, from 1

  /// Returns a text such as `query 2`.
  [[nodiscard]] std::string text() const { return formatted("{} {}", list, number); }
};

/// Calls `visit(R{}, place)` for each command or message of `T`, and then for each query.
/// Skips the retired messages.
template <class T, class Visit> void for_each_request(Visit visit) {
  const auto visit_all = [&]<template <class...> class List, class... Rs>(
                             List<Rs...>, [[maybe_unused]] request_place at) {
    ((++at.number, understudy::detail::is_retired<Rs> ? void() : visit(Rs{}, at)), ...);
  };
  if constexpr (state_machine<T>)
    visit_all(typename T::commands{}, {"command", 0});
  else
    visit_all(typename T::messages{}, {"message", 0});
  visit_all(typename understudy::detail::queries_of<T>::type{}, {"query", 0});
}

} // namespace understudy::testing::releases
