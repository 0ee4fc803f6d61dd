// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends the messages of one process to named actors, and reads their answers.
///
/// Each `send` carries a batch, and a name is in only one open `send`. So its messages keep their
/// order, even if a command fails. A message that may have been accepted is never sent again.
///
/// The number of the last answer that was read would hide and drop the answers of a new cluster. So
/// only one `send` carries that number, and the sender then forgets it. A poll without it is safe.

#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/detail/named/sender/attempt_journal.hpp>
#include <understudy/detail/named/sender/channel.hpp>
#include <understudy/detail/named/sender/name_windows.hpp>
#include <understudy/detail/named/sender/sender_check.hpp>
#include <understudy/detail/named/sender/sender_lookups.hpp>
#include <understudy/detail/structures/polling/log_follower.hpp>
#include <understudy/structures/contender.hpp>

#include <algorithm>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::mail {

/// The driver calls `step` after the other functions, and at the time that `step` returns.
class sender {
public:
  /// Receives the encoded reply. Without `wants_answer`, it receives no bytes at the acceptance.
  using taker = std::function<void(expected<bytes>)>;

  static constexpr std::uint64_t open_bytes_max = 64 << 20;

  /// `id` is random.
  sender(call_driver& driver, holder_id id)
      : id_{id}, sending_{driver, channel::pipelined},
        reading_{driver,
                 {.probe = encode_query<mailboxes>(read_states{}),
                  .on_new_cluster = [this] { seen_ = 0; },
                  .on_end = [this](const failure& why) { end_awaited(why); }}},
        check_{driver}, largest_{driver}, pauses_{driver} {}

  [[nodiscard]] ticket newest() const { return newest_; }

  /// Returns an index whose data includes the effects of all results so far.
  [[nodiscard]] log_index index() const { return std::max(sending_.index(), reading_.index()); }

  /// Returns true if all requests up to `last` have their results.
  [[nodiscard]] bool has_ended(ticket last) const {
    return open_.empty() || open_.begin()->first > last;
  }

  /// Returns the number of requests that busy actors have refused since the last call.
  [[nodiscard]] std::size_t take_refusals() { return std::exchange(refusals_, 0); }

  /// Reads the records of the kinds again, because they may allow a message that was refused.
  void renew_records(instant now) { check_.read(now); }

  /// Ends the waits for busy actors, because this process is about to end.
  void flush() { windows_.flush(); }

  /// An empty `key` stands for a message without an idempotency key. With `types`, the message
  /// is sent only if they fit the recorded layout of its kind. A plain `send` of CAF can want
  /// an answer, but it goes at once, because its sender does not wait for that answer.
  void add(letter what, bool wants_answer, instant deadline, taker then, std::string key = {},
           const understudy::detail::kind_outline* types = nullptr,
           understudy::detail::http_caller http = {}, bool is_plain_send = false,
           understudy::detail::admitted_caller caller = {}) {
    if (auto bad
        = detail::check_range("the size of the idempotency key", key.size(), 0, key_bytes_max))
      return then(fail_publicly(errc::rejected, std::move(*bad)));
    if (what.size() >= open_bytes_max)
      return then(
          fail_publicly(errc::too_large, "the message to " + what.to + " has 64 MiB or more"));
    if (bytes_ >= open_bytes_max)
      return then(fail_publicly(errc::overloaded, "this process has 64 MiB of open messages"));
    const bool is_request = wants_answer && !is_plain_send && what.delay == interval{0};
    open({std::move(what), wants_answer, is_request, deadline, std::move(then), std::move(key),
          types, is_plain_send, std::move(caller)});
    arrived_.emplace_back(newest_, std::move(http));
  }

  /// Adds the request of a handler. An earlier attempt may have sent it, so an error is
  /// `outcome_unknown` or `overloaded`, unless `mailboxes` has refused the request.
  ///
  /// It passes the window of its name, because `mailboxes` must see whom each handler waits for.
  /// Handlers have twice the space of callers.
  void add_inner(letter what, inner_origin by, instant deadline, const taker& then,
                 const understudy::detail::kind_outline* types = nullptr) {
    if (bytes_ >= 2 * open_bytes_max)
      return then(fail_publicly(errc::overloaded, "this process has 128 MiB of open messages"));
    const auto is_judged = std::make_shared<bool>(false);
    const auto judged = [then, is_judged](expected<bytes> got) {
      if (!got && !*is_judged)
        got.error().code = errc::outcome_unknown;
      then(std::move(got));
    };
    auto& added = open({std::move(what),
                        true,
                        true,
                        deadline,
                        judged,
                        {},
                        types,
                        false,
                        {},
                        std::make_unique<inner_part>(inner_part{std::move(by), is_judged})});
    added.is_held = false;
    unsent_.insert(unsent_.end(), newest_);
  }

