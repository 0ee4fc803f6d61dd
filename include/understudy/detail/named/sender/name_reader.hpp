// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the queries of kinds for one process, and lets callers wait for another reply.
///
/// Replicas never decode a state, so the reader fetches states in batches and runs the queries
/// itself. A caller that already has the reply is parked. One `read_changes` at a time finds the
/// names whose parked callers need a new read.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/detail/named/sender/channel.hpp>
#include <understudy/detail/named/sender/state_queries.hpp>
#include <understudy/detail/structures/polling/log_follower.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

using understudy::detail::name_query;
using understudy::detail::name_reply;

/// The driver calls `step` after the other functions, and at the time that `step` returns.
class name_reader {
public:
  using taker = std::function<void(expected<name_reply>)>;

  static constexpr std::size_t open_max = 100'000;

  explicit name_reader(mail::call_driver& driver) : driver_{driver} {}

  /// Returns the number for `cancel`.
  ticket add(name_query what, instant now, taker then) {
    ++newest_.value;
    if (auto bad
        = check_range("the size of kind and name", what.to.size(), 1, mail::address_bytes_max)) {
      then(fail_publicly(errc::rejected, std::move(*bad)));
    } else if (open_.size() >= open_max) {
      then(fail_publicly(errc::overloaded,
                         formatted("this process has {} open queries of named actors", open_max)));
    } else {
      const auto& how = what.asked;
      unsent_[{how.consistency, how.at_least, how.age_max, what.timeout}][what.to].push_back(
          newest_);
      const auto ends = end_of_wait(now, std::max(what.wait, interval{0}));
      open_.emplace_hint(open_.end(), newest_, request{std::move(what), std::move(then), ends});
    }
    return newest_;
  }

  void cancel(ticket number) {
    end(number, fail_publicly(errc::stopped, "the wait was cancelled"));
  }

  [[nodiscard]] instant step(instant now) {
    while (!deadlines_.empty() && deadlines_.begin()->first <= now)
      end_unchanged(deadlines_.begin()->second, now);
    for (auto& [how, names] : std::exchange(unsent_, {}))
      while (!names.empty())
        read_first(how, names);
    if (!parked_.empty() && log_.is_free(now))
      poll();
    return std::min(deadlines_.empty() ? instant::max() : deadlines_.begin()->first,
                    parked_.empty() ? instant::max() : log_.wake_time(now));
  }

private:
  using log_follower = understudy::detail::log_follower;

  /// Minimum time between two polls. Every entry of the log ends a poll.
  static constexpr interval poll_pause = std::chrono::milliseconds{5};
  /// Minimum time between two reads of all parked names.
  static constexpr interval sweep_pause = std::chrono::milliseconds{100};
  static constexpr std::size_t names_max = mail::batch_bytes_max / mail::address_bytes_max;
  static constexpr log_index no_index{UINT64_MAX};

  struct request {
    name_query what;
    taker then;
    instant ends;                               ///< of the wait
    std::optional<log_index> read_through = {}; ///< the last entry at which the reply was known
    std::uint64_t tag = 0;                      ///< of that reply
  };

  /// The consistency, `at_least`, `age_max` and the timeout, which the reads of a batch share.
  using terms = std::tuple<consistency, log_index, interval, interval>;
  using batch = std::map<mail::address, std::vector<ticket>>;
  using parked_set = std::set<std::pair<mail::name_hash, ticket>>;

  // -- states -------------------------------------------------------------------------------------

  /// Moves the first names of `from` into one call.
  void read_first(const terms& how, batch& from) {
    if (!cluster_)
      cluster_ = driver_.called_cluster();
    batch sent;
    mail::read_states asked;
    while (!from.empty() && sent.size() < names_max)
      asked.names.push_back(sent.insert(sent.end(), from.extract(from.begin()))->first);
    const auto& [freshness, at_least, age_max, timeout] = how;
    driver_.call(query{encode_query<mailboxes>(asked), freshness, at_least, age_max}, timeout,
                 [this, how, sent = std::move(sent)](const expected<reply>& got, instant now) {
                   on_states(how, sent, got, now);
                 });
  }

