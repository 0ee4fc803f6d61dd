// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>

namespace understudy {

/// The function of the state machine that an entry has called.
enum class change_cause : std::uint8_t {
  command = 0,     ///< `apply`
  deadline = 1,    ///< `expire`
  session_end = 2, ///< `end_session`
  /// The node has loaded a snapshot, and so skips all changes up to `index`. Only `on_applied`
  /// gets this.
  gap = 3,
};

[[nodiscard]] constexpr const char* enumerators(change_cause) {
  return "command deadline session_end gap";
}

/// An encoded change of the state machine. `decode_change` restores its types. The commands that
/// named actors submit share the index of the command that stores their results, and precede it.
struct applied_command {
  log_index index = {};
  log_time stamp = {};
  session_id session = {};
  request_number number = {};
  bytes body = {};  ///< the command, or the sessions that have ended
  bytes reply = {}; ///< the reply, or the results of `expire` or `end_session`
  change_cause cause = change_cause::command;

  template <class Archive> void serialize(Archive& archive) {
    archive(index.value, stamp, session.value, number.value, body, reply, cause);
  }
};

/// Receives every change in log order, on every node, and a `change_cause::gap` for each snapshot
/// that the node loads. Duplicates and refused commands are not changes. After a restart it
/// receives the changes after the node's snapshot again. Must not throw.
using applied_hook = std::function<void(const applied_command&)>;

/// Default size of the changes that a node keeps for watchers.
inline constexpr std::size_t watch_bytes_default = std::size_t{8} << 20;

} // namespace understudy
