// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The callers of a random run. Each increments its own counter, reads it at every consistency
/// level, and records the replies. All callers also share one counter, whose history must be
/// linearizable.

#include <understudy/detail/testing/checker/machine_model.hpp>
#include <understudy/detail/testing/checker/operation_history.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>
#include <understudy/testing/linearizability.hpp>

#include "drivers/sweeps/call_trial.hpp"
#include "drivers/sweeps/random_cluster.hpp"
#include "drivers/sweeps/run_plan.hpp"
#include "drivers/sweeps/run_summary.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Sends requests until it is stopped. Throws `invariant_violated` on a wrong reply.
class random_load {
public:
  random_load(const run_plan& plan, random_cluster& run, random_stream random)
      : plan_{plan}, run_{run}, random_{random} {}

  random_load(const random_load&) = delete;
  random_load& operator=(const random_load&) = delete;

  void begin() {
    shared_.push_back({.key = 0});
    for (std::size_t i = 0; i < plan_.callers; ++i) {
      const bool outside = random_.chance(0.5);
      auto& c = add_caller();
      c.node = random_.below(8);
      c.client = outside ? run_.add_client("c" + std::to_string(c.who)) : member_id{};
      think(c);
    }
  }

  /// Stops the callers, because their cluster is about to lose a part of its history.
  void lose_history() {
    for (auto& c : callers_)
      c.is_lost = true;
  }

  /// Starts callers with new counters in a recovered cluster. They use the same clients, which
  /// still have the sessions and the open calls of the lost cluster.
  void begin_again() {
    shared_.push_back({.key = shared_.size() << 32});
    for (std::size_t i = 0; i < plan_.callers; ++i) {
      auto& c = add_caller();
      c.node = callers_[i].node;
      c.client = callers_[i].client;
      think(c);
    }
  }

  /// Stops the random requests. `ask` still works.
  void stop() { stopped_ = true; }

  /// Sends a command and a query to each of these nodes. `delay` extends their deadlines.
  void ask(const std::vector<member_id>& nodes, interval delay = {}) {
    for (const auto id : nodes) {
      auto& c = add_caller();
      c.persists = true;
      c.delay = delay;
      bump(c, id);
      count(c, id, consistency::linearizable);
    }
  }

  /// Describes the first caller of `ask` that was not served. Empty if all were served.
  [[nodiscard]] std::string unserved() const {
    for (const auto& c : callers_)
      if (c.persists && (c.ledger.acknowledged() == 0 || !c.looked))
        return "caller " + std::to_string(c.who) + " was not served: " + c.refusal;
    return {};
  }

  /// Describes a wrong counter in the final state of `machine`. Empty if all are right.
  [[nodiscard]] std::string wrong_in(const tally& machine) const {
    for (const auto& c : callers_)
      if (const auto wrong = wrong_count(c, machine.query(tally::count{c.who})))
        return "caller " + std::to_string(c.who) + ": " + *wrong;
    return {};
  }

  /// Describes why the history of the shared counter is not linearizable (I7). Empty if it is
  /// linearizable or too large to check.
  [[nodiscard]] std::string unexplained() {
    const auto& calls = shared_.back().calls.history();
    const auto judged = check_linearizable(machine_model<tally>{}, calls, limits);
    if (judged.found == linearity::unknown)
      ++not_judged_;
    else
      judged_ += calls.size();
    if (judged.found != linearity::not_linearizable)
      return {};
    const auto position = judged.culprit.value_or(0);
    return "what caller " + std::to_string(calls.at(position).process)
           + " was told of the counter that all share, by operation " + std::to_string(position)
           + ", fits nothing that may have happened";
  }

  void add_to(run_summary& s) const {
    s.judged = judged_;
    s.not_judged = not_judged_;
    s.reads = reads_;
    s.local_reads = local_reads_;
    s.session_reads = session_reads_;
    s.overloaded = overloaded_;
    for (const auto& c : callers_) {
      s.acknowledged += c.ledger.acknowledged();
      s.uncertain += c.ledger.uncertain();
      s.refused += c.ledger.refused();
    }
  }

private:
  /// The log index of the last local read at a node.
  struct local_view {
    std::uint64_t returns = 0; ///< restarts of all nodes so far; a restart resets the view
    log_index index = {};
  };

