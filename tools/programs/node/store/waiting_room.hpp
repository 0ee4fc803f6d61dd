// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds the requests that wait for a lock or a job, with one timer and one watcher for all.
///
/// Each request is a contender of the library's pool. It renews its place in line, and takes its
/// turn with a command of its own. If the caller hangs up, the request returns what it has got.

#include <understudy/core/errors.hpp>
#include <understudy/structures/contender_pool.hpp>

#include "../library.hpp"
#include "lock_lines.hpp"
#include "service.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <utility>
#include <vector>

namespace node_program {

using understudy::structures::holder_id;
using understudy::structures::lease_call;
using understudy::structures::lease_reply;

/// A caller who has closed only its sending side still reads the response.
inline constexpr auto closed_connection
    = "the caller has closed its side of the connection; keep it open until the response";

/// The commands and the responses of one wait.
class awaited {
public:
  using reply_taker = std::function<void(understudy::expected<lease_reply>)>;

  virtual ~awaited() = default;

  /// Submits the command that asks for the lock or job, or the command that gives it up.
  virtual void send(const lease_call& call, reply_taker then) = 0;

  /// Returns the response after the newest command has got the lock or job.
  [[nodiscard]] virtual http_answer granted() = 0;
  /// Returns the response after the wait has ended, and has left nothing behind.
  [[nodiscard]] virtual http_answer missed(bool has_hung_up) const = 0;
  [[nodiscard]] virtual http_answer failed(const understudy::failure& why) const = 0;