  [[nodiscard]] instant step(instant now) {
    now_ = now;
    admit();
    while (!deadlines_.empty() && deadlines_.begin()->first <= now)
      time_out(deadlines_.begin()->second);
    auto next_turn = advance();
    next_turn = std::min(next_turn, pauses_.step(windows_.has_held(), now,
                                                 [this](const auto& all) { release_paused(all); }));
    const auto open_before = open_.size();
    while (sending_.is_free(now) && has_fit_message(now)
           && !is_in_flight(open_.at(*unsent_.begin())))
      send_batch(now);
    if (reading_.is_free(now) && awaited_ > 0)
      reading_.poll<read_answers>(
          encode_query<mailboxes>(read_answers{id_, seen_}),
          [this](const auto& got, log_index, instant at) { return got && on_answers(*got, at); });
    if (!arrived_.empty() || open_.size() < open_before) // a refusal of types has freed a window
      next_turn = now;
    return std::min({deadlines_.empty() ? instant::max() : deadlines_.begin()->first, next_turn,
                     sending_.wake_time(now), reading_.wake_time(now), check_.wake_time(now)});
  }

private:
  /// Names with the same bucket count as one name.
  static constexpr std::size_t buckets = 16'384;

  struct inner_part {
    inner_origin by;
    std::shared_ptr<bool> is_judged; ///< `mailboxes` has looked its key up
  };

  struct request {
    letter what;
    bool wants_answer = false;
    bool is_request = false; ///< its caller waits for the handler
    instant deadline;
    taker then;
    std::string key;
    const understudy::detail::kind_outline* types = nullptr;
    bool is_plain_send = false;
    understudy::detail::admitted_caller caller = {};
    std::unique_ptr<inner_part> inner = nullptr;
    bool is_awaited = false;   ///< its `send` has ended
    bool is_held = true;       ///< it waits for the window of its name
    bool only_repeats = false; ///< it is refused, unless the mailbox knows its key
    std::size_t bucket = digest_of(std::as_bytes(std::span{what.to})) % buckets;

    [[nodiscard]] bool has_key() const { return !key.empty() || inner; }
    [[nodiscard]] bool has_asker() const { return inner || !caller.name.empty(); }
    [[nodiscard]] std::uint64_t size() const {
      const auto* by = inner ? &inner->by : nullptr;
      return what.size() + key.size() + caller.name.size()
             + (by ? by->of.name.size() + by->terms.size() : 0);
    }
  };

  /// An open `send`.
  struct flight {
    std::vector<ticket> requests;
    std::bitset<buckets> names;
    std::uint64_t seen = 0; ///< as in `send`
  };

  [[nodiscard]] static bool is_final(errc code) {
    return understudy::detail::is_lasting_error(code) || code == errc::storage_full;
  }

  request& open(request added) {
    ++newest_.value;
    bytes_ += added.size();
    deadlines_.emplace_hint(deadlines_.end(), added.deadline, newest_);
    return open_.emplace_hint(open_.end(), newest_, std::move(added))->second;
  }

  void admit() {
    for (auto& [number, http] : std::exchange(arrived_, {})) {
      if (!open_.contains(number)) // a callback has added it, and it has expired in that step
        continue;
      auto& one = open_.at(number);
      one.is_held = !windows_.add(one.what.to, number,
                                  {one.is_request, now_, one.deadline, std::move(http)});
      if (!one.is_held)
        unsent_.insert(unsent_.end(), number);
    }
    windows_.end_adding(now_);
  }

  /// Ends the waits that the windows allow. Returns the time at which to do that again.
  instant advance() {
    std::vector<ticket> refused;
    const auto again = windows_.advance(now_, [&](ticket number, bool goes) {
      auto& one = open_.at(number);
      one.is_held = false;
      one.only_repeats = !goes && one.has_key();
      if (goes || one.only_repeats)
        unsent_.insert(number);
      else
        refused.push_back(number);
    });
    for (const auto number : refused)
      refuse_for_load(number);
    return again;
  }