  /// A reply ends with a full batch, so the last names may need another call.
  void on_states(const terms& how, const batch& sent, const expected<reply>& got, instant now) {
    auto found = understudy::detail::decode_result<mail::read_states>(got);
    for (std::size_t place = 0; const auto& [name, numbers] : sent) {
      if (!found) {
        on_failure(numbers, found.error());
      } else if (place < found->states.size()) {
        auto summary = found->entries.extract(place);
        const auto since = found->structs.extract(place);
        mail::read_entries::reply own{.state = std::move(found->states[place++]),
                                      .struct_since = since ? since.mapped() : 0};
        if (summary)
          own.summary = std::move(summary.mapped());
        on_state(numbers, {{}, std::move(own)}, *got, std::get<3>(how), now);
      } else {
        for (const auto number : numbers)
          if (open_.contains(number))
            unsent_[how][name].push_back(number);
      }
    }
  }

  /// The queries that miss the same entry share their next read. All such reads share `time_left`.
  void on_state(const std::vector<ticket>& numbers, partial_entries fetched, const reply& from,
                interval time_left, instant now) {
    const auto stored = std::make_shared<const partial_entries>(std::move(fetched));
    state_queries state{stored};
    std::map<std::string, std::vector<ticket>> waiting;
    for (const auto number : numbers) {
      if (!open_.contains(number))
        continue;
      if (const auto& got = state.run(open_.at(number).what); got && got->missing)
        waiting[*got->missing].push_back(number);
      else
        on_reply(number, got, from);
    }
    for (auto& [key, group] : waiting) {
      std::erase_if(group, [this](ticket number) { return !open_.contains(number); });
      auto ranges = stored->ranges_with(key);
      if (time_left <= interval{0})
        ranges = fail_publicly(errc::timed_out, "the query has not got all its entries in time");
      if (!ranges)
        for (const auto number : group)
          end(number, std::unexpected{ranges.error()});
      else if (!group.empty())
        read_entries(group, std::move(*ranges), from, time_left, now);
    }
  }

  /// A state that is at least as new as that of `earlier` has the consistency of the first read.
  void read_entries(const std::vector<ticket>& numbers, partial_entries::ranges ranges,
                    const reply& earlier, interval time_left, instant began) {
    const mail::read_entries asked{open_.at(numbers.front()).what.to, std::move(ranges)};
    driver_.call(query{encode_query<mailboxes>(asked), consistency::session, earlier.index},
                 time_left, [=, this, age = earlier.age](expected<reply> got, instant now) {
                   auto found = understudy::detail::decode_result<mail::read_entries>(got);
                   if (!found)
                     return on_failure(numbers, found.error());
                   got->age = age;
                   on_state(numbers, {asked.ranges, std::move(*found)}, *got,
                            time_left - (now - began), now);
                 });
  }

  void on_reply(ticket number, const expected<state_queries::tagged_reply>& got,
                const reply& from) {
    auto& one = open_.at(number);
    if (!got)
      return end(number, std::unexpected{got.error()});
    if (!std::ranges::contains(one.what.known, got->tag))
      return end(number, name_reply{got->body, got->tag, from.index, from.age});
    one.tag = got->tag;
    one.read_through = from.index;
    log_.advance_to(from.index);
    deadlines_.emplace(one.ends, number);
    park(number, one);
  }

  /// A wait outlasts a passing failure. The next poll reports the change again.
  void on_failure(const std::vector<ticket>& numbers, const failure& why) {
    for (const auto number : numbers)
      if (const auto one = open_.find(number);
          one != open_.end() && one->second.read_through && !log_.is_final(why.code))
        park(number, one->second);
      else
        end(number, std::unexpected{why});
  }

