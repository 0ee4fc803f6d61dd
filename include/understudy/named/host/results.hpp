// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Commits the results of a host in batches, and acts on their verdicts.

#include <understudy/core/caller_texts.hpp>
#include <understudy/named/host/aside_log.hpp>
#include <understudy/named/host/lifecycle.hpp>

#include <algorithm>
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
      const auto& what = one->attempt.result;
      const auto size = what.size() + what.timer_bytes() + what.command.size();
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
    const auto& what = one->attempt.result;
    to.submits = to.submits || !what.command.empty();
    to.names.push_back(one);
    names_.move(one, finishing, now);
  }

  void send(batch sent) {
    host_protocol::finish all;
    all.results.reserve(sent.names.size());
    for (const auto one : sent.names)
      all.results.push_back({one->attempt.result});
    auto& calls = sent.is_lone ? singles_ : batches_;
    calls.submit(all, in_.terms.lease,
                 [this, sent = std::move(sent)](const auto& got, instant now) {
                   got ? on_reply(sent, *got, now) : on_failure(sent, got.error(), now);
                 });
  }

  void on_reply(const batch& sent, const host_protocol::finish::reply& got, instant now) {
    in_.known = std::max({in_.known, batches_.index(), singles_.index()});
    for (std::size_t i = 0; i < sent.names.size(); ++i) {
      UNDERSTUDY_ASSERT(sent.names[i]->in == finishing, "only its reply moves a name of a batch");
      if (const auto& reason = got.refusals.at(i))
        fail_command(sent.names[i], {errc::rejected, *reason}, now);
      else
        on_verdict(sent.names[i], got.verdicts.at(i), now);
    }
  }

  /// A gate refuses or delays a whole batch for one command. So each command is then sent alone.
  void on_failure(const batch& sent, const failure& why, instant now) {
    const bool is_refused = why.code != errc::too_large && contender::is_final(why.code);
    if (is_refused && !sent.submits)
      return in_.calls.lose(); // a restore has returned to an older version
    if (is_refused && sent.names.size() == 1)
      return fail_command(sent.names[0], why, now);
    const bool splits = is_refused || why.code == errc::overloaded;
    for (const auto one : sent.names) {
      auto& own = one->attempt;
      if (why.code == errc::too_large && sent.names.size() == 1)
        own.result = {{own.result.of, mail::ending::too_large, bytes{why.detail}}};
      own.goes_alone = (splits || sent.is_lone) && !own.result.command.empty();
      lone_ += own.goes_alone ? 1 : 0;
      names_.move(one, concluded, now);
    }
  }

  void fail_command(name_place one, const failure& why, instant now) {
    if (const auto& own = one->attempt.result; cause_of(why.detail) == cause::unmet_condition) {
      one->actor = nullptr; // it has the changes of the attempt in its memory
      return life_.conclude(
          one, {{own.of, mail::ending::refused, bytes{why.detail}}, {}, own.again}, now);
    }
    const auto first = in_.terms.has_one_version ? std::max(in_.terms.common_from, 1U) : 0;
    const auto reason = command_refusal(understudy::detail::in_service_terms(why.detail, first));
    if (lacks_version(why, one->attempt.result.command, in_.terms))
      return life_.defer(one, reason, now);
    life_.conclude(one, {{one->attempt.result.of, mail::ending::crashed, bytes{reason}}}, now);
  }

  void on_verdict(name_place one, mail::verdict got, instant now) {
    const auto& result = one->attempt.result;
    life_.record(*one, outcome_of(result, got), now);
    if (got == mail::verdict::set_aside)
      aside_.add(one->current->work.id, one->name);
    if (got == mail::verdict::done)
      one->has_state = !result.erases && (one->has_state || result.state);
    else if (got != mail::verdict::repeated || !result.again.is_deferral)
      one->actor = nullptr;
    life_.proceed(one, now);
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
