// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the `mail::sender` and the `name_reader` of a node or client, and offers them to actors.

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/tools/fresh_seed.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/named/actors/host_link.hpp>
#include <understudy/detail/named/mailboxes/stored_kinds.hpp>
#include <understudy/detail/named/sender/name_reader.hpp>
#include <understudy/detail/named/sender/reader_check.hpp>
#include <understudy/detail/named/sender/sender.hpp>
#include <understudy/detail/structures/leases/lease_keeper.hpp>
#include <understudy/detail/structures/polling/actor/driving_actor.hpp>
#include <understudy/named/named_client.hpp>
#include <understudy/status/events.hpp>

#include <algorithm>
#include <chrono>
#include <exception>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

using understudy::detail::call_source;
using understudy::detail::name_reply;

class sender_actor final : public understudy::detail::driving_actor<> {
public:
  using driving_actor::driving_actor;

  /// Calls `then` once the messages that are open now have their results.
  void after_open(std::function<void()> then) {
    sender.flush();
    waiting_.emplace_back(sender.newest(), std::move(then));
  }

  /// The hosts raise the kinds only a moment after the switch of a service with one version. A
  /// message that needs the new version does not wait for them.
  void follow_switch(std::uint32_t needed) {
    const auto first = source.body->kind().common_from;
    if (needed <= raised_ || first == 0 || !source.body->lives)
      return;
    if (const auto used = source.body->status().machine_version; used >= std::max(needed, first)) {
      raised_ = used;
      raising_.submit(mail::raise_version{used}, std::chrono::seconds{10},
                      [](const auto&, instant) {});
    }
  }

  [[nodiscard]] const char* name() const override { return "understudy.sender"; }

  mail::sender sender{*this, holder_id{understudy::detail::fresh_seed() | 1}};

private:
  instant step(instant now) override {
    const auto wake = sender.step(now);
    if (const auto refused = sender.take_refusals(); refused > 0)
      source.body->shared->board.count_refused(errc::overloaded, refused);
    while (!waiting_.empty() && sender.has_ended(waiting_.front().first)) {
      waiting_.front().second();
      waiting_.erase(waiting_.begin());
    }
    return wake;
  }

  std::vector<std::pair<ticket, std::function<void()>>> waiting_;
  mail::channel raising_{*this};
  std::uint32_t raised_ = 1;
};

/// Runs queries and their callbacks, which must not delay the messages.
class reader_actor final : public understudy::detail::driving_actor<> {
public:
  using driving_actor::driving_actor;

  [[nodiscard]] const char* name() const override { return "understudy.reader"; }

  /// Passes `got` on, unless this build would misread the state of `name`.
  template <class T, class Then>
  void check(const understudy::detail::kind_outline* types, const mail::address& name,
             const query& how, expected<T> got, const Then& then) {
    if (!types || source.body->accepts_types() || (!got && got.error().code != errc::undecodable))
      return then(std::move(got));
    check_.check(*types, name, how, clock().now(),
                 [got = std::move(got), then](const expected<void>& good) {
                   then(good.and_then([&] { return got; }));
                 });
  }

  name_reader reads{*this};

private:
  instant step(instant now) override { return reads.step(now); }

  reader_check check_{*this};
};

/// Thread-safe. Both actors end with this object, which each open call keeps.
class shared_sender : public std::enable_shared_from_this<shared_sender> {
public:
  /// Time that a leave grants to open messages.
  static constexpr interval leave_limit = std::chrono::seconds{2};

  shared_sender(caf::actor_system& in, const call_source& from)
      : system{in}, source{from}, sending{in, from}, reading{in, from} {}

  /// Returns `then` for either actor, where an exception must not cost the calls of other callers.
  template <class T> [[nodiscard]] auto guarded(result_taker<T> then) {
    return [kept = shared_from_this(), then = std::move(then)](expected<T> got) {
      if (!got)
        kept->source.body->reword(got.error());
      try {
        then(std::move(got));
      } catch (...) {
        log_to_stderr("understudy: a callback for a named actor threw");
      }
    };
  }

