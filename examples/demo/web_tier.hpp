// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The demo's state machine: a web tier that counts and limits requests for each client address.
///
/// All nodes of the tier accept requests, so they must share their counts. Two nodes with separate
/// counts would allow twice the limit.

#include <understudy/core/digest.hpp>
#include <understudy/machine.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace demo {

struct web_tier {
  /// The total usage of a client address.
  struct usage {
    std::uint64_t requests = 0;
    std::uint64_t bytes = 0;
  };

  /// The reply to a request: its number among the requests of its address, and whether it exceeds
  /// the limit.
  struct verdict {
    std::uint64_t count = 0;
    bool over_limit = false;
  };

  /// One request of a client.
  struct hit {
    using reply = verdict;
    std::string address;
    std::uint64_t bytes = 0;
  };

  /// Returns the usage of an address.
  struct lookup {
    using reply = usage;
    std::string address;
  };

  /// A digest to compare the states of two nodes, and the busiest addresses.
  struct summary {
    std::uint64_t digest = 0; ///< of the whole state
    std::vector<std::pair<std::string, std::uint64_t>> busiest;
  };

  /// Returns a summary.
  struct summarize {
    using reply = summary;
    std::uint32_t most = 0; ///< maximum number of addresses in the summary
  };

  using commands = understudy::commands<hit>;
  using queries = understudy::queries<lookup, summarize>;

  static constexpr std::uint64_t limit = 100;

  verdict apply(const hit& h) {
    auto& used = by_address[h.address];
    used.bytes += h.bytes;
    ++used.requests;
    return {used.requests, used.requests > limit};
  }

  usage query(const lookup& l) const {
    const auto found = by_address.find(l.address);
    return found == by_address.end() ? usage{} : found->second;
  }

  summary query(const summarize& s) const {
    summary result{.digest = understudy::digest_of(understudy::wire::encode(*this).view()),
                   .busiest = {}};
    for (const auto& [address, used] : by_address)
      result.busiest.emplace_back(address, used.requests);
    std::ranges::stable_sort(result.busiest, std::greater{},
                             [](const auto& a) { return a.second; });
    if (result.busiest.size() > s.most)
      result.busiest.resize(s.most);
    return result;
  }

  std::map<std::string, usage> by_address;
};

} // namespace demo
