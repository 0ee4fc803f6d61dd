// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Simulates a sound cluster around one `mailboxes`: a clock, a log, and the leader's real reports.
///
/// Only the processes of the hosts fail here. So a run can demand exact times and counts, which the
/// faults of a `simulated_run` would excuse.

#include <understudy/detail/base/machine/machine_code.hpp>
#include <understudy/detail/engine/membership_monitor/administration/silence_reporter.hpp>
#include <understudy/detail/engine/raft_core/calendar_keeper.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

namespace structure_support {

using namespace understudy;
namespace mail = structures::mail;

class mail_world {
public:
  using taker = std::function<void(const expected<reply>&)>;
  static constexpr interval election_timeout = std::chrono::milliseconds{600};

  mail_world(std::uint64_t seed, std::uint32_t format) : random{seed}, format_{format} {
    boxes.use_version(format);
  }

  [[nodiscard]] instant now() const { return now_; }
  [[nodiscard]] static std::vector<member_id> nodes() { return {}; }
  [[nodiscard]] static bool runs(member_id) { return true; }

  void schedule(interval delay, std::function<void()> task) {
    events_.emplace(now_ + delay, std::move(task));
  }

  void run_for(interval time) {
    const auto end = now_ + time;
    while (!events_.empty() && events_.begin()->first <= end) {
      const auto next = events_.extract(events_.begin());
      now_ = next.key();
      next.mapped()();
    }
    now_ = end;
  }

  void call(member_id, request_body what, taker then) {
    schedule(latency(), [this, what = std::move(what), then = std::move(then)] {
      if (const auto* written = std::get_if<command>(&what))
        answer(apply(written->body), then);
      else
        ask(std::get<query>(what), then);
    });
  }

  template <class Command> void submit(const Command& what) {
    static_cast<void>(apply(encode_command<structures::mailboxes>(what)));
  }

  template <class Query> [[nodiscard]] typename Query::reply read(const Query& what) const {
    return detail::ask_of(boxes, what, read_at{index_, stamp()});
  }

  [[nodiscard]] expected<bytes> result_of(const query& what) const {
    return answer_query(boxes, what.body, {index_, stamp()});
  }

  /// Replaces the state by that of its snapshot.
  void reload() {
    boxes = wire::decode<structures::mailboxes>(wire::encode(boxes).view()).value();
    boxes.use_version(format_);
  }

  // -- the calendar -------------------------------------------------------------------------------

  /// Returns the true time since 1970.
  [[nodiscard]] interval date() const { return now_.time_since_epoch() + skipped_; }

  /// Moves the calendar, while the monotonic clocks and log time stand still.
  void skip(interval time, bool has_election) {
    skipped_ += time;
    if (has_election) {
      ++term_.value;
      calendar_ = {clocks[0], election_timeout, now_};
    }
  }

  /// Corrects all wall clocks but one. Clock 0 is that of the leader.
  void set_clock(std::size_t which, interval ahead) {
    wrong_.second = {}; // the leader sees the correction first, or it would know two wrong clocks
    read_clocks();
    wrong_ = {which, ahead};
    keep_calendar(); // a step that cancels the next `skip` would hide both from the leader
  }

  // -- the leader, which has no host --------------------------------------------------------------

  /// The leader and the first two nodes vote.
  void use_nodes(const std::vector<member_id>& all, bool is_durable) {
    configuration next{.cluster = {},
                       .members = {{.id = leader, .durable = is_durable}},
                       .voters = {leader, all.at(0), all.at(1)}};
    next.machine_version = structures::mailboxes::machine_version;
    next.protocol_version = format_ >= 7 ? protocol_newest : protocol_oldest;
    for (const auto id : all)
      next.members.push_back({.id = id, .durable = is_durable});
    view_.committed = view_.newest = {{1}, std::make_shared<const configuration>(std::move(next))};
  }

  void on_refusal(member_id node) { ends_.lost({node, true}, view_, now_); }
  void on_connection(member_id node) { ends_.connected(node); }

