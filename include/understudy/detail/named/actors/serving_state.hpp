// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds the state and the open message of one named actor, whatever its kind.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/machine/entry_fields.hpp>
#include <understudy/detail/base/wire/any_value.hpp>
#include <understudy/detail/named/actors/handler_context.hpp>
#include <understudy/detail/named/actors/host_link.hpp>
#include <understudy/detail/named/actors/open_calls.hpp>
#include <understudy/detail/named/mailboxes/host_requests.hpp>
#include <understudy/detail/named/mailboxes/submission.hpp>
#include <understudy/detail/named/sender/attempt_calls.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>
#include <understudy/named/hosted_kind.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Returns the text of an error for a caller or the log.
[[nodiscard]] inline std::string reason_of(const caf::error& why) {
  return why == caf::error{} ? "the actor has quit" : understudy::detail::error_text(why);
}

[[nodiscard]] inline std::string reason_of(const std::exception_ptr& thrown) try {
  std::rethrow_exception(thrown);
} catch (const std::exception& e) {
  return e.what() + (" (" + understudy::detail::readable_name(typeid(e)) + ")");
} catch (...) {
  return "it threw an object that is not a std::exception";
}

using understudy::detail::decided_end;

/// The calls of a task or of a blocking handler.
struct calling_handler {
  std::shared_ptr<attempt_calls> calls = nullptr;
  std::shared_ptr<call_inbox> inbox = nullptr; ///< only of a blocking handler
  std::vector<std::shared_ptr<open_wait>> waits = {};
  std::stop_source stop{std::nostopstate}; ///< only of a task
  std::function<void()> end_task = {};     ///< ends the message. It keeps the handler's arguments
  bool has_begun = false;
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
  std::stop_token stop = {}; ///< of a blocking handler
  calling_handler calling = {};
  std::optional<decided_end> decided = {};
  std::string caller = {};
  std::uint32_t version = 0; ///< as in `mail::timed_work`
  std::size_t tag = 0;
  bytes reply = {};
  std::optional<caf::error> error = {}; ///< that a member function has returned
  std::optional<failure> declined = {};
  interval time{0}; ///< as in `mail::timed_work`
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
  std::function<caf::message()> run;     ///< in the thread of the pool
  std::function<void(caf::message)> end; ///< takes that result or an error, in the actor
};

/// Lets `refusal_in_handler` hold while a handler runs. The other CAF messages of its actor never
/// run again, so they need no keys, unless they may continue a promise.
class key_demand {
public:
  key_demand(host_link& of, bool may_stay_open) : link_{of}, stays_{may_stay_open} {
    link_.needs_keys.store(true, std::memory_order_relaxed);
  }
  key_demand(const key_demand&) = delete;
  key_demand& operator=(const key_demand&) = delete;
  ~key_demand() {
    if (!stays_)
      link_.needs_keys.store(false, std::memory_order_relaxed);
  }

private:
  host_link& link_;
  bool stays_;
};