  caf::actor_system& system;
  const call_source source;
  const understudy::detail::driving_thread<sender_actor> sending;
  const understudy::detail::driving_thread<reader_actor> reading;
  std::function<void(interval)> leave_task = [this](interval limit) {
    const auto ended = std::make_shared<std::promise<void>>();
    const auto end = ended->get_future();
    sending.post([ended](sender_actor& in) { in.after_open([ended] { ended->set_value(); }); });
    end.wait_for(limit);
  };
};

UNDERSTUDY_SEAM std::shared_ptr<shared_sender>
sender_at(caf::actor_system& system, const node_body& at, std::optional<std::uint16_t> member) {
  const call_source source{at.shared_from_this(), member};
  return shared_for<shared_sender>(std::pair{&system, source.id()}, [&] {
    auto made = std::make_shared<shared_sender>(system, source);
    if (source.body->lives) // a client never leaves
      source.body->before_leave(
          std::shared_ptr<std::function<void(interval)>>{made, &made->leave_task},
          shared_sender::leave_limit);
    return made;
  });
}

/// See `mail::sender::add`. `then` runs in the sender's thread, unless it gets a refusal at once.
inline void send_letter(shared_sender& by, expected<mail::letter> what, bool wants_answer,
                        interval timeout, result_taker<bytes> then, std::string key,
                        const kind_outline* types, understudy::detail::http_caller http = {},
                        bool is_plain_send = false, understudy::detail::admitted_caller from = {}) {
  if (!what && wire::detail::has_skipped_layers)
    by.sending.post([](sender_actor& in) { in.sender.renew_records(in.clock().now()); });
  if (!what)
    return then(std::unexpected{std::move(what.error())});
  if (auto why = key.empty() ? refusal_in_handler(what->to) : std::nullopt)
    return then(std::unexpected{std::move(*why)});
  by.sending.post([letter = std::move(*what), wants_answer, timeout, key = std::move(key),
                   http = std::move(http), is_plain_send, from = std::move(from),
                   types = by.source.body->accepts_types() ? nullptr : types,
                   guarded = by.guarded(std::move(then))](sender_actor& in) mutable {
    in.follow_switch(letter.body.version);
    in.sender.add(std::move(letter), wants_answer, end_of_wait(in.clock().now(), timeout),
                  std::move(guarded), std::move(key), types, std::move(http), is_plain_send,
                  std::move(from));
  });
}

/// See `name_reader::add`. `then` runs in the reader's thread, unless `what` is an error.
inline void ask_name(shared_sender& by, expected<name_query> what, interval timeout,
                     const std::stop_token& stop, result_taker<name_reply> then) {
  if (!what)
    return then(std::unexpected{std::move(what.error())});
  what->timeout = timeout;
  by.reading.post([asked = std::move(*what), stop, own = by.shared_from_this(),
                   guarded = by.guarded(std::move(then))](reader_actor& in) mutable {
    const auto on_stop
        = std::make_shared<std::optional<std::stop_callback<std::function<void()>>>>();
    auto checked = [&in, on_stop, end = std::move(guarded), types = asked.types, to = asked.to,
                    how = asked.asked](expected<name_reply> got) {
      const auto* used = got && !got->body ? nullptr : types;
      in.check(used, to, how, std::move(got), end);
    };
    const auto number = in.reads.add(std::move(asked), in.clock().now(), std::move(checked));
    if (stop.stop_possible())
      on_stop->emplace(stop, [own, number] {
        own->reading.post([number](reader_actor& later) { later.reads.cancel(number); });
      });
  });
}

/// Fails with `timed_out` if the caller has waited in vain.
[[nodiscard]] inline expected<bytes> body_of(expected<name_reply> got) {
  if (!got)
    return std::unexpected{std::move(got.error())};
  if (!got->body)
    return fail_publicly(errc::timed_out, "the reply to the query has not changed in time");
  return std::move(*got->body);
}

UNDERSTUDY_SEAM expected<mail::letter> try_letter(std::string_view name, const kind_request& what,
                                                  delay_or_date when, idempotency_key key) {
  if (key && key->empty())
    return fail_publicly(errc::rejected, "the idempotency key is empty");
  try {
    wire::detail::check_whole(what.fields);
    return encode_letter(name, what, valid_delay(when.delay()), wire::item_order::sorted,
                         when.date());
  } catch (const std::exception& e) {
    return std::unexpected{understudy::detail::partly_public(
        errc::rejected, "the message cannot be encoded", std::string{": "} + e.what())};
  }
}

