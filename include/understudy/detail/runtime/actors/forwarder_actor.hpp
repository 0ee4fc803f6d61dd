// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the request forwarder's actor. It takes an application's commands and queries for a
/// node or client, and returns the results.
///
/// It is the gate to the log: a command reaches a node's forwarder only after this process has
/// decoded it and called the state machine's `check`. An undecodable entry would stop every state
/// machine.

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/calls.hpp>
#include <understudy/api/machine_messages.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/core/errors/caller_texts.hpp>
#include <understudy/detail/engine/request_forwarder/call_lobby.hpp>
#include <understudy/detail/engine/request_forwarder/forwarder.hpp>
#include <understudy/detail/engine/request_forwarder/ticket_table.hpp>
#include <understudy/detail/runtime/actors/member_handles.hpp>
#include <understudy/detail/runtime/actors/shell/answer_async.hpp>
#include <understudy/detail/runtime/actors/shell/incarnations.hpp>
#include <understudy/detail/runtime/actors/shell/on_loop.hpp>
#include <understudy/detail/runtime/actors/shell/shell.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>
#include <understudy/detail/runtime/parts/part_ticket.hpp>

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// The shell around the request forwarder of a node, or around a `client`. `Component` replies to
/// each `local_call` with a `local_answer`.
template <component Component>
class forwarder_actor : public basic_shell<Component>, private request_taker {
  using super = basic_shell<Component>;

public:
  using handle_type = forwarder_handle;

  forwarder_actor(caf::actor_config& config, std::shared_ptr<node_context> shared,
                  Component component, machine_interface machine)
      : super{config, std::move(shared), std::move(component)}, machine_{machine},
        lobby_{this->template part<Component>().options().calls} {}

  caf::behavior make_behavior() override {
    const auto own = this->template typed_handlers_for<handle_type>(
        [this](forwarder_control& control) {
          control.what.visit([this](auto& m) { this->serve(m); });
        },
        [this](call_from_outside& call) { take_call(call); },
        [this](subscribe& who) { pass_on(who); });
    return own.or_else(machine_.handlers(*this)).or_else(this->mistake_handlers());
  }

  [[nodiscard]] const char* name() const override { return "understudy.forwarder_actor"; }

  /// The application may keep this actor's handle. So its messages go on to the newest incarnation,
  /// even after this actor has ended.
  using super::enqueue;
  enqueue_result enqueue(caf::mailbox_element_ptr what, actor_runner* by) override {
    if (is_internal(*what))
      return super::enqueue(std::move(what), by);
    if (const auto next = this->shared().outgoing ? successor() : nullptr)
      return next->enqueue(std::move(what), nullptr);
    const sealing afterwards{this->shared().calls};
    return super::enqueue(std::move(what), by);
  }

private:
  /// Keeps the next calls of a sender from overtaking its message.
  struct sealing {
    call_intake& calls;
    ~sealing() { calls.seal(); }
  };

  [[nodiscard]] static bool is_internal(caf::mailbox_element& what) {
    const auto& content = what.content();
    return content.match_elements<shell_control>() || content.match_elements<forwarder_control>()
           || content.match_elements<from_sibling>() || content.match_elements<from_peer>()
           || content.match_elements<mailbox_mark>() || content.match_elements<caf::exit_msg>();
  }

  [[nodiscard]] any_actor successor() const {
    const auto lives = this->shared().lives.lock();
    const auto newest = lives ? lives->newest() : nullptr;
    return newest && newest->shared.get() != &this->shared() ? newest->doors.front : nullptr;
  }

  [[nodiscard]] handle_type own_handle() { return caf::actor_cast<handle_type>(this->ctrl()); }

  void pass_on(subscribe& who) {
    if (!who.to)
      who.to = caf::actor_cast<caf::actor>(this->current_sender());
    post(origin_of(*this), this->supervisor(), std::move(who));
  }

  [[nodiscard]] auto refuser() {
    return [this](outside_call& call, failure why) { refuse(call.slot, std::move(why)); };
  }

