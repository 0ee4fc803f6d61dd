// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the calls of one attempt, decides what an error means for it, and continues its coroutine.
///
/// An earlier attempt may have sent the same request, and only `mailboxes` knows that. So a handler
/// can commit after an error only if `mailboxes` or the target has refused the request.
///
/// A handler chooses the order in which it sees its results. So the order of their arrival never
/// affects it, and a later attempt takes the same path.

#include <understudy/core/request_body.hpp>
#include <understudy/core/task.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/machine/kind_outline.hpp>
#include <understudy/detail/named/sender/attempt_journal.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <chrono>
#include <coroutine>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace understudy::detail {

/// The end of an attempt, whatever its handler returns.
struct decided_end {
  structures::mail::ending how;
  std::string reason;
};

/// Only the thread of the handler uses it. A result that arrives after its end finds nothing.
class attempt_calls : public std::enable_shared_from_this<attempt_calls> {
public:
  using call = std::shared_ptr<open_call>;
  using taker = std::function<void(expected<bytes>)>; ///< any thread may call it
  /// Runs a task in the thread of the handler, later. Any thread may call it.
  using poster = std::function<void(std::function<void()>)>;

  /// Maximum number of requests of one attempt, whose replies `mailboxes` stores for the next one.
  static constexpr std::size_t requests_max = 1'000;
  /// Maximum size of the results of queries that all open requests carry together.
  static constexpr std::uint64_t carried_bytes_max = 16 << 20;

  /// The actor of the attempt.
  class owner {
  public:
    virtual void send_request(const structures::mail::letter& what,
                              structures::mail::inner_origin by, const kind_outline* types,
                              taker then)
        = 0;
    virtual void ask_mailboxes(understudy::query what, taker then) = 0;
    /// Only the first decision counts. With a `pause`, the attempt is deferred.
    virtual void end_attempt(decided_end why, std::optional<interval> pause) = 0;
    [[nodiscard]] virtual const std::optional<decided_end>& decision() const = 0;
    /// Follows each result. The owner of a coroutine then calls `resume`.
    virtual void on_result() = 0;

  protected:
    ~owner() = default;
  };

  struct terms {
    structures::mail::attempt of = {};
    structures::mail::message_number id = {};
    std::uint32_t run = 0;     ///< as in `mail::run_terms`
    std::uint32_t version = 0; ///< that the handler sees
    std::uint32_t format = 0;  ///< as in `mail::timed_work`
    log_index read_at = {};    ///< as in `mail::timed_work`
  };

  attempt_calls(owner& by, terms own, poster post)
      : owner_{by}, terms_{std::move(own)}, post_{std::move(post)} {}

  [[nodiscard]] static call failed(failure why) {
    return std::make_shared<open_call>(true, std::unexpected{std::move(why)});
  }

  // -- calls --------------------------------------------------------------------------------------

  /// Decides the attempt unless the result is a reply, a decline or a certain no.
  [[nodiscard]] call request(expected<structures::mail::letter> what, const kind_outline* types,
                             structures::mail::request_terms how) {
    using enum structures::mail::ending;
    if (!what)
      return end_with(crashed, std::move(what.error()));
    if (what->to == terms_.of.name)
      return failed({errc::rejected, what->to + " would wait for itself: use me.send"});
    if (requests_ == requests_max)
      return end_with(
          too_large,
          public_failure(
              errc::too_large,
              formatted(
                  "a handler makes at most {} requests: continue in a message to its own name",
                  requests_max)));
    if (const auto& end = owner_.decision()) // the next attempt may not see the same error
      return failed({errc::outcome_unknown, end->reason});
    auto seen = journal_.carry();
    if (!seen)
      return end_with(too_large, std::move(seen.error()));
    how.run = terms_.run;
    how.seen = std::move(*seen);
    how.version = terms_.format >= 7 ? terms_.version : 0;
    carried_ += how.size();
    if (carried_ > carried_bytes_max)
      return end_with(too_large,
                      public_failure(errc::too_large,
                                     "the open requests carry over 16 MiB of results of me.query: "
                                     "await one request before the others begin"));
    ++requests_;
    ++open_;
    const auto count = asked_[what->to]++;
    const auto made = std::make_shared<open_request>(
        open_call{}, std::move(*what),
        structures::mail::inner_origin{{terms_.of, count}, std::move(how)}, types,
        journal_.count());
    send(made);
    return {made, &made->shown};
  }

  /// Calls `ask`, unless an earlier attempt has stored the result of the query `what`.
  [[nodiscard]] call query(const std::string& target, const bytes& what,
                           const std::function<void(taker)>& ask) {
    using structures::mail::read_observation;
    auto made = std::make_shared<open_call>();
    const auto key = journal_.key_for(target, what);
    made->on_read = [weak = weak_from_this(), key, &got = made->reply](const failure*) {
      if (const auto own = weak.lock())
        own->journal_.note(key, got, own->terms_.format);
    };
    const auto afresh = [this, made, ask] {
      ask(in_handler([this, made](expected<bytes> got) { finish(*made, std::move(got)); }));
    };
    const auto on_lookup = [this, made, afresh](const expected<bytes>& body) {
      const auto got = body.and_then(decode_reply<read_observation>);
      if (!got)
        owner_.end_attempt({structures::mail::ending::crashed, got.error().detail}, busy_pause);
      auto earlier = got ? journal_.replay(*got) : expected<bytes>{std::unexpected{got.error()}};
      earlier ? finish(*made, std::move(*earlier)) : afresh();
    };
    if (journal_.may_replay())
      owner_.ask_mailboxes({encode_query<structures::mailboxes>(read_observation{terms_.id, key}),
                            consistency::session, terms_.read_at},
                           in_handler(on_lookup));
    else
      afresh();
    return made;
  }