UNDERSTUDY_SEAM expected<name_query> try_query(std::string_view name, const kind_query& asked,
                                               const read_options& how, value_view known,
                                               interval wait) {
  try {
    name_query made{.to = address_for(asked.what, name),
                    .asked = understudy::detail::query_for(encode_kind_query(asked.what), how),
                    .answer = asked.answer,
                    .wait = wait,
                    .types = asked.types};
    if (known.at)
      made.known = {digest_of(
          wire::detail::encode_layers(known, {.order = wire::item_order::sorted}).view())};
    return made;
  } catch (const std::exception& e) {
    return std::unexpected{understudy::detail::partly_public(
        errc::rejected, "the query cannot be encoded", std::string{": "} + e.what())};
  }
}

[[nodiscard]] inline result_taker<bytes> copyable(answer_taker then) {
  return [own = std::make_shared<answer_taker>(std::move(then))](const expected<bytes>& got) {
    (*own)(got);
  };
}

UNDERSTUDY_SEAM name_call message_call(const std::shared_ptr<shared_sender>& by, interval timeout,
                                       std::string_view name, const kind_request& what,
                                       const kind_outline& types, const message_terms& terms) {
  return [by, timeout, letter = try_letter(name, what, terms.when, terms.key), &types,
          wants_answer = terms.wants_answer,
          key = std::string{terms.key.value_or("")}](answer_taker then) mutable {
    send_letter(*by, std::move(letter), wants_answer, timeout, copyable(std::move(then)),
                std::move(key), &types);
  };
}

UNDERSTUDY_SEAM name_call query_call(const std::shared_ptr<shared_sender>& by, interval timeout,
                                     expected<name_query> what, const std::stop_token& stop) {
  return [by, timeout, what = std::move(what), stop](answer_taker then) mutable {
    ask_name(*by, std::move(what), timeout, stop,
             [take = copyable(std::move(then))](expected<name_reply> got) {
               take(body_of(std::move(got)));
             });
  };
}

/// Returns the first state in the bytes of this build's struct, or no bytes if there is no state.
[[nodiscard]] inline expected<bytes> own_form_of(const kind_outline& types,
                                                 const mail::read_states::reply& got) try {
  const auto& state = got.states.front();
  const auto since = got.structs.empty() ? 0 : got.structs.begin()->second;
  if (!state || (state->version >= types.struct_since && since <= types.struct_since))
    return state.value_or(mail::payload{}).data;
  const wire::detail::any_value own{*types.state};
  return load_kind_state(types, {&state->data, state->version, since}, own.get()).transform([&] {
    return wire::detail::encode_layers(own.view());
  });
} catch (const std::exception& e) {
  return std::unexpected{understudy::detail::partly_public(
      errc::rejected, "the state cannot be converted", std::string{": "} + e.what())};
} catch (...) {
  return fail_publicly(errc::rejected, "the state cannot be converted");
}

UNDERSTUDY_SEAM name_call state_call(const std::shared_ptr<shared_sender>& by, interval timeout,
                                     mail::address name, const kind_outline& types,
                                     const read_options& how) {
  return [by, timeout, name = std::move(name), &types, how](answer_taker then) {
    const auto check
        = [&own = *by, &types, name, how, guarded = by->guarded(copyable(std::move(then)))](
              const expected<mail::read_states::reply>& got) {
            own.reading.post([=, &types](reader_actor& in) {
              const auto state = got.and_then(std::bind_front(own_form_of, std::cref(types)));
              in.check(&types, name, understudy::detail::query_for({}, how), state, guarded);
            });
          };
    const async_calls<mailboxes> calls{by->source.body, {}, by->source.route};
    calls.query(mail::read_states{{name}}, how, timeout).then(check);
  };
}