/// Only the actor of the name uses this object. An exception of the kind's code ends that actor.
class serving_state final : public handler_context,
                            private attempt_calls::owner,
                            public std::enable_shared_from_this<serving_state> {
public:
  /// `kind` must outlive `actor`.
  serving_state(const hosted_kind& kind, caf::event_based_actor& actor,
                std::shared_ptr<host_link> to, std::uint32_t in_use,
                const std::optional<mail::payload>& stored);
  serving_state(const serving_state&) = delete;
  serving_state& operator=(const serving_state&) = delete;
  ~serving_state();

  void begin_run(mail::timed_work first, std::uint32_t in_use);

  /// Returns the effects of the current message. Without one, it ends the actor and returns null.
  [[nodiscard]] mail::timed_result* effects_of(const std::string& function);

  /// Only the first decision counts, and `retry_later` overrides only a crash.
  void decide(mail::ending how, const std::string& reason);

  /// Without `may_stay_open`, the result follows at once, and makes a report needless.
  void on_return(bool may_stay_open);

  /// Keeps the actor's current request open, and asks the host for a thread. Returns false if that
  /// request has not come from the mailbox.
  [[nodiscard]] bool block_request(std::function<caf::message()> run);

  /// Acts as `block_request`, for a handler that returns a task. That task sets `result`.
  [[nodiscard]] bool await_request(task<> handler, std::shared_ptr<caf::message> result);

  /// Destroys the frame of a task, which has a copy of `me`. Returns its exception.
  std::exception_ptr drop_task();

  /// Ends the open message with the result of its handler.
  void conclude();

  /// An error by which CAF reports a missing reply is not the handler's decision.
  void on_error(const caf::error& why);

  // -- handler_context ----------------------------------------------------------------------------

  [[nodiscard]] std::shared_ptr<handler_context> share() override;
  /// Outside of a message, it remembers the state, and looks for a change after the running task.
  [[nodiscard]] void* state() override;
  void send(std::string_view to, const kind_request& what, delay_or_date when) override;
  [[nodiscard]] call request(std::string_view to, const kind_request& what,
                             const kind_outline& types, const request_options& how,
                             bool waits) override;
  [[nodiscard]] call query(std::string_view of, const kind_request& what, const kind_outline& types,
                           understudy::detail::state_answerer answer, const read_options& how,
                           bool waits) override;
  [[nodiscard]] call query(std::uint16_t member, const machine_request& what,
                           const read_options& how, bool waits) override;
  [[nodiscard]] understudy::detail::value_taker callback(const call& waiting) override;
  void submit(const machine_request& what, const std::type_info* lasting,
              bool must_be_met) override;
  void set_timer(std::string_view key, const kind_request& what, delay_or_date when) override;
  /// An earlier cancellation stays, because it restarts the period.
  void set_periodic_timer(std::string_view key, const kind_request& what, interval period,
                          interval first) override;
  void cancel_timer(std::string_view key) override;
  void erase() override;
  void retry_later(interval pause) override;
  void decline(std::string_view text, std::string_view code, refusal_status status) override;
  [[nodiscard]] std::stop_token stop_token() const override {
    return is_task() ? current.calling.stop.get_token() : current.stop;
  }
  [[nodiscard]] calendar_time now() override;
  [[nodiscard]] interval age() const override { return current.age; }
  [[nodiscard]] std::uint64_t tries() const override { return current.tries; }
  [[nodiscard]] std::string caller() const override { return current.caller; }
  [[nodiscard]] std::string_view name() const override { return mail::name_in(link->name); }
  [[nodiscard]] mail::message_number message_id() const override { return current.id; }
  [[nodiscard]] std::string message_key() override;
  [[nodiscard]] fencing_token token() override;
  [[nodiscard]] bool is_held() override;
  [[nodiscard]] std::uint32_t version() const override {
    return current.version > 0 ? current.version : version_;
  }
  void take_task(task<> handler) override;
  void take_reply(value_view reply) override;
  void reject_narrowed(const std::string& from, const std::string& to) override;

  caf::event_based_actor* const self;
  const std::shared_ptr<host_link> link;
  open_message current;
  std::optional<mail::timed_result> effects; ///< set while a message is open
  std::optional<blocking_call> blocked;      ///< until it has its thread
  bool has_behavior = false;
  std::string conversion_error; ///< the actor has no state, and reports this for its message

private:
  // -- calls: see handler_calls.ipp ---------------------------------------------------------------

  void send_request(const mail::letter& what, mail::inner_origin by, const kind_outline* types,
                    call_port::taker then) override;
  void ask_mailboxes(understudy::query what, call_port::taker then) override;
  void end_attempt(decided_end why, std::optional<interval> pause) override;
  [[nodiscard]] const std::optional<decided_end>& decision() const override {
    return current.decided;
  }
  void on_result() override;

  [[nodiscard]] bool is_task() const { return current.calling.stop.stop_possible(); }
  void begin_calls(attempt_calls::poster post);
  /// Fails, and sets the message aside, unless its handler may make such a call.
  [[nodiscard]] expected<void> prepare_call(const std::string& function, bool waits);
  /// Returns null, and passes an error to `then`, if the host has ended the attempt.
  [[nodiscard]] std::shared_ptr<call_port> port_for(const call_port::taker& then) const;
  [[nodiscard]] call wait_for(call open, bool waits, const mail::address& target = {});
  /// `end` follows the end of the task.
  void run_task(std::function<void()> end);

  // -- messages -----------------------------------------------------------------------------------

  /// Returns `value` with the initial values in the fields that are not yet in use, or none if it
  /// can stay. A value that `leaves` the kinds is a reply or a command. Fields after `last` are
  /// reset too.
  [[nodiscard]] std::optional<wire::detail::any_value> as_in_use(value_view value, bool leaves,
                                                                 std::uint32_t last = UINT32_MAX);

  [[nodiscard]] std::uint32_t fields_in_use(bool leaves) const {
    return leaves ? std::max(version_, link->resets.outside) : version_;
  }

  void await_switch(const wire::detail::codec* type, std::uint32_t in_use);
  void reset_later_fields();
  [[nodiscard]] mail::letter letter(std::string_view to, kind_request what, delay_or_date when);

  /// Replaces the earlier changes of that timer.
  void change_timer(const std::string& function, mail::timer_change what);

  void start(const std::optional<mail::payload>& stored);
  void load(const std::optional<mail::payload>& stored);
  [[nodiscard]] mail::payload save() const;
  /// Moves the changes of the entries into the effects of the open message.
  void take_entries();
  void use_entries(entry_store next);
  void report_stray_change();
  /// Ends the open attempt without a handler. `load` has converted the state.
  void report_conversion();

  /// Begins the messages of the run in turn, as long as each of them ends at once.
  void continue_run();
  void begin(const mail::timed_work& what, instant now);
  void deliver(const bytes& message);
  void call_member(const handler_row& handler, void* message);
  void block(blocking_call what);

  /// Discards the changes and the letters. After `retry_later`, a refusal or a crash is a deferral.
  void end_with(mail::ending how, const std::string& reason);
  void end_with(mail::ending how, const failure& why);
  void report(mail::timed_result what);

  /// A run ends after a `thread_slice`, so it starves no other name, and keeps no slot from moving.
  [[nodiscard]] bool continues_after(const mail::timed_result& what);

  const hosted_kind& kind_;
  const kind_table& table_;
  const wire::detail::any_value value_;
  const understudy::detail::entry_fields fields_{value_.view()};
  std::shared_ptr<const entry_store> entries_; ///< null without an `entry_map` or a conversion
  std::uint32_t version_;
  open_run run_;
  std::optional<mail::timed_work> next_; ///< of the run
  bool is_in_run_ = false;               ///< `continue_run` is on the stack
  mail::payload stored_;
  std::optional<bytes> before_access_;
};

struct behavior_maker {
  std::function<caf::behavior(serving_state&)> make;
};

} // namespace understudy::structures::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/named/actors/handler_calls.ipp>
#include <understudy/detail/named/actors/serving_state.ipp>
#endif
