// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Waits for the members to report that they have executed an entry of the log.

#include "data_client.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <string>
#include <thread>
#include <vector>

namespace nodectl {

[[nodiscard]] inline std::uint64_t number_in(const json_tree& value) {
  return std::strtoull(value.text.c_str(), nullptr, 10);
}

[[nodiscard]] inline std::string member_name(const json_tree& member) {
  return member["name"].text.empty() ? member["id"].text : member["name"].text;
}

/// Returns the members in the status once each is done or unreachable, or the timeout after
/// `begun`.
[[nodiscard]] inline std::vector<json_tree>
await_reports(const options& told, data_client& service,
              const std::function<bool(const json_tree&)>& is_done,
              std::chrono::steady_clock::time_point begun = std::chrono::steady_clock::now()) {
  using clock = std::chrono::steady_clock;
  constexpr std::chrono::seconds silence_max{3};
  const auto called = clock::now();
  const auto is_awaited = [&](const json_tree& one) {
    return !is_done(one) && clock::now() - begun < as_duration(told.timeout)
           && (one["replies"].text == "true" || clock::now() - called < silence_max);
  };
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds{100}))
    if (auto members = service.fetch(plain_request("status"))["members"].items;
        std::ranges::none_of(members, is_awaited))
      return members;
}

} // namespace nodectl
