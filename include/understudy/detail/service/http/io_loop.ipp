// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/core/tools/thread_room.hpp>
#include <understudy/detail/service/http/io_loop.hpp>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include <atomic>
#include <future>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <vector>

namespace understudy::web {

namespace asio = boost::asio;

struct io_loop::parts {
  using keep_running = asio::executor_work_guard<asio::io_context::executor_type>;

  /// Workers start on demand, because a killed process with fewer threads closes its sockets
  /// sooner. The other nodes wait for that.
  ///
  /// Returns false if there is no worker at all.
  [[nodiscard]] bool add_worker() {
    try {
      const auto alone = understudy::detail::thread_room::lock();
      workers.emplace_back([this] { jobs.run(); });
      return true;
    } catch (const std::system_error&) { // the process has no thread left
      return !workers.empty();
    }
  }

  void post(task what) {
    const std::lock_guard lock{mutex};
    if (!finished)
      asio::post(tasks, std::move(what));
  }

  asio::io_context tasks{1};
  asio::io_context jobs;
  keep_running tasks_guard{tasks.get_executor()};
  keep_running jobs_guard{jobs.get_executor()};
  std::map<timer, asio::steady_timer> timers;
  std::uint64_t timers_made = 0;
  std::atomic<std::size_t> open_jobs = 0;
  std::mutex mutex; ///< protects `finished` and `workers`
  bool finished = false;
  std::vector<std::jthread> workers;
  std::jthread thread{[this] { tasks.run(); }};
};

UNDERSTUDY_SEAM io_loop::io_loop() : parts_{std::make_shared<parts>()} {}

UNDERSTUDY_SEAM io_loop::~io_loop() {
  finish();
}

UNDERSTUDY_SEAM void io_loop::post(task what) {
  parts_->post(std::move(what));
}

UNDERSTUDY_SEAM std::function<void(io_loop::task)> io_loop::executor() {
  return [all = parts_](task what) { all->post(std::move(what)); };
}

UNDERSTUDY_SEAM void io_loop::call(const task& what) {
  const auto done = std::make_shared<std::promise<void>>();
  const auto result = done->get_future();
  post([&what, done] {
    what();
    done->set_value();
  });
  result.wait();
}

UNDERSTUDY_SEAM void io_loop::offload(task job) {
  auto& all = *parts_;
  const std::lock_guard lock{all.mutex};
  if (all.finished)
    return;
  if (all.open_jobs >= all.workers.size() && all.workers.size() < workers_max && !all.add_worker())
    return static_cast<void>(asio::post(all.tasks, std::move(job)));
  ++all.open_jobs;
  asio::post(all.jobs, [&all, job = std::move(job)] {
    job();
    --all.open_jobs;
  });
}

UNDERSTUDY_SEAM io_loop::timer io_loop::after(interval delay, task what) {
  auto& all = *parts_;
  const timer id{++all.timers_made};
  auto& alarm = all.timers.try_emplace(id, all.tasks, delay).first->second;
  alarm.async_wait([&all, id, what = std::move(what)](boost::system::error_code) {
    if (all.timers.erase(id) > 0)
      what();
  });
  return id;
}

UNDERSTUDY_SEAM void io_loop::cancel(timer which) {
  parts_->timers.erase(which);
}

UNDERSTUDY_SEAM void io_loop::finish() {
  auto& all = *parts_;
  if (const std::lock_guard lock{all.mutex}; std::exchange(all.finished, true))
    return;
  all.jobs_guard.reset();
  all.workers.clear();
  asio::post(all.tasks, [&all] { all.timers.clear(); });
  all.tasks_guard.reset();
  all.thread.join();
}

UNDERSTUDY_SEAM asio::io_context& io_loop::context() {
  return parts_->tasks;
}

} // namespace understudy::web
