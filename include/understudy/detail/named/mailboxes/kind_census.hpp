// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sums up which kinds and messages the hosts have, for the reply to `read_layouts`.

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace understudy::structures::detail {

struct counted_kind {
  std::uint16_t fewest_messages = UINT16_MAX; ///< of the hosts that have the kind
  std::uint16_t most_messages = 0;
  bool has_host = false;
  bool is_stored = false; ///< one of its actors has a state

  void add_host(std::uint16_t messages) {
    *this
        = {std::min(fewest_messages, messages), std::max(most_messages, messages), true, is_stored};
  }
  friend bool operator==(const counted_kind&, const counted_kind&) = default;
  template <class Archive> void serialize(Archive& archive) {
    archive(fewest_messages, most_messages, has_host, is_stored);
  }
};

struct kind_census {
  std::uint32_t version
      = UINT32_MAX; ///< of the kinds. Before the first host, any version is in use
  std::map<std::string, counted_kind, std::less<>> kinds = {};

  friend bool operator==(const kind_census&, const kind_census&) = default;

  [[nodiscard]] counted_kind of(std::string_view name) const {
    const auto found = kinds.find(name);
    return found == kinds.end() ? counted_kind{} : found->second;
  }

  template <class Archive> void serialize(Archive& archive) { archive(version, kinds); }
};

} // namespace understudy::structures::detail
