// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the queries of `mailboxes` that only keep their places, in the list and in layouts.

#include <understudy/detail/named/mailboxes/host_requests.hpp>

#include <concepts>
#include <cstdint>
#include <vector>

namespace understudy::structures::mail {

struct take_timed : take {
  static constexpr structure_version since{2};
  static constexpr bool idle_ticks = false;
  struct reply {
    std::vector<share> slots = {};
    std::vector<timed_work> first = {};
    position seen = {};
    bool has_more = false;
    std::uint32_t version = 1;                 ///< of the kinds
    std::uint32_t format = 1;                  ///< the version of `mailboxes` that is in use
    std::vector<std::uint16_t> contested = {}; ///< positions in `slots`
    template <class Archive> void serialize(Archive& archive) {
      archive(slots, first, seen, has_more, version, format, contested);
    }
  };
};

template <class Q>
concept retired_query
    = std::same_as<Q, take> || std::same_as<Q, take_timed> || std::same_as<Q, take_full>;

} // namespace understudy::structures::mail
