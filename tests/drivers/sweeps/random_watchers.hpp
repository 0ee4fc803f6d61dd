// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The watchers of a random run with locks. One has a client, and one asks any node each time.

#include <understudy/change.hpp>
#include <understudy/detail/base/wire/watch.hpp>
#include <understudy/detail/testing/simulator/random.hpp>

#include "drivers/sweeps/change_book.hpp"
#include "drivers/sweeps/lock_counters.hpp"
#include "drivers/sweeps/lock_machine.hpp"
#include "drivers/sweeps/random_cluster.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::testing {

/// Follows the changes, and compares them with those that the state machines have made (I18).
/// Throws `invariant_violated` on a difference.
class random_watchers {
public:
  random_watchers(random_cluster& run, random_stream random) : run_{run}, random_{random} {}

  random_watchers(const random_watchers&) = delete;
  random_watchers& operator=(const random_watchers&) = delete;

  void begin() {
    all_.front().client = run_.add_client("watcher");
    watch_through({UINT64_MAX});
  }

  void stop() { goal_ = {}; }

  /// Lets the watchers continue until they have passed the entry `goal`.
  void watch_through(log_index goal) {
    goal_ = goal;
    for (auto& one : all_)
      if (!std::exchange(one.is_busy, true))
        ask(one);
  }

  /// Returns true if all watchers have passed their goal.
  [[nodiscard]] bool are_done() const { return std::ranges::none_of(all_, &watcher::is_busy); }

  [[nodiscard]] const lock_counters& done() const { return done_; }

private:
  struct watcher {
    member_id client = {};
    wire::watch_reader at{log_index{1}};
    bool is_busy = false;
  };

  void ask(watcher& w) {
    using namespace std::chrono_literals;
    w.is_busy = w.at.position() <= goal_;
    if (!w.is_busy)
      return;
    const auto again
        = [this, &w] { run_.schedule(random_.between(0ms, 200ms), [this, &w] { ask(w); }); };
    const auto nodes = run_.nodes();
    if (nodes.empty())
      return again();
    const auto wait = random_.between(0ms, 300ms);
    const auto request = w.at.request(wait, random_.chance(0.5) ? 1 : 1 << 20);
    run_.call(w.client ? w.client : random_.pick(nodes), request,
              [this, &w, again](const expected<reply>& r) {
                if (r)
                  take(w, *r);
                else if (r.error().code == errc::history_lost)
                  skip(w);
                again();
              });
  }

  /// Continues near the end of the log, as after a new read of the data.
  void skip(watcher& w) {
    ++done_.histories_lost;
    const auto end = run_.past().committed_through();
    w.at = wire::watch_reader{log_index{end - log_index{random_.below(20)}}.next()};
  }

  void take(watcher& w, const reply& r) {
    const auto from = w.at.position();
    const auto& book = run_.changes();
    if (r.index.next() < from || r.index < book.origin())
      return; // the node is behind, or belongs to a lost cluster
    require(from > book.origin(), from, "is served by a recovered cluster");
    const auto batch = w.at.read(r.body);
    require(batch.has_value(), from, "cannot read its reply");
    done_.watched_parts += w.at.has_part() ? 1 : 0;
    auto made = book.all().lower_bound(from);
    const auto end = book.all().lower_bound(w.at.position());
    for (const auto& one : *batch) {
      require(made != end && made->first == one.index, from, "skips or invents a change");
      require(decoded(one) == made->second.change, one.index, "receives another change");
      ++made;
      ++done_.watched;
    }
    require(made == end && w.at.position() <= r.index.next(), from, "skips a change");
  }

  /// Decodes a change with the oldest build that may run at its entry.
  [[nodiscard]] std::optional<made_change> decoded(const applied_command& one) const {
    const auto version = run_.past().configuration_at(one.index)->content->machine_version;
    return with_build(version, [&]<class M>(const M&) -> std::optional<made_change> {
      using kind = made_change::kind;
      const auto typed = decode_change<M>(one);
      if (!typed)
        return std::nullopt;
      if (const auto* bump = typed->template as<tally::bump>())
        return made_change{kind::bump, typed->stamp, typed->session, {bump->reply}};
      if (const auto* lock = typed->template as<typename M::take>())
        return made_change{kind::grant, typed->stamp, typed->session, {lock->command.request}};
      if (const auto* due = std::get_if<expired<M>>(&typed->what))
        return made_change{
            kind::expiry, typed->stamp, {}, {due->results.begin(), due->results.end()}};
      made_change ended{kind::session_end, typed->stamp};
      for (const auto id : std::get<sessions_ended<M>>(typed->what).sessions)
        ended.results.insert(id.value);
      return ended;
    });
  }

  static void require(bool holds, log_index at, const char* otherwise) {
    if (!holds)
      throw invariant_violated{
          "I18", {}, "a watcher at index " + std::to_string(at.value) + " " + otherwise};
  }

  random_cluster& run_;
  random_stream random_;
  std::array<watcher, 2> all_;
  log_index goal_ = {};
  lock_counters done_;
};

} // namespace understudy::testing