  /// A node without a leader cannot tell that nothing has changed.
  void end_unchanged(ticket number, instant now) {
    const auto& one = open_.at(number);
    if (const auto* doubt = log_.doubt_at(now); doubt && doubt->why.code == errc::no_leader)
      end_in_doubt(number, doubt->why);
    else
      end(number, name_reply{{}, one.tag, *one.read_through});
  }

  void end_in_doubt(ticket number, failure why) {
    understudy::detail::append_public(
        why, ", so it cannot tell whether the reply has changed: ask another node");
    end(number, std::unexpected{std::move(why)});
  }

  void end(ticket number, expected<name_reply> how) {
    const auto ended = open_.extract(number);
    if (!ended)
      return;
    if (const auto& one = ended.mapped(); one.read_through) {
      deadlines_.erase({one.ends, number});
      parked_.erase({mail::hash_of(one.what.to), number});
    }
    ended.mapped().then(std::move(how));
  }

  // -- changes ------------------------------------------------------------------------------------

  /// An earlier poll may have passed the read. The next poll then goes back to it.
  void park(ticket number, const request& one) {
    polled_through_ = std::min(parked_.empty() ? no_index : polled_through_, *one.read_through);
    parked_.emplace(mail::hash_of(one.what.to), number);
  }

  void poll() {
    const auto after = std::exchange(polled_through_, no_index);
    const auto then = [this, after](const auto& found, log_index at, instant now) {
      on_changes(after, found, found ? at : after, now);
      return true;
    };
    log_.poll<mail::read_changes>(encode_query<mailboxes>(mail::read_changes{after}), then, after);
  }

  /// Any name may have changed before version 3, after a restore, after a failure, and in another
  /// cluster. An older node lacks the query, so only the read of a state can end a wait for good.
  void on_changes(log_index after, const expected<mail::read_changes::reply>& found,
                  log_index through, instant now) {
    const bool sweeps = found
                            ? !found->is_complete || through.value - after.value > mail::restore_gap
                            : found.error().code != errc::timed_out;
    polled_through_ = std::min(polled_through_, through);
    log_.pause_until(now + (sweeps ? sweep_pause : poll_pause));
    const auto earlier = std::exchange(cluster_, driver_.called_cluster());
    if (sweeps || earlier != cluster_)
      wake(parked_.begin(), parked_.end(), through);
    else if (found)
      for (const auto name : found->names)
        wake(parked_.lower_bound({name, {}}), parked_.upper_bound({name, {UINT64_MAX}}), through);
  }

  void wake(parked_set::iterator first, parked_set::iterator last, log_index changed) {
    for (; first != last; first = parked_.erase(first)) {
      const auto& one = open_.at(first->second);
      const terms how{
          consistency::session, std::max(changed, *one.read_through), {}, log_follower::read_limit};
      unsent_[how][one.what.to].push_back(first->second);
    }
  }

  void on_new_cluster() {
    for (const auto& [ends, number] : deadlines_)
      open_.at(number).read_through = log_index{};
    wake(parked_.begin(), parked_.end(), {});
  }

  void on_interruption(const failure& why) {
    while (!deadlines_.empty())
      end_in_doubt(deadlines_.begin()->second, why);
  }

  mail::call_driver& driver_;
  log_follower log_{driver_,
                    {.probe = encode_query<mailboxes>(mail::read_states{}),
                     .quiet_max = {},
                     .on_new_cluster = [this] { on_new_cluster(); },
                     .on_interruption = [this](const failure& why) { on_interruption(why); }}};
  std::map<ticket, request> open_;
  std::map<terms, batch> unsent_;
  std::set<std::pair<instant, ticket>> deadlines_; ///< of the callers that have been parked
  parked_set parked_;
  log_index polled_through_ = no_index; ///< the next poll begins after this entry
  cluster_id cluster_ = {};             ///< in which the parked callers have read
  ticket newest_ = {};
};

} // namespace understudy::structures::detail
