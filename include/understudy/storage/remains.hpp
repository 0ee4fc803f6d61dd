// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The data that a node still has of its cluster.

#include <understudy/core/configuration.hpp>
#include <understudy/core/divergence.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/log/state_mark.hpp>
#include <understudy/detail/base/core/log/stored_run.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/storage/load_progress.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace understudy {

/// One node's snapshot and log. Cheap to copy: the data is shared.
///
/// `kept.entries` has the whole log after the snapshot, except in a result of `open_remains`. There
/// the log begins with `stored`, and `entry_reader` reads all of it. Of the stored entries,
/// `kept.entries` has only configurations and the last entry.
struct remains {
  member_id node = {};
  bool runs = false; ///< the node was running when its data was read
  recovered_state kept = {};
  log_index committed = {};            ///< the highest known commit index, even after the log's end
  std::vector<stored_run> stored = {}; ///< the first run may begin within the snapshot
  std::chrono::sys_seconds taken = {}; ///< when a running node was read; the epoch: unknown
  std::string service
      = {}; ///< see versions/service_name.hpp. A file has it from protocol version 7 on
  /// The command after the log's end, if a rescue has left it out. A restore never applies it, but
  /// sets aside the message of a named actor that would submit it again.
  std::optional<entry> failed = {};
  /// The marks of replica/reply_sums.hpp. A file has them from `proofs_since` on.
  std::vector<digest_sum> marks = {};
  // A file has the next fields from `state_verdicts_since` on.
  detail::state_mark state = {};
  bool is_doubtful = false; ///< the `state_verdict` of its node was not `right`

  /// Returns true if the node can vote in its cluster again, once it runs. A member that is marked
  /// can, until it is replaced.
  [[nodiscard]] bool can_resume() const;

  /// Returns the end of the log.
  [[nodiscard]] log_position last() const {
    if (!kept.entries.empty())
      return kept.entries.back().position();
    return kept.base ? kept.base->at : log_position{};
  }

  /// Returns the configuration in force; none if the node had not received one yet.
  [[nodiscard]] placed_configuration members() const;

  /// Returns these remains with the image and all entries in memory. Waits for the disk.
  [[nodiscard]] expected<remains> loaded() const;
};

/// Fails with `service_mismatch` if `data` names another service.
[[nodiscard]] inline expected<void> check_service(const remains& data, const std::string& service) {
  if (data.service.empty() || data.service == service)
    return {};
  return fail(errc::service_mismatch,
              formatted("the data belongs to the service '{}', but this program to '{}'",
                        data.service, service));
}

/// Reads the directory of a stopped node into memory, without changing it. Fails with the errors of
/// `posix_directory::open` and `durable_store::open`, or with `storage_missing` if it has no store.
[[nodiscard]] UNDERSTUDY_SEAM expected<remains> remains_in(const std::string& path);

namespace detail {

inline constexpr const char* doubtful_backup
    = "this data is doubtful, because its node differed from other members";

/// Reads as `remains_in` does, but leaves the image in its file. With `leaves_entries`, the older
/// entries stay in their files too.
[[nodiscard]] UNDERSTUDY_SEAM expected<remains>
open_directory(const std::string& path, const load_hook& on_loading, bool leaves_entries);

} // namespace detail

/// The action of a function that writes remains if the path already names a regular file.
enum class if_exists : std::uint8_t { refuse, replace };

[[nodiscard]] constexpr const char* enumerators(if_exists) {
  return "refuse replace";
}

/// Returns the index at which a cluster begins that is recovered at `now` from a log up to `last`.
///
/// The index is four times the microseconds since 2025. A cluster appends less than one entry in a
/// microsecond, so it stays below each later recovery from any data. Earlier releases added the
/// microseconds at each recovery, so the factor covers three of theirs. A log that is ahead of that
/// index skips the microseconds. Until 2096 the index stays below 2^53, where JavaScript rounds.
[[nodiscard]] inline log_index begin_of_history(log_index last,
                                                std::chrono::system_clock::time_point now) {
  constexpr std::chrono::sys_days origin = std::chrono::year{2025} / 1 / 1;
  const auto since = std::chrono::floor<std::chrono::microseconds>(now) - origin;
  const auto passed
      = static_cast<std::uint64_t>(std::max<std::int64_t>(since.count(), recovery_jump_min));
  const log_index by_clock{4 * passed};
  return last < by_clock ? by_clock : last + passed;
}

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/recovery/remains.ipp>
#endif