  struct caller {
    std::uint64_t who = 0;
    std::size_t node = 0; ///< selects a running node to call, unless `client` is set
    member_id client = {};
    bool persists = false; ///< retries when a node is overloaded or a command is refused
    bool is_lost = false;  ///< its cluster is lost, and some of its commands may be
    interval delay{0};     ///< extends the default deadline
    tally_ledger ledger = {};
    log_index newest = {};     ///< highest index of the caller's commands
    std::uint64_t counted = 0; ///< reply to the command at `newest`
    bool looked = false;       ///< a query of this caller succeeded
    std::string refusal = {};  ///< error of the last failed call
    std::map<member_id, local_view> seen = {};
    std::map<member_id, std::map<std::uint64_t, std::uint64_t>> counts = {}; ///< for `check_order`
  };

  /// The counter that all callers of a cluster share.
  struct shared_counter {
    std::uint64_t key = 0;
    operation_recorder<machine_model<tally>> calls = {};
    std::uint64_t open = 0;
  };

  /// Limits for checking a history. They are rarely reached.
  static constexpr search_limits limits{.configurations_max = 300'000,
                                        .memory_max = std::size_t{256} << 20};

  /// Maximum number of open calls for one counter.
  static constexpr std::uint64_t open_max = 16;

  [[nodiscard]] static std::optional<std::string> wrong_count(const caller& c, std::uint64_t held) {
    if (!c.is_lost)
      return c.ledger.wrong_in_the_end(held);
    if (held > c.ledger.asked() - c.ledger.refused())
      return "the recovered cluster has applied a command again, or one that was refused";
    return std::nullopt;
  }

  caller& add_caller() { return callers_.emplace_back(caller{.who = callers_.size() + 1}); }

  void think(caller& c) {
    run_.schedule(random_.between(interval{0}, plan_.think_max), [this, &c] { act(c); });
  }

  void act(caller& c) {
    if (stopped_ || c.is_lost)
      return;
    const auto at = target_for(c);
    if (c.client && random_.chance(0.01))
      shorten_session(c.client);
    if (at && random_.chance(0.3))
      share(c, at);
    else if (at && c.ledger.open() < open_max)
      random_.chance(0.2) ? count(c, at, some_consistency()) : bump(c, at);
    think(c);
  }

  /// Gives the session of a client a short expiry, so that it may end between open commands.
  void shorten_session(member_id client) {
    const auto expiry = plan_.options.core.election_timeout_max * random_.between(1, 4);
    if (const auto session = run_.session_of(client))
      run_.call(client, keep_session{session, expiry}, [](const expected<reply>&) {});
  }

  /// Increments or reads the shared counter.
  void share(caller& c, member_id at) {
    using model = machine_model<tally>;
    auto& all = shared_.back();
    if (all.open >= open_max)
      return;
    ++all.open;
    const bool looks = random_.chance(0.3);
    const auto id = all.calls.invoke(c.who,
                                     looks ? model::query(tally::count{all.key})
                                           : model::command(tally::bump{all.key, {}}),
                                     run_.now());
    const auto then = [this, &all, id](const expected<reply>& r) {
      --all.open;
      if (r)
        all.calls.complete(id, r->body, run_.now());
      else if (!is_uncertain(r.error().code))
        all.calls.fail(id, run_.now());
    };
    looks ? run_.ask(at, tally::count{all.key}, consistency::linearizable, then)
          : run_.submit(at, tally::bump{all.key, {}}, then);
  }

  consistency some_consistency() {
    return random_.chance(0.6)   ? consistency::linearizable
           : random_.chance(0.5) ? consistency::local
                                 : consistency::session;
  }

  /// Returns the target of a caller's requests: its client, or a node.
  member_id target_for(const caller& c) {
    if (c.client)
      return c.client;
    const auto nodes = run_.nodes();
    return nodes.empty() ? member_id{} : nodes[c.node % nodes.size()];
  }

  void bump(caller& c, member_id at) {
    const auto floor = c.ledger.asked_to_bump();
    tally::bump what{c.who, std::string(random_.below(plan_.ballast_max + 1), 'b')};
    if (what.ballast.size() % 4 == 3) {
      what.ballast.front()
          = plan_.faults[fault::update] == 0 && plan_.old_protocol == 0 ? 'e' : 'o';
      what.ballast.back() = 'r';
    }
    const bool mixes = plan_.mixes && !c.persists;
    if (mixes && random_.chance(0.03))
      what.ballast = detail::oversized_ballast(random_);
    const auto deadline = mixes && random_.chance(0.3) ? soon(at) : deadline_of(c, at);
    const auto then = [this, &c, floor, at, turn = c.ledger.asked()](const expected<reply>& r) {
      auto count = r ? decode_reply<tally::bump>(r->body) : std::unexpected<failure>{r.error()};
      if (const auto wrong = c.ledger.bumped(floor, count); wrong && !c.is_lost)
        throw invariant_violated{"I8", {}, "caller " + std::to_string(c.who) + ": " + *wrong};
      if (count && !c.is_lost)
        check_order(c, at, turn, *count);
      if (!r && c.persists
          && (r.error().code == errc::overloaded || r.error().code == errc::rejected))
        run_.schedule(std::chrono::milliseconds{50}, [this, &c, at] { bump(c, at); });
      if (!r)
        refused(c, r.error());
      else if (r->index > c.newest) {
        c.newest = r->index;
        c.counted = *count;
      }
    };
    run_.call(at, command{.body = encode_command<tally>(what)}, then, deadline);
  }

