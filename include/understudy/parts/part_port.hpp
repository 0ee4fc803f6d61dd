// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The interface through which a node and the simulator call a part of any type.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/runtime/parts/routing.hpp>
#include <understudy/options/forwarder_options.hpp>
#include <understudy/options/monitor_options.hpp>
#include <understudy/options/puller_options.hpp>

#include <bitset>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// Describes the node to a part that starts.
struct part_context {
  member self = {};
  std::uint64_t seed = 0; ///< for random numbers that the simulator can repeat
  puller_options puller = {};
  monitor_inputs monitor = {}; ///< with the seeds, and with the record of a node that resumes
  forwarder_inputs forwarder = {};
  /// Makes the node call the part's `settle` soon. Thread-safe. Empty in the simulator.
  std::function<void()> nudge = {};
  bool is_added = false; ///< the part receives only copies of notices
  /// Logs "subject: detail", once for each subject. Thread-safe. Empty in the simulator.
  std::function<void(std::string subject, std::string detail)> warn = {};
};

/// Marks the handlers for messages that the built-in component sends.
struct outbound {};

/// A notice, or a message from another node together with its sender.
using inbound_message = std::variant<sibling_message, std::pair<member_id, peer_message>>;

/// The outbox of a part in front of a built-in component. `send` and `tell` lead away from that
/// component, and `pass_on` leads to it.
class part_outbox : public outbox {
public:
  /// Hands a notice to the built-in component.
  void pass_on(sibling_message what) { passed.emplace_back(std::move(what)); }

  /// Hands a message of the node `from` to the built-in component.
  void pass_on(member_id from, peer_message what) {
    passed.emplace_back(std::pair{from, std::move(what)});
  }

  std::vector<inbound_message> passed;
};

/// A set of message types.
struct message_set {
  notice_set notices = {};
  std::bitset<peer_message_types::size> peer_messages = {};

  [[nodiscard]] bool has(const sibling_message& what) const { return notices[what.index()]; }
  [[nodiscard]] bool has(const peer_message& what) const { return peer_messages[what.index()]; }
};

/// The types for which a part has handlers.
struct part_lists {
  message_set in = {};
  message_set out = {}; ///< sent by the built-in component
};

/// One instance of a part. The functions have the meaning that `component` describes.
class part_port {
public:
  virtual ~part_port() = default;

  virtual void on(sibling_message& what, instant now, part_outbox& out) = 0;
  virtual void on(member_id from, peer_message& what, instant now, part_outbox& out) = 0;
  virtual void on(outbound, sibling_message& what, instant now, part_outbox& out) = 0;
  virtual void on(outbound, member_id to, peer_message& what, instant now, part_outbox& out) = 0;
  virtual void wake(instant now, part_outbox& out) = 0;
  virtual void settle(instant now, part_outbox& out) = 0;
};

} // namespace understudy
