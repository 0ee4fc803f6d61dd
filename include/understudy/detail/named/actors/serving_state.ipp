// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Begins the messages of a named actor, collects their effects, and reports their results.

#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/named/actors/serving_state.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

UNDERSTUDY_SEAM serving_state::serving_state(const hosted_kind& kind, caf::event_based_actor& actor,
                                             std::shared_ptr<host_link> to, std::uint32_t in_use,
                                             const std::optional<mail::payload>& stored)
    : self{&actor}, link{std::move(to)}, kind_{kind}, table_{*kind.table},
      value_{*table_.types->state}, version_{in_use} {
  for (std::size_t tag = 0; tag < table_.types->messages.size(); ++tag)
    link->note_handler(tag, table_.handlers[tag].blocks, table_.handlers[tag].may_wait);
  if (!fields_.empty() || (stored && stored->version < table_.types->struct_since))
    entries_ = std::make_shared<const entry_store>(std::move(link->first_entries));
  start(stored);
}

UNDERSTUDY_SEAM serving_state::~serving_state() = default;

// -- the state ------------------------------------------------------------------------------------

/// The state must be the initial one.
UNDERSTUDY_SEAM void serving_state::start(const std::optional<mail::payload>& stored) {
  load(stored);
  stored_ = stored ? *stored : save();
}

/// The state must be the initial one.
UNDERSTUDY_SEAM void serving_state::load(const std::optional<mail::payload>& stored) {
  if (!stored)
    return;
  if (stored->version < table_.types->struct_since) {
    try {
      if (const auto read = load_kind_state(
              *table_.types, {&stored->data, stored->version, 0, entries_}, value_.get());
          !read)
        conversion_error = read.error().detail;
    } catch (...) {
      conversion_error = reason_of(std::current_exception());
    }
    return;
  }
  if (const auto read
      = wire::detail::decode_layers(stored->data.view(), "state", value_.code(), value_.get());
      !read)
    throw std::bad_expected_access<failure>{read.error()};
  fields_.attach(entries_);
  if (stored->version <= std::max(table_.types->declared_version, table_.types->struct_since))
    return;
  wire::output_archive all;
  value_.code().write(all, value_.get());
  if (stored->version > all.newest_field())
    throw std::runtime_error{
        formatted("its state has version {}, which this build of the kind lacks", stored->version)};
}

UNDERSTUDY_SEAM mail::payload serving_state::save() const {
  using enum understudy::detail::entry_field::form;
  fields_.write_as(omitted);
  auto [data, newest] = understudy::detail::encode_kind_state(value_.view());
  fields_.write_as(whole);
  return {std::move(data), std::max(newest, table_.types->struct_since)};
}

UNDERSTUDY_SEAM void serving_state::take_entries() {
  const auto encode = [this](value_view value) {
    const auto older = as_in_use(value, false);
    return understudy::detail::encode_kind_state(older ? older->view() : value);
  };
  if (entries_)
    effects->entries
        = fields_.take_changes(entries_.get(), current.format >= 7 ? version_ : 0, encode);
  if (entries_ && effects->how == mail::ending::converted) // the earlier struct can have more
    for (auto number = fields_.size(); number < entries_->summary().counts.size(); ++number)
      effects->entries.cleared.push_back(static_cast<std::uint8_t>(number));
}

UNDERSTUDY_SEAM void serving_state::report_conversion() {
  effects->how = mail::ending::converted;
  on_return(false);
  if (conversion_error.empty() && stored_.version < table_.types->struct_since)
    return conclude();
  effects->reply = bytes{conversion_error};
  report(std::move(*effects));
}

UNDERSTUDY_SEAM void serving_state::use_entries(entry_store next) {
  if (!fields_.empty())
    fields_.attach(entries_ = std::make_shared<const entry_store>(std::move(next)));
}

UNDERSTUDY_SEAM void* serving_state::state() {
  if (!effects && !before_access_ && has_behavior) {
    before_access_ = save().data;
    post_from_outside(forget_type(self->ctrl()), actor_task{[this] { report_stray_change(); }});
  }
  return value_.get();
}

UNDERSTUDY_SEAM void serving_state::report_stray_change() {
  if (const auto before = std::exchange(before_access_, std::nullopt);
      before && *before != save().data)
    link->warn(link->name
               + " has changed its state without a message, so the change can get "
                 "lost: keep the message open with a promise, or use a blocking handler");
}

