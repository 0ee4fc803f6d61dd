// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the CAF actor that serves one name.
///
/// The actor sends each message to itself as a request. So it also sees a reply that comes later by
/// a promise, and then encodes its state in its own thread.
///
/// For a blocking handler, the actor leaves CAF's scheduler without reading its mailbox. CAF takes
/// it for a running actor, so none of its code runs until the thread of the pool brings it back. An
/// `await` would not suffice, because CAF 1.x handles system messages and actions meanwhile.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/named/actors/host_link.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>
#include <understudy/detail/named/mailboxes/submission.hpp>
#include <understudy/detail/named/sender/attempt_journal.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <typeinfo>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Returns the text of an error for a caller or the log.
[[nodiscard]] inline std::string reason_of(const caf::error& why) {
  return why == caf::error{} ? "the actor has quit" : understudy::detail::error_text(why);
}

/// The end of an attempt, whatever its handler returns.
struct decided_end {
  mail::ending how;
  std::string reason;
};

/// All fields are empty between two messages.
struct open_message {
  mail::message_number id = {};
  std::uint64_t salt = 0;
  interval age{0};
  std::uint64_t tries = 0;
  bool is_on_trial = false; ///< until its handler has returned
  std::uint32_t format = 0; ///< as in `mail::timed_work`
  log_index read_at = {};   ///< as in `mail::timed_work`
  std::string mistake = {}; ///< the reason to set the message aside
  submissions submitted = {};
  std::stop_token stop = {};             ///< of a blocking handler
  std::vector<mail::address> asked = {}; ///< the target of each request
  attempt_journal journal = {};
  std::optional<decided_end> decided = {};
  std::string caller = {};
  std::uint32_t version = 0; ///< as in `mail::timed_work`
};

/// The followers of the message that the host has given the actor.
struct open_run {
  std::vector<mail::timed_work> followers = {};
  std::size_t begun = 0;
  std::uint64_t bytes = 0; ///< of the results so far
  instant began = {};
};

/// A blocking handler with its message.
struct blocking_call {
  std::function<caf::message()> run; ///< returns the reply or an error
  caf::response_promise reply;
};

template <class T> void list_type(wire::detail::layout_writer& to, std::uint32_t) {
  to.add(T{});
}

/// The data of an actor that is independent of its kind. It belongs to that actor.
class serving_state {
public:
  virtual ~serving_state() = default;

  void start(const std::optional<mail::payload>& stored);

  void begin_run(mail::timed_work first);

  /// Returns the effects of the current message. Without one, it ends the actor and returns null.
  [[nodiscard]] mail::timed_result* effects_of(const std::string& function);

  /// Outside of a message, it remembers the state, and looks for a change after the running task.
  void note_access();

  /// Returns `use(value)`, with the initial values in the fields that are not yet in use. A value
  /// that `leaves` the kinds is a reply or a command. Fields after `last` are reset too.
  template <class T, class Use>
  auto in_version(const T& value, bool leaves, Use use, std::uint32_t last = UINT32_MAX) {
    if constexpr (std::default_initializable<T> && wire::codable<T>)
      if (const auto used = std::min(fields_in_use(leaves), last);
          resets_fields(value, used, fields_in_use(leaves)))
        if (T older{}; note_reset(wire::detail::copy_as_of(used, value, older), list_type<T>, used))
          return use(std::as_const(older));
    return use(value);
  }

  [[nodiscard]] std::uint32_t handler_version() const {
    return current.version > 0 ? current.version : version;
  }

  /// Replaces the earlier changes of that timer.
  void change_timer(const std::string& function, mail::timer_change what);

  /// An earlier cancellation stays, because it lets the rhythm begin anew.
  void set_periodic_timer(mail::timer_change what, interval period);

  void send(mail::letter what);

  void submit(expected<bytes> command, const std::type_info* lasting, bool must_be_met);

  /// Only the first decision counts, and `retry_later` overrides only a crash.
  void decide(mail::ending how, const std::string& reason);

  /// Without `may_stay_open`, the result follows at once, and makes a report needless.
  void on_return(bool may_stay_open);

  /// Keeps the current request open, and asks the host for a thread. Returns false if that request
  /// has not come from the mailbox.
  [[nodiscard]] bool block(std::function<caf::message()> run);

  void succeed(bytes reply);

  /// Discards the changes and the letters. After `retry_later`, a refusal or a crash is a deferral.
  void end_with(mail::ending how, const std::string& reason);
  void end_with(mail::ending how, const failure& why);

  /// An error by which CAF reports a missing reply is not the handler's decision.
  void on_error(const caf::error& why);

