// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the verdicts on a member's state, and the actions that each verdict forbids.

#include <understudy/core/divergence.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <cstdint>
#include <string>

namespace understudy {

/// Each value forbids all that the previous one does. Every member votes, and applies the log.
enum class state_verdict : std::uint8_t {
  right,    ///< no member differs, or the majority agrees with this one
  differs,  ///< only the states differ, and no majority agrees: backups are marked as doubtful
  disputed, ///< the replies differ, and no majority agrees: no snapshot or purge removes the log
  doubted,  ///< as `disputed`, against the leader: the member serves nothing from its state
  wrong,    ///< the majority or the operator has decided against the member: it loses its seat
};

[[nodiscard]] constexpr const char* enumerators(state_verdict) {
  return "right differs disputed doubted wrong";
}

namespace detail {

[[nodiscard]] constexpr bool takes_snapshots(state_verdict of) {
  return of < state_verdict::disputed;
}

[[nodiscard]] constexpr bool serves(state_verdict of) {
  return of < state_verdict::doubted;
}

/// Returns true while an absent voter or the operator has to decide.
[[nodiscard]] constexpr bool awaits_decision(state_verdict of) {
  return of == state_verdict::disputed || of == state_verdict::doubted;
}

inline constexpr const char* dispute_text
    = "members have given different replies, and no majority agrees yet. Start the absent voters, "
      "or run nodectl trust at the right member";

/// The sender's own status in a `digest_report`, which decides whether its digests count.
struct witness {
  state_verdict verdict = {};
  bool is_trusted = false;  ///< the operator has picked its side
  log_index copied_at = {}; ///< it has computed its state by itself after this entry
};

/// A verdict and its grounds, which outlast a restart.
struct verdict_record {
  state_verdict verdict = {};
  bool by_states = false;       ///< the states differ at `last`, and not the replies
  log_index agreed = {};        ///< the last entry before the difference, as far as it is known
  log_index last = {};          ///< an entry that shows the difference
  log_index states_agreed = {}; ///< the newest comparison of the states without a difference

  friend bool operator==(const verdict_record&, const verdict_record&) = default;

  template <class Archive> void serialize(Archive& archive) {
    archive(verdict, by_states, agreed, last, states_agreed);
  }
};

/// Returns the reason why a member with this record takes no snapshot or serves nothing.
[[nodiscard]] inline std::string reason_of(const verdict_record& own) {
  const auto where = formatted("at entry {}: ", own.last.value);
  if (own.verdict != state_verdict::wrong)
    return where + dispute_text;
  return formatted(
      "{}{}. Start the previous build, or run nodectl leave for this node and restart it", where,
      own.by_states ? "this node has another state than the majority. If serialize writes a "
                      "cache, mark it with not_stored"
                    : "this node has applied " + entries_of({{}, own.agreed.next(), own.last})
                          + " with other replies than the cluster");
}

} // namespace detail

} // namespace understudy
