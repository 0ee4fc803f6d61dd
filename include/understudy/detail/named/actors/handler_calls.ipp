// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the requests and queries of blocking handlers, and decides what an error means for them.
///
/// An earlier attempt may have sent the same request, and only `mailboxes` knows that. So a handler
/// can commit after an error only if `mailboxes` or the target has refused the request.

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/named/actors/named_client.ipp>
#include <understudy/detail/named/actors/open_calls.hpp>
#include <understudy/detail/named/actors/serving_state.hpp>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

namespace understudy::structures::detail {

/// Maximum number of requests of one attempt, whose replies `mailboxes` stores for the next one.
inline constexpr std::size_t requests_max = 1'000;

/// The port of a host on a node or a client. Thread-safe.
class cluster_port final : public call_port {
public:
  /// The host ends a wait after `handle_limit`, and leaves a pause of the process out of that.
  cluster_port(caf::actor_system& system, call_source source, interval handle_limit)
      : system_{system}, source_{std::move(source)},
        timeout_{std::min<interval>(handle_limit + std::chrono::minutes{2}, duration_max)} {}

  [[nodiscard]] understudy::detail::member_route route() const override { return source_.route; }

  call_result request(mail::letter what, mail::inner_origin by,
                      const understudy::detail::kind_outline& types, const patience& how) override {
    const auto* checked = source_.body->accepts_types() ? nullptr : &types;
    return await(how, [&](result_taker<bytes> then) {
      sender().sending.post([what = std::move(what), by = std::move(by), then = std::move(then),
                             checked, timeout = timeout_](sender_actor& in) mutable {
        in.follow_switch(what.body.version);
        in.sender.add_inner(std::move(what), std::move(by), end_of_wait(in.clock().now(), timeout),
                            then, checked);
      });
    });
  }

  call_result query_name(name_query what, const patience& how) override {
    return await(how, [&](const result_taker<bytes>& then) {
      ask_name(sender(), std::move(what), timeout_, how.stop,
               [then](expected<name_reply> got) { then(body_of(std::move(got))); });
    });
  }

