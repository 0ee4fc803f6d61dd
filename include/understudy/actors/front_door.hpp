// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Where an application meets a node or a client: its own commands and queries as messages.

#include <understudy/actors/caf_errors.hpp>
#include <understudy/actors/calls.hpp>
#include <understudy/actors/machine_messages.hpp>
#include <understudy/actors/on_loop.hpp>
#include <understudy/actors/pending_calls.hpp>
#include <understudy/actors/shell.hpp>
#include <understudy/core/machine_port.hpp>

#include <cstddef>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// The shell around `Component`, which takes `local_call` and answers each with `local_answer`: the
/// request forwarder of a node, or the caller's side of a client.
template <component Component>
class front_door : public basic_shell<front_door<Component>, Component>, private request_taker {
  using super = basic_shell<front_door<Component>, Component>;
  friend typename super::work;

public:
  front_door(caf::actor_config& config, std::shared_ptr<backstage> stage, Component component,
             machine_interface machine)
      : super{config, std::move(stage), std::move(component)}, machine_{machine} {}

  [[nodiscard]] const char* name() const override { return "understudy.front_door"; }

private:
  caf::message_handler extra_handlers() {
    return chain([this](call_from_outside& call) { take_call(call); })
        .or_else(machine_.handlers(*this))
        .or_else(chain([this](subscribe& who) {
          post(origin_of(*this), this->supervisor(), std::move(who));
        }));
  }

  caf::response_promise take_request(expected<request_body> what, bool changes_data,
                                     deliverer deliver) override {
    auto promise = this->make_response_promise();
    if (!what)
      promise.deliver(as_caf_error(what.error()));
    else if (closed_)
      promise.deliver(as_caf_error({errc::stopped, "the node is stopped"}));
    else
      this->tell(local_call{.id = waiting_.add(promise, changes_data, deliver),
                            .body = std::move(*what),
                            .deadline = {}});
    return promise;
  }

  void take_call(call_from_outside& call) {
    if (call.slot)
      take_call(std::move(call.body), std::move(call.slot), call.deadline);
    for (auto& one : std::exchange(call.more, {}))
      take_call(std::move(one.body), std::move(one.slot), call.deadline);
  }

  void take_call(request_body what, std::shared_ptr<call_slot> slot, instant deadline) {
    if (closed_)
      return;
    slot->in_flight();
    this->tell(local_call{
        .id = waiting_.add(std::move(slot)), .body = std::move(what), .deadline = deadline});
  }

  /// A command that can not be read would stop every machine once it is in the log. It can come
  /// from a node or a client of another version.
  void screen(member_id from, peer_message& letter) {
    auto* what = std::get_if<requests>(&letter);
    if (!what)
      return;
    answers refused;
    std::erase_if(what->batch, [&](const understudy::request& r) {
      const auto* written = std::get_if<command>(&r.body);
      auto good = written ? machine_.kind->check(written->body) : expected<void>{};
      if (!good)
        refused.batch.push_back({r.id, tl::unexpected<failure>{std::move(good.error())}});
      return !good;
    });
    if (!refused.batch.empty())
      this->send(from, std::move(refused));
  }

  bool take(sibling_message& notice) {
    auto* answer = std::get_if<local_answer>(&notice);
    if (!answer)
      return false;
    if (answer->result && answer->result->body.size() > small_reply_max && is_on_loop(*this))
      this->system().spawn([deliver = waiting_.answer_later(answer->id, std::move(answer->result))](
                               caf::event_based_actor*) { deliver(); });
    else
      waiting_.answer(answer->id, std::move(answer->result));
    return true;
  }

  /// The component knows best which calls have had no effect for certain.
  void closing() {
    closed_ = true;
    this->template use<Component>(
        [](Component& component, instant now, outbox& out) { component.stop(now, out); });
    waiting_.abandon_all();
  }

  void ending() {
    closed_ = true;
    waiting_.abandon_all();
  }

  /// A larger reply takes long to decode. On an event loop, CAF's threads do that.
  static constexpr std::size_t small_reply_max = std::size_t{64} << 10;

  const machine_interface machine_;
  pending_calls waiting_;
  bool closed_ = false;
};

} // namespace understudy