  /// Returns the function that completes `waiting`. Its last copy completes it without a value.
  [[nodiscard]] value_taker callback(const call& waiting) {
    const value_taker give = in_handler<std::shared_ptr<void>>(
        [this, weak = std::weak_ptr{waiting}](std::shared_ptr<void> value) {
          if (const auto one = weak.lock(); one && !one->is_done) {
            one->value = std::move(value);
            finish(*one, {});
          }
        });
    const std::shared_ptr<void> last{nullptr, [give](void*) { give(nullptr); }};
    return [give, last](std::shared_ptr<void> value) { give(std::move(value)); };
  }

  // -- the coroutine ------------------------------------------------------------------------------

  /// The handler begins with the next `resume`.
  void adopt(task<> handler) {
    ready_ = handler.frame_;
    handler_ = std::move(handler);
  }

  /// Continues the handler if it has its result. Returns true once the attempt can end: if it is
  /// decided, or if the handler and all its requests have ended.
  [[nodiscard]] bool resume() {
    if (const auto next = std::exchange(ready_, nullptr); next && !owner_.decision())
      next.resume();
    return owner_.decision() || (has_returned() && open_ == 0);
  }

  [[nodiscard]] bool has_returned() const { return handler_ && handler_->frame_.done(); }

  /// Destroys the frame of the handler, and returns its exception.
  std::exception_ptr drop_handler() {
    const auto ended = std::exchange(handler_, std::nullopt);
    return ended ? ended->frame_.promise().thrown : nullptr;
  }

private:
  static constexpr interval busy_pause = std::chrono::seconds{1};

  struct open_request {
    open_call shown;
    structures::mail::letter what;
    structures::mail::inner_origin by;
    const kind_outline* types = nullptr;
    std::size_t seen = 0; ///< the count of the journal at its start
    bool is_repeated = false;
  };

  /// Returns a function for any thread, which passes its argument to `use` in that of the handler.
  template <class T = expected<bytes>>
  [[nodiscard]] std::function<void(T)>
  in_handler(std::type_identity_t<std::function<void(T)>> use) {
    return [post = post_, weak = weak_from_this(), use = std::move(use)](T got) {
      post([weak, use, got = std::move(got)] {
        if (const auto own = weak.lock()) {
          use(got);
          own->owner_.on_result();
        }
      });
    };
  }

  void finish(open_call& one, expected<bytes> got) {
    one.is_done = true;
    one.reply = std::move(got);
    if (one.waiter)
      ready_ = one.waiter;
  }

  [[nodiscard]] call end_with(structures::mail::ending how, failure why) {
    owner_.end_attempt({how, why.detail}, std::nullopt);
    return failed(std::move(why));
  }

  void send(const std::shared_ptr<open_request>& one) {
    owner_.send_request(
        one->what, one->by, one->types,
        in_handler([this, one](expected<bytes> got) { on_reply(one, std::move(got)); }));
  }

  void on_reply(const std::shared_ptr<open_request>& one, expected<bytes> got) {
    constexpr auto crashed = structures::mail::ending::crashed;
    const auto code = got ? errc::none : got.error().code;
    const auto& to = one->what.to;
    // A purge empties the answers that are not read yet. The journal still has the whole outcome.
    if (!got && (is_reply_lost(code) || got.error().detail.empty())
        && !std::exchange(one->is_repeated, true))
      return send(one);
    if (code == errc::overloaded) { // a paused or busy target must not count as a no
      owner_.end_attempt({crashed, got.error().detail}, busy_pause);
    } else if (!got && !had_no_effect(code) && code != errc::declined) {
      got = fail(code,
                 formatted("its request to {} has an unknown outcome: {}", to, got.error().detail));
      owner_.end_attempt({crashed, got.error().detail}, std::nullopt);
    }
    --open_;
    // The limits change only when the handler sees the reply, so each attempt meets the same ones.
    one->shown.on_read = [weak = weak_from_this(), &read = *one](const failure* unreadable) {
      const auto own = weak.lock();
      if (!own)
        return;
      own->journal_.confirm(read.seen);
      own->carried_ -= read.by.terms.size();
      if (unreadable)
        own->owner_.end_attempt({crashed, read.what.to + ": " + unreadable->detail}, std::nullopt);
    };
    finish(one->shown, std::move(got));
  }

  owner& owner_;
  const terms terms_;
  const poster post_;
  structures::detail::attempt_journal journal_;
  std::map<structures::mail::address, std::uint32_t> asked_; ///< the requests to each target
  std::size_t requests_ = 0;
  std::size_t open_ = 0;      ///< requests without a result
  std::uint64_t carried_ = 0; ///< by the requests whose replies the handler has not seen
  std::coroutine_handle<> ready_ = nullptr;
  std::optional<task<>> handler_;
};

} // namespace understudy::detail
