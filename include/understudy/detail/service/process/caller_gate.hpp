// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Admits the calls and streams of a port with a hook, and keeps each caller within its share.

#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/event_stream.hpp>
#include <understudy/detail/service/http/fair_shares.hpp>
#include <understudy/detail/service/http/port_guard.hpp>
#include <understudy/detail/service/http/valid_answer.hpp>
#include <understudy/detail/service/process/call_decider.hpp>
#include <understudy/service/admin_options.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// Runs in the thread of the loop, and must exist until it has replied. A stream may outlast it.
class caller_gate : public std::enable_shared_from_this<caller_gate> {
public:
  using admitted = std::function<void(understudy::detail::admitted_caller, http_reply)>;
  using topic_list = std::vector<name_value>; ///< each topic after its offer

  caller_gate(const route_context& in, const admin_options& options, const port_guard& guard,
              std::function<bool()> has_started, actor_reader reader)
      : body_{in.body}, loop_{in.loop}, options_{options}, guard_{guard},
        has_started_{std::move(has_started)},
        reader_{std::make_shared<const actor_reader>(std::move(reader))},
        calls_{in.limits.connections_max}, streams_{in.limits.streams_max} {}

  /// Calls either `then` or `reply`.
  void admit_call(offered_call call, admitted then, http_reply reply) {
    const auto& asked = call.request;
    ask(std::move(call), [this, &asked, has_token = has_token(asked), then = std::move(then),
                          reply = std::move(reply)](verdict got) mutable {
      if (!got.admits())
        return reply(refusal(std::move(got), asked));
      if (has_token)
        return then({std::move(got.caller), true}, std::move(reply));
      auto place = calls_.take(got.caller);
      auto space
          = asked.body.size() > small_bytes ? bodies_.take(got.caller, asked.body.size()) : place;
      if (!place || !space)
        return reply(refusal(crowded("calls"), asked));
      then({std::move(got.caller)},
           [place = std::move(place), space = std::move(space),
            reply = std::move(reply)](http_answer done) { reply(std::move(done)); });
    });
  }

  /// Calls either `open` or `reply`. The stream ends when the hook no longer admits it.
  void admit_stream(const http_request& asked, const topic_list& topics,
                    const std::function<void(http_reply)>& open, const http_reply& reply) {
    ask_each(asked, topics, [this, &asked, topics, open, reply](verdict got) {
      const bool counts = got.admits() && !has_token(asked);
      auto place = counts ? streams_.take(got.caller) : nullptr;
      if (!got.admits() || (counts && !place))
        return with_retry_event(asked, reply)(
            refusal(counts ? crowded("streams") : std::move(got), asked));
      const auto watch = std::make_shared<stream_watch>(weak_from_this(), asked, topics,
                                                        due_for(got), std::move(place));
      open([watch, reply](http_answer stream) {
        if (stream.more)
          stream.more = [watch, more = std::move(stream.more)](const part_taker& take) {
            more([watch, take](auto part) { pass_on(watch, std::move(part), take); });
          };
        reply(std::move(stream));
      });
    });
  }

private:
  static constexpr std::size_t small_bytes = 16 << 10;

  struct stream_watch {
    std::weak_ptr<caller_gate> gate;
    http_request asked;
    topic_list topics;
    instant due;
    fair_shares::share place;
  };

  [[nodiscard]] static instant due_for(const verdict& got) {
    return end_of_wait(instant::clock::now(), std::max(got.terms.recheck_after, interval{1}));
  }

  /// Holds a part back while the hook decides again.
  static void pass_on(const std::shared_ptr<stream_watch>& watch, std::optional<std::string> part,
                      const part_taker& take) {
    if (!part || instant::clock::now() < watch->due)
      return take(std::move(part));
    const auto gate = watch->gate.lock();
    if (!gate)
      return take(std::nullopt);
    gate->ask_each(watch->asked, watch->topics, [watch, part, take](const verdict& got) {
      watch->due = due_for(got);
      take(got.admits() ? part : std::nullopt);
    });
  }

  /// Asks about each topic in turn, so that a hook for single topics also covers `also`.
  void ask_each(const http_request& asked, topic_list left, const open_decision::taker& then,
                interval recheck_after = interval::max()) {
    auto [offer, topic] = std::move(left.back());
    left.pop_back();
    ask({.request = asked, .offer = std::move(offer), .name = std::move(topic)},
        [weak = weak_from_this(), &asked, left, then, recheck_after](verdict got) {
          got.terms.recheck_after = std::min(got.terms.recheck_after, recheck_after);
          if (!got.admits() || left.empty())
            return then(std::move(got));
          if (const auto self = weak.lock())
            return self->ask_each(asked, left, then, got.terms.recheck_after);
          then({.error = "stopped"});
        });
  }

  void ask(offered_call call, open_decision::taker then) {
    if (!has_started_())
      return then({.error = "not_ready", .reason = "the application is not ready"});
    call.has_token = has_token(call.request);
    // Sessions belong to no caller, so one customer could use up the numbers of another.
    if (!call.has_token && call.request.header("Understudy-Session"))
      return then({.error = "forbidden", .reason = "a session needs the token of the port"});
    call.body = body_;
    call.reader = reader_;
    open_decision::ask(options_.authorize, std::move(call), loop_, std::move(then));
  }

  [[nodiscard]] bool has_token(const http_request& asked) const {
    return !options_.probe_access.token_file.empty() && guard_.has_right(asked);
  }

  [[nodiscard]] static verdict crowded(const std::string& things) {
    return {.error = "overloaded", .reason = "this caller has too many open " + things};
  }

  /// An earlier attempt of a retry may have been admitted, so its outcome is unknown.
  [[nodiscard]] static http_answer refusal(verdict got, const http_request& asked) {
    auto answer = got.response ? std::move(*got.response) : error_answer(got.error, got.reason);
    if (got.error == "unauthorized")
      answer.headers.emplace_back("WWW-Authenticate", "Bearer");
    if (auto body = nlohmann::ordered_json::parse(answer.body, nullptr, false);
        may_be_retry(asked) && body.is_object() && body.contains("certainty")) {
      body["certainty"] = to_string(certainty::unknown);
      answer.body = dump(body);
    }
    return valid_answer(std::move(answer));
  }

  std::shared_ptr<const node_body> body_;
  io_loop& loop_;
  const admin_options& options_;
  const port_guard& guard_;
  std::function<bool()> has_started_;
  std::shared_ptr<const actor_reader> reader_;
  fair_shares calls_;
  fair_shares streams_;
  fair_shares bodies_{64 << 20}; ///< as `mail::sender::open_bytes_max`
};

} // namespace understudy::web::detail
