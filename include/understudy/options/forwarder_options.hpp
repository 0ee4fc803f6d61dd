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
  std::size_t calls_max = 16'384;        ///< maximum of open calls, then `overloaded`; 1 to 2^19
  std::size_t bytes_max = 64 << 20;      ///< size of all open calls, then `overloaded`; > 0
  std::size_t batch_max = 1'024;         ///< maximum of requests or replies in a message; > 0
  std::size_t batch_bytes_max = 1 << 20; ///< maximum size of a message with several; > 0
  interval deadline_default = std::chrono::seconds{10}; ///< for calls without one; > 0
  interval deadline_max = std::chrono::minutes{10};     ///< maximum; longer ones are shortened
  /// Time for which a sender waits for the reply after the request's deadline; not negative. The
  /// peer can then still report that it has not applied the request.
  interval answer_grace = std::chrono::milliseconds{50};
  interval retry_pause = std::chrono::milliseconds{10};  ///< before the next attempt; > 0
  interval retry_after = std::chrono::milliseconds{100}; ///< sent with `overloaded`; > 0
  /// Maximum number of actors' requests that wait for space, instead of failing with `overloaded`.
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
  /// Least time without a reply after which the node repeats a forwarded request; > 0. It grows
  /// with slow replies, and with each attempt. A leader's backlog is about a quarter of this time.
  interval suspect_after = std::chrono::milliseconds{300};
  call_options calls = {};
  /// Takes commands without a known leader, and keeps them until there is one or this node takes a
  /// seat. Only for state machines that allow it (`allows_offline`), because other commands may be
  /// applied before.
  bool accept_offline = false;
  /// Deadline of a command without one, if the node takes it without a known leader; > 0.
  interval offline_patience = std::chrono::minutes{5};
  /// Lets commands beyond `session_window` wait until their deadline, before they fail with
  /// `overloaded`, as those over HTTP always do. They leave a quarter of `calls_max` and of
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
  /// Least time without a reply after which the client asks another node; > 0. It grows with slow
  /// replies, and with each attempt.
  interval attempt_timeout = std::chrono::milliseconds{500};
  std::uint32_t window = 64; ///< maximum of commands in flight; up to `session_window`; > 0
  bool spread = false;       ///< starts with a random node instead of the first
  /// Learns the other members from the node that it calls, and calls them if the given nodes fail.
  /// Set it to false if the client cannot reach the addresses in the roster.
  bool follow_members = true;
  call_options calls = {};
  std::string accept_types = {}; ///< as in `node_options`, for the named actors of this client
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