  caf::response_promise take_request(expected<request_body>&& what, bool changes_data,
                                     deliverer deliver) override {
    auto promise = this->make_response_promise();
    call_slot slot{changes_data, [promise, deliver](expected<reply>&& result) mutable {
                     deliver(promise, std::move(result));
                   }};
    if (!what)
      refuse(slot, std::move(what.error()));
    else if (outside_call call{std::move(*what), std::move(slot)};
             closed_ || lobby_.lets_in(call, space(), this->clock().now(), refuser()))
      arrived_.push_back(std::move(call));
    begin_arrived();
    return promise;
  }

  void refuse(call_slot& slot, failure why) {
    this->shared().board.count_refused(why.code);
    slot.answer(std::unexpected<failure>{std::move(why)});
  }

  static void refuse_wish(const reserve_calls& wish, failure why) {
    wish.slot->answer(std::unexpected{std::move(why)});
  }

  [[nodiscard]] call_space space() const { return this->template part<Component>().space(); }

  void begin_waiting() {
    if (!lobby_.has_calls())
      return;
    lobby_.take(space(), this->clock().now(), arrived_, refuser());
    begin_arrived();
  }

  void take_call(call_from_outside& call) {
    if (call.slot)
      arrived_.push_back({std::move(call.body), std::move(*call.slot), call.deadline});
    begin_in_order();
  }

  void serve(calls_wait) {
    this->shared().calls.take(arrived_);
    begin_in_order();
  }

  void serve(reserve_calls& wish) {
    if (!closed_)
      lobby_.reserve(std::move(wish), refuse_wish);
    begin_waiting();
  }

  void serve(release_calls ended) {
    lobby_.release(ended.count);
    begin_waiting();
  }

  /// Begins the arrived calls. Commands queue behind the waiting requests, to keep their order.
  void begin_in_order() {
    if constexpr (std::derived_from<Component, forwarder>) // a client leaves this to its node
      screen_arrived();
    if (!closed_ && lobby_.holds_back(arrived_.size(), space()))
      for (auto& one : std::exchange(arrived_, {})) {
        if (detail::keeps_order(one.body, one.slot.lane(), one.slot.http()))
          lobby_.hold_back(one, this->clock().now(), refuser());
        else
          arrived_.push_back(std::move(one));
      }
    begin_arrived();
  }

  void begin_arrived() {
    const auto keep = [this](outside_call& one) {
      one.slot.in_flight();
      const bool urgent = one.slot.is_urgent();
      const auto lane = one.slot.lane();
      auto http = one.slot.http();
      return local_call{callers_.add(std::move(one.slot)),
                        std::move(one.body),
                        one.deadline,
                        urgent,
                        lane,
                        std::move(http)};
    };
    if (!closed_)
      this->template use_in_batch<Component>([&](Component& component, instant now, outbox& out) {
        for (auto& one : arrived_) {
          auto call = keep(one);
          component.on(call, now, out);
        }
      });
    if (!closed_ && this->frozen()) // the callers of a frozen node wait
      for (auto& one : arrived_)
        keep(one);
    arrived_.clear();
  }

  /// Sets the newest future first. A thread waits for its oldest future, so it wakes once a group.
  void set_futures() {
    for (; !futures_.empty(); futures_.pop_back())
      futures_.back().first.answer(std::move(futures_.back().second));
  }

  /// Sets futures in groups, so that their threads work while this actor sets the later ones.
  void add_future(call_slot&& slot, expected<reply>&& result) {
    constexpr std::size_t group_size = 32;
    if (futures_.size() == group_size)
      set_futures();
    futures_.emplace_back(std::move(slot), std::move(result));
  }

  void settled() override {
    set_futures();
    const auto fulfill = [this](const reserve_calls& wish) {
      const auto release = [self = own_handle(), count = wish.count](const void*) {
        post_from_outside(self, forwarder_control{release_calls{count}});
      };
      wish.slot->answer(reservation{{nullptr, release}});
    };
    lobby_.grant(space(), fulfill, refuse_wish);
    if (lobby_.has_calls())
      wake_for_waiting(this->clock().now());
  }

