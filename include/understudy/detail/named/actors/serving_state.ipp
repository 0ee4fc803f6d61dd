// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Begins the messages of a named actor, collects their effects, and reports their results.

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/named/actors/serving_actor.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <typeinfo>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

UNDERSTUDY_SEAM void serving_state::start(const std::optional<mail::payload>& stored) {
  load(stored);
  stored_ = stored ? *stored : save();
}

UNDERSTUDY_SEAM void serving_state::begin_run(mail::timed_work first) {
  report_stray_change();
  run_ = {.began = self->clock().now()};
  if (!first.followers.empty() && !link->may_wait(first))
    run_.followers = std::move(first.followers);
  begin(first, run_.began);
}

UNDERSTUDY_SEAM mail::timed_result* serving_state::effects_of(const std::string& function) {
  if (!effects)
    self->quit(as_caf_error({errc::rejected, "it has called " + function + " without a message"}));
  return effects ? &*effects : nullptr;
}

UNDERSTUDY_SEAM void serving_state::note_access() {
  if (effects || before_access_ || !has_behavior)
    return;
  before_access_ = save().data;
  post_from_outside(forget_type(self->ctrl()), actor_task{[this] { report_stray_change(); }});
}

UNDERSTUDY_SEAM void serving_state::change_timer(const std::string& function,
                                                 mail::timer_change what) {
  if (auto* all = effects_of(function)) {
    std::erase_if(all->timers, [&](const auto& one) { return one.key == what.key; });
    all->timers.push_back(std::move(what));
  }
}

UNDERSTUDY_SEAM void serving_state::set_periodic_timer(mail::timer_change what, interval period) {
  auto* all = effects_of("set_periodic_timer");
  if (!all)
    return;
  if (period <= interval{0})
    current.mistake = "the period of the timer '" + what.key + "' must be above 0";
  std::erase_if(all->timers, [&](const auto& one) { return one.key == what.key && one.body; });
  what.period = std::max(period, mail::period_min);
  all->timers.push_back(std::move(what));
}

UNDERSTUDY_SEAM void serving_state::send(mail::letter what) {
  if (mail::lacks_name(what.to))
    decide(mail::ending::refused, mail::empty_name_text(what.to));
  if (auto* all = effects_of("send"))
    all->letters.push_back(std::move(what));
}

UNDERSTUDY_SEAM void serving_state::submit(expected<bytes> command, const std::type_info* lasting,
                                           bool must_be_met) {
  if (command)
    command = understudy::detail::command_group::part{std::move(*command), must_be_met}.encode();
  if (effects_of("submit"))
    current.submitted.add(std::move(command), lasting);
}

UNDERSTUDY_SEAM void serving_state::decide(mail::ending how, const std::string& reason) {
  if (!current.decided)
    current.decided = decided_end{how, reason};
}

UNDERSTUDY_SEAM void serving_state::on_return(bool may_stay_open) {
  link->clock.leave(self->clock().now());
  if (effects && (std::exchange(current.is_on_trial, false) || may_stay_open))
    link->report_step(handler_step::returned);
}

UNDERSTUDY_SEAM bool serving_state::block(std::function<caf::message()> run) {
  if (!effects || blocked || self->current_sender() != self->ctrl())
    return false;
  blocked = {std::move(run), self->make_response_promise()};
  link->clock.leave(self->clock().now());
  link->report_step(handler_step::needs_thread);
  return true;
}

UNDERSTUDY_SEAM void serving_state::succeed(bytes reply) {
  if (!effects->again.is_deferral && !current.decided && !effects->erases)
    reset_later_fields();
  if (effects->again.is_deferral || current.decided)
    return end_with(mail::ending::crashed, std::string{});
  if (!current.mistake.empty())
    return end_with(mail::ending::too_large, current.mistake);
  auto joined = current.submitted.joined();
  if (!joined)
    return end_with(mail::ending::crashed, command_refusal(joined.error().detail));
  effects->command = std::move(*joined);
  if (auto& run = effects->again.run)
    run->acts_outside = link->acts_outside;
  if (effects->erases)
    start(std::nullopt);
  else if (auto now = save(); now.data != stored_.data)
    effects->state = stored_ = std::move(now);
  effects->reply = std::move(reply);
  report(std::move(*effects));
}

