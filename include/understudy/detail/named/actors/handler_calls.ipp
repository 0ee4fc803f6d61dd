// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects the calls of tasks and of blocking handlers with their actor, and with the cluster.

#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/named/actors/named_client.ipp>
#include <understudy/detail/named/actors/open_calls.hpp>
#include <understudy/detail/named/actors/serving_state.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

namespace understudy::structures::detail {

/// The port of a host on a node or a client. Thread-safe.
class cluster_port final : public call_port {
public:
  /// The host ends a wait after `handle_limit`, and leaves a pause of the process out of that.
  cluster_port(caf::actor_system& system, call_source source, interval handle_limit)
      : system_{system}, source_{std::move(source)},
        timeout_{std::min<interval>(handle_limit + std::chrono::minutes{2}, duration_max)} {}

  [[nodiscard]] understudy::detail::member_route route() const override { return source_.route; }

  void request(mail::letter what, mail::inner_origin by, const kind_outline* types,
               taker then) override {
    sender().sending.post([what = std::move(what), by = std::move(by), then = std::move(then),
                           checked = source_.body->accepts_types() ? nullptr : types,
                           timeout = timeout_](sender_actor& in) mutable {
      in.follow_switch(what.body.version);
      in.sender.add_inner(std::move(what), std::move(by), end_of_wait(in.clock().now(), timeout),
                          then, checked);
    });
  }

  void query_name(name_query what, const std::stop_token& stop, taker then) override {
    ask_name(sender(), std::move(what), timeout_, stop,
             [then = std::move(then)](expected<name_reply> got) { then(body_of(std::move(got))); });
  }

  void query_machine(understudy::detail::member_route to, expected<request_body> what,
                     taker then) override {
    if (to)
      understudy::detail::address_to(*to, what);
    source_.body->call(std::move(what), {},
                       {false, [then = std::move(then)](expected<reply>&& got) {
                          then(got.transform([](const reply& one) { return one.body; }));
                        }});
  }

  [[nodiscard]] bool wait(call_inbox& inbox, const patience& how) override {
    return inbox.wait(how.stop, how.limit);
  }

private:
  /// A sender has two threads, so only a host whose handlers ask starts one.
  [[nodiscard]] shared_sender& sender() {
    const std::lock_guard lock{mutex_};
    if (!sender_)
      sender_ = sender_at(system_, *source_.body, source_.route);
    return *sender_;
  }

