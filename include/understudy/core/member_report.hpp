// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/divergence.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/node_state.hpp>
#include <understudy/core/time.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace understudy {

/// The URLs at which browsers reach the page of a node, such as `https://shop-b:8443/ui`.
struct page_urls {
  static constexpr std::size_t bytes_max = 1'024;

  std::string open = {}; ///< URL of the read-only page
  std::string admin = {};
};

/// A decision about seats, as a sentence.
struct reported_decision {
  interval age{0};
  std::string text = {};
};

/// The voters after a member has failed and the leader has replaced it.
struct reported_forecast {
  std::vector<member_id> voters = {};
  bool majority = false; ///< a majority of `voters` is in contact
};

/// The state of one member, for operators. It is not replicated, and no node acts on it.
struct member_report {
  enum role role = role::joining;
  term_number term = {};
  log_index commit = {};
  log_index applied = {};
  std::string problem = {}; ///< the reason why the member is not ready, or its full disk
  std::string why_not_voter = {};
  page_urls pages = {};
  std::uint64_t requests = 0;                     ///< taken from its application and its clients
  std::uint64_t commits = 0;                      ///< requests that it has committed as the leader
  double commit_seconds = 0;                      ///< total latency of `commits`
  std::vector<reported_decision> decisions = {};  ///< newest first
  std::optional<reported_forecast> forecast = {}; ///< from the leader, on request
  std::vector<std::string> remarks = {};
  std::uint64_t named_slots = 0;   ///< as in `node_status`
  log_index keeps_after = {};      ///< as in `core_counters`
  digest_sum state = {};           ///< at the newest comparison of the states
  std::string public_problem = {}; ///< `problem` with only the public texts of errors
  bool is_only_slow = false;       ///< a slow disk is the whole `problem`
  bool differs = false;            ///< it has found a difference from another member
  bool has_stopped = false;        ///< its state machine applies no further entries
};

} // namespace understudy
