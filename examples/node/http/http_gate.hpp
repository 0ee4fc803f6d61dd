// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Accepts connections for the HTTP server, and chooses which connection is served next.
///
/// Each served connection has a thread. When all threads are busy, further connections wait in
/// order of arrival. The gate runs their TLS handshakes and reads the start of their requests.
/// Health checks such as /livez immediately get a reserved thread. So a supervisor gets a response
/// even while all callers wait for a leader.

#include <understudy/core/assert.hpp>
#include <understudy/core/descriptor.hpp>

#include "http_channel.hpp"
#include "http_framing.hpp"
#include "http_server.hpp"
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

namespace node_program {

/// A thread pool that starts threads on demand and keeps them.
///
/// Fewer threads let a killed process end faster. The kernel closes its sockets only after all
/// threads have ended, and the other nodes wait for that.
class http_thread_pool {
public:
  /// Calls `freed` after each job.
  http_thread_pool(std::size_t most, std::function<void()> freed)
      : freed_{std::move(freed)}, most_{most} {}
  http_thread_pool(const http_thread_pool&) = delete;
  http_thread_pool& operator=(const http_thread_pool&) = delete;
  ~http_thread_pool() { join(); }

  /// Runs `job` in a thread. Returns false if all threads are busy.
  [[nodiscard]] bool start(std::function<void()> job) {
    const std::lock_guard lock{mutex_};
    if (busy_ == most_ || (busy_ == threads_.size() && !add_thread()))
      return false;
    ++busy_;
    jobs_.push_back(std::move(job));
    work_.notify_one();
    return true;
  }

  /// Waits until the last job has ended. Accepts no more jobs.
  void join() {
    {
      const std::lock_guard lock{mutex_};
      over_ = true;
    }
    work_.notify_all();
    for (auto& t : threads_)
      if (t.joinable())
        t.join();
  }

private:
  /// Returns false if the system cannot create another thread.
  bool add_thread() {
    try {
      threads_.emplace_back([this] { work(); });
      return true;
    } catch (const std::system_error&) {
      return false;
    }
  }

  void work() {
    std::unique_lock lock{mutex_};
    while (true) {
      work_.wait(lock, [&] { return !jobs_.empty() || over_; });
      if (jobs_.empty())
        return;
      const auto job = std::move(jobs_.front());
      jobs_.pop_front();
      lock.unlock();
      job();
      lock.lock();
      --busy_;
      freed_();
    }
  }

  const std::function<void()> freed_;
  const std::size_t most_;
  std::mutex mutex_;
  std::condition_variable work_; ///< there is a job
  std::deque<std::function<void()>> jobs_;
  std::vector<std::thread> threads_;
  std::size_t busy_ = 0; ///< threads with a running or queued job
  bool over_ = false;
};

class http_gate {
public:
  /// Functions that the server provides.
  struct handlers {
    std::function<void(const http_channel_ptr&, bool urgent)> serve; ///< runs in its own thread
    std::function<void(http_channel&)> refuse; ///< too many connections wait; must not block
    http_server::certificate_source certificate;
    http_server::trouble_listener trouble;
  };

  /// `listener` must be a listening, non-blocking socket.
  http_gate(understudy::descriptor listener, const http_limits& limits)
      : limits_{limits}, listener_{std::move(listener)}, wake_{::eventfd(0, EFD_CLOEXEC)},
        events_{::epoll_create1(EPOLL_CLOEXEC)} {
    UNDERSTUDY_ASSERT(wake_ && events_, "a process that begins has descriptors left");
    watch(listener_.get(), EPOLLIN);
    watch(wake_.get(), EPOLLIN);
  }
  http_gate(const http_gate&) = delete;
  http_gate& operator=(const http_gate&) = delete;

