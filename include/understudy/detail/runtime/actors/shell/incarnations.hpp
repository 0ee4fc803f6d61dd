// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Replaces the actors behind a node's handles when the node enters its cluster again.
///
/// Each incarnation has its own id, actors, store and connections. The next one starts when the
/// previous one has released all of them. The status board, views, hooks and subscribers stay.
/// membership_monitor/entering/reentry.hpp makes the decision.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/cluster/replica/view_shelf.hpp>
#include <understudy/detail/runtime/actors/shell/leave_hooks.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>
#include <understudy/detail/runtime/status/status_board.hpp>
#include <understudy/status/events.hpp>

#include <chrono>
#include <condition_variable>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace understudy {

struct node_body; // without the compiled library, its header includes this one

/// The successive incarnations of one node. Thread-safe.
class incarnations : public std::enable_shared_from_this<incarnations> {
public:
  /// Starts an incarnation, and returns null if that fails. It may block.
  using starter
      = std::function<std::shared_ptr<const node_body>(const enter_again&, incarnations&)>;
  /// Passes late subscribers to an incarnation that has started, and stops it if `stops` is set.
  using updater = void (*)(const node_body& next, std::vector<caf::actor> subscribers, bool stops);

  incarnations(caf::actor_system& system, starter start, updater update, log_sink log = {})
      : system_{system}, update_{update}, start_{std::move(start)}, log_{std::move(log)} {}

  [[nodiscard]] const std::shared_ptr<status_board>& board() const { return board_; }
  [[nodiscard]] const std::shared_ptr<detail::view_shelf>& views() const { return views_; }
  [[nodiscard]] detail::leave_hooks& hooks() const { return *hooks_; }

  /// Completes when the last incarnation has ended.
  [[nodiscard]] const std::shared_future<void>& over() const { return over_; }

  /// Returns the newest incarnation, or null if that is the first.
  [[nodiscard]] std::shared_ptr<const node_body> newest() const {
    const std::lock_guard lock{mutex_};
    return newest_;
  }

  /// Prevents further incarnations. One that is starting stops at once.
  void end() {
    const std::lock_guard lock{mutex_};
    is_ending_ = true;
    ending_.notify_all();
  }

  /// Logs that the last handle is gone, unless the node is ending anyway. It logs in the calling
  /// thread, because the application may destroy its log right after the handle.
  void report_abandoned() const {
    std::unique_lock lock{mutex_};
    const auto log = is_ending_ ? nullptr : log_;
    lock.unlock();
    if (!log)
      return;
    const auto now = board_->read();
    log(log_prefix(name_among(now.members, now.id, now.name))
        + "stops because its last handle is gone; keep a handle, or call leave() or stop()");
  }

  [[nodiscard]] bool is_ending() const {
    const std::lock_guard lock{mutex_};
    return is_ending_;
  }

  /// Requests an incarnation after the current one.
  void plan(enter_again what) {
    const std::lock_guard lock{mutex_};
    planned_ = std::move(what);
  }

  /// Keeps a subscriber for the next incarnation.
  void keep(caf::actor subscriber) {
    const std::lock_guard lock{mutex_};
    if (!is_ending_)
      subscribers_.push_back(std::move(subscriber));
  }

  [[nodiscard]] std::vector<caf::actor> take_subscribers() {
    const std::lock_guard lock{mutex_};
    return std::exchange(subscribers_, {});
  }

  /// Starts the next incarnation, if one is planned. Call it when an incarnation has ended.
  void ended() {
    std::unique_lock lock{mutex_};
    auto next = std::exchange(planned_, std::nullopt);
    const bool continues = next && !is_ending_;
    lock.unlock();
    if (!continues)
      return finish();
    detail::run_in_thread(
        system_, [self = shared_from_this(), what = std::move(*next)] { self->start_next(what); });
  }

private:
  /// Time between two incarnations. It limits the load if a node is evicted again and again.
  static constexpr interval pause = std::chrono::milliseconds{250};

  void start_next(const enter_again& what) {
    std::unique_lock lock{mutex_};
    const bool is_cancelled = ending_.wait_for(lock, pause, [this] { return is_ending_; });
    const auto start = start_; // `finish` may run as soon as the incarnation has started
    lock.unlock();
    decltype(start(what, *this)) next;
    try {
      next = is_cancelled ? nullptr : start(what, *this);
    } catch (const std::system_error& e) { // such as without a thread for the event loop
      log_to_stderr(std::string{"understudy: the node cannot enter again: "} + e.what());
    }
    if (!next)
      return finish();
    lock.lock();
    const auto previous = std::exchange(newest_, next);
    const bool stops = is_ending_;
    lock.unlock();
    update_(*next, take_subscribers(), stops);
  }

  /// Releases the callbacks and the state machine of the application, and completes `over`.
  void finish() {
    std::unique_lock lock{mutex_};
    is_ending_ = true;
    auto start = std::exchange(start_, nullptr);
    auto log = std::exchange(log_, nullptr);
    auto subscribers = std::exchange(subscribers_, {});
    lock.unlock();
    start = nullptr;
    log = nullptr;
    subscribers.clear();
    board_->update([](status_notes& notes) { notes.stopped = true; });
    views_->refuse({}, {errc::stopped, "the node is stopped"});
    done_.set_value();
  }

  caf::actor_system& system_;
  updater update_;
  const std::shared_ptr<status_board> board_ = std::make_shared<status_board>(member_id{});
  const std::shared_ptr<detail::view_shelf> views_ = std::make_shared<detail::view_shelf>();
  const std::shared_ptr<detail::leave_hooks> hooks_ = std::make_shared<detail::leave_hooks>();
  std::promise<void> done_;
  const std::shared_future<void> over_{done_.get_future()};

  mutable std::mutex mutex_;
  std::condition_variable ending_;
  starter start_;
  log_sink log_;
  std::shared_ptr<const node_body> newest_;
  std::optional<enter_again> planned_;
  std::vector<caf::actor> subscribers_;
  bool is_ending_ = false;
};

/// Returns true if another incarnation is about to replace the one with this context.
[[nodiscard]] inline bool is_between_lives(const node_context& of) {
  const auto lives = of.outgoing ? of.lives.lock() : nullptr;
  return lives && !lives->is_ending();
}

} // namespace understudy