/// The actor of one name. It passes a message on in the sender's thread, so the messages of one
/// sender keep their order across all handles. The actor ends with its last handle.
class name_front final : public caf::event_based_actor {
public:
  name_front(caf::actor_config& config, std::shared_ptr<shared_sender> by, std::string to,
             message_encoder encode, interval timeout)
      : caf::event_based_actor(config), by_{std::move(by)}, to_{std::move(to)}, encode_{encode},
        timeout_{timeout} {}

  [[nodiscard]] const char* name() const override { return "understudy.name_front"; }

  /// An actor without a handler would end at once.
  caf::behavior make_behavior() override {
    return {[](const actor_task&) {}};
  }

  using caf::event_based_actor::enqueue;
  enqueue_result enqueue(caf::mailbox_element_ptr what, actor_runner* by) override {
    if (what->content().match_elements<caf::exit_msg>())
      return caf::event_based_actor::enqueue(std::move(what), by);
    auto [letter, decode, asked, types] = encode_(*what, to_);
    if (asked) {
      ask_name(*by_, std::move(*asked), timeout_, {},
               [respond = responder{what->sender, what->mid, decode}](expected<name_reply> got) {
                 respond(body_of(std::move(got)));
               });
      return static_cast<enqueue_result>(true);
    }
    const bool wants_answer = what->sender && (what->mid.is_request() || decode);
    send_letter(*by_, std::move(letter), wants_answer, timeout_,
                responder{what->sender, what->mid, wants_answer ? decode : nullptr}, {}, types, {},
                !what->mid.is_request());
    return static_cast<enqueue_result>(true);
  }

private:
  /// Follows CAF: the reply to a plain `send` is an ordinary message.
  struct responder {
    any_actor to;
    caf::message_id id;
    decltype(encoded_message::decode) decode;

    void operator()(const expected<bytes>& got) const {
      auto result
          = decode ? decode(got) : got.transform([](const bytes&) { return caf::make_message(); });
      if (!to && !result)
        log_to_stderr("understudy: a message without a sender has failed: "
                      + result.error().detail);
      if (!to || (result && !decode && !id.is_request()))
        return;
      auto content = result ? std::move(*result) : caf::make_message(as_caf_error(result.error()));
      to->enqueue(understudy::detail::envelope(id.response_id(), nullptr, std::move(content)),
                  nullptr);
    }
  };

  const std::shared_ptr<shared_sender> by_;
  const std::string to_;
  const message_encoder encode_;
  const interval timeout_;
};

UNDERSTUDY_SEAM any_actor spawn_name_front(std::shared_ptr<shared_sender> by, std::string_view name,
                                           message_encoder encode, interval timeout) {
  auto& system = by->system;
  return forget_type(system.spawn<name_front, caf::hidden + caf::lazy_init>(
      std::move(by), std::string{name}, encode, timeout));
}

} // namespace understudy::structures::detail

namespace understudy::detail {

UNDERSTUDY_SEAM state_check check_of_outlines(const outlines_by_kind& kinds, std::uint16_t member,
                                              bool names_service) {
  std::vector<structures::detail::kind_types> all;
  all.reserve(kinds.size());
  for (const auto& [name, outline] : kinds)
    all.emplace_back(name, *outline);
  return structures::detail::check_of_kinds(std::move(all), member, names_service);
}

UNDERSTUDY_SEAM letter_port open_letter_port(std::shared_ptr<const node_body> of,
                                             std::uint16_t member) {
  const auto by = structures::detail::sender_at(of->system, *of, member);
  const auto send = [by](encoded_letter one, result_taker<reply> then) {
    structures::mail::letter what{std::move(one.to), {one.body, one.version}, one.delay};
    auto with_index = [by, then = std::move(then)](const expected<bytes>& got) {
      then(got.transform(
          [&](const bytes& body) { return reply{body, by->sending.actor().sender.index()}; }));
    };
    structures::detail::send_letter(*by, std::move(what), one.wants_answer, one.timeout,
                                    std::move(with_index), std::move(one.key), one.types,
                                    std::move(one.http), false, std::move(one.caller));
  };
  const auto ask
      = [by](name_query one, const std::stop_token& stop, result_taker<name_reply> then) {
          const auto timeout = one.timeout;
          structures::detail::ask_name(*by, std::move(one), timeout, stop, std::move(then));
        };
  return {send, ask};
}

} // namespace understudy::detail
