// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sums up which kinds and messages the hosts have, for the reply to `read_layouts`.

#include <understudy/detail/base/core/versions/recorded_layout.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace understudy::structures::detail {

/// The layout of that reply is released. So the census is in it as a row whose name no kind has.
struct kind_census {
  static constexpr const char* row = "/";

  struct kind {
    std::uint16_t fewest_messages = UINT16_MAX; ///< of the hosts that have the kind
    std::uint16_t most_messages = 0;
    bool has_host = false;
    bool is_stored = false; ///< one of its actors has a state

    void add_host(std::uint16_t messages) {
      *this = {std::min(fewest_messages, messages), std::max(most_messages, messages), true,
               is_stored};
    }
    template <class Archive> void serialize(Archive& archive) {
      archive(fewest_messages, most_messages, has_host, is_stored);
    }
  };

  std::uint32_t version
      = UINT32_MAX; ///< of the kinds. Before the first host, any version is in use
  std::map<std::string, kind, std::less<>> kinds = {};

  /// The census is empty if a node of release 0.7.0 has replied.
  [[nodiscard]] static kind_census
  in(const std::map<std::string, understudy::detail::recorded_layout>& recorded) {
    const auto found = recorded.find(row);
    return found == recorded.end()
               ? kind_census{}
               : wire::decode<kind_census>(found->second.types.view()).value_or(kind_census{});
  }

  [[nodiscard]] kind of(std::string_view name) const {
    const auto found = kinds.find(name);
    return found == kinds.end() ? kind{} : found->second;
  }

  template <class Archive> void serialize(Archive& archive) { archive(version, kinds); }
};

} // namespace understudy::structures::detail
