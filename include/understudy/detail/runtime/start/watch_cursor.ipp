// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/watch_cursor.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/base/wire/watch.hpp>
#include <understudy/detail/runtime/actors/shell/answer_async.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/incarnations.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/detail/runtime/actors/shell/workplace.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>

namespace understudy {

// The API's header repeats the value, so that applications need not compile the wire format.
static_assert(watch_options{}.batch_bytes == wire::watch_reply_bytes);

namespace detail {

/// Answers `slot` with a passing failure, after a pause. A node refuses all calls at once while it
/// enters again, so a watcher would spin without the pause.
inline void report_reentry(caf::actor_system& system, bool detached, call_slot&& slot) {
  constexpr std::chrono::milliseconds pause{50};
  spawn_function(system, detached,
                 [waiting = std::make_shared<call_slot>(std::move(slot)),
                  until = system.clock().now() + pause](caf::event_based_actor* self) {
                   post_to_self_at(*self, until, shell_control{timer_due{}});
                   return caf::behavior{[self, waiting](shell_control&) {
                     waiting->answer(fail(errc::no_leader,
                                          "the node was evicted, and enters the cluster again"));
                     self->quit();
                   }};
                 });
}

} // namespace detail

UNDERSTUDY_SEAM watch_cursor::watch_cursor(const std::shared_ptr<const node_body>& body,
                                           log_index from, detail::member_route route,
                                           watch_options how)
    : body_{body}, shared_{body->shared}, system_{body->system}, route_{route}, how_{how},
      replies_{std::make_unique<wire::watch_reader>(from)}, position_{from} {
  ++shared_->watchers;
}

UNDERSTUDY_SEAM watch_cursor::~watch_cursor() {
  --shared_->watchers;
}

UNDERSTUDY_SEAM void watch_cursor::next(interval wait, reader to) {
  if (busy_.exchange(true))
    return to.done(fail(errc::busy, "the watcher's previous `next` has no result yet"));
  ask(end_of_wait(system_.clock().now(), wait), std::move(to));
}

UNDERSTUDY_SEAM void watch_cursor::restart(expected<request_body> query, result_taker<bytes> then) {
  const auto body = body_.lock();
  auto take_state = [self = shared_from_this(), then = std::move(then)](expected<reply>&& result) {
    if (result) {
      self->position_ = result->index.next();
      *self->replies_ = wire::watch_reader{self->position()};
    }
    then(result.transform([](const reply& got) { return got.body; }));
  };
  auto slot = slot_for(body.get(), false, std::move(take_state));
  if (route_)
    detail::address_to(*route_, query);
  if (body)
    body->call(std::move(query), {}, std::move(slot));
}

UNDERSTUDY_SEAM call_slot watch_cursor::slot_for(const node_body* body, bool sets_future,
                                                 std::function<void(expected<reply>&&)> then) {
  const bool detached = sets_future && shared_->detaches;
  return {false, [this, detached, at = body ? body->newest()->shared : shared_,
                  then = std::move(then)](expected<reply>&& result) mutable {
            const auto code = result ? errc::none : result.error().code;
            if ((code == errc::stopped || code == errc::removed) && is_between_lives(*at))
              detail::report_reentry(system_, detached, {false, std::move(then)});
            else if (code != errc::stopped && detached)
              at->replies->post(answering({false, std::move(then)}, std::move(result)));
            else if (code != errc::stopped)
              answer_async(system_, {false, std::move(then)}, std::move(result));
            else // the actor system may be shutting down
              then(std::move(result));
          }};
}

UNDERSTUDY_SEAM void watch_cursor::ask(instant until, reader to, bool at_leader) {
  constexpr std::chrono::seconds grace{2};
  const auto body = body_.lock();
  const bool sets_future = to.sets_future;
  auto then = [self = shared_from_this(), until, at_leader,
               to = std::move(to)](expected<reply>&& result) mutable {
    self->take(std::move(result), until, std::move(to), at_leader);
  };
  auto slot = slot_for(body.get(), sets_future, std::move(then));
  const auto wait = std::clamp<interval>(until - system_.clock().now(), {}, grace);
  auto asked = replies_->request(at_leader ? interval{0} : wait, reply_bytes(at_leader));
  if (at_leader)
    asked.consistency = consistency::linearizable;
  if (body)
    body->call(std::move(asked), wait + grace, std::move(slot));
}

UNDERSTUDY_SEAM std::size_t watch_cursor::reply_bytes(bool at_leader) const {
  const bool is_local = shared_->views && !at_leader;
  if (is_local && how_.batch_bytes > wire::watch_reply_bytes)
    return how_.batch_bytes;
  // The watchers of a handle share this size, so that their replies fit into a connection's queue.
  constexpr std::size_t replies_bytes_max = 16 << 20;
  return std::min(how_.batch_bytes, replies_bytes_max / shared_->watchers);
}

UNDERSTUDY_SEAM void watch_cursor::take(expected<reply>&& result, instant until, reader to,
                                        bool at_leader) {
  const auto count = read(std::move(result), to);
  position_ = replies_->position();
  const auto code = count ? errc::none : count.error().code;
  if (code == errc::history_lost && how_.also_leader && !at_leader)
    return ask(until, std::move(to), true);
  const bool may_come = count == 0U || is_passing(code);
  if ((count && replies_->has_part()) || (may_come && system_.clock().now() < until))
    return ask(until, std::move(to));
  busy_ = false;
  to.done(count.transform([](std::size_t) {}));
}

UNDERSTUDY_SEAM expected<std::size_t> watch_cursor::read(expected<reply>&& result,
                                                         const reader& to) {
  if (!result)
    return std::unexpected{std::move(result.error())};
  if (result->index.next() < position())
    return fail(errc::stale,
                formatted("the watcher begins at index {}, but the node has only applied up to {}",
                          position().value, result->index.value));
  const auto batch = replies_->read(result->body);
  if (!batch)
    return std::unexpected{batch.error()};
  std::size_t count = 0;
  for (const auto& one : *batch) {
    const auto added = pass_on(one, to);
    if (!added) {
      *replies_ = wire::watch_reader{one.index};
      if (count > 0 && one.index != batch->front().index) // an entry arrives whole or not at all
        return count;
      return fail(added.error().code,
                  formatted("index {}: {}", one.index.value, added.error().detail));
    }
    count += *added;
  }
  return count;
}

UNDERSTUDY_SEAM expected<std::size_t> watch_cursor::pass_on(const applied_command& entry,
                                                            const reader& to) const {
  if (!route_)
    return to.add(entry).transform([] { return std::size_t{1}; });
  const auto all = wire::split_change(entry);
  if (!all)
    return std::unexpected{all.error()};
  std::size_t count = 0;
  for (const auto& part : *all) {
    if (part.member != *route_)
      continue;
    if (auto added = to.add(wire::change_of(part, entry)); !added)
      return std::unexpected{std::move(added.error())};
    ++count;
  }
  return count;
}

} // namespace understudy
