// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace test_support {

/// Returns a configuration with one member for each letter, with ids from 1. The letter is the
/// member's zone, and a capital letter votes. So in "Aab" member 1 votes, and shares zone `a` with
/// member 2.
inline understudy::configuration zoned(std::string_view letters, std::uint32_t max_voters = 3) {
  understudy::configuration in{
      .cluster = {42}, .rules = {.max_voters = max_voters, .min_voters = std::min(3u, max_voters)}};
  for (const char letter : letters) {
    const understudy::member_id id{in.members.size() + 1};
    in.members.push_back({.id = id,
                          .entered = {id.value},
                          .zone = std::string(1, static_cast<char>(std::tolower(letter)))});
    if (std::isupper(letter) != 0)
      in.voters.push_back(id);
  }
  return in;
}

/// Returns ids from 1 to 9 as a text, such as "134".
inline std::string digits_of(const std::vector<understudy::member_id>& ids) {
  std::string text;
  for (const auto id : ids)
    text += std::to_string(id.value);
  return text;
}

} // namespace test_support
