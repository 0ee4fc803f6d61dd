// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the event loop that the nodes and clients of one actor system share.
///
/// CAF's own event loop runs the application's brokers and remote actors. A slow handler there
/// would delay heartbeats, and a handler that waits for a call would wait forever.

#include <understudy/api/caf_version.hpp>
#include <understudy/detail/base/core/tools/file_budget.hpp>
#include <understudy/detail/base/core/tools/polling_rule.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>
#include <understudy/detail/runtime/transport/loop_jobs.hpp>
#include <understudy/detail/runtime/transport/loop_timers.hpp>
#include <understudy/detail/runtime/transport/single_read_scribe.hpp>

#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/default_multiplexer.hpp>

#include <chrono>
#include <vector>
#if UNDERSTUDY_CAF_1
#include <caf/thread_owner.hpp>
#endif

#include <pthread.h>

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

namespace understudy::detail {

/// A multiplexer of CAF with its own thread.
class event_loop final : public caf::io::network::default_multiplexer {
public:
  /// Returns the loop of `system`, which needs CAF's network layer. The first call starts the loop.
  /// It ends with the network layer, after the last actor. Returns null if the process lacks the
  /// descriptors for that start, at which CAF would end the process. Thread-safe.
  [[nodiscard]] static event_loop* of(caf::actor_system& system) {
    static std::mutex mutex;
    static std::map<const caf::actor_system*, std::weak_ptr<event_loop>> all;
    const std::lock_guard lock{mutex};
    std::erase_if(all, [](const auto& one) { return one.second.expired(); });
    auto loop = all[&system].lock();
    if (!loop) {
      fill_standard_streams();
      if (lacks_files(files_needed))
        return nullptr;
      all[&system] = loop = std::make_shared<event_loop>(system);
      system.middleman().actor_handle()->attach_functor([loop] {}); // owns the loop
    }
    return loop.get();
  }

#if UNDERSTUDY_CAF_1
  explicit event_loop(caf::actor_system& in)
      : default_multiplexer{in},
        thread_{in.launch_thread(thread_name, caf::thread_owner::other, [this] { serve(); })} {
    thread_id(thread_.get_id());
  }
#else
  explicit event_loop(caf::actor_system& in)
      : default_multiplexer{&in}, thread_{[this, &in] { run_as_thread_of(in); }} {
    thread_id(thread_.get_id());
  }
#endif

  event_loop(const event_loop&) = delete;
  event_loop& operator=(const event_loop&) = delete;

  /// Waits until the last socket is closed.
  ~event_loop() override {
    post([this] {
      timers_.stop();
      jobs_.stop();
      keeps_running_.reset();
    });
    thread_.join();
  }

  caf::io::scribe_ptr new_scribe(caf::io::network::native_socket connected) override {
    static_cast<void>(caf::io::network::keepalive(connected, true));
    return caf::make_counted<single_read_scribe>(*this, connected);
  }

  /// Makes the loop poll while the result has an owner. The first owner sets the limit. Call it in
  /// the thread of the loop, and report the events of sockets to the result.
  [[nodiscard]] std::shared_ptr<polling_rule> begin_polling(interval limit) {
    auto rule = polling_.lock();
    if (!rule)
      polling_ = rule = std::make_shared<polling_rule>(limit);
    return rule;
  }

#if UNDERSTUDY_CAF_1
  void schedule(caf::resumable* job) override {
    is_for_loop(*job) ? queue({job, false}) : default_multiplexer::schedule(job);
  }
#else
  void exec_later(caf::resumable* job) override {
    is_for_loop(*job) ? queue({job, false}) : default_multiplexer::exec_later(job);
  }
#endif

private:
  static constexpr const char* thread_name = "understudy.loop";
  static constexpr std::size_t files_needed = 5; ///< for epoll, CAF's pipe, the jobs and the timers
  /// Time after which the loop looks at its sockets, although more jobs wait.
  static constexpr interval turn_max = std::chrono::microseconds{100};

