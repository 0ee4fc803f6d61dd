// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the log, the host, the sender and the actors of a test bench in turns, and moves their
/// time.

#include <understudy/detail/base/core/errors/caller_texts.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/named/actors/named_host.ipp>
#include <understudy/detail/named/bench/bench_front.hpp>
#include <understudy/detail/named/bench/bench_host.hpp>
#include <understudy/detail/named/bench/bench_system.hpp>
#include <understudy/detail/named/sender/name_reader.hpp>
#include <understudy/detail/named/sender/sender.hpp>
#include <understudy/named/bench.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class running_bench final : public untyped_bench,
                            public call_port,
                            public std::enable_shared_from_this<running_bench> {
public:
  running_bench(std::unique_ptr<machine_port> machine, member_route boxes,
                const testing::bench_options& options)
      : log_{std::move(machine), options.date}, context_{actors_.get(), {log_, boxes}, options} {}

  caf::actor_system& system() override { return actors_.get(); }
  [[nodiscard]] log_time now() const override { return log_.now(); }
  [[nodiscard]] calendar_time date() const override { return log_.date(); }
  [[nodiscard]] const std::vector<std::string>& warnings() const override {
    return context_.warnings;
  }

  expected<void> host(std::vector<hosted_kind> kinds, const host_options& options) override {
    for (auto& one : kinds)
      one.options.runs_ahead = false; // a test sees the same results, and each of them by itself
    auto terms = terms_for(kinds, options, log_.kind());
    if (!terms)
      return std::unexpected{std::move(terms.error())};
    if (is_updating_ && !host_) // the first host sets the version of the kinds
      static_cast<void>(
          submit(mail::join{{++holder_.value}, duration_max, std::max(terms->version, 2U) - 1}));
    const auto token = submit(mail::join{{holder_.value + 1}, duration_max, terms->version});
    if (!token)
      return std::unexpected{token.error()};
    static_cast<void>(submit(mail::leave{{holder_.value++}}));
    const auto warn = [this](std::string_view line) { context_.warnings.emplace_back(line); };
    const auto types = structures::detail::types_of(kinds, terms->version, false, warn);
    if (!types)
      return std::unexpected{types.error()};
    const auto usage = ask_boxes(mail::get_usage{});
    const auto stored = ask_boxes(mail::read_layouts{}).value_or(mail::read_layouts::reply{});
    for (const auto& one : *types) {
      if (auto good = check_structs(one, stored); !good)
        return good;
      if (auto good
          = one.check_rules(usage && terms->has_one_version ? usage->version : UINT32_MAX);
          !good)
        return good;
      if (const auto harm = one.types.check_new_fields(nullptr).value_or(""); !harm.empty())
        warn(harm); // the service may have recorded the field
    }
    kinds_version_ = terms->version;
    context_.port = shared_from_this();
    host_.emplace(context_, std::move(kinds), *token, std::move(*terms));
    return settle();
  }

  expected<void> begin_update(std::uint32_t machine_version) override {
    if (log_.index().value > 1)
      return fail(errc::rejected, "begin_update must be the first call of a bench");
    is_updating_ = true;
    log_.begin_at(machine_version);
    return log_.health();
  }

  expected<void> finish_update() override {
    settle();
    is_updating_ = false;
    log_.use_newest_version();
    if (!host_)
      return settle();
    return call(context_.boxes.route,
                command{.body = encode_command<mailboxes>(mail::raise_version{kinds_version_})})
        .transform([](const auto&) {});
  }

  expected<void> advance(interval length) override {
    if (auto bad = check_duration("the time to advance", length))
      return fail(errc::invalid_option, std::move(*bad));
    const auto end = actors_.now() + length;
    while (settle() && actors_.now() < end)
      move_time(end);
    return log_.health();
  }

  expected<void> outage(interval length) override {
    if (auto bad = check_duration("the length of the outage", length))
      return fail(errc::invalid_option, std::move(*bad));
    settle();
    log_.advance_calendar(length);
    return settle();
  }

  expected<reply> call(member_route to, expected<request_body> what) override {
    settle();
    auto got = bench_target{log_, to}.run(std::move(what));
    return settle() ? reworded(std::move(got)) : std::unexpected{log_.health().error()};
  }

  expected<bytes> send(expected<mail::letter> what, bool wants_answer,
                       idempotency_key key) override {
    if (!host_ && wants_answer)
      return fail(errc::rejected, "the bench has no kinds: call `host` first");
    return await([&](auto then) { begin_send(std::move(what), wants_answer, then, key, caller_); });
  }

  void call_as(std::string caller) override { caller_ = std::move(caller); }

  expected<bytes> ask(expected<name_query> what) override {
    if (!what)
      return std::unexpected{std::move(what.error())};
    settle();
    what->by.caller = caller_;
    return await([&](auto then) { begin_read(std::move(*what), then); });
  }

  expected<std::vector<mail::list_aside::item>> aside() override {
    std::vector<mail::list_aside::item> all;
    for (mail::list_aside next;; next.after = all.back().id) {
      const auto page = ask_boxes(next);
      if (!page)
        return std::unexpected{page.error()};
      if (page->items.empty())
        return all;
      all.insert(all.end(), page->items.begin(), page->items.end());
    }
  }

  expected<void> load(const mail::address& name, const kind_outline& types, void* state) override {
    const auto first = ask_boxes(mail::read_states{{name}});
    if (!first || !first->states.front())
      return first.transform([](const auto&) {});
    const auto all = std::make_shared<entry_store>();
    for (auto from = first->entries.empty() ? std::nullopt : std::optional{std::string{}}; from;) {
      auto got = ask_boxes(mail::read_entries{name, {{*from, mail::batch_bytes_max}}});
      if (!got)
        return std::unexpected{got.error()};
      all->apply({.items = std::move(got->pages.at(0).items)});
      from = got->pages.at(0).rest;
    }
    const auto& [data, version] = *first->states.front();
    const auto since = first->structs.empty() ? 0 : first->structs.begin()->second;
    return load_kind_state(types, {&data, version, since, all}, state);
  }

  any_actor machine_front(member_route to, understudy::detail::request_reader read) override {
    return spawn_front([this, to, read](caf::mailbox_element& message, caf::response_promise done) {
      if (understudy::detail::member_request asked; read(message, asked))
        asked.deliver(done, bench_target{log_, to}.run(std::move(asked.what)));
      else
        done.deliver(as_caf_error({errc::rejected, "the bench takes only commands and queries"}));
    });
  }

  any_actor name_front(std::string_view name, message_encoder encode) override {
    const auto check = [to = std::string{name}, encode](caf::mailbox_element& message) {
      const auto asked = host_link::of_this_thread() ? encode(message, to) : encoded_message{};
      return asked.what ? refusal_in_handler(asked.what->to) : std::nullopt;
    };
    return spawn_front(
        [this, to = std::string{name}, encode](caf::mailbox_element& message,
                                               caf::response_promise done) {
          auto asked = encode(message, to);
          const auto respond = [done, decode = asked.decode](const expected<bytes>& got) mutable {
            auto result = decode ? decode(got)
                                 : got.transform([](const bytes&) { return caf::make_message(); });
            if (!result)
              done.deliver(as_caf_error(result.error()));
            else if (decode || !done.async())
              done.deliver(std::move(*result));
          };
          if (asked.asked)
            begin_read(std::move(*asked.asked), respond);
          else
            begin_send(std::move(asked.what), done.pending(), respond);
        },
        check);
  }

private:
  /// Maximum number of handlers that wait for each other, because all share one stack.
  static constexpr std::size_t waits_max = 100;

  // -- the calls of handlers ----------------------------------------------------------------------

  [[nodiscard]] member_route route() const override { return context_.boxes.route; }

  void request(mail::letter what, mail::inner_origin by, const kind_outline*, taker then) override {
    const auto open = context_.tasks.note_request(by.of.name, what.to);
    sender_.add_inner(
        std::move(what), std::move(by), end_of_wait(actors_.now(), duration_max),
        [open, then = std::move(then)](expected<bytes> got) { then(std::move(got)); });
  }

  void query_name(name_query what, const std::stop_token&, taker then) override {
    begin_read(std::move(what), std::move(then));
  }

  void query_machine(member_route to, expected<request_body> what, taker then) override {
    then(bench_target{log_, to}.run(std::move(what)).transform([](const reply& one) {
      return one.body;
    }));
  }

  [[nodiscard]] bool wait(call_inbox& inbox, const patience& how) override {
    if (context_.tasks.waits() == waits_max)
      log_.stop({errc::overloaded, formatted("over {} handlers wait for each other, up to {}",
                                             waits_max, how.target)});
    const auto has_result = [&] { return inbox.wait({}, {}); };
    context_.tasks.begin_wait(how.target);
    if (!has_result())
      run_until([&] { return has_result() || how.stop.stop_requested(); });
    context_.tasks.end_wait();
    return has_result();
  }

  // -- the loop -----------------------------------------------------------------------------------

  template <class Q> expected<typename Q::reply> ask_boxes(const Q& what) {
    return call(context_.boxes.route, query{encode_query<mailboxes>(what)})
        .transform([](const reply& one) { return one.body; })
        .and_then(decode_reply<Q>);
  }

  expected<fencing_token> submit(const auto& for_lease) {
    return context_.boxes.run(command{.body = encode_command<mailboxes>(for_lease)})
        .transform([](const reply& one) { return one.body; })
        .and_then(decode_reply_as<fencing_token>);
  }

  void begin_send(expected<mail::letter> what, bool wants_answer, mail::sender::taker then,
                  idempotency_key key = {}, std::string caller_name = {}) {
    if (!what)
      return then(std::unexpected{std::move(what.error())});
    sender_.add(std::move(*what), wants_answer,
                end_of_wait(actors_.now(), context_.options.timeout), std::move(then),
                std::string{key.value_or("")}, nullptr, {}, false, {std::move(caller_name)});
  }

  void begin_read(name_query what, result_taker<bytes> then) {
    what.timeout = context_.options.timeout;
    reader_.add(std::move(what), actors_.now(), [then = std::move(then)](expected<name_reply> got) {
      then(body_of(std::move(got)));
    });
  }

  /// Calls `begin(taker)`, and moves the time until the taker has its result.
  template <class Begin> [[nodiscard]] expected<bytes> await(Begin begin) {
    const auto got = std::make_shared<std::optional<expected<bytes>>>();
    begin([got](expected<bytes> value) { *got = std::move(value); });
    run_until([&] { return got->has_value(); });
    return log_.health() ? reworded(got->value()) : std::unexpected{log_.health().error()};
  }

  void run_until(const std::function<bool()>& is_done) {
    while (settle() && !is_done())
      move_time(instant::max());
  }

  /// Gives an error the text that the caller of a node gets.
  template <class T> [[nodiscard]] expected<T> reworded(expected<T> got) const {
    if (!got)
      understudy::detail::use_service_terms(got.error(), log_.kind().common_from);
    return got;
  }

  /// The actor ignores the messages that it gets while the bench is destroyed.
  [[nodiscard]] any_actor spawn_front(bench_front::taker take,
                                      const bench_front::guard& check = {}) {
    const bench_front::taker guarded
        = [bench = weak_from_this(), take = std::move(take)](auto& message, auto done) {
            if (!bench.expired())
              take(message, std::move(done));
          };
    return forget_type(actors_.get().spawn<bench_front>(guarded, check));
  }

  /// Runs until all further work waits for a later time.
  const expected<void>& settle() {
    const auto limit = context_.options.steps_max;
    for (std::uint64_t steps = 1; log_.health() && run_once(); ++steps)
      if (steps > limit)
        log_.stop({errc::overloaded, formatted("the actors are still busy after {} steps without a "
                                               "delay: end their loop, or raise steps_max",
                                               limit)});
    while (context_.tasks.run_once()) { // after a failure, each of them still holds its actor
    }
    return log_.health();
  }

  bool run_once() {
    const auto now = actors_.now();
    callers_wake_ = std::min(sender_.step(now), reader_.step(now));
    return log_.tick() || calls_.complete_call(now) || (host_ && host_->run_once(now))
           || actors_.run_once() || context_.tasks.run_once();
  }

  /// Moves all clocks to the next event, or to `end` if that is earlier.
  void move_time(instant end) {
    const auto now = actors_.now();
    if (now >= renewal_) {
      static_cast<void>(submit(mail::renew{holder_, duration_max}));
      renewal_ = now + duration_max / 2;
    }
    interval length = std::min({end, renewal_, callers_wake_, actors_.wake_time(),
                                host_ ? host_->wake_time() : end})
                      - now;
    if (const auto due = log_.due())
      length = std::min(length, *due - log_.now());
    log_.advance(length);
    actors_.advance(length);
    context_.tasks.on_time(actors_.now());
  }

  bench_system actors_; // outlives all handles
  bench_log log_;
  bench_context context_;
  bench_driver<mail::call_driver> calls_{context_.boxes};
  mail::sender sender_{calls_, holder_id{1}};
  std::string caller_;
  name_reader reader_{calls_};
  instant callers_wake_ = instant::max();
  std::optional<bench_host> host_;
  std::uint32_t kinds_version_ = 1; ///< of the host
  bool is_updating_ = false;
  holder_id holder_ = {}; ///< of the host's lease
  instant renewal_ = actors_.now() + duration_max / 2;
};

UNDERSTUDY_SEAM std::shared_ptr<untyped_bench> make_bench(std::unique_ptr<machine_port> machine,
                                                          understudy::detail::member_route boxes,
                                                          const testing::bench_options& options) {
  return std::make_shared<running_bench>(std::move(machine), boxes, options);
}

} // namespace understudy::structures::detail