UNDERSTUDY_SEAM void serving_state::end_with(mail::ending how, const std::string& reason) {
  end_with(how, public_failure(errc::rejected, reason));
}

UNDERSTUDY_SEAM void serving_state::end_with(mail::ending how, const failure& why) {
  if (const auto end = std::exchange(current.decided, std::nullopt))
    return end_with(end->how, end->reason);
  load(stored_);
  auto again = effects->again;
  again.is_deferral = again.is_deferral && how != mail::ending::too_large;
  if (again.is_deferral)
    how = mail::ending::crashed;
  report({how == mail::ending::refused ? mail::refusal_of(effects->of, why)
                                       : mail::result{effects->of, how, bytes{why.detail}},
          {},
          again});
}

UNDERSTUDY_SEAM void serving_state::on_error(const caf::error& why) {
  const bool is_fault =
#if UNDERSTUDY_CAF_1
      why == caf::sec::broken_promise ||
#endif
      why == caf::sec::request_receiver_down || why == caf::sec::unexpected_message
      || why == caf::sec::unexpected_response;
  if (is_fault)
    return end_with(mail::ending::crashed, reason_of(why));
  // The handler has chosen this error for its caller. Only its private part stays private.
  const auto given = as_failure(why);
  end_with(mail::ending::refused,
           understudy::detail::published({errc::rejected,
                                          reason_of(why),
                                          {},
                                          understudy::detail::plain_code(given.application_code),
                                          given.public_text}));
}

UNDERSTUDY_SEAM bool serving_state::note_reset(const expected<void>& done,
                                               wire::detail::type_lister* type,
                                               std::uint32_t used) {
  if (done)
    link->report_reset(type, used, may_drop);
  else
    current.mistake = done.error().detail;
  return done.has_value();
}

UNDERSTUDY_SEAM void serving_state::await_switch(wire::detail::type_lister* type,
                                                 std::uint32_t in_use) {
  if (!effects)
    return;
  effects->again = {.pause = std::chrono::seconds{1}, .is_deferral = true};
  decide(mail::ending::crashed, "it sets a field of the next version");
  link->report_reset(type, in_use, must_wait);
}

UNDERSTUDY_SEAM void serving_state::report_stray_change() {
  if (const auto before = std::exchange(before_access_, std::nullopt);
      before && *before != save().data)
    link->warn(link->name
               + " has changed its state without a message, so the change can get "
                 "lost: keep the message open with a promise, or use a blocking handler");
}

UNDERSTUDY_SEAM void serving_state::begin(const mail::timed_work& what, instant now) {
  link->clock.enter(now);
  current = {what.id,
             what.salt,
             what.age + (now - run_.began),
             what.failures + what.deferrals + 1,
             what.is_suspect,
             what.format,
             what.read_at};
  current.caller = what.caller;
  current.version = what.version;
  effects = mail::timed_result{{what.of}};
  effects->again = mail::retry_terms::of_run(link->number.value);
  link->type.store(type_in(*link->type_names, what), std::memory_order_relaxed);
  link->needs_keys.store(false, std::memory_order_relaxed);
  link->acts_outside.store(false, std::memory_order_relaxed);
  link->message = what.id.value;
  link->is_trial.store(what.is_suspect, std::memory_order_relaxed);
  deliver(what.body);
}

UNDERSTUDY_SEAM void serving_state::report(mail::timed_result what) {
  effects.reset();
  current = {};
  link->message.store(0, std::memory_order_release);
  if (!continues_after(what)) {
    run_ = {};
    return link->report(std::move(what));
  }
  const auto now = self->clock().now();
  link->report_followed(std::move(what), now - link->clock.read(now).began.value_or(now));
  const auto next = std::move(run_.followers[run_.begun++]);
  begin(next, now);
}

UNDERSTUDY_SEAM bool serving_state::continues_after(const mail::timed_result& what) {
  if (run_.begun == run_.followers.size())
    return false;
  run_.bytes += what.total_bytes();
  return (what.how == mail::ending::handled || what.how == mail::ending::refused)
         && run_.bytes < mail::batch_bytes_max && !link->may_wait(run_.followers[run_.begun])
         && !link->has_doubted && link->is_held()
         && self->clock().now() < run_.began + thread_slice;
}

} // namespace understudy::structures::detail
