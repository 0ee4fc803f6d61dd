// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Limits and times for open calls, for nodes and clients.
struct call_options {
  /// Number of open calls beyond which new calls fail with `overloaded`.
  ///
  /// From 1 to 2^19.
  std::size_t calls_max = 16'384;
  /// Size of all open calls beyond which new calls fail with `overloaded`. See
  /// `docs/reference/guarantees.md#waiting-for-space`.
  ///
  /// It must be positive, and includes a reserve for peers. A single larger call fails with
  /// `too_large`.
  std::size_t bytes_max = 64 << 20;
  /// Advanced: maximum of requests or replies in a message; > 0.
  std::size_t batch_max = 1'024;
  /// Advanced: maximum size of a message with several requests or replies; > 0.
  std::size_t batch_bytes_max = 1 << 20;
  /// Deadline of a call that does not set its own.
  ///
  /// It must be positive.
  interval deadline_default = std::chrono::seconds{10};
  /// Maximum deadline of a call. Longer deadlines are shortened.
  interval deadline_max = std::chrono::minutes{10};
  /// Advanced: time for which a sender waits for the reply after the request's deadline; not
  /// negative. The peer can then still report that it has not applied the request.
  interval answer_grace = std::chrono::milliseconds{50};
  /// Advanced: pause before the next attempt of a call; > 0.
  interval retry_pause = std::chrono::milliseconds{10};
  /// Advanced: pause that a node asks for with `overloaded`; > 0.
  interval retry_after = std::chrono::milliseconds{100};
  /// Number of actors' requests that may wait for space instead of failing with `overloaded`.
  ///
  /// Each waits at most `deadline_default`, and then has its whole deadline.
  std::size_t waiting_max = 0;
};

/// The limits that the network sets for messages to another process.
struct message_limits {
  std::size_t body_bytes_max = SIZE_MAX;  ///< maximum size of a message
  std::size_t queue_bytes_max = 16 << 20; ///< size from which a connection drops messages
};

/// All limits of open calls.
struct call_inputs : call_options, message_limits {
  /// Returns the maximum weight of the calls in one message. The rest is for its own fields, even
  /// when the leader replicates a command.
  [[nodiscard]] constexpr std::size_t message_space() const {
    constexpr std::size_t envelope_bytes = 128;
    return body_bytes_max - envelope_bytes;
  }
};

/// The number of further calls that a node or client accepts.
struct call_space {
  std::size_t free = 0; ///< now
  std::size_t most = 0; ///< without open calls
};

/// Options for the requests that a node takes.
struct forwarder_options {
  /// Minimum time without a reply after which the node repeats a forwarded request. It also sizes
  /// the backlog of a burst. See `docs/internals/flow.md#windows`.
  ///
  /// It must be positive. It grows with slow replies, and with each attempt. A leader's backlog is
  /// about a quarter of this time.
  interval suspect_after = std::chrono::milliseconds{300};
  call_options calls = {};
  /// Keeps commands while no leader is known, so other commands may be applied before them. A state
  /// machine that declares `accept_offline` turns it on.
  ///
  /// The commands proceed when there is a leader, or this node takes a seat. Set it only for state
  /// machines that suit it: see `allows_offline`.
  bool accept_offline = false;
  /// Default deadline of a command that `accept_offline` keeps.
  ///
  /// It must be positive.
  interval offline_patience = std::chrono::minutes{5};
  /// Lets commands beyond `session_window` wait until their deadline, instead of failing at once
  /// with `overloaded`.
  ///
  /// Commands over HTTP always wait. The waiting commands leave a quarter of `calls_max` and of
  /// `bytes_max` to other calls.
  bool wait_for_window = false;
};

/// The options of a forwarder, and what its driver knows about the node.
struct forwarder_inputs : forwarder_options {
  message_limits network = {};
  /// Returns the version of the state machine that introduced an encoded command. The leader
  /// refuses commands that are too new. Empty: all commands are of the first version.
  std::function<std::uint32_t(const bytes&, std::uint32_t protocol)> since_of = {};
  /// Fails for a command that must not enter the log. A node with parts sets this function, because
  /// a part can make or change a command after the node has checked its input.
  expected<void> (*check)(const bytes& command) = nullptr;
  /// Time for which a result from the leader proves that the node is not cut off.
  interval proof_time{0};
  /// Maximum time for which a leader slows a burst for the successor of a stopping voter.
  interval brake_limit = std::chrono::seconds{10};
  detail::command_table commands = {}; ///< of this build