// -- fields that are not yet in use ---------------------------------------------------------------

UNDERSTUDY_SEAM std::optional<wire::detail::any_value>
serving_state::as_in_use(value_view value, bool leaves, std::uint32_t last) {
  const auto in_use = fields_in_use(leaves);
  const auto used = std::min(in_use, last);
  if (used >= link->resets.until || !value.code->make
      || wire::detail::oldest_version(value) <= used)
    return std::nullopt;
  const auto needed = wire::detail::version_to_await(value, used);
  if (needed > in_use)
    await_switch(value.code, in_use);
  if (needed > used)
    return std::nullopt;
  wire::detail::any_value older{*value.code};
  if (const auto done = wire::detail::copy_as_of(used, value, older.reader()); !done) {
    current.mistake = done.error().detail; // two keys would merge
    return std::nullopt;
  }
  link->report_reset(value.code, used, may_drop);
  return older;
}

UNDERSTUDY_SEAM void serving_state::await_switch(const wire::detail::codec* type,
                                                 std::uint32_t in_use) {
  if (!effects)
    return;
  effects->again = {.pause = std::chrono::seconds{1}, .is_deferral = true};
  decide(mail::ending::crashed, "it sets a field of the next version");
  link->report_reset(type, in_use, must_wait);
}

/// It reads the stored fields in place, so the others keep their values. That fails for a type
/// whose `load` appends.
UNDERSTUDY_SEAM void serving_state::reset_later_fields() {
  const auto older = as_in_use(value_.view(), false);
  if (!older)
    return;
  const wire::field_versions all{.order = wire::item_order::sorted};
  const auto wanted = wire::detail::encode_value_in(all, older->view());
  if (wire::detail::decode_value_in(all.used, wanted.view(), "state", value_.reader())
      && wire::detail::encode_value_in(all, value_.view()) == wanted)
    return;
  value_.code().reset(value_.get());
  if (const auto read = wire::detail::copy_as_of(version_, older->view(), value_.reader()); !read)
    throw std::runtime_error{read.error().detail};
}

// -- the calls of handlers ------------------------------------------------------------------------

UNDERSTUDY_SEAM std::shared_ptr<handler_context> serving_state::share() {
  return shared_from_this();
}

UNDERSTUDY_SEAM mail::timed_result* serving_state::effects_of(const std::string& function) {
  if (!effects)
    self->quit(as_caf_error({errc::rejected, "it has called " + function + " without a message"}));
  return effects ? &*effects : nullptr;
}

UNDERSTUDY_SEAM mail::letter serving_state::letter(std::string_view to, kind_request what,
                                                   delay_or_date when) {
  wire::detail::check_whole(what.fields);
  const auto older = as_in_use(what.fields, false);
  what.fields = older ? older->view() : what.fields;
  return encode_letter(to, what, valid_delay(when.delay()), wire::item_order::of_container,
                       when.date());
}

UNDERSTUDY_SEAM void serving_state::change_timer(const std::string& function,
                                                 mail::timer_change what) {
  if (auto* all = effects_of(function)) {
    std::erase_if(all->timers, [&](const auto& one) { return one.key == what.key; });
    all->timers.push_back(std::move(what));
  }
}

UNDERSTUDY_SEAM void serving_state::set_timer(std::string_view key, const kind_request& what,
                                              delay_or_date when) {
  auto made = letter(name(), what, when);
  change_timer("set_timer", {std::string{key}, std::move(made.body), made.delay, {}, made.date});
}

UNDERSTUDY_SEAM void serving_state::set_periodic_timer(std::string_view key,
                                                       const kind_request& what, interval period,
                                                       interval first) {
  mail::timer_change made{std::string{key}, letter(name(), what, {}).body, valid_delay(first)};
  auto* all = effects_of("set_periodic_timer");
  if (!all)
    return;
  if (period <= interval{0})
    current.mistake = "the period of the timer '" + made.key + "' must be above 0";
  std::erase_if(all->timers, [&](const auto& one) { return one.key == key && one.body; });
  made.period = std::max(valid_delay(period), mail::period_min);
  all->timers.push_back(std::move(made));
}

UNDERSTUDY_SEAM void serving_state::cancel_timer(std::string_view key) {
  change_timer("cancel_timer", {std::string{key}});
}

