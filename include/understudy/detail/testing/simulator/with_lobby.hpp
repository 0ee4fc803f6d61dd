// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Puts a `call_lobby` in front of a simulated forwarder or client, as their actor does.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/engine/request_forwarder/call_lobby.hpp>
#include <understudy/detail/runtime/parts/part_ticket.hpp>

#include <cstddef>
#include <functional>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::testing::detail {

/// A request for space for `count` calls. `then` must not call the node.
struct space_wish {
  std::size_t count = 0;
  std::function<void(bool is_granted)> then = {};
};

/// A call without a deadline stands for the request of an actor.
template <class C> class with_lobby : public C {
public:
  explicit with_lobby(C inner) : C{std::move(inner)}, lobby_{C::options().calls} {}

  using C::on;

  void on(local_call& call, instant now, outbox& out) {
    if (is_part_ticket(call.id) || lets_in(call, now, out))
      C::on(call, now, out);
  }

  void reserve(space_wish wish) { lobby_.reserve(std::move(wish), refuse_wish); }
  void release(std::size_t count) { lobby_.release(count); }

  void settle(instant now, outbox& out) {
    C::settle(now, out);
    lobby_.grant(C::space(), [](const space_wish& wish) { wish.then(true); }, refuse_wish);
    if (lobby_.is_due(C::space(), now)) {
      std::vector<local_call> begun;
      lobby_.take(C::space(), now, begun, refuser(out));
      for (auto& call : begun)
        C::on(call, now, out);
      C::settle(now, out);
    }
    if (lobby_.has_calls())
      out.wake(lobby_.is_due(C::space(), now) ? now : lobby_.next_due());
  }

private:
  static void refuse_wish(const space_wish& wish, const failure&) { wish.then(false); }

  [[nodiscard]] static std::function<void(const local_call&, failure)> refuser(outbox& out) {
    return [&out](const local_call& call, failure why) {
      out.tell(local_answer{call.id, std::unexpected{std::move(why)}});
    };
  }

  [[nodiscard]] bool lets_in(local_call& call, instant now, outbox& out) {
    if (call.deadline == instant{})
      return lobby_.lets_in(call, C::space(), now, refuser(out));
    const bool waits = understudy::detail::keeps_order(call.body, call.lane, call.http)
                       && lobby_.holds_back(1, C::space());
    if (waits)
      lobby_.hold_back(call, now, refuser(out));
    return !waits;
  }

  understudy::detail::call_lobby<local_call, space_wish> lobby_;
};

} // namespace understudy::testing::detail