  caf::actor_system& system_;
  const call_source source_;
  const interval timeout_;
  std::mutex mutex_;
  std::shared_ptr<shared_sender> sender_;
};

// -- the owner of the calls -----------------------------------------------------------------------

UNDERSTUDY_SEAM std::shared_ptr<call_port>
serving_state::port_for(const call_port::taker& then) const {
  if (auto port = link->calls->port.lock(); port && !link->is_discarded)
    return port;
  then(fail(errc::stopped, "the attempt of " + link->name + " has ended"));
  return nullptr;
}

UNDERSTUDY_SEAM void serving_state::send_request(const mail::letter& what, mail::inner_origin by,
                                                 const kind_outline* types, call_port::taker then) {
  const auto port = port_for(then);
  if (!port)
    return decide(mail::ending::crashed, "the attempt of " + link->name + " has ended");
  const std::weak_ptr open
      = current.calling.waits.emplace_back(link->calls->begin_wait(*link, what, !is_task()));
  port->request(what, std::move(by), types, [open, then = std::move(then)](expected<bytes> got) {
    if (const auto wait = open.lock()) // a handler that hangs from now on has failed
      wait->end();
    then(std::move(got));
  });
}

UNDERSTUDY_SEAM void serving_state::ask_mailboxes(understudy::query what, call_port::taker then) {
  if (const auto port = port_for(then))
    port->query_machine(port->route(), std::move(what), std::move(then));
}

UNDERSTUDY_SEAM void serving_state::end_attempt(decided_end why, std::optional<interval> pause) {
  if (pause)
    effects->again = mail::retry_terms::cut_short(*pause);
  decide(why.how, why.reason);
}

UNDERSTUDY_SEAM void serving_state::begin_calls(attempt_calls::poster post) {
  current.calling.calls = std::make_shared<attempt_calls>(
      static_cast<attempt_calls::owner&>(*this),
      attempt_calls::terms{effects->of, current.id, mail::run_terms::of(link->number.value).number,
                           version(), current.format, current.read_at},
      std::move(post));
}

UNDERSTUDY_SEAM expected<void> serving_state::prepare_call(const std::string& function,
                                                           bool waits) {
  if (waits ? !current.stop.stop_possible() : !is_task()) {
    const auto why
        = waits ? formatted("me.{} waits, so it needs a blocking handler: list the message in "
                            "`using blocking = commands<...>`, or wrap the handler in "
                            "structures::blocking. A task awaits me.async_{}",
                            function, function)
                : "me.async_" + function + " needs a handler that returns an understudy::task";
    if (effects_of(function))
      decide(mail::ending::too_large, why);
    return fail(errc::rejected, why);
  }
  if (auto& own = current.calling; !own.calls) {
    own.inbox = std::make_shared<call_inbox>();
    begin_calls([weak = std::weak_ptr{own.inbox}](std::function<void()> task) {
      if (const auto inbox = weak.lock())
        inbox->add(std::move(task));
    });
  }
  return {};
}

// -- blocking handlers ----------------------------------------------------------------------------

/// The last thread that could run the target of its request is deferred, unless its reply is quick.
/// The next attempt finds the request by its key.
UNDERSTUDY_SEAM handler_context::call serving_state::wait_for(call open, bool waits,
                                                              const mail::address& target) {
  constexpr interval time_per_try = std::chrono::milliseconds{100};
  auto& own = current.calling;
  while (waits && !open->is_done) {
    const bool fills_pool = !target.empty() && !own.waits.empty() && own.waits.back()->fills_pool;
    call_port::patience how{link->calls->stop_token(*link), duration_max, target};
    if (fills_pool) // a first attempt rarely has a stored reply
      how.limit = time_per_try * static_cast<int>(std::min<std::uint64_t>(current.tries - 1, 100));
    if (const auto port = link->calls->port.lock(); !port || !port->wait(*own.inbox, how)) {
      const std::string why = "the attempt has ended before the reply";
      own.waits.clear();
      end_attempt({mail::ending::crashed, why},
                  fills_pool ? std::optional{interval{0}} : std::nullopt);
      return attempt_calls::failed(
          public_failure(target.empty() ? errc::stopped : errc::outcome_unknown, why));
    }
    own.inbox->run();
  }
  return open;
}

// -- tasks ----------------------------------------------------------------------------------------

UNDERSTUDY_SEAM void serving_state::take_task(task<> handler) {
  current.calling.stop = {};
  // A callback of the application can outlive the actor system, so it must not keep this actor.
  begin_calls([weak = caf::weak_actor_ptr{self->ctrl()}](std::function<void()> run) {
    if (const auto actor = weak.lock())
      post_from_outside(actor, actor_task{std::move(run)});
  });
  current.calling.calls->adopt(std::move(handler));
}

UNDERSTUDY_SEAM void serving_state::run_task(std::function<void()> end) {
  current.calling.end_task = std::move(end);
  on_result();
}

UNDERSTUDY_SEAM void serving_state::on_result() {
  if (!is_task())
    return;
  const bool has_ended = (key_demand{*link, false}, current.calling.calls->resume());
  if (!std::exchange(current.calling.has_begun, true))
    on_return(!has_ended);
  if (!has_ended)
    return;
  const auto thrown = drop_task();
  const auto end = std::exchange(current.calling, {}).end_task;
  try {
    if (thrown && !current.decided)
      std::rethrow_exception(thrown);
  } catch (const refusal& refused) {
    current.error = as_caf_error(refused.why());
  }
  end();
}

UNDERSTUDY_SEAM std::exception_ptr serving_state::drop_task() {
  if (!is_task())
    return nullptr;
  auto& own = current.calling;
  if (!own.calls->has_returned())
    own.stop.request_stop();
  return own.calls->drop_handler();
}

// -- the calls of `me` ----------------------------------------------------------------------------

UNDERSTUDY_SEAM handler_context::call
serving_state::request(std::string_view to, const kind_request& what, const kind_outline& types,
                       const request_options& how, bool waits) {
  if (auto good = prepare_call("request", waits); !good)
    return attempt_calls::failed(std::move(good.error()));
  const auto older = as_in_use(what.fields, false, version());
  auto sent = what;
  sent.fields = older ? older->view() : what.fields;
  return wait_for(current.calling.calls->request(try_letter(to, sent), &types,
                                                 {.may_stay = how.may_stay, .limit = how.limit}),
                  waits, address_for(what, to));
}

UNDERSTUDY_SEAM handler_context::call
serving_state::query(std::string_view of, const kind_request& what, const kind_outline& types,
                     understudy::detail::state_answerer answer, const read_options& how,
                     bool waits) {
  const auto asked = prepare_call("query", waits).and_then([&] {
    return try_query(of, {what, &types, answer}, how);
  });
  if (!asked)
    return attempt_calls::failed(asked.error());
  const auto ask = [this, own = *asked](call_port::taker then) {
    if (const auto port = port_for(then))
      port->query_name(own, link->calls->stop_token(*link), std::move(then));
  };
  return wait_for(current.calling.calls->query(asked->to, asked->asked.body, ask), waits);
}

UNDERSTUDY_SEAM handler_context::call serving_state::query(std::uint16_t member,
                                                           const machine_request& what,
                                                           const read_options& how, bool waits) {
  const auto older = as_in_use(what.fields, true);
  const auto encode = [&] { return what.encode(older ? older->get() : what.fields.at).value(); };
  const auto asked = prepare_call("query", waits).and_then([&] {
    return understudy::detail::query_with(how, encode);
  });
  if (!asked)
    return attempt_calls::failed(asked.error());
  const auto ask = [this, member, asked](call_port::taker then) {
    if (const auto port = port_for(then))
      port->query_machine(member, asked, std::move(then));
  };
  return wait_for(current.calling.calls->query(std::to_string(member),
                                               std::get<understudy::query>(*asked).body, ask),
                  waits);
}

UNDERSTUDY_SEAM understudy::detail::value_taker serving_state::callback(const call& waiting) {
  return prepare_call("call", false) ? current.calling.calls->callback(waiting) : nullptr;
}

} // namespace understudy::structures::detail
