// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks in a cluster at rest that no call stalls the other calls of its caller (L12).
///
/// One session has oversized commands, commands that expire, and a query that waits for an entry.

#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing::detail {

inline constexpr std::size_t small_frame_bytes = 16 << 10;

/// Lowers the limits, so that oversized commands are cheap.
inline void limit_sizes(simulation_options& o) {
  o.rules.command_bytes_max = small_frame_bytes / 2;
  o.node_messages.body_bytes_max = o.client_messages.body_bytes_max = small_frame_bytes;
}

/// Returns padding beyond the limit of the cluster, and sometimes beyond that of a frame.
[[nodiscard]] inline std::string oversized_ballast(random_stream& random) {
  std::string ballast(random.chance(0.5) ? small_frame_bytes : small_frame_bytes / 2, 'b');
  return ballast;
}

/// One trial, with a new client or a node that does not lead. The run needs `limit_sizes`.
class call_trial {
public:
  call_trial(simulated_cluster& run, random_stream random) : run_{run}, random_{random} {}

  void execute() {
    const auto nodes = run_.nodes();
    const auto node = random_.pick(nodes);
    const bool is_client = node == run_.leader() || random_.chance(0.5);
    caller_ = is_client ? run_.add_client("mixer") : node;
    if (!await(bump({}, long_deadline))) // opens the session
      return;
    if (is_client)
      wait_in_vain();
    const auto& o = run_.options();
    const auto rule
        = run_.net().drop([this](member_id from, member_id to, const peer_message& what) {
            if (to == caller_ && what.is<answers>())
              note_excuses(*what.as<answers>());
            return from == caller_ && what.is<requests>() && loses(*what.as<requests>());
          });
    send_burst(
        std::min<std::size_t>({burst_max, o.rules.session_window, o.forwarder.calls.calls_max / 2,
                               is_client ? o.client.window : burst_max}));
    run_.net().lift(rule);
  }

private:
  static constexpr std::uint64_t key = tally::noted_versions - 2; ///< the counter of no caller
  static constexpr std::size_t burst_max = 64;
  static constexpr int attempts_max = 12; ///< a burst has up to 32 gaps
  static constexpr interval long_deadline = std::chrono::minutes{1};
  static constexpr interval short_deadline = std::chrono::milliseconds{20};

  /// Lets a session query wait for an entry that never comes.
  void wait_in_vain() {
    const auto node = run_.node_of(caller_);
    const query what{encode_query<tally>(tally::count{}), consistency::session, {UINT64_MAX / 2}};
    const auto id = run_.call(caller_, what, {},
                              run_.clock_of(caller_) + 4 * run_.options().client.attempt_timeout);
    run_.run_until([&] { return run_.answer(id) || run_.node_of(caller_) != node; }, long_deadline);
    if (run_.node_of(caller_) != node)
      run_.fail_run("L12", "a waiting query has driven its client away from a healthy node");
  }

  /// Loses the first attempts of `count` commands, until every second command has expired.
  void send_burst(std::size_t count) {
    loses_until_ = run_.now() + 2 * short_deadline;
    std::vector<std::pair<ticket, errc>> awaited;
    for (std::size_t i = 0; i < count; ++i)
      if (i % 2 == 1)
        bump({}, short_deadline);
      else if (random_.chance(0.1))
        awaited.emplace_back(bump(oversized_ballast(random_), long_deadline), errc::too_large);
      else
        awaited.emplace_back(bump({}, long_deadline), errc::none);
    std::uint64_t newest = 0;
    for (const auto& [id, code] : awaited) {
      const auto got = await(id);
      const auto seen = got ? errc::none : got.error().code;
      if (seen != code && !excused_.contains(seen))
        run_.fail_run("L12",
                      "a command among others has ended with " + std::string{to_string(seen)});
      const auto turn = got ? decode_reply<tally::bump>(got->body).value_or(0) : 0;
      if (got && turn <= std::exchange(newest, turn))
        run_.fail_run("I25", "a command has overtaken its predecessor across a gap");
    }
  }

  /// With the smallest limits, a leader is too slow for the burst, or the session has expired.
  void note_excuses(const answers& got) {
    for (const auto& one : got.batch) {
      const auto code = one.result ? errc::none : one.result.error().code;
      if (code == errc::session_unknown)
        excused_.insert(errc::not_applied);
      if (code == errc::overloaded || code == errc::outcome_unknown) {
        excused_.insert(errc::outcome_unknown);
        attempts_.clear();
      }
    }
  }

  /// Counts the attempts. Returns true if the message is lost, as an oversized frame would be.
  bool loses(const requests& sent) {
    std::size_t size = 0;
    for (const auto& one : sent.batch) {
      size += weight_of(one.body);
      if (const auto* c = std::get_if<command>(&one.body);
          c && ++attempts_[{c->session, c->number}] > attempts_max)
        throw invariant_violated{"L12", caller_,
                                 "a command needs more than " + std::to_string(attempts_max)
                                     + " attempts"};
    }
    return size > small_frame_bytes || run_.now() < loses_until_;
  }

  ticket bump(std::string ballast, interval deadline) {
    return run_.call(caller_,
                     command{.body = encode_command<tally>(tally::bump{key, std::move(ballast)})},
                     {}, run_.clock_of(caller_) + deadline);
  }

  [[nodiscard]] expected<reply> await(ticket id) {
    run_.run_until([&] { return run_.answer(id).has_value(); }, 2 * long_deadline);
    return run_.answer(id).value_or(fail(errc::timed_out));
  }

  simulated_cluster& run_;
  random_stream random_;
  member_id caller_;
  instant loses_until_;
  std::set<errc> excused_;
  std::map<std::pair<session_id, request_number>, int> attempts_;
};

} // namespace understudy::testing::detail