  instant deadline_of(const caller& c, member_id at) {
    const auto usual = plan_.options.forwarder.calls.deadline_default;
    return c.delay == interval{0} ? instant{} : run_.clock_of(at) + usual + c.delay;
  }

  /// Returns a deadline that an election outlasts.
  instant soon(member_id at) {
    return run_.clock_of(at) + random_.between(interval{1}, plan_.options.core.suspect_after);
  }

  /// Checks that the commands through one node or client are applied in their order (I25). The
  /// caller's command number `turn` has returned `count`.
  static void check_order(caller& c, member_id at, std::uint64_t turn, std::uint64_t count) {
    auto& counts = c.counts[at];
    const auto own = counts.emplace(turn, count).first;
    if ((own != counts.begin() && std::prev(own)->second > count)
        || (std::next(own) != counts.end() && std::next(own)->second < count))
      throw invariant_violated{"I25", at,
                               "command " + std::to_string(turn) + " of caller "
                                   + std::to_string(c.who) + " was applied out of order"};
  }

  void refused(caller& c, const failure& why) {
    overloaded_ += why.code == errc::overloaded ? 1 : 0;
    c.refusal = std::string{to_string(why.code)} + " " + why.detail;
  }

  /// Returns the caller's last local read at the node `at` (I11).
  local_view& seen_at(caller& c, member_id at) {
    auto& view = c.seen[at];
    if (view.returns != run_.counters().returns)
      view = {run_.counters().returns, {}};
    return view;
  }

  /// Reads the caller's counter. A linearizable read must include everything known before it was
  /// sent (I7), and a session read the caller's completed commands. A local read must not invent
  /// data, or go back at the same node (I11).
  void count(caller& c, member_id at, consistency how) {
    const auto floor = how == consistency::linearizable ? c.ledger.asked_to_count()
                       : how == consistency::session    ? c.counted
                                                        : std::uint64_t{0};
    const query what{.body = encode_query<tally>(tally::count{c.who}),
                     .consistency = how,
                     .at_least = how == consistency::session ? c.newest : log_index{}};
    const bool local = how == consistency::local && !c.client;
    const auto before = local ? seen_at(c, at) : local_view{};
    const auto then = [this, &c, floor, how, at, local, before](const expected<reply>& r) {
      if (!r) {
        refused(c, r.error());
        if (c.persists && r.error().code == errc::overloaded)
          run_.schedule(std::chrono::milliseconds{50}, [this, &c, at, how] { count(c, at, how); });
        return;
      }
      c.looked = true;
      ++(how == consistency::linearizable ? reads_
         : how == consistency::session    ? session_reads_
                                          : local_reads_);
      if (local)
        look_back(c, at, before, r->index);
      const auto seen = decode_reply<tally::count>(r->body).value_or(0);
      if (const auto wrong = c.ledger.counted(floor, seen); wrong && !c.is_lost)
        throw invariant_violated{"I7", {}, "caller " + std::to_string(c.who) + ": " + *wrong};
    };
    run_.call(at, what, then, deadline_of(c, at));
  }

  /// Checks that a local read at `at` is no older than `before`, the view when it was sent.
  void look_back(caller& c, member_id at, const local_view& before, log_index now) {
    auto& last = seen_at(c, at);
    if (before.returns == last.returns && now < before.index)
      throw invariant_violated{"I11", at,
                               "a local read shows entry " + std::to_string(now.value)
                                   + ", and one before it showed "
                                   + std::to_string(before.index.value)};
    last.index = std::max(last.index, now);
  }

  const run_plan& plan_;
  random_cluster& run_;
  random_stream random_;
  std::deque<caller> callers_;        ///< a deque, because callbacks hold references
  std::deque<shared_counter> shared_; ///< one for each cluster
  std::uint64_t judged_ = 0;
  std::uint64_t not_judged_ = 0; ///< histories that were too large to check
  bool stopped_ = false;
  std::uint64_t reads_ = 0;
  std::uint64_t local_reads_ = 0;
  std::uint64_t session_reads_ = 0;
  std::uint64_t overloaded_ = 0;
};

} // namespace understudy::testing