  /// Accepts connections until `close`. Returns after each waiting connection has a thread.
  void run(handlers how) {
    how_ = std::move(how);
    while (!closed_ || !waiting_.empty()) {
      std::array<::epoll_event, 64> news{};
      const auto count
          = ::epoll_wait(events_.get(), news.data(), static_cast<int>(news.size()), tick_ms);
      for (int i = 0; i < count; ++i) {
        const int which = news[static_cast<std::size_t>(i)].data.fd;
        if (which == wake_.get())
          read_wake_up();
        else if (which != listener_.get())
          look_at(which);
        else if (closed_)
          watch(which, 0, EPOLL_CTL_DEL); // otherwise epoll would report it endlessly
        else
          accept_some();
      }
      if (paused_ && clock::now() >= resume_at_)
        pause(false);
      if (closed_)
        let_go_of_silent();
      admit();
    }
  }

  /// Closes the port. New connections are refused when this returns. Safe from any thread.
  void close() {
    closed_ = true;
    ::shutdown(listener_.get(), SHUT_RDWR);
    notify();
  }

  /// Waits until all served connections have ended. Call it after `run` has returned.
  void join() {
    regular_.join();
    reserve_.join();
  }

  /// Returns true if a connection waits for a thread. Safe from any thread.
  [[nodiscard]] bool is_crowded() const { return crowded_; }

private:
  using clock = std::chrono::steady_clock;

  /// Interval for retries without an event, such as after a thread could not start.
  static constexpr int tick_ms = 100;
  static constexpr std::chrono::milliseconds pause_length{100};
  static constexpr std::chrono::seconds complaint_interval{10};
  static constexpr std::size_t urgent_bytes_max = 4'096; ///< maximum size of an urgent request

  struct waiting {
    http_channel_ptr channel;
    bool urgent = false;

    [[nodiscard]] int socket() const { return channel->socket(); }
    [[nodiscard]] bool has_spoken() const { return !channel->unread().empty(); }
  };

  void watch(int which, std::uint32_t what, int how = EPOLL_CTL_ADD) const {
    ::epoll_event wish{};
    wish.events = what;
    wish.data.fd = which;
    ::epoll_ctl(events_.get(), how, which, &wish);
  }

  void notify() const {
    const std::uint64_t one = 1;
    static_cast<void>(!::write(wake_.get(), &one, sizeof one));
  }
  void read_wake_up() const {
    std::uint64_t count = 0;
    static_cast<void>(!::read(wake_.get(), &count, sizeof count));
  }

  // -- accepting --------------------------------------------------------------------------------

  /// Accepts queued connections, at most 64 at a time, so that waiting connections are not delayed.
  void accept_some() {
    for (int left = 64; left > 0; --left) {
      const int socket = ::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC);
      if (socket >= 0)
        enter(socket);
      else if (!may_go_on(errno))
        return;
    }
  }

  /// Returns true if the error affects a single connection only.
  bool may_go_on(int error) {
    switch (error) {
    case EAGAIN:
      return false;
    case EMFILE:
    case ENFILE:
    case ENOBUFS:
    case ENOMEM:
      pause(true);
      if (clock::now() >= complain_at_) {
        complain_at_ = clock::now() + complaint_interval;
        complain(error, false);
      }
      return false;
    case EBADF:
    case EFAULT:
    case EINVAL:
    case ENOTSOCK:
      if (!closed_.exchange(true))
        complain(error, true);
      return false;
    default:
      return true;
    }
  }

  void complain(int error, bool for_good) const {
    if (how_.trouble)
      how_.trouble("cannot accept connections: " + std::generic_category().message(error),
                   for_good);
  }

  /// Pauses or resumes accepting. While the process cannot accept, epoll would report the queued
  /// connections endlessly.
  void pause(bool on) {
    paused_ = on;
    resume_at_ = clock::now() + pause_length;
    watch(listener_.get(), on ? 0u : static_cast<std::uint32_t>(EPOLLIN), EPOLL_CTL_MOD);
  }