  /// Returns true if a retry at another node takes the place in line over.
  [[nodiscard]] virtual bool can_move() const = 0;
};

/// Only the thread of the service may call it. It must not outlive the service.
class waiting_room final : public std::enable_shared_from_this<waiting_room>,
                           understudy::structures::contender_driver {
public:
  /// A request that may come to wait.
  struct visitor {
    holder_id id;
    std::shared_ptr<const bool> has_hung_up;
  };

  explicit waiting_room(service& store) : store_{store} {}

  /// Begins to follow the connection of a request. Call it before the handler returns.
  [[nodiscard]] visitor admit(const http_request& asked) {
    const holder_id who{std::max<std::uint64_t>(random_(), 1)};
    const auto has_hung_up = std::make_shared<bool>(false);
    asked.on_hang_up = [weak = weak_from_this(), who, has_hung_up] {
      *has_hung_up = true;
      resume(weak, [who](waiting_room& self) { self.pool_.release(who, clock::now()); });
    };
    return {who, has_hung_up};
  }

  /// Waits as `terms` allow, and then calls `reply`.
  void add(const visitor& who, const understudy::structures::contender_terms& terms,
           std::shared_ptr<awaited> what, http_reply reply) {
    waits_.emplace(who.id, open_wait{std::move(what), std::move(reply), who.has_hung_up});
    run([=](waiting_room& self) {
      self.pool_.add(who.id, terms, clock::now());
      if (*who.has_hung_up)
        self.pool_.release(who.id, clock::now());
    });
  }

  /// Ends all waits, now and later, because the node is about to stop.
  void close() {
    run([](waiting_room& self) {
      self.is_closed_ = true;
      for (auto next = self.waits_.begin(); next != self.waits_.end();)
        self.send_away((next++)->first); // may erase it
    });
  }

private:
  using clock = std::chrono::steady_clock;
  using contender = understudy::structures::contender;
  using step = std::function<void(waiting_room&)>;

  struct open_wait {
    std::shared_ptr<awaited> what;
    http_reply reply; ///< empty after the response
    std::shared_ptr<const bool> has_hung_up;
    std::optional<clock::time_point> failing_since = {};
    std::optional<understudy::failure> trouble = {}; ///< the result of the newest command
    bool is_in_line = false;
    bool is_ending = false;
    bool is_sent_away = false;
  };

  static void resume(const std::weak_ptr<waiting_room>& weak, step next) {
    if (const auto self = weak.lock())
      self->run(std::move(next));
  }

  /// Runs the steps one at a time, because the pool is not reentrant. The responses come last,
  /// because the service may end with them.
  void run(step next) {
    steps_.push_back(std::move(next));
    if (steps_.size() > 1)
      return;
    for (; !steps_.empty(); steps_.pop_front())
      steps_.front()(*this);
    set_alarm();
    for (auto& [reply, answer] : std::exchange(responses_, {}))
      reply(std::move(answer));
  }

  void set_alarm() {
    const auto when = pool_.wake_time();
    if (!when || *when >= alarm_at_)
      return;
    alarm_at_ = *when;
    store_.after(std::max<understudy::interval>(*when - clock::now(), {}),
                 [weak = weak_from_this(), at = *when] {
                   resume(weak, [at](waiting_room& self) {
                     if (self.alarm_at_ == at)
                       self.alarm_at_ = clock::time_point::max();
                     self.pool_.on_time(clock::now());
                   });
                 });
  }

  void respond(open_wait& to, http_answer answer) {
    if (to.reply)
      responses_.emplace_back(std::exchange(to.reply, nullptr), std::move(answer));
  }

  [[nodiscard]] static understudy::failure stopping() {
    return understudy::public_failure(understudy::errc::stopped,
                                      "the node is stopping; repeat the request at another node");
  }

  /// Ends a wait if it is in line. A request that gets its lock or job at once is still served.
  void send_away(holder_id who) {
    const auto found = waits_.find(who);
    if (found == waits_.end() || !found->second.is_in_line)
      return;
    found->second.is_sent_away = true;
    pool_.release(who, clock::now());
  }

  /// A failure ends a wait if no later command can be expected to succeed in time.
  void take_result(holder_id who, const understudy::expected<lease_reply>& result) {
    const auto found = waits_.find(who);
    if (found == waits_.end())
      return;
    auto& one = found->second;
    const auto now = clock::now();
    one.trouble = result ? std::nullopt : std::optional{result.error()};
    one.failing_since = result ? std::nullopt : std::optional{one.failing_since.value_or(now)};
    one.is_in_line = one.is_in_line || (result && result->waits);
    const bool is_over
        = !result
          && (one.is_ending || is_closed_ || result.error().code == understudy::errc::stopped
              || now - *one.failing_since >= lock_lines::place_lease);
    if (is_over)
      respond(one, one.what->failed(result.error()));
    pool_.on_result(who, result, now);
    if (is_over)
      pool_.release(who, now);
    else if (is_closed_)
      send_away(who);
  }

  // -- the driver of the pool ---------------------------------------------------------------------

  void send(holder_id who, const lease_call& call) override {
    waits_.at(who).what->send(call, [weak = weak_from_this(), who](const auto& result) {
      resume(weak, [who, result](waiting_room& self) { self.take_result(who, result); });
    });
  }

  void read_changes(std::optional<understudy::log_index> from) override {
    store_.read_turns(from.value_or(next_), [weak = weak_from_this()](const auto& got) {
      resume(weak, [got](waiting_room& self) {
        if (got)
          self.next_ = got->next;
        self.pool_.on_changes(got.transform([](const turns& some) { return some.waiters; }),
                              clock::now());
      });
    });
  }

  bool report(holder_id who, const contender& state) override {
    auto& one = waits_.at(who);
    one.is_ending = true;
    const bool moves = one.is_sent_away && one.what->can_move();
    const bool continues = state.state() == contender::phase::releasing && !moves;
    if (state.state() == contender::phase::holding)
      respond(one, one.what->granted());
    else if (one.trouble)
      respond(one, one.what->failed(*one.trouble));
    else if (!continues && one.is_sent_away)
      respond(one, one.what->failed(stopping()));
    else if (!continues && state.may_have_lease())
      respond(one, one.what->failed({understudy::errc::outcome_unknown}));
    else if (!continues)
      respond(one, one.what->missed(*one.has_hung_up));
    if (!continues)
      waits_.erase(who);
    return continues;
  }

  [[nodiscard]] static std::mt19937_64 seeded() {
    std::random_device source;
    std::seed_seq seed{source(), source(), source(), source()};
    return std::mt19937_64{seed};
  }

  service& store_;
  understudy::structures::contender_pool pool_{*this};
  std::map<holder_id, open_wait> waits_;
  std::deque<step> steps_; ///< the first one is running
  std::vector<std::pair<http_reply, http_answer>> responses_;
  understudy::log_index next_; ///< the position of the watcher
  clock::time_point alarm_at_ = clock::time_point::max();
  std::mt19937_64 random_ = seeded();
  bool is_closed_ = false;
};

} // namespace node_program
