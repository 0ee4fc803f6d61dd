// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Commits the results of a host in batches, and acts on their verdicts.

#include <understudy/detail/base/core/errors/caller_texts.hpp>
#include <understudy/detail/named/host/aside_log.hpp>
#include <understudy/detail/named/host/lifecycle.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Only the reply to a batch moves its names.
class host_results : phase_rules {
public:
  host_results(host_context& in, name_table& names, name_lifecycle& life, aside_log& aside)
      : in_{in}, names_{names}, life_{life}, aside_{aside} {}

  void step(instant now) {
    while (names_.count(concluded) > lone_ && batches_.is_free(now))
      send(take_batch(now));
    while (lone_ > 0 && singles_.is_free(now))
      send(take_lone(now));
  }

  [[nodiscard]] instant wake_time(instant now) const {
    return std::min(batches_.wake_time(now), singles_.wake_time(now));
  }

private:
  /// A run claims twice its own length for the next run, within these bounds.
  static constexpr std::size_t followers_min = 64;
  static constexpr std::size_t followers_max = 256;
  /// Followers that all busy names share, because the death of the host makes them suspect.
  static constexpr std::size_t host_followers_max = 2'048;
  /// A remark suggests `runs_ahead` after so many messages in a row that have waited so long.
  static constexpr std::uint32_t delayed_max = 100;
  static constexpr interval long_wait = std::chrono::seconds{1};

  [[nodiscard]] static bool submits(const active_name& one) {
    return std::ranges::any_of(one.attempt.ended,
                               [](const auto& own) { return !own.result.command.empty(); });
  }

  struct batch {
    std::vector<name_place> names = {};
    bool submits = false;
    bool is_lone = false;
  };

  [[nodiscard]] batch take_batch(instant now) {
    batch taken;
    auto space = batches_.space();
    auto& all = names_.list(concluded);
    for (auto next = all.begin(); next != all.end();) {
      const auto one = next++;
      if (one->attempt.goes_alone)
        continue;
      std::uint64_t size = 0;
      for (const auto& own : one->attempt.ended)
        size += own.result.total_bytes();
      if (!space.admits(size))
        break;
      space.add(size);
      add(one, taken, now);
    }
    UNDERSTUDY_ASSERT(!taken.names.empty(), "`lone_` counts all results that go alone");
    return taken;
  }

  [[nodiscard]] batch take_lone(instant now) {
    auto& all = names_.list(concluded);
    const auto one
        = std::ranges::find_if(all, [](const auto& of) { return of.attempt.goes_alone; });
    UNDERSTUDY_ASSERT(one != all.end(), "`lone_` counts only results that go alone");
    --lone_;
    one->attempt.goes_alone = false;
    batch taken{.is_lone = true};
    add(one, taken, now);
    return taken;
  }

  void add(name_place one, batch& to, instant now) {
    to.submits = to.submits || submits(*one);
    to.names.push_back(one);
    names_.move(one, finishing, now);
  }

  void send(batch sent) {
    host_protocol::finish all;
    all.results.reserve(sent.names.size());
    for (const auto one : sent.names) {
      for (const auto& own : one->attempt.ended)
        all.results.push_back({own.result});
      if (auto& run = all.results.back().again.run;
          run && one->actor && one->current->lane->policy->runs_ahead)
        run->followers = followers_for(*one);
    }
    auto& calls = sent.is_lone ? singles_ : batches_;
    calls.submit(all, in_.terms.lease,
                 [this, sent = std::move(sent)](const auto& got, instant now) {
                   got ? on_reply(sent, *got, now) : on_failure(sent, got.error(), now);
                 });
  }

  [[nodiscard]] std::uint32_t followers_for(const active_name& one) const {
    const auto wanted = std::clamp(2 * one.attempt.ended.size(), followers_min, followers_max);
    return static_cast<std::uint32_t>(
        std::min(wanted, host_followers_max / names_.count_except(at_rest)));
  }

  /// A follower whose command is refused runs again, as the first message of its mailbox.
  void on_reply(const batch& sent, const host_protocol::finish::reply& got, instant now) {
    in_.known = std::max({in_.known, batches_.index(), singles_.index()});
    std::size_t next = 0;
    for (const auto one : sent.names) {
      UNDERSTUDY_ASSERT(one->in == finishing, "only its reply moves a name of a batch");
      const auto count = one->attempt.ended.size();
      const auto first = std::exchange(next, next + count);
      if (const auto why = got.refusal_at(first)) {
        fail_command(one, *why, now);
        continue;
      }
      for (std::size_t i = 0; i < count; ++i)
        on_verdict(*one, i, got.verdicts.at(first + i), now);
      life_.proceed(one, now);
    }
  }