  /// Sends the held messages of paused names, so that `mailboxes` refuses the requests among them.
  void release_paused(const detail::pause_table& all) {
    for (auto& [number, one] : open_)
      if (one.is_held && all.of(one.what.to) && windows_.is_holding(one.what.to, number)) {
        windows_.end(one.what.to, number, false, now_);
        one.is_held = false;
        unsent_.insert(number);
      }
  }

  void refuse_for_load(ticket number) {
    ++refusals_;
    end(number, fail_publicly(errc::overloaded,
                              open_.at(number).what.to
                                  + " cannot handle its earlier messages before the deadline"));
  }

  [[nodiscard]] bool is_in_flight(const request& one) const {
    return std::ranges::any_of(flights_, [&](const flight& in) { return in.names[one.bucket]; });
  }

  /// Ends the first unsent messages while their types are refused. Returns true if one can go.
  [[nodiscard]] bool has_fit_message(instant now) {
    while (!unsent_.empty()) {
      const auto& first = open_.at(*unsent_.begin());
      const auto fits = check_.verdict_on(first.types, first.what, now);
      if (!fits || *fits)
        return fits.has_value();
      end(*unsent_.begin(), std::unexpected{fits->error()});
    }
    return false;
  }

  void send_batch(instant now) {
    flight sent;
    sent.seen = !std::ranges::contains(flights_, seen_, &flight::seen) ? seen_ : 0;
    send batch{id_, sent.seen};
    std::vector<std::string> keys;
    std::vector<asker> askers;
    std::vector<std::optional<request_terms>> terms;
    auto space = sending_.space();
    for (auto i = unsent_.begin(); i != unsent_.end(); i = unsent_.erase(i)) {
      const auto& one = open_.at(*i);
      const auto fits = check_.verdict_on(one.types, one.what, now);
      if (!fits || !*fits || !space.admits(one.size()) || is_in_flight(one))
        break;
      // The cluster refuses a whole command with a date until the switch.
      if (!batch.items.empty() && batch.items.back().what.has_date() != one.what.has_date())
        break;
      const auto mark = one.is_plain_send && one.wants_answer ? send::item::patient : 0;
      batch.items.push_back({one.what, {i->value | mark}, one.wants_answer});
      if (one.only_repeats) // `accept_keyed` looks the key up before it refuses this delay
        batch.items.back().what.delay = interval{-1};
      batch.keep = std::clamp<interval>(one.deadline - now, batch.keep, duration_max);
      if (!one.key.empty()) {
        keys.resize(batch.items.size());
        keys.back() = one.key;
      }
      if (one.has_asker()) {
        askers.resize(batch.items.size());
        askers.back() = one.inner
                            ? asker{one.inner->by.of, one.inner->by.count}
                            : asker{.caller = one.caller.name, .has_token = one.caller.has_token};
      }
      if (one.inner) {
        terms.resize(batch.items.size());
        terms.back() = one.inner->by.terms;
      }
      space.add(one.size());
      sent.requests.push_back(*i);
      sent.names.set(one.bucket);
    }
    const auto own = flights_.insert(flights_.end(), std::move(sent));
    const auto then = [this, own](const expected<send::reply>& got, instant) {
      got ? on_sent(own->requests, *got) : on_failure(own->requests, got.error());
      if (own->seen == seen_)
        seen_ = 0;
      flights_.erase(own);
    };
    if (const auto limit = batch.keep; !terms.empty())
      sending_.submit(send_journaled{{{std::move(batch), std::move(keys)}, std::move(askers)},
                                     std::move(terms)},
                      limit, then);
    else if (!askers.empty())
      sending_.submit(send_inner{{std::move(batch), std::move(keys)}, std::move(askers)}, limit,
                      then);
    else if (!keys.empty())
      sending_.submit(send_keyed{std::move(batch), std::move(keys)}, limit, then);
    else
      sending_.submit(batch, limit, then);
  }

  void on_sent(const std::vector<ticket>& sent, const send::reply& got) {
    obstacle_.clear();
    for (auto one : got.refused) {
      if (one.end().why().cause == detail::cause::key_reused)
        one.error = errc::sequence_reused;
      const auto* own = judge(one);
      if (own && own->only_repeats && one.error == errc::rejected)
        refuse_for_load(one.request);
      else
        end(one);
    }
    settle(sent, bytes{});
  }