  [[nodiscard]] call_inputs limits() const { return {calls, network}; }
};

/// Options of a client.
struct client_options {
  /// Minimum time without a reply after which the client asks another node.
  ///
  /// It must be positive. It grows with slow replies, and with each attempt.
  interval attempt_timeout = std::chrono::milliseconds{500};
  /// Maximum number of commands in flight, up to `session_window`.
  ///
  /// It must be positive.
  std::uint32_t window = 64;
  bool spread = false; ///< starts with a random node instead of the first
  /// Calls other members if the given nodes fail. Turn it off if the client cannot reach their
  /// addresses.
  ///
  /// The client learns the members from the node that it calls.
  bool follow_members = true;
  /// The same options as in `node.forwarder.calls`.
  call_options calls = {};
  /// Acts as `node.accept_types` for the named actors of this client.
  std::string accept_types = {};
};

namespace detail {

[[nodiscard]] inline std::string milliseconds_text(interval t) {
  return formatted("{} ms", std::chrono::duration_cast<std::chrono::milliseconds>(t).count());
}

[[nodiscard]] inline std::string not_positive(const char* name, interval value) {
  return formatted("{} must be positive, and is {}", name, milliseconds_text(value));
}

} // namespace detail

/// Returns the errors in the options, each with the name and the value; empty if they are valid.
[[nodiscard]] inline std::vector<std::string> complaints(const call_options& o) {
  std::vector<std::string> found;
  const auto require = [&](bool holds, std::string complaint) {
    if (!holds)
      found.push_back(std::move(complaint));
  };
  const auto positive = [&](const char* name, interval value) {
    require(value > interval{0}, detail::not_positive(name, value));
  };
  require(o.calls_max > 0 && o.calls_max <= std::size_t{1} << 19,
          formatted("calls_max must be from 1 to 524288, and is {}", o.calls_max));
  require(o.bytes_max > 0, "bytes_max must not be 0");
  require(o.batch_max > 0, "batch_max must not be 0");
  require(o.batch_bytes_max > 0, "batch_bytes_max must not be 0");
  positive("deadline_default", o.deadline_default);
  require(o.deadline_max >= o.deadline_default,
          formatted("deadline_max ({}) must not be less than deadline_default ({})",
                    detail::milliseconds_text(o.deadline_max),
                    detail::milliseconds_text(o.deadline_default)));
  require(o.answer_grace >= interval{0},
          "answer_grace must not be negative, and is " + detail::milliseconds_text(o.answer_grace));
  positive("retry_pause", o.retry_pause);
  positive("retry_after", o.retry_after);
  return found;
}

/// Returns the errors in the options, each with the name and the value; empty if they are valid.
[[nodiscard]] inline std::vector<std::string> complaints(const forwarder_options& o) {
  auto found = complaints(o.calls);
  if (o.suspect_after <= interval{0})
    found.push_back(detail::not_positive("suspect_after", o.suspect_after));
  if (o.offline_patience <= interval{0})
    found.push_back(detail::not_positive("offline_patience", o.offline_patience));
  return found;
}

/// Returns the errors in the options, each with the name and the value; empty if they are valid.
[[nodiscard]] inline std::vector<std::string> complaints(const client_options& o) {
  auto found = complaints(o.calls);
  if (o.attempt_timeout <= interval{0})
    found.push_back(detail::not_positive("attempt_timeout", o.attempt_timeout));
  if (o.window == 0)
    found.emplace_back("window must not be 0");
  return found;
}

/// Returns all errors as one failure, or success.
[[nodiscard]] inline expected<void> validate(const forwarder_options& o) {
  return detail::one_failure(complaints(o));
}

/// Returns all errors as one failure, or success.
[[nodiscard]] inline expected<void> validate(const client_options& o) {
  return detail::one_failure(complaints(o));
}

} // namespace understudy