  [[nodiscard]] static bool is_for_loop(const caf::resumable& job) {
    return job.subtype() == caf::resumable::io_actor
           || job.subtype() == caf::resumable::function_object;
  }

  void queue(loop_jobs::job next) {
    jobs_.add(std::move(next), alarm_clock::of_thread == &timers_);
  }

  void serve() {
    alarm_clock::of_thread = &timers_;
    for (;;) {
      const auto rule = polling_.lock();
      const bool is_idle = run_jobs(rule.get());
      if (num_socket_handlers() == 0)
        return;
      const bool polls = is_idle && rule && rule->polls(instant::clock::now());
      if (polls)
        std::this_thread::yield();
      poll_once(is_idle && !polls && jobs_.allow_sleep());
    }
  }

  /// Runs rounds of jobs, so that a command passes several actors without a system call. Returns
  /// true if no job is left.
  bool run_jobs(polling_rule* rule) {
    const auto begun = instant::clock::now();
    while (jobs_.take(round_)) {
      if (rule)
        rule->found_work(begun);
      for (auto& job : round_)
        resume(std::move(job));
      round_.clear();
      handle_internal_events();
      if (instant::clock::now() - begun >= turn_max)
        return false;
    }
    return true;
  }

#if !UNDERSTUDY_CAF_1
  void run_as_thread_of(caf::actor_system& in) {
    CAF_SET_LOGGER_SYS(&in);
    ::pthread_setname_np(::pthread_self(), thread_name);
    in.thread_started();
    serve();
    in.thread_terminates();
  }
#endif

  loop_jobs jobs_{*this};
  loop_timers timers_{*this};
  std::vector<loop_jobs::job> round_;
  std::weak_ptr<polling_rule> polling_;
  supervisor_ptr keeps_running_ = make_supervisor();
  std::thread thread_;
};

/// Returns the event loop that runs `self`. Call it only from that broker.
[[nodiscard]] inline caf::io::network::multiplexer& loop_of(caf::io::broker& self) {
  return static_cast<caf::io::network::multiplexer&>(*self.context());
}

/// A broker on an `event_loop`. It must make its connections with that loop's `new_scribe`.
class loop_broker final : public caf::io::broker {
public:
  using body = std::function<caf::behavior(caf::io::broker*)>;

  [[nodiscard]] static any_actor start(event_loop& on, body what) {
    return spawn_on<loop_broker>(on.system(), on, std::move(what));
  }

  loop_broker(caf::actor_config& config, body what)
      : caf::io::broker{config}, body_{std::move(what)} {}

  [[nodiscard]] const char* name() const override { return "understudy.exchange"; }

#if !UNDERSTUDY_CAF_1 // its brokers know only CAF's own loop
  // NOLINTBEGIN(bugprone-parent-virtual-call): the broker's versions would use that loop
  void enqueue(caf::mailbox_element_ptr what, actor_runner*) override {
    if (!getf(is_terminated_flag)) // the mailbox stays open, but the loop may have ended
      caf::scheduled_actor::enqueue(std::move(what), loop_);
  }

  void enqueue(any_actor from, caf::message_id id, caf::message what, actor_runner*) override {
    enqueue(envelope(id, std::move(from), std::move(what)), loop_);
  }

  void launch(actor_runner* by, bool lazy, bool hide) override {
    caf::scheduled_actor::launch(by, lazy, hide);
  }

  resume_result resume(actor_runner* by, std::size_t limit) override {
    return caf::scheduled_actor::resume(by, limit);
  }
  // NOLINTEND(bugprone-parent-virtual-call)
#endif

private:
  caf::behavior make_behavior() override { return std::exchange(body_, nullptr)(this); }

  body body_;
#if !UNDERSTUDY_CAF_1
  actor_runner* const loop_ = context();
#endif
};

} // namespace understudy::detail
