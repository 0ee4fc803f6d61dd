// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The thread that serves both ports, and the worker threads for jobs that block.
///
/// This interface hides Asio, which is slow to compile.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace boost::asio {
class io_context;
} // namespace boost::asio

namespace understudy::web {

/// Runs tasks in one thread, from construction until `finish`. A task must not block.
class io_loop {
public:
  using task = std::function<void()>;
  enum class timer : std::uint64_t {};

  /// Maximum number of worker threads. Further jobs wait.
  static constexpr std::size_t workers_max = 16;

  io_loop();
  io_loop(const io_loop&) = delete;
  io_loop& operator=(const io_loop&) = delete;
  ~io_loop();

  /// Runs `what` soon. Safe from any thread.
  void post(task what);

  /// Runs `what`, and waits for it. Call it from another thread, before `finish`.
  void call(const task& what);

  /// Runs `job` in a worker thread, where it may block. Safe from any thread.
  void offload(task job);

  /// Runs `what` after `delay`. Only tasks of the loop may call `after` and `cancel`.
  timer after(interval delay, task what);
  void cancel(timer which);

  /// Returns a function that passes its first result to `then`. If there is no result within
  /// `limit`, `then` receives `late`.
  template <class Result>
  [[nodiscard]] std::function<void(Result)> within(interval limit, Result late,
                                                   std::function<void(Result)> then) {
    const auto once = [open = std::make_shared<decltype(then)>(std::move(then))](Result result) {
      if (const auto first = std::exchange(*open, nullptr))
        first(std::move(result));
    };
    const auto alarm = after(limit, [once, late = std::move(late)] { once(late); });
    return [this, once, alarm](Result result) {
      cancel(alarm);
      once(std::move(result));
    };
  }

  /// Returns an `understudy::executor`, which may outlive the loop.
  [[nodiscard]] std::function<void(task)> executor();

  /// Completes the posted tasks and jobs, and ends all threads. Drops timers, and all later tasks
  /// and jobs. Join the servers of the loop first.
  void finish();

  /// The compiled library has a private copy of Asio. So your own sockets on this context need the
  /// target `understudy::service`.
  [[nodiscard]] boost::asio::io_context& context();

private:
  struct parts;
  std::shared_ptr<parts> parts_;
};

} // namespace understudy::web

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/service/http/io_loop.ipp>
#endif
