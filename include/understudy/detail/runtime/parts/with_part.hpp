// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Combines a built-in component and its part into one component.
///
/// Both run in one thread. So a message that the part passes on keeps its place among the messages
/// that bypass the part.

#include <understudy/detail/runtime/parts/routing.hpp>
#include <understudy/detail/runtime/parts/running_part.hpp>

#include <memory>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// The component `C` with a part in front of it or in its place. It inherits the message lists and
/// the status functions of `C`.
template <component C> class with_part : public C {
public:
  /// `own` is the part. If `own` is null, every call goes directly to `C`.
  with_part(C built_in, std::unique_ptr<running_part> own)
      : C{std::move(built_in)}, part_{std::move(own)} {}

  template <class N> void on(N& what, instant now, outbox& out) {
    if (!part_)
      return C::on(what, now, out);
    receive(sibling_message{std::move(what)}, now, out);
  }

  template <class M> void on(member_id from, M& what, instant now, outbox& out) {
    if (!part_)
      return C::on(from, what, now, out);
    receive(peer_message{std::move(what)}, now, out, from);
  }

  void wake(instant now, outbox& out) {
    if (!part_)
      return C::wake(now, out);
    carry_out(part_->wake(now), out);
    call_built_in([&](outbox& sent) { C::wake(now, sent); }, now, out);
    deliver_passed(now, out);
  }

  /// Settles the part, then `C`. Repeats while the part receives output of `C`.
  void settle(instant now, outbox& out) {
    if (!part_)
      return C::settle(now, out);
    int rounds = 0;
    do {
      count_round(rounds);
      intercepted_ = false;
      carry_out(part_->settle(now), out);
      deliver_passed(now, out);
      call_built_in([&](outbox& sent) { C::settle(now, sent); }, now, out);
    } while (intercepted_);
  }

  /// Closes the open calls of a forwarder.
  void stop(instant now, outbox& out) {
    if (!part_)
      return C::stop(now, out);
    call_built_in([&](outbox& sent) { C::stop(now, sent); }, now, out);
  }

private:
  static constexpr int rounds_max = 1'000;

  /// `from` is the sender of a peer message, and is empty for a notice.
  template <class Message, class... From>
  void receive(Message what, instant now, outbox& out, From... from) {
    if (part_->lists().in.has(what))
      carry_out(part_->on(now, from..., what), out);
    else
      hand_over(what, now, out, from...);
    deliver_passed(now, out);
  }

  template <class Message, class... From>
  void hand_over(Message& what, instant now, outbox& out, From... from) {
    const auto step = [&](outbox& sent) {
      if (!understudy::deliver<C>(*this, from..., what, now, sent))
        part_->fail("it passed on a message that its component does not take: use send or tell");
    };
    call_built_in(step, now, out);
  }

  void deliver_passed(instant now, outbox& out) {
    for (int rounds = 0; !passed_.empty(); count_round(rounds))
      for (auto& next : std::exchange(passed_, {})) {
        if (auto* from_node = std::get_if<std::pair<member_id, peer_message>>(&next))
          hand_over(from_node->second, now, out, from_node->first);
        else
          hand_over(std::get<sibling_message>(next), now, out);
      }
  }

  /// Runs `step` on `C` if the part is in front of `C`. The part receives the output of `C` that is
  /// in its `outbound_messages`.
  template <class Step> void call_built_in(Step step, instant now, outbox& out) {
    if (!part_->is_in_front())
      return;
    outbox sent;
    step(sent);
    intercept(sent, now, out);
  }

  void intercept(outbox& sent, instant now, outbox& out) {
    const auto is_taken = [&](auto& what, auto... to) {
      if (!part_->lists().out.has(what))
        return false;
      intercepted_ = true;
      carry_out(part_->on_outbound(now, what, to...), out);
      return true;
    };
    for (auto& notice : sent.notices)
      if (!is_taken(notice))
        out.tell(std::move(notice));
    for (auto& one : sent.letters)
      if (!is_taken(one.what, one.to))
        out.letters.push_back(std::move(one));
    if (sent.wake_at)
      out.wake(*sent.wake_at);
  }

  void carry_out(part_outbox output, outbox& out) {
    for (const auto& notice : output.notices)
      if (part_->is_in_front() && notice_routes<C>[notice.index()] != 0) // loops back to the part
        part_->fail("it called tell with a notice for its own component: use pass_on");
    for (auto& next : output.passed)
      passed_.push_back(std::move(next));
    out.append(std::move(output));
  }

  void count_round(int& rounds) const {
    if (++rounds > rounds_max)
      part_->fail("it exchanges messages with its component without end");
  }

  std::unique_ptr<running_part> part_;
  std::vector<inbound_message> passed_;
  bool intercepted_ = false; ///< the part has received output of `C` in this round of `settle`
};

} // namespace understudy
