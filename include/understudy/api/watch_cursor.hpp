// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/applied_command.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/member_route.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

namespace understudy {

namespace wire {
class watch_reader;
} // namespace wire

struct watch_options {
  /// Asks the leader for changes that the watcher's node no longer has.
  ///
  /// A client tries all nodes anyway.
  bool also_leader = false;
  /// Size after which a batch gets no more changes.
  ///
  /// Over a connection it is at most the default.
  std::size_t batch_bytes = std::size_t{1} << 20;
};

/// The position of a `watcher`, and its requests. Thread-safe.
class watch_cursor : public std::enable_shared_from_this<watch_cursor> {
public:
  /// Receives one batch. `add` runs outside the event loop.
  struct reader {
    std::function<expected<void>(const applied_command&)> add = {}; ///< a failure ends the batch
    result_taker<void> done = {};
    bool sets_future = false; ///< `done` runs no code of the application, which may be waiting
  };

  /// With `route`, the reader receives only the changes of that member.
  watch_cursor(const std::shared_ptr<const node_body>& body, log_index from,
               detail::member_route route = {}, watch_options how = {});
  watch_cursor(const watch_cursor&) = delete;
  watch_cursor& operator=(const watch_cursor&) = delete;
  ~watch_cursor();

  /// See `watcher::next`.
  void next(interval wait, reader to);

  /// Runs `query`, passes its reply to `then`, and continues after the entries that it reflects. No
  /// `next` may be open.
  void restart(expected<request_body> query, result_taker<bytes> then);

  /// Returns true if a later `next` can succeed after this failure.
  [[nodiscard]] static bool is_passing(errc code) {
    return code == errc::stale || code == errc::no_leader || code == errc::timed_out;
  }

  [[nodiscard]] log_index position() const { return position_; }

private:
  /// Returns a slot that runs `then` outside the event loop, and outlasts a reentry of the node.
  [[nodiscard]] call_slot slot_for(const node_body* body, bool sets_future,
                                   std::function<void(expected<reply>&&)> then);
  void ask(instant until, reader to, bool at_leader = false);
  [[nodiscard]] std::size_t reply_bytes(bool at_leader) const;
  void take(expected<reply>&& result, instant until, reader to, bool at_leader);
  /// Passes the changes of a reply to `to`, and moves the position. Returns their number.
  [[nodiscard]] expected<std::size_t> read(expected<reply>&& result, const reader& to);
  /// Passes the changes of one entry to `to`. Returns their number.
  [[nodiscard]] expected<std::size_t> pass_on(const applied_command& entry, const reader& to) const;

  const std::weak_ptr<const node_body> body_; ///< an open request must not keep the node running
  const std::shared_ptr<node_context> shared_;
  caf::actor_system& system_;
  const detail::member_route route_;
  const watch_options how_;
  const std::unique_ptr<wire::watch_reader> replies_;
  std::atomic<log_index> position_; ///< copy of `replies_->position()` for other threads
  std::atomic<bool> busy_ = false;
};

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/start/watch_cursor.ipp>
#endif