  caf::event_based_actor* self = nullptr;
  std::shared_ptr<host_link> link;
  std::uint32_t version = 1;
  open_message current;
  std::optional<mail::timed_result> effects; ///< set while a message is open
  std::optional<blocking_call> blocked;      ///< until it has its thread
  bool has_behavior = false;

protected:
  [[nodiscard]] std::uint32_t fields_in_use(bool leaves) const {
    return leaves ? std::max(version, link->resets.outside) : version;
  }

  /// Returns true if `value` has fields after the version `used`, and all of them may be dropped.
  /// Any other field after `in_use` makes the open message wait.
  template <class T>
  [[nodiscard]] bool resets_fields(const T& value, std::uint32_t used, std::uint32_t in_use) {
    if (used >= link->resets.until || wire::oldest_version_for(value) <= used)
      return false;
    const auto needed = wire::detail::version_to_await(value, used);
    if (needed > in_use)
      await_switch(list_type<T>, in_use);
    return needed <= used;
  }

  void await_switch(wire::detail::type_lister* type, std::uint32_t in_use);

  /// Returns true if `done`. Otherwise two keys would merge, and the message is set aside.
  bool note_reset(const expected<void>& done, wire::detail::type_lister* type, std::uint32_t used);

private:
  // An exception from these functions ends the actor.
  virtual void reset_later_fields() = 0;
  virtual void load(const std::optional<mail::payload>& stored) = 0;
  [[nodiscard]] virtual mail::payload save() const = 0;
  virtual void deliver(const bytes& message) = 0;

  void report_stray_change();

  void begin(const mail::timed_work& what, instant now);

  void report(mail::timed_result what);

  /// A run ends after a `thread_slice`, so it starves no other name, and keeps no slot from moving.
  [[nodiscard]] bool continues_after(const mail::timed_result& what);

  open_run run_;
  mail::payload stored_;
  std::optional<bytes> before_access_;
};

template <actor_kind K> class typed_state final : public serving_state {
public:
  K value = {};

private:
  void load(const std::optional<mail::payload>& stored) override {
    value = mail::decode_state<K>(stored).value();
    if (stored && stored->version > version_of<K> && stored->version > newest_field())
      throw std::runtime_error{"its state has version " + std::to_string(stored->version)
                               + ", which this build of the kind lacks"};
  }

  [[nodiscard]] std::uint32_t newest_field() const {
    wire::output_archive all;
    all(value);
    return all.newest_field();
  }

  /// It reads the stored fields in place, so the others keep their values. That fails for a type
  /// whose `load` appends.
  void reset_later_fields() override {
    if (!resets_fields(value, version, version))
      return;
    K older{};
    if (!note_reset(wire::detail::copy_as_of(version, value, older), list_type<K>, version))
      return;
    const wire::field_versions all{.order = wire::item_order::sorted};
    const auto wanted = wire::encode_in(all, older);
    if (!wire::decode_in(all.used, wanted.view(), "state", value)
        || wire::encode_in(all, value) != wanted)
      value = std::move(older);
  }

  [[nodiscard]] mail::payload save() const override { return mail::encode_state(value); }

  void deliver(const bytes& message) override {
    if constexpr (understudy::detail::explain_messages(typename K::messages{}))
      request_from_self(message);
  }

  void request_from_self(const bytes& message) {
    const auto request = [this]<class M>(const M& what) {
      const auto failed = [this](caf::error& why) { on_error(why); };
      auto open = ask(self, caf::actor_cast<caf::actor>(self), caf::infinite, what);
      if constexpr (std::is_void_v<mail::reply_of<M>>)
        std::move(open).then([this] { succeed({}); }, failed);
      else
        std::move(open).then(
            [this](const mail::reply_of<M>& got) {
              // An old caller must see no layer that is not in use: see wire/partial_types.hpp.
              const auto used = fields_in_use(true);
              const wire::field_versions versions{used < link->resets.until ? used : UINT32_MAX};
              succeed(in_version(
                  got, true, [&](const auto& one) { return wire::encode_layered(one, versions); }));
            },
            failed);
      return expected<void>{};
    };
    const auto sent = understudy::detail::dispatch<void>(
        typename K::messages{}, message.view(), "message", understudy::detail::any_fields, request);
    if (!sent) // only a retired message is rejected
      end_with(sent.error().code == errc::rejected ? mail::ending::refused : mail::ending::crashed,
               sent.error().detail);
  }
};

/// Runs all functions of the application, from the constructor of the state to its destructor.
class serving_actor final : public caf::event_based_actor {
public:
  /// Calls `adopt`, and then the function of the application.
  using starter = std::function<caf::behavior(serving_actor&)>;

