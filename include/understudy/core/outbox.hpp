// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Collects the output of a component.
///
/// Components do no I/O. They receive a message and the time, and write to an outbox. The driver
/// (an actor, the simulator or a test) acts on its content. So the same core runs in all three.

#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>

#include <concepts>
#include <optional>
#include <utility>
#include <vector>

namespace understudy {

/// A message for another node.
struct letter {
  member_id to = {};
  peer_message what = {};
};

/// The letters and notices of a component, each in the order written, and its wake time.
class outbox {
public:
  /// Sends a message to another node. It may be lost, duplicated, delayed or reordered. It may even
  /// reach a later process with the same id.
  ///
  /// `requests` and `relayed_requests` must reach only the process that ran when they were sent, as
  /// any connection between processes ensures. That process may have reported that it did not apply
  /// them (C4).
  void send(member_id to, peer_message what) { letters.push_back({to, std::move(what)}); }
  /// Sends a message with one move less. `what` must not be a part of `letters`.
  template <is_peer_message M> void send(member_id to, M&& what) {
    letters.emplace_back(to).what.take(std::forward<M>(what));
  }

  /// Sends a notice to the components of this node that handle its kind. It arrives once, in order.
  void tell(sibling_message what) { notices.push_back(std::move(what)); }

  /// Asks to be called at `when` or soon after. The driver calls once, for the earliest time.
  void wake(instant when) {
    if (!wake_at || when < *wake_at)
      wake_at = when;
  }

  /// Adds the content of `other` after its own.
  void append(outbox&& other) {
    for (auto& one : other.letters)
      letters.push_back(std::move(one));
    for (auto& one : other.notices)
      notices.push_back(std::move(one));
    if (other.wake_at)
      wake(*other.wake_at);
  }

  [[nodiscard]] bool empty() const { return letters.empty() && notices.empty() && !wake_at; }

  void clear() {
    letters.clear();
    notices.clear();
    wake_at.reset();
  }

  std::vector<letter> letters;
  std::vector<sibling_message> notices;
  std::optional<instant> wake_at;
};

/// The interface that every driver requires of a component.
///
/// - `peer_messages` and `notices` list the types that it handles. `on(member_id from, M&, instant,
///   outbox&)` takes messages from other nodes, and `on(N&, instant, outbox&)` takes notices.
///   The component may move from the message.
/// - `wake(now, out)` is called at or after the requested time, and once at the start.
/// - `settle(now, out)` follows one or more calls of `on` or `wake`, when no input is waiting.
///   There the component can send one message for all work that has queued up.
template <class C>
concept component = requires(C c, instant now, outbox& out) {
  typename C::peer_messages;
  typename C::notices;
  c.wake(now, out);
  c.settle(now, out);
};

} // namespace understudy