  [[nodiscard]] static ticket ticket_of(const answer& got) {
    return {got.request.value & ~send::item::patient};
  }

  /// Returns the request of an answer from `mailboxes`, or null if it has ended.
  const request* judge(const answer& got) {
    const auto found = open_.find(ticket_of(got));
    if (found == open_.end())
      return nullptr;
    if (const auto& inner = found->second.inner)
      *inner->is_judged = true;
    return &found->second;
  }

  void on_failure(const std::vector<ticket>& sent, const failure& why) {
    if (contender::may_have_effect(why.code))
      return settle(sent,
                    std::unexpected{understudy::detail::wrapped(errc::outcome_unknown, {}, why)});
    const bool gives_up = is_final(why.code) && (why.code != errc::too_large || sent.size() == 1);
    if (!gives_up)
      obstacle_ = "; the last command failed with " + std::string{to_string(why.code)};
    for (const auto number : sent)
      if (gives_up)
        end(number, std::unexpected{why});
      else if (open_.contains(number))
        unsent_.insert(number);
  }

  /// Ends the requests that need no answer, and begins to wait for the other answers.
  void settle(const std::vector<ticket>& sent, const expected<bytes>& how) {
    for (const auto number : sent) {
      if (const auto one = open_.find(number); one != open_.end() && one->second.wants_answer) {
        one->second.is_awaited = true;
        ++awaited_;
      } else {
        end(number, how);
      }
    }
  }

  bool on_answers(const read_answers::reply& got, instant now) {
    if (got.answers.empty())
      return false;
    now_ = now;
    seen_ = got.seen;
    for (const auto& one : got.answers)
      end(one);
    return true;
  }

  void time_out(ticket number) {
    const auto& one = open_.at(number);
    if (one.is_held && !one.has_key() && one.is_request)
      return refuse_for_load(number);
    const auto& to = one.what.to;
    end(number, one.is_held || unsent_.contains(number)
                    ? fail_publicly(errc::timed_out,
                                    formatted("the message to {} was not sent{}", to, obstacle_))
                    : fail_publicly(
                          errc::outcome_unknown,
                          formatted("{} has not answered in time, but the message may still run{}",
                                    to, obstacle_)));
  }

  void end_awaited(const failure& why) {
    for (auto i = open_.begin(); i != open_.end();)
      if (const auto& [number, one] = *i++; one.is_awaited)
        end(number, std::unexpected{understudy::detail::wrapped(
                        errc::outcome_unknown, "the answer cannot be read: ", why)});
  }

  void end(const answer& got) {
    if (got.error == errc::none)
      return end(ticket_of(got), got.body);
    if (!judge(got))
      return;
    // A purge stores the old code, because a client of 0.11.0 would misread the new one.
    auto why = got.end().why();
    end(ticket_of(got),
        is_reply_lost(why.code) ? fail(errc::reply_purged) : std::unexpected{std::move(why)});
  }

  void end(ticket number, expected<bytes> how) {
    const auto ended = open_.extract(number);
    if (!ended)
      return;
    bytes_ -= ended.mapped().size();
    awaited_ -= ended.mapped().is_awaited ? 1 : 0;
    unsent_.erase(number);
    windows_.end(ended.mapped().what.to, number, ended.mapped().is_awaited, now_);
    deadlines_.erase({ended.mapped().deadline, number});
    if (!how && detail::largest_lookup::explains(how.error()))
      largest_.explain(std::move(how.error()), std::move(ended.mapped().then), now_);
    else
      ended.mapped().then(std::move(how));
  }

  holder_id id_;
  channel sending_;
  understudy::detail::log_follower reading_;
  detail::sender_check check_;
  detail::largest_lookup largest_;
  detail::pause_lookup pauses_;
  std::map<ticket, request> open_;
  std::set<std::pair<instant, ticket>> deadlines_;
  std::vector<std::pair<ticket, understudy::detail::http_caller>> arrived_; ///< since the last step
  detail::name_windows windows_;
  std::set<ticket> unsent_;
  std::list<flight> flights_;
  std::size_t awaited_ = 0;
  ticket newest_ = {};
  std::uint64_t seen_ = 0;
  std::uint64_t bytes_ = 0;
  instant now_ = {};
  std::size_t refusals_ = 0;
  std::string obstacle_; ///< for the text of a timeout
};

} // namespace understudy::structures::mail
