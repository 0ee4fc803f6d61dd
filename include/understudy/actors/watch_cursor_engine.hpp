// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/answer_aside.hpp>
#include <understudy/actors/backstage.hpp>
#include <understudy/actors/watch_cursor.hpp>
#include <understudy/wire/watch.hpp>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

namespace understudy {

UNDERSTUDY_SEAM watch_cursor::watch_cursor(std::shared_ptr<const node_body> body, log_index from)
    : body_{std::move(body)}, position_{from} {
  ++body_->stage->watchers;
}

UNDERSTUDY_SEAM watch_cursor::~watch_cursor() {
  --body_->stage->watchers;
}

UNDERSTUDY_SEAM void watch_cursor::next(interval wait, reader to) {
  if (busy_.exchange(true))
    return to.done(fail(errc::busy, "the watcher's previous `next` has no result yet"));
  const instant now = body_->system.clock().now();
  ask(now + std::clamp(wait, interval{0}, instant::max() - now), std::move(to));
}

UNDERSTUDY_SEAM void watch_cursor::ask(instant until, reader to) {
  // The watchers of a handle share this size, so that their replies fit into a connection's queue.
  constexpr std::size_t replies_bytes_max = std::size_t{16} << 20;
  auto& system = body_->system;
  const wire::watch_request request{.from = position(),
                                    .wait = until - system.clock().now(),
                                    .bytes_max = replies_bytes_max / body_->stage->watchers};
  auto then
      = [weak = weak_from_this(), until, to = std::move(to)](expected<reply>&& result) mutable {
          if (const auto self = weak.lock())
            self->take(std::move(result), until, std::move(to));
          else
            to.done(fail(errc::stopped, "the watcher was destroyed"));
        };
  body_->call(wire::as_query(request), {},
              {false, [&system, then = std::move(then)](expected<reply>&& result) mutable {
                 if (result || result.error().code != errc::stopped)
                   answer_aside(system, {false, std::move(then)}, std::move(result));
                 else // the actor system may be shutting down
                   then(std::move(result));
               }});
}

UNDERSTUDY_SEAM void watch_cursor::take(expected<reply>&& result, instant until, reader to) {
  const auto count = read(std::move(result), to);
  const auto code = count ? errc::none : count.error().code;
  const bool may_come
      = count == 0U || code == errc::stale || code == errc::no_leader || code == errc::timed_out;
  if (may_come && body_->system.clock().now() < until)
    return ask(until, std::move(to));
  busy_ = false;
  to.done(count.map([](std::size_t) {}));
}

UNDERSTUDY_SEAM expected<std::size_t> watch_cursor::read(expected<reply>&& result,
                                                         const reader& to) {
  if (!result && result.error().code == errc::undecodable)
    return fail(errc::version_unsupported, "the node runs a release without watching: update it");
  if (!result)
    return tl::unexpected{std::move(result.error())};
  if (result->index.next() < position())
    return fail(errc::stale, "the watcher begins at index " + std::to_string(position().value)
                                 + ", but the node has only applied up to "
                                 + std::to_string(result->index.value));
  const auto batch = wire::decode_watch_reply(result->body, position());
  if (!batch)
    return tl::unexpected{batch.error()};
  std::size_t count = 0;
  for (const auto& one : batch->changes) {
    if (const auto added = to.add(one); !added) {
      position_ = one.index;
      if (count > 0)
        return count;
      return fail(added.error().code,
                  "index " + std::to_string(one.index.value) + ": " + added.error().detail);
    }
    ++count;
  }
  position_ = batch->next;
  return count;
}

} // namespace understudy