  /// A gate refuses or delays a whole batch for one command. So each command is then sent alone,
  /// and without the results of its followers.
  void on_failure(const batch& sent, const failure& why, instant now) {
    const bool is_too_large = why.code == errc::too_large;
    const bool is_refused = !is_too_large && contender::is_final(why.code);
    const bool is_single = sent.names.size() == 1 && sent.names[0]->attempt.ended.size() == 1;
    if (is_refused && !sent.submits)
      return in_.calls.lose(); // a restore has returned to an older version
    if (is_refused && is_single)
      return fail_command(sent.names[0], why, now);
    if (is_too_large && is_single)
      return fail_command(sent.names[0], caused_by(cause::beyond_limit, why.code, why.detail), now);
    const bool splits = is_refused || why.code == errc::overloaded;
    for (const auto one : sent.names) {
      auto& own = one->attempt;
      if (own.ended.size() > 1 && (is_too_large || (splits && submits(*one))))
        life_.drop_results(*one, 1, now);
      own.goes_alone = (splits || sent.is_lone) && submits(*one);
      lone_ += own.goes_alone ? 1 : 0;
      names_.move(one, concluded, now);
    }
  }

  /// Replaces the results of an attempt whose first result is refused.
  void fail_command(name_place one, failure why, instant now) {
    life_.drop_results(*one, 1, now);
    const auto [own, began, ended] = std::exchange(one->attempt.ended, {}).at(0);
    const auto first = in_.terms.has_one_version ? std::max(in_.terms.common_from, 1U) : 0;
    understudy::detail::use_service_terms(why, first);
    const auto reason = command_refusal(
        why.application_code.empty() ? why.detail : why.detail + " (" + why.application_code + ')');
    if (own.how == mail::ending::converted)
      life_.conclude(one, {{own.of, own.how, bytes{why.detail}}}, now);
    else if (why.cause == cause::beyond_limit)
      life_.conclude(one, {beyond_limit(*one, own.of, why, now), {}, own.again}, now);
    else if (why.cause == cause::unmet_condition)
      life_.conclude(one,
                     {mail::refusal_of(own.of, caused_by(why.cause, errc::rejected, why.detail)),
                      {},
                      own.again},
                     now);
    else if (lacks_version(why, own.command, in_.terms))
      life_.defer(one, reason, now);
    else
      life_.conclude(one, {{own.of, mail::ending::crashed, bytes{reason}}}, now);
    one->attempt.ended[0].began = began; // the handler has not run again
    one->attempt.ended[0].ended = ended;
  }

  /// Offers the caller a certain error, unless the handler may have had an effect while it waited,
  /// or in an attempt that has left no trace in the log.
  [[nodiscard]] mail::result beyond_limit(const active_name& one, const mail::attempt& of,
                                          const failure& why, instant now) {
    in_.remarks.add("a result of the kind " + std::string{mail::kind_in(one.name)}
                        + " has exceeded a limit: see nodectl history",
                    now + 10 * long_wait);
    const bool is_certain = !one.attempt.has_waited && !one.attempt.is_repeated;
    return {.of = of,
            .how = mail::ending::too_large,
            .reply = bytes{why.detail},
            .reason = is_certain ? wire::encode_reason(why) : bytes{}};
  }

  void on_verdict(active_name& one, std::size_t position, mail::verdict got, instant now) {
    const auto& result = one.attempt.ended[position].result;
    look_at_backlog(one, life_.record(one, position, outcome_of(result, got), now), now);
    if (got == mail::verdict::set_aside)
      aside_.add(one.work_at(position).id, one.name);
    if (got == mail::verdict::done) {
      one.has_state = !result.erases && (one.has_state || result.state);
      one.entries.apply(result.entries);
      if (result.erases)
        one.entries = {};
    } else if (got != mail::verdict::repeated || !result.again.is_deferral) {
      one.actor = nullptr;
    }
    if (result.how == mail::ending::converted) {
      one.actor = nullptr; // most of these names get no message soon
      one.last_begun = one.attempt.is_repeated ? one.last_begun : mail::message_number{};
    }
  }

  void look_at_backlog(active_name& one, const attempt_record& of, instant now) {
    const bool has_ended = of.outcome == attempt_outcome::handled
                           || of.outcome == attempt_outcome::refused
                           || of.outcome == attempt_outcome::declined;
    const bool is_delayed = has_ended && of.waited >= long_wait && of.handled < of.committed
                            && !one.attempt.has_waited && !one.current->lane->policy->runs_ahead;
    one.delayed = is_delayed ? one.delayed + 1 : 0;
    if (one.delayed >= delayed_max)
      in_.remarks.add("a name of the kind " + std::string{mail::kind_in(one.name)}
                          + " has a backlog, because each message waits for a commit: set "
                            "runs_ahead if its handlers have no effect outside the cluster",
                      now + 10 * long_wait);
  }

  host_context& in_;
  name_table& names_;
  name_lifecycle& life_;
  aside_log& aside_;
  mail::channel batches_{in_.calls, mail::channel::pipelined};
  /// For the results that go alone, so that the pauses after their failures delay no other result.
  mail::channel singles_{in_.calls, mail::channel::pipelined};
  std::size_t lone_ = 0; ///< concluded names that go alone
};

} // namespace understudy::structures::detail