  void wake_for_waiting(instant now) {
    if (lobby_.is_due(space(), now)) {
      post_from_outside(own_handle(), forwarder_control{release_calls{}});
    } else if (alarm_ <= now || lobby_.next_due() < alarm_) {
      alarm_ = std::min(lobby_.next_due(), now + std::chrono::seconds{1});
      post_to_self_at(*this, alarm_, forwarder_control{release_calls{}});
    }
  }

  [[nodiscard]] expected<void> check(const request_body& body) const {
    const auto* written = std::get_if<command>(&body);
    return written ? machine_.kind->check(written->body) : expected<void>{};
  }

  /// Refuses the commands of this process that fail the check, before they take a place in line.
  void screen_arrived() {
    std::erase_if(arrived_, [this](outside_call& one) {
      if (one.checked == detail::checked::yes)
        return false;
      auto good = check(one.body);
      if (!good)
        refuse(one.slot, std::move(good.error()));
      return !good;
    });
  }

  /// Refuses a peer's commands that fail the check. The peer may run another build.
  void screen(member_id from, peer_message& letter) override {
    if (auto* what = letter.as<requests>())
      screen_batch(from, what->batch, !what->forwarded);
    else if (auto* passed = letter.as<relayed_requests>())
      screen_batch(from, passed->batch, false);
  }

  /// `enters_here` is false if another node counts the refusals.
  void screen_batch(member_id from, std::vector<understudy::request>& batch, bool enters_here) {
    answers refused;
    std::erase_if(batch, [&](const understudy::request& r) {
      auto good = check(r.body);
      if (!good && enters_here)
        this->shared().board.count_refused(good.error().code);
      if (!good)
        refused.batch.push_back({r.id, std::unexpected{good.error()}});
      return !good;
    });
    if (!refused.batch.empty())
      this->send(from, std::move(refused));
  }

  bool take(sibling_message& notice) override {
    if (notice.is<calls_drained>())
      set_futures(); // before `leave()` can complete
    auto* answer = notice.as<local_answer>();
    if (!answer || is_part_ticket(answer->id))
      return false;
    if (!callers_.find(answer->id)) // a part may reply twice
      return true;
    auto slot = callers_.remove(answer->id);
    if (!answer->result && slot.changes_data())
      detail::mark_if_passing(answer->result.error());
    if (!answer->result)
      this->shared().reword(answer->result.error());
    if (answer->result && answer->result->body.size() > small_reply_max && is_on_loop(*this))
      this->shared().replies->post(answering(std::move(slot), std::move(answer->result)));
    else if (slot.has_future())
      add_future(std::move(slot), std::move(answer->result));
    else
      slot.answer(std::move(answer->result));
    return true;
  }

  /// Lets the component end the open calls, because it knows which certainly had no effect.
  void closing() override {
    lobby_.drop_wishes();
    this->template use<Component>(
        [](Component& component, instant now, outbox& out) { component.stop(now, out); });
    ending();
  }

  void ending() override {
    closed_ = true;
    set_futures();
    this->shared().calls.close();
    lobby_.drop_wishes();
    lobby_.drop_calls();
    callers_.clear(); // each slot reports that the node has stopped
  }

  /// A larger reply takes long to decode. On an event loop, another thread does that.
  static constexpr std::size_t small_reply_max = std::size_t{64} << 10;

  const machine_interface machine_;
  std::vector<outside_call> arrived_; ///< empty between messages, and kept for its memory
  /// The receivers of the results. `Component` has the requests. A part may reply to a call that
  /// never reaches the forwarder. With 32 bits these tickets differ from every `part_ticket`.
  ticket_table<call_slot, 32> callers_;
  std::vector<std::pair<call_slot, expected<reply>>> futures_; ///< results of this batch
  detail::call_lobby<outside_call, reserve_calls> lobby_;
  /// Time of the timer for `lobby_`. It is within a second, because it keeps this actor's memory.
  instant alarm_ = {};
  bool closed_ = false;
};

} // namespace understudy
