// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the nodes whose history reaches furthest back.

#include "admin_client.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace nodectl {

inline constexpr std::uint64_t unknown_entry = UINT64_MAX;

/// Returns the addresses by the first entry of their history, or else under `unknown_entry`.
[[nodiscard]] inline std::multimap<std::uint64_t, std::string>
history_sources(const std::vector<std::string>& addresses, admin_client& nodes) {
  // The timeout is short, because the other nodes lose history meanwhile.
  const request empty_page{.method = "GET",
                           .path = "/admin/data/history",
                           .query = {{"to", "1"}},
                           .timeout = std::chrono::seconds{2}};
  std::multimap<std::uint64_t, std::string> all;
  for (const auto& at : addresses) {
    const auto page = addresses.size() > 1 ? nodes.ask(at, empty_page).body : nlohmann::json{};
    const auto first = page.find("first");
    const bool is_known = first != page.end() && first->is_number_unsigned();
    all.emplace(is_known ? first->get<std::uint64_t>() : unknown_entry, at);
  }
  return all;
}

} // namespace nodectl