  serving_actor(caf::actor_config& config, std::shared_ptr<host_link> to,
                std::shared_ptr<const starter> start, std::optional<mail::payload> stored,
                std::uint32_t version)
      : caf::event_based_actor(config), link{std::move(to)}, start_{std::move(start)},
        stored_{std::move(stored)}, version_{version} {}

  void adopt(std::shared_ptr<serving_state> state) {
    state_ = std::move(state);
    state_->self = this;
    state_->link = link;
    state_->version = version_;
    state_->start(std::exchange(stored_, std::nullopt));
  }

  void handle(mail::timed_work what, std::uint32_t version) {
    if (!link->is_held()) { // such as after a pause of this process
      link->clock.reset();  // so the host counts no attempt
      return quit();
    }
    state_->version = version;
    state_->begin_run(std::move(what));
  }

  /// Only the start of a `resume` can begin a blocking handler. So this causes a further `resume`
  /// if the grant has arrived during the present one.
  void on_grant() {
    if (!state_->blocked || !link->grant.is_open())
      return;
    if (!link->is_held())
      return quit();
    post_to_self_at(*this, clock().now(), actor_task{[this] { on_grant(); }});
  }

  caf::behavior make_behavior() override {
    if (!link->is_held())
      return {};
    link->clock.enter(clock().now());
    set_exception_handler([this](std::exception_ptr& thrown) { return error_for(thrown); });
    auto handlers = (*start_)(*this);
    link->clock.leave(clock().now());
    if (!state_->has_behavior)
      throw std::logic_error{"its function must return the result of named::behavior"};
    return handlers;
  }

  caf::resumable::resume_result resume(actor_runner* by, std::size_t limit) override {
    if (begin_blocking())
      return caf::resumable::awaiting_message;
    const understudy::detail::handler_scope runs{*link};
    return caf::event_based_actor::resume(by, limit);
  }

  void on_exit() override {
    if (state_) {
      state_->blocked.reset();      // its handler has a copy of `me`
      state_->has_behavior = false; // such a copy can outlive this actor
    }
    state_ = nullptr;
    start_ = nullptr;
  }

  [[nodiscard]] const char* name() const override { return "understudy.named_actor"; }

  const std::shared_ptr<host_link> link;

private:
  /// Returns true if a thread of the pool has taken over this actor.
  [[nodiscard]] bool begin_blocking() {
    if (!state_ || !state_->blocked || !link->is_held())
      return false;
    const auto thread = link->grant.exchange({});
    if (!thread)
      return false;
    state_->current.stop = thread->stop;
    link->clock.begin(clock().now());
    thread->run([this, own = forget_type(ctrl())] {
      post_from_outside(own, run_blocked());
      schedule_again();
    });
    return true;
  }

  /// Returns the task that ends the message.
  [[nodiscard]] actor_task run_blocked() {
    const understudy::detail::handler_scope runs{*link};
    auto call = *std::exchange(state_->blocked, std::nullopt);
    try {
      return {[got = call.run(), reply = call.reply]() mutable { reply.deliver(std::move(got)); }};
    } catch (...) { // the task keeps the promise, which must end in this actor
      const auto why = error_for(std::current_exception());
      if (state_->current.decided) // such as by `value()` for the error of a request
        return {[why, reply = call.reply]() mutable { reply.deliver(why); }};
      return {[this, why, reply = call.reply] { quit(why); }};
    }
  }

  /// The scheduler takes a reference to the actor.
  void schedule_again() {
#if UNDERSTUDY_CAF_1
    ref_resumable();
    system().scheduler().schedule(this);
#else
    intrusive_ptr_add_ref(ctrl());
    system().scheduler().enqueue(this);
#endif
  }

  [[nodiscard]] caf::error error_for(const std::exception_ptr& thrown) const {
    if (state_ && state_->current.decided)
      return as_caf_error({errc::rejected, state_->current.decided->reason});
    try {
      std::rethrow_exception(thrown);
    } catch (const std::exception& e) {
      return as_caf_error(
          {errc::rejected, e.what() + (" (" + understudy::detail::readable_name(typeid(e)) + ")")});
    } catch (...) {
      return as_caf_error({errc::rejected, "it threw an object that is not a std::exception"});
    }
  }

  std::shared_ptr<const starter> start_;
  std::optional<mail::payload> stored_;
  std::uint32_t version_;
  std::shared_ptr<serving_state> state_;
};

} // namespace understudy::structures::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/named/actors/serving_state.ipp>
#endif
