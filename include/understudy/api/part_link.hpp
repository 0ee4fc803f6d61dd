// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Carries the output of an application's actor to its node.

#include <understudy/parts/part_port.hpp>

#include <algorithm>
#include <concepts>
#include <iterator>
#include <memory>
#include <mutex>
#include <utility>

namespace understudy {

template <class Lists> class actor_part;

/// The `part_outbox` of a part that is an actor. Any thread may use a copy at any time. After the
/// node has stopped, the link drops all output.
class part_link {
public:
  [[nodiscard]] const part_context& context() const { return shared_->context; }

  /// Sends a message to another node.
  void send(member_id to, peer_message what) const {
    write([&](part_outbox& out) { out.send(to, std::move(what)); });
  }

  /// Sends a notice to the node's other components.
  void tell(sibling_message what) const {
    write([&](part_outbox& out) { out.tell(std::move(what)); });
  }

  /// Hands a notice to the built-in component.
  void pass_on(sibling_message what) const {
    write([&](part_outbox& out) { out.pass_on(std::move(what)); });
  }

  /// Hands a message of the node `from` to the built-in component.
  void pass_on(member_id from, peer_message what) const {
    write([&](part_outbox& out) { out.pass_on(from, std::move(what)); });
  }

  /// Sends the messages and notices in `all`. Ignores the wake time: an actor has its own timers.
  void carry_out(outbox all) const {
    all.wake_at.reset();
    write([&](part_outbox& out) { out.append(std::move(all)); });
  }

  /// Also hands the passed messages to the built-in component.
  void carry_out(std::derived_from<part_outbox> auto all) const {
    all.wake_at.reset();
    write([&](part_outbox& out) {
      std::ranges::move(all.passed, std::back_inserter(out.passed));
      out.append(std::move(all));
    });
  }

private:
  template <class Lists> friend class actor_part;

  struct state {
    explicit state(part_context of) : context{std::move(of)} {}

    const part_context context;
    std::mutex mutex;
    part_outbox output;
    bool nudged = false;
    bool closed = false;
  };

  explicit part_link(const part_context& context) : shared_{std::make_shared<state>(context)} {}

  template <class Write> void write(Write into) const {
    std::unique_lock lock{shared_->mutex};
    if (shared_->closed)
      return;
    into(shared_->output);
    if (std::exchange(shared_->nudged, true))
      return;
    lock.unlock();
    shared_->context.nudge();
  }

  /// Removes and returns the output. `settles`: the node needs a new nudge for later output.
  [[nodiscard]] part_outbox take(bool settles) const {
    const std::lock_guard lock{shared_->mutex};
    shared_->nudged = shared_->nudged && !settles;
    return std::exchange(shared_->output, {});
  }

  void close() const {
    const std::lock_guard lock{shared_->mutex};
    shared_->closed = true;
  }

  std::shared_ptr<state> shared_;
};

} // namespace understudy
