// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs one instance of a part: keeps its wake time, and reports its failures under its name.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/runtime/parts/part_refusals.hpp>
#include <understudy/parts/node_part.hpp>
#include <understudy/parts/part_port.hpp>

#include <exception>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>

namespace understudy {

/// The failure of a part. The part's actor catches it and stops the node. The simulator catches it
/// and ends the run.
class part_failed : public std::runtime_error {
public:
  part_failed(const std::string& name, const std::string& why)
      : std::runtime_error{formatted("the part \"{}\" failed: {}", name, why)} {}
};

/// Owns one instance of a part. The first call creates the instance, so the part's constructor runs
/// in the part's thread.
class running_part {
public:
  running_part(node_part recipe, part_context context, part_refusals::counter count = {})
      : recipe_{std::move(recipe)}, context_{std::move(context)},
        refusals_{context_.forwarder.calls.retry_after, std::move(count)} {
    context_.is_added = recipe_.place == part_place::added;
    // A puller in such a part would never learn that a query needs fresh data.
    if (recipe_.replaces && !lists().in.has(sibling_message{keep_fresh{}}))
      context_.puller.idle_wait = {};
  }

  [[nodiscard]] const part_lists& lists() const { return *recipe_.lists; }

  [[nodiscard]] bool is_in_front() const {
    return recipe_.place != part_place::added && !recipe_.replaces;
  }

  /// Calls the `part_port::on` that takes `message`. Returns the part's output.
  template <class... Message> [[nodiscard]] part_outbox on(instant now, Message&&... message) {
    return call([&](part_outbox& out) { port_->on(message..., now, out); });
  }

  /// Delivers output of the built-in component. `to` is the receiver of a peer message.
  template <class Message, class... To>
  [[nodiscard]] part_outbox on_outbound(instant now, Message& what, To... to) {
    refusals_.intercepted(what);
    return on(now, outbound{}, to..., what);
  }

  /// Wakes the part at the first call, and when its wake time is due. Ignores earlier calls, which
  /// come from a timer that the part shares with other components.
  [[nodiscard]] part_outbox wake(instant now) {
    return call([&](part_outbox& out) {
      const bool is_first = !std::exchange(woken_, true);
      if (!is_first && !(wake_at_ && *wake_at_ <= now))
        return;
      wake_at_.reset();
      port_->wake(now, out);
    });
  }

  [[nodiscard]] part_outbox settle(instant now) {
    return call([&](part_outbox& out) { port_->settle(now, out); });
  }

  [[noreturn]] void fail(const std::string& why) const { throw part_failed{recipe_.name, why}; }

private:
  template <class Step> [[nodiscard]] part_outbox call(Step step) {
    part_outbox out;
    try {
      if (!port_)
        port_ = recipe_.make(context_);
      step(out);
    } catch (const std::exception& e) {
      fail(e.what());
    } catch (...) {
      fail("it threw an exception that is not a std::exception");
    }
    if (!out.passed.empty() && !is_in_front())
      fail("it called pass_on, but is not in front of a component");
    refusals_.sent(out);
    if (wake_at_)
      out.wake(*wake_at_);
    wake_at_ = out.wake_at;
    return out;
  }

  node_part recipe_;
  part_context context_;
  part_refusals refusals_;
  std::unique_ptr<part_port> port_;
  std::optional<instant> wake_at_;
  bool woken_ = false;
};

} // namespace understudy