UNDERSTUDY_SEAM void serving_state::send(std::string_view to, const kind_request& what,
                                         delay_or_date when) {
  auto made = letter(to, what, when);
  if (mail::lacks_name(made.to))
    decide(mail::ending::refused, mail::empty_name_text(made.to));
  if (auto* all = effects_of("send"))
    all->letters.push_back(std::move(made));
}

UNDERSTUDY_SEAM void serving_state::submit(const machine_request& what,
                                           const std::type_info* lasting, bool must_be_met) {
  const auto older = as_in_use(what.fields, true);
  auto command = what.encode(older ? older->get() : what.fields.at);
  if (command)
    command = understudy::detail::command_group::part{std::move(*command), must_be_met}.encode();
  if (effects_of("submit"))
    current.submitted.add(std::move(command), lasting);
}

UNDERSTUDY_SEAM void serving_state::erase() {
  if (auto* all = effects_of("erase")) {
    all->erases = true;
    all->timers.clear();
  }
}

UNDERSTUDY_SEAM void serving_state::retry_later(interval pause) {
  if (auto* all = effects_of("retry_later"))
    all->again = {.pause = pause, .is_deferral = true};
}

UNDERSTUDY_SEAM void serving_state::decline(std::string_view text, std::string_view code,
                                            refusal_status status) {
  if (!effects_of("decline"))
    return;
  current.declined = public_failure(errc::declined, std::string{text});
  current.declined->application_code = understudy::detail::plain_code(code);
  current.declined->status = status;
}

UNDERSTUDY_SEAM calendar_time serving_state::now() {
  if (current.time != interval{0} || !effects_of("now"))
    return calendar_time{current.time};
  end_attempt({mail::ending::crashed, "the calendar is not known yet"}, interval{0});
  effects->again.needs_calendar = true;
  throw refusal{understudy::detail::deferred_reply::error()};
}

UNDERSTUDY_SEAM std::string serving_state::message_key() {
  link->acts_outside = true;
  return mail::key_of(current.salt, current.id);
}

UNDERSTUDY_SEAM fencing_token serving_state::token() {
  link->acts_outside = true;
  return link->token;
}

UNDERSTUDY_SEAM bool serving_state::is_held() {
  link->acts_outside = true;
  return link->is_sole();
}

// -- the result of a message ----------------------------------------------------------------------

UNDERSTUDY_SEAM void serving_state::take_reply(value_view reply) {
  // An old caller must see no layer that is not in use: see wire/partial_types.hpp.
  const auto used = fields_in_use(true);
  const auto older = as_in_use(reply, true);
  current.reply = wire::detail::encode_layers(older ? older->view() : reply,
                                              {used < link->resets.until ? used : UINT32_MAX});
}

