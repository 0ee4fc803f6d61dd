// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives a host of `mailboxes` its slots and its new work.

#include <understudy/detail/named/mailboxes/host_requests.hpp>
#include <understudy/detail/named/mailboxes/mail_store.hpp>

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class work_finder {
public:
  [[nodiscard]] static mail::take_guarded::reply find(const mail_store& in, const mail::take& q,
                                                      log_time now) {
    work_finder one{in, q, now};
    one.add_placement();
    if (one.host_)
      one.add_messages(q.count);
    return std::move(one.found_);
  }

private:
  /// Maximum number of messages that one query looks at, including those of other hosts.
  static constexpr std::size_t scan_max = 32 * mail::batch_max;

  work_finder(const mail_store& in, const mail::take& q, log_time now)
      : in_{in}, host_{in.slots.host_with(q.host)}, now_{now},
        found_{{.seen = q.seen, .version = in.version, .format = in.format}} {
    found_.state_bytes_max = in.limits.state_bytes_max;
    found_.has_ended = !host_;
  }

  void add_placement() {
    for (const auto& [id, one] : in_.slots.hosts())
      found_.other_hosts += id != host_ && !one.leaves ? 1 : 0;
    if (found_.seen.placement == in_.slots.placement())
      return;
    found_.slots = in_.slots.shares_of(host_);
    found_.seen = {in_.slots.placement()};
    found_.released_through = in_.released_through;
    for (const auto& one : in_.takeovers.contests()) {
      found_.contested.push_back(one.first);
      if (in_.takeovers.is_doubted(one.first)) // a doubt ends no later than its contests
        found_.doubted.push_back(one.first);
    }
    for (const auto& one : in_.messages.pauses().all())
      found_.pauses.push_back(one.first);
  }

  /// Follows the turns and the presses together, so one position serves both.
  void add_messages(std::uint64_t count) {
    const auto& all = in_.messages.first();
    const auto& presses = in_.messages.presses();
    const auto start = found_.seen.turn;
    auto next = all.upper_bound(start);
    auto press = presses.upper_bound(start.value);
    for (auto left = scan_max; next != all.end() || press != presses.end(); --left) {
      if (left == 0 || size_ > mail::batch_bytes_max || found_.first.size() >= count) {
        found_.has_more = true;
        return;
      }
      if (press != presses.end() && (next == all.end() || press->first < next->first.value)) {
        if (const auto turn = in_.messages.mailbox_of(press->second).turn; turn <= start)
          add(found_.pressed, turn, all.at(turn));
        found_.seen.turn = {(press++)->first};
      } else if (in_.messages.salt_of(next->second.id)) {
        add(found_.first, next->first, next->second);
        found_.seen.turn = (next++)->first;
      } else {
        return; // the next renewal of a lease draws the salt
      }
    }
  }

  /// Ignores a message that this host must not run now.
  void add(std::vector<mail::full_work>& to, mail::turn_number turn,
           const mail::stored_message& one) {
    const auto& name = one.what.to;
    const auto& slot = in_.slots.of(name);
    if (slot.owner != host_ || one.pauses() || in_.messages.pauses().of(name))
      return;
    const bool is_lone = in_.is_on_trial(name);
    const bool is_suspect = one.is_suspect || turn <= slot.suspect_through || is_lone;
    if (is_suspect && in_.takeovers.defers_trials_of(host_))
      return;
    if (const auto* contest = in_.takeovers.contest_of(name);
        contest && is_suspect && contest->defers_trials)
      return;
    if (is_lone)
      found_.lone_trials.push_back(turn);
    if (in_.replaced.contains(name))
      found_.reloads.push_back(turn);
    if (const auto seen = in_.handler_version(one.id); seen > 0)
      found_.versions.emplace(turn, seen);
    to.push_back(work_of(one, {name, slot.token, turn}, is_suspect));
    to.back().is_stateless = !in_.states.contains(name);
    to.back().is_pressed = !one.caller && in_.messages.mailbox_of(name).later_callers > 0;
    if (&to == &found_.first && !is_suspect)
      add_followers(to.back().of);
  }

  /// Only the host that has claimed them gets them, and only up to the first suspect message.
  void add_followers(const mail::attempt& first) {
    const auto* claim = in_.messages.followers().find_value(first.name);
    if (!claim || claim->token != first.token)
      return;
    std::vector<mail::full_work> all;
    bool is_first = true;
    in_.messages.visit_mailbox(first.name, [&](const mail::stored_message& one) {
      if (std::exchange(is_first, false))
        return true;
      if (one.is_suspect || !in_.messages.salt_of(one.id) || size_ > mail::batch_bytes_max)
        return false;
      all.push_back(work_of(one, first.for_follower(one.id), false));
      return all.size() < claim->count;
    });
    if (!all.empty())
      found_.followers.emplace(first.turn, std::move(all));
  }

  [[nodiscard]] mail::full_work work_of(const mail::stored_message& one, mail::attempt of,
                                        bool is_suspect) {
    if (!one.caller_name.empty())
      found_.callers.emplace(of.turn, one.caller_name);
    size_ += one.what.size() + one.caller_name.size();
    const bool has_caller = static_cast<bool>(one.caller);
    mail::work what{std::move(of), one.id, one.what.body.data, has_caller, is_suspect};
    mail::full_work made{{std::move(what), in_.age_of(one.arrived, now_), one.attempts,
                          one.deferrals, false, in_.messages.salt_of(one.id).value_or(0)}};
    made.time = one.time;
    return made;
  }

  const mail_store& in_;
  holder_id host_;
  log_time now_;
  mail::take_guarded::reply found_;
  std::uint64_t size_ = 0;
};

} // namespace understudy::structures::detail
