// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Log entries and their payloads.

#include <understudy/core/bytes.hpp>
#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// The end of a log, or a position in it.
///
/// Ordered as elections compare logs: by term first, then by index (§5.4.1). Comparing both at
/// once, as a vector, would let an old long log win (E3).
struct log_position {
  log_index index = {};
  term_number term = {};

  friend constexpr bool operator==(log_position, log_position) = default;
  friend constexpr std::strong_ordering operator<=>(log_position a, log_position b) {
    const auto by_term = a.term <=> b.term;
    return by_term == 0 ? a.index <=> b.index : by_term;
  }

  template <class Archive> void serialize(Archive& archive) { archive(index, term); }
};

/// An entry that only has a time. A new leader writes one to commit earlier entries (§5.4.2, §8).
/// Deadlines of the state machine expire at these entries, unless they have a `calendar`.
struct no_op {
  bytes calendar = {}; ///< the encoded command of a `calendar_report`, from protocol version 13 on

  friend bool operator==(const no_op&, const no_op&) = default;
};

/// A command of the application, identified by session and number. It is applied exactly once.
struct command {
  session_id session = {};
  request_number number = {};
  request_number answered_below = {}; ///< replies below this were received: they may be forgotten
  bytes body = {};

  friend bool operator==(const command&, const command&) = default;
};

/// Opens a session; the entry's index becomes its id.
struct open_session {
  friend bool operator==(open_session, open_session) = default;
};

/// Closes a session. Its stored replies stay readable for a while.
struct close_session {
  session_id session = {};
  friend bool operator==(close_session, close_session) = default;
};

/// Settles the outcome of a request, so that it cannot be applied later. The result is the stored
/// reply, if there is one. Otherwise the number is used up, and the result is `not_applied`.
struct settle {
  session_id session = {};
  request_number number = {};
  friend bool operator==(settle, settle) = default;
};

/// Closes every portable session that has been idle for too long by log time.
struct expire_sessions {
  friend bool operator==(expire_sessions, expire_sessions) = default;
};

/// Makes the portable session `successor` the session of a member that has restarted, and closes
/// the member's previous session. Needs `resumed_sessions_since` (versions/protocol_version.hpp).
///
/// Without a successor, it opens one as `open_session` does, but regardless of `sessions_max`. That
/// needs `member_sessions_since`.
struct resume_session {
  session_id session = {}; ///< the member's first session, which its enter entry opened
  session_id successor = {};
  friend bool operator==(resume_session, resume_session) = default;
};

/// Restarts the idle time of a portable session, and may give it its own expiry. Needs
/// `kept_sessions_since` (versions/protocol_version.hpp).
struct keep_session {
  static constexpr interval expiry_max = std::chrono::days{1};

  session_id session = {};
  interval expiry{0}; ///< idle time after which the session ends. 0: unchanged
  friend bool operator==(keep_session, keep_session) = default;
};

namespace detail {

/// Deletes the stored replies and the changes for watchers up to an index (raft_core/purging.hpp).
/// Needs `purges_since`.
struct purge_history {
  log_index through = {};
  friend bool operator==(purge_history, purge_history) = default;
};

/// Makes each replica take a digest of its state. Needs `proofs_since`.
struct compare_states {
  friend bool operator==(compare_states, compare_states) = default;
};

/// Restarts the sums of replica/applied_digests.hpp after this entry. Needs `proofs_since`.
struct restart_sums {
  friend bool operator==(restart_sums, restart_sums) = default;
};

/// An entry that only a node may request. It is stored as a `settle` for a reserved session.
template <class T>
concept upkeep = std::same_as<T, purge_history> || std::same_as<T, compare_states>
                 || std::same_as<T, restart_sums>;

[[nodiscard]] constexpr bool is_reserved(session_id session) {
  return session.value >= UINT64_MAX - 2;
}

} // namespace detail

/// The content of an entry. The order is part of the wire format and of the files: append only.
using payload = std::variant<no_op, command, configuration_ptr, open_session, close_session, settle,
                             expire_sessions, resume_session, keep_session, detail::purge_history,
                             detail::compare_states, detail::restart_sums>;

/// One entry. Copies are cheap, because they share the payload.
struct entry {
  log_index index = {};
  term_number term = {};
  log_time stamp = {}; ///< time at which the leader took it; never decreases along the log
  std::shared_ptr<const payload> what = nullptr;

  [[nodiscard]] log_position position() const { return {index, term}; }

  /// Returns the payload as a `T`, or null.
  template <class T> [[nodiscard]] const T* as() const {
    return what ? std::get_if<T>(what.get()) : nullptr;
  }

  /// Returns the size that counts towards byte limits: the data plus a fixed overhead.
  [[nodiscard]] std::size_t weight_bytes() const {
    constexpr std::size_t overhead = 64;
    if (const auto* c = as<command>())
      return overhead + c->body.size();
    if (const auto* c = as<configuration_ptr>())
      return overhead + (*c)->members.size() * 96 + (*c)->departed.size() * 16
             + (*c)->layout.types.size();
    return overhead;
  }
};

/// Makes a payload that entries can share.
template <class T> [[nodiscard]] std::shared_ptr<const payload> share(T what) {
  return std::make_shared<const payload>(std::move(what));
}

} // namespace understudy