UNDERSTUDY_SEAM void serving_state::reject_narrowed(const std::string& from,
                                                    const std::string& to) {
  const auto& type = *table_.types->messages[current.tag].type;
  current.mistake
      = formatted("the reply to {} was narrowed from {} to {}: give `reply` the handler's type",
                  understudy::detail::readable_name(type), from, to);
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

UNDERSTUDY_SEAM void serving_state::block(blocking_call what) {
  blocked = std::move(what);
  link->clock.leave(self->clock().now());
  link->report_step(handler_step::needs_thread);
}

UNDERSTUDY_SEAM bool serving_state::block_request(std::function<caf::message()> run) {
  if (!effects || blocked || self->current_sender() != self->ctrl())
    return false;
  block({std::move(run), [reply = self->make_response_promise()](caf::message got) mutable {
           reply.deliver(std::move(got));
         }});
  return true;
}

UNDERSTUDY_SEAM bool serving_state::await_request(task<> handler,
                                                  std::shared_ptr<caf::message> result) {
  if (!effects || blocked || is_task() || self->current_sender() != self->ctrl())
    return false;
  take_task(std::move(handler));
  run_task([this, result = std::move(result), reply = self->make_response_promise()]() mutable {
    if (current.decided)
      current.error = as_caf_error({errc::rejected, current.decided->reason});
    const auto why = std::exchange(current.error, std::nullopt);
    reply.deliver(why ? caf::make_message(*why) : std::move(*result));
  });
  return true;
}

UNDERSTUDY_SEAM void serving_state::conclude() {
  if (const auto why = std::exchange(current.error, std::nullopt))
    return on_error(*why);
  if (!effects->again.is_deferral && !current.decided && !effects->erases) {
    take_entries();
    reset_later_fields();
  }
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
  if (effects->erases) {
    value_.code().reset(value_.get());
    start(std::nullopt);
  } else if (auto now = save();
             now.data != stored_.data || stored_.version < table_.types->struct_since) {
    effects->state = stored_ = std::move(now);
  }
  if (entries_) {
    auto next = effects->erases ? entry_store{} : *entries_;
    next.apply(effects->entries);
    use_entries(std::move(next));
  }
  if (current.declined)
    effects->reason = wire::encode_reason(mail::with_cut_texts(*current.declined));
  else
    effects->reply = std::move(current.reply);
  report(std::move(*effects));
}

UNDERSTUDY_SEAM void serving_state::end_with(mail::ending how, const std::string& reason) {
  end_with(how, public_failure(errc::rejected, reason));
}

UNDERSTUDY_SEAM void serving_state::end_with(mail::ending how, const failure& why) {
  if (const auto end = std::exchange(current.decided, std::nullopt))
    return end_with(end->how, end->reason);
  value_.code().reset(value_.get());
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
  if (current.declined && given.cause == cause::early_end)
    return conclude();
  end_with(mail::ending::refused,
           understudy::detail::published({errc::rejected,
                                          reason_of(why),
                                          {},
                                          understudy::detail::plain_code(given.application_code),
                                          given.public_text,
                                          {},
                                          0,
                                          given.status}));
}

// -- runs -----------------------------------------------------------------------------------------

UNDERSTUDY_SEAM void serving_state::begin_run(mail::timed_work first, std::uint32_t in_use) {
  version_ = in_use;
  report_stray_change();
  run_ = {.began = self->clock().now()};
  if (!first.followers.empty() && kind_.options.runs_ahead && !link->may_wait(first))
    run_.followers = std::move(first.followers);
  next_ = std::move(first);
  continue_run();
}

UNDERSTUDY_SEAM void serving_state::continue_run() {
  if (std::exchange(is_in_run_, true))
    return;
  while (const auto what = std::exchange(next_, std::nullopt))
    begin(*what, run_.begun == 0 ? run_.began : self->clock().now());
  is_in_run_ = false;
}

UNDERSTUDY_SEAM void serving_state::deliver(const bytes& message) {
  auto got = understudy::detail::decode_request(table_.types->messages, message, "message");
  if (!got) // only a retired message is rejected
    return end_with(got.error().code == errc::rejected ? mail::ending::refused
                                                       : mail::ending::crashed,
                    got.error().detail);
  current.tag = got->tag;
  const auto& handler = table_.handlers[got->tag];
  if (kind_.long_form)
    return handler.call(*this, value_.get(), got->fields.get(), nullptr);
  if (!handler.blocks) {
    call_member(handler, got->fields.get());
    if (is_task())
      return run_task([this, kept = std::make_shared<wire::detail::any_value>(
                                 std::move(got->fields))] { conclude(); });
    on_return(false);
    return conclude();
  }
  const auto fields = std::make_shared<wire::detail::any_value>(std::move(got->fields));
  const auto run = [this, &handler, fields] {
    call_member(handler, fields->get());
    return caf::message{};
  };
  block({run, [this](const caf::message& thrown) {
           thrown.empty() ? conclude() : on_error(thrown.get_as<caf::error>(0));
         }});
}

UNDERSTUDY_SEAM void serving_state::call_member(const handler_row& handler, void* message) {
  const key_demand demand{*link, false};
  try {
    handler.call(*this, value_.get(), message, kind_.shared.data());
  } catch (const refusal& refused) {
    current.error = as_caf_error(refused.why());
  }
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
  current.time = what.time;
  effects = mail::timed_result{{what.of}};
  effects->again = mail::retry_terms::of_run(link->number.value);
  link->type.store(type_in(*link->type_names, what), std::memory_order_relaxed);
  link->needs_keys.store(false, std::memory_order_relaxed);
  link->acts_outside.store(false, std::memory_order_relaxed);
  link->message = what.id.value;
  link->is_trial.store(what.is_suspect, std::memory_order_relaxed);
  if ((what.body.empty() && what.format >= 7) || stored_.version < table_.types->struct_since)
    return report_conversion();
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
  next_ = std::move(run_.followers[run_.begun++]);
  continue_run();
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