  call_result query_machine(understudy::detail::member_route to, expected<request_body> what,
                            const patience& how) override {
    if (to)
      understudy::detail::address_to(*to, what);
    return await(how, [&](const result_taker<bytes>& then) {
      source_.body->call(std::move(what), {},
                         {false, [then](expected<reply>&& got) { then(got.map(&reply::body)); }});
    });
  }

private:
  /// Calls `begin(taker)`, and waits until the taker has its result.
  template <class Begin> [[nodiscard]] static call_result await(const patience& how, Begin begin) {
    struct slot {
      std::mutex mutex;
      std::condition_variable_any is_filled;
      call_result value;
    };
    const auto own = std::make_shared<slot>();
    begin([own](expected<bytes> got) {
      const std::lock_guard lock{own->mutex};
      own->value = std::move(got);
      own->is_filled.notify_one();
    });
    std::unique_lock lock{own->mutex};
    own->is_filled.wait_for(lock, how.stop, how.limit, [&] { return own->value.has_value(); });
    return std::move(own->value);
  }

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

/// Returns the port of a blocking handler. Any other handler has its message set aside.
[[nodiscard]] inline expected<std::shared_ptr<call_port>> port_for(serving_state& by,
                                                                   const std::string& function) {
  if (!by.current.stop.stop_possible()) {
    const failure why{
        errc::rejected,
        "me." + function
            + " waits, so it needs a blocking handler: list the message in `using "
              "blocking = commands<...>`, or wrap the handler in structures::blocking"};
    if (by.effects_of(function))
      by.decide(mail::ending::too_large, why.detail);
    return tl::unexpected{why};
  }
  if (auto port = by.link->calls->port.lock(); port && !by.link->is_discarded)
    return port;
  return fail(errc::stopped, "the attempt of " + by.link->name + " has ended");
}

/// Defers the attempt while its target is paused or busy, which must not count as a no. The last
/// thread that could run the target is deferred too, unless its reply is quick. The next attempt
/// finds the request by its key.
[[nodiscard]] inline call_result request_or_defer(serving_state& by, call_port& port,
                                                  mail::letter what, mail::inner_origin asker,
                                                  const understudy::detail::kind_outline& types) {
  constexpr interval time_per_try = std::chrono::milliseconds{100};
  constexpr interval busy_pause = std::chrono::seconds{1};
  auto& calls = *by.link->calls;
  const auto wait = calls.begin_wait(*by.link, what);
  call_port::patience how{calls.stop_token(*by.link)};
  if (wait.fills_pool) // a first attempt rarely has a stored reply
    how.limit = time_per_try * static_cast<int>(std::min<std::uint64_t>(by.current.tries - 1, 100));
  auto got = port.request(std::move(what), std::move(asker), types, how);
  const bool is_busy = got && !*got && got->error().code == errc::overloaded;
  if (is_busy || (!got && wait.fills_pool))
    by.effects->again = mail::retry_terms::cut_short(is_busy ? busy_pause : interval{0});
  if (is_busy)
    by.decide(mail::ending::crashed, got->error().detail);
  return got;
}

/// Returns the encoded reply or an error. It decides the attempt unless that error is a certain no.
[[nodiscard]] inline expected<bytes>
request_in_handler(serving_state& by, expected<mail::letter> what,
                   const understudy::detail::kind_outline& types, mail::request_terms terms) {
  const auto end_attempt = [&](mail::ending how, failure why) {
    by.decide(how, why.detail);
    return tl::unexpected{std::move(why)};
  };
  const auto port = port_for(by, "request");
  if (!port && !by.effects)
    return tl::unexpected{port.error()};
  if (!port || !what)
    return end_attempt(mail::ending::crashed, port ? what.error() : port.error());
  const auto to = what->to;
  if (to == by.link->name)
    return fail(errc::rejected, to + " would wait for itself: use me.send");
  auto& asked = by.current.asked;
  if (asked.size() == requests_max)
    return end_attempt(
        mail::ending::too_large,
        public_failure(errc::too_large, "a handler makes at most " + std::to_string(requests_max)
                                            + " requests: continue in a message to its own name"));
  if (by.current.decided) // the handler has seen an error that its next attempt may not see
    return fail(errc::outcome_unknown, by.current.decided->reason);
  auto seen = by.current.journal.take();
  if (!seen)
    return end_attempt(mail::ending::too_large, seen.error());
  terms.run = mail::run_terms::of(by.link->number.value).number;
  terms.seen = std::move(*seen);
  terms.version = by.current.format >= 7 ? by.version() : 0;
  mail::inner_origin own{
      {by.effects->of, static_cast<std::uint32_t>(std::ranges::count(asked, to))},
      std::move(terms)};
  asked.push_back(to);
  const auto ask = [&] {
    return request_or_defer(by, **port, *what, own, types)
        .value_or(fail_publicly(errc::outcome_unknown, "the attempt has ended before the reply"));
  };
  auto got = ask();
  // A purge empties the answers that are not read yet. The journal still has the whole outcome.
  if (!got && (is_reply_lost(got.error().code) || got.error().detail.empty()))
    got = ask();
  if (got || had_no_effect(got.error().code))
    return got;
  return end_attempt(mail::ending::crashed,
                     {got.error().code,
                      "its request to " + to + " has an unknown outcome: " + got.error().detail});
}

/// Returns the result that an earlier attempt has stored under `key`. An attempt that cannot find
/// that out is deferred, and gets the error.
[[nodiscard]] inline call_result earlier_result(serving_state& by, call_port& port,
                                                const std::string& key,
                                                const call_port::patience& how) {
  auto& own = by.current;
  if (!own.journal.may_replay())
    return {};
  const query asked{encode_query<mailboxes>(mail::read_observation{own.id, key}),
                    consistency::session, own.read_at};
  const auto got
      = port.query_machine(port.route(), asked, how)
            .value_or(fail_publicly(errc::stopped, "the attempt has ended before the reply"))
            .and_then(decode_reply<mail::read_observation>);
  if (got)
    return own.journal.replay(*got);
  by.effects->again = mail::retry_terms::cut_short(std::chrono::seconds{1});
  by.decide(mail::ending::crashed, got.error().detail);
  return tl::unexpected{got.error()};
}

/// Calls `ask(call_port&, patience)` in a blocking handler, unless an earlier attempt has done so.
template <class Ask>
[[nodiscard]] expected<bytes> query_with_port(serving_state& by, const std::string& target,
                                              const bytes& what, Ask ask) {
  return port_for(by, "query").and_then([&](const std::shared_ptr<call_port>& port) {
    const call_port::patience how{by.link->calls->stop_token(*by.link)};
    const auto afresh = [&] {
      return ask(*port, how)
          .value_or(fail_publicly(errc::stopped, "the attempt has ended before the reply"));
    };
    auto key = by.current.journal.key_for(target, what);
    auto earlier = earlier_result(by, *port, key, how);
    auto got = earlier ? std::move(*earlier) : afresh();
    by.current.journal.note(std::move(key), got, by.current.format);
    return got;
  });
}

UNDERSTUDY_SEAM expected<bytes> serving_state::request(std::string_view to,
                                                       const kind_request& what,
                                                       const kind_outline& types,
                                                       const request_options& how) {
  const auto older = as_in_use(what.fields, false, version());
  auto sent = what;
  sent.fields = older ? older->view() : what.fields;
  return request_in_handler(*this, try_letter(to, sent), types,
                            {.may_stay = how.may_stay, .limit = how.limit});
}

UNDERSTUDY_SEAM void serving_state::reject_reply(const failure& why) {
  decide(mail::ending::crashed, current.asked.back() + ": " + why.detail);
}

UNDERSTUDY_SEAM expected<bytes> serving_state::query(std::string_view of, const kind_request& what,
                                                     const kind_outline& types,
                                                     understudy::detail::state_answerer answer,
                                                     const read_options& how) {
  auto asked = try_query(of, {what, &types, answer}, how);
  if (!asked)
    return tl::unexpected{std::move(asked.error())};
  return query_with_port(*this, asked->to, asked->asked.body,
                         [&](call_port& port, const call_port::patience& wait) {
                           return port.query_name(std::move(*asked), wait);
                         });
}

UNDERSTUDY_SEAM expected<bytes>
serving_state::query(std::uint16_t member, const machine_request& what, const read_options& how) {
  const auto older = as_in_use(what.fields, true);
  const auto encode = [&] { return what.encode(older ? older->get() : what.fields.at).value(); };
  auto asked = understudy::detail::query_with(how, encode);
  if (!asked)
    return tl::unexpected{std::move(asked.error())};
  return query_with_port(*this, std::to_string(member), std::get<understudy::query>(*asked).body,
                         [&](call_port& port, const call_port::patience& wait) {
                           return port.query_machine(member, std::move(asked), wait);
                         });
}

} // namespace understudy::structures::detail