  void enter(int socket) {
    const int yes = 1;
    ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    auto channel = std::make_shared<http_channel>(understudy::descriptor{socket});
    if (how_.certificate && !channel->demand_tls(*how_.certificate()))
      return;
    if (waiting_.empty() && hand_over(regular_, channel, false))
      return;
    if (!waiting_.empty() && waiting_.size() >= limits_.waiting_max)
      make_room();
    waiting_.push_back({.channel = std::move(channel)});
    watch(socket, static_cast<std::uint32_t>(EPOLLIN) | EPOLLOUT | EPOLLET);
  }

  /// Refuses the newest connection with an ordinary request. If there is none, refuses the oldest
  /// waiting connection.
  void make_room() {
    const auto last = std::find_if(waiting_.rbegin(), waiting_.rend(), [](const waiting& one) {
      return one.has_spoken() && !one.urgent;
    });
    const auto chosen = last == waiting_.rend() ? waiting_.begin() : std::prev(last.base());
    read_ahead(*chosen); // the response depends on the headers, which may have just arrived
    how_.refuse(*chosen->channel);
    waiting_.erase(chosen);
  }

  // -- waiting ------------------------------------------------------------------------------------

  void look_at(int socket) {
    const auto found = std::ranges::find(waiting_, socket, &waiting::socket);
    if (found != waiting_.end() && !read_ahead(*found))
      waiting_.erase(found);
  }

  /// Reads the start of a request, which stays in the channel for the thread that serves it.
  /// Returns false if the connection has ended without a request.
  bool read_ahead(waiting& one) const {
    if (one.channel->unread().size() >= urgent_bytes_max)
      return true;
    const bool is_open = one.channel->receive();
    one.urgent = is_urgent(one.channel->unread().substr(0, urgent_bytes_max));
    return is_open || one.has_spoken();
  }

  /// Returns true if `text` begins with a GET or HEAD request for one of the urgent paths. A
  /// request with a body is not urgent, because its caller could keep the thread waiting.
  [[nodiscard]] bool is_urgent(std::string_view text) const {
    const auto end = text.find("\r\n\r\n");
    if (end == text.npos || !(text.starts_with("GET ") || text.starts_with("HEAD ")))
      return false;
    const auto target = text.substr(text.find(' ') + 1);
    const auto path = target.substr(0, target.find_first_of(" ?"));
    return std::ranges::find(limits_.urgent, path) != limits_.urgent.end()
           && parse_headers(text.substr(0, end + 4)).and_then(body_length) == 0;
  }

  void let_go_of_silent() {
    for (auto& one : waiting_)
      read_ahead(one); // its request may have just arrived
    std::erase_if(waiting_, [](const waiting& one) { return !one.has_spoken(); });
  }

  /// Assigns free threads to waiting connections, in order of arrival.
  void admit() {
    bool has_room = true;
    std::erase_if(waiting_, [&](const waiting& one) {
      if (one.urgent && hand_over(reserve_, one.channel, true))
        return true;
      has_room = has_room && hand_over(regular_, one.channel, one.urgent);
      return has_room;
    });
    crowded_ = !waiting_.empty();
  }

  bool hand_over(http_thread_pool& to, const http_channel_ptr& channel, bool urgent) {
    return to.start([this, channel, urgent] {
      watch(channel->socket(), 0, EPOLL_CTL_DEL); // `serve` may close the socket
      how_.serve(channel, urgent);
    });
  }

  const http_limits limits_;
  const understudy::descriptor listener_;
  const understudy::descriptor wake_;
  const understudy::descriptor events_;
  handlers how_;
  std::deque<waiting> waiting_; ///< in order of arrival
  bool paused_ = false;
  clock::time_point resume_at_ = {};
  clock::time_point complain_at_ = {};
  std::atomic<bool> closed_ = false;
  std::atomic<bool> crowded_ = false;
  http_thread_pool regular_{limits_.connections_max, [this] { notify(); }};
  http_thread_pool reserve_{limits_.reserve, [this] { notify(); }};
};

} // namespace node_program