  /// Runs the leader's monitor, which has just heard these nodes.
  void monitor(const std::vector<member_id>& heard) {
    view_.peers.clear();
    for (const auto id : heard) {
      view_.peers.push_back({.id = id, .in_contact = true});
      reporter_.probed(id, now_);
    }
    outbox out;
    const monitor_context context{leader, view_, signs_, now_, tickets_, notes_, out};
    for (const auto who : ends_.pump(context))
      detail::silence_reporter::report_end(who, options_, context, ends_);
    reporter_.pump(options_, context, ends_);
    for (auto& one : out.notices)
      if (const auto* report = one.as<local_call>())
        static_cast<void>(apply(std::get<command>(report->body).body));
    read_clocks();
    if (const auto due = boxes.due(); due && *due <= stamp())
      submit(mail::leave{}); // any entry shows the time
  }

  testing::random_stream random;
  structures::mailboxes boxes;
  /// Takes each command that has succeeded, with its reply.
  std::function<void(const bytes& command, const bytes& reply)> on_applied;

private:
  static constexpr member_id leader{1'000};
  static constexpr std::array<member_id, 3> clocks{{{1}, {2}, {3}}};

  [[nodiscard]] calendar_time shown_by(std::size_t clock) const {
    return calendar_time{date() + (clock == wrong_.first ? wrong_.second : interval{0})};
  }

  void read_clocks() {
    keep_calendar();
    for (const std::size_t peer : {1U, 2U}) {
      calendar_.on_clock(clocks.at(peer), shown_by(peer), now_, now_);
      keep_calendar();
    }
  }

  /// Precedes each entry, as in the raft core.
  void keep_calendar() {
    if (const auto report = calendar_.step(clocks, shown_by(0), {}, now_); report && format_ >= 7)
      boxes.apply(mail::set_calendar::of(*report), {index_, term_, stamp()});
  }

  [[nodiscard]] log_time stamp() const { return {now_.time_since_epoch()}; }
  [[nodiscard]] interval latency() {
    return random.between(std::chrono::microseconds{100}, std::chrono::milliseconds{3});
  }

  expected<bytes> apply(const bytes& body) {
    keep_calendar();
    view_.last.index = ++index_;
    const applied_at at{.index = index_, .term = term_, .stamp = stamp()};
    while (boxes.due() && *boxes.due() <= at.stamp)
      boxes.expire(at);
    auto done = apply_command(boxes, body, at);
    if (done)
      on_applied(body, *done);
    for (const auto& [asked, then] : std::exchange(polls_, {}))
      ask(asked, then);
    return done;
  }

  void ask(const query& what, const taker& then) {
    if (what.consistency == consistency::session && what.at_least > index_)
      polls_.emplace_back(what, then);
    else
      answer(result_of(what), then);
  }

  void answer(const expected<bytes>& result, const taker& then) {
    schedule(latency(), [then, got = result.transform([this](const bytes& body) {
               return reply{body, index_};
             })] { then(got); });
  }

  std::uint32_t format_;
  instant now_{std::chrono::hours{1}};
  log_index index_{1};
  term_number term_{1};
  interval skipped_ = std::chrono::years{60};
  std::pair<std::size_t, interval> wrong_;
  detail::calendar_keeper calendar_{clocks[0], election_timeout, now_};
  std::multimap<instant, std::function<void()>> events_;
  std::vector<std::pair<query, taker>> polls_;

  monitor_inputs options_ = [] {
    monitor_inputs inputs;
    inputs.election_timeout = election_timeout;
    inputs.encode_silence = detail::encode_silence<structures::mailboxes>;
    return inputs;
  }();
  core_view view_{.term = {1}, .leads = true};
  signs_of_life signs_;
  ticket_sequence tickets_;
  journal notes_;
  detail::end_watch ends_;
  detail::silence_reporter reporter_;
};

} // namespace structure_support
