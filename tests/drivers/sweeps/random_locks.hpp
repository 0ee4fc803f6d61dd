// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The caller that takes locks in a random run, reads the time and closes sessions.

#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/testing/simulator/random.hpp>

#include "drivers/sweeps/lock_counters.hpp"
#include "drivers/sweeps/lock_machine.hpp"
#include "drivers/sweeps/lock_rules.hpp"
#include "drivers/sweeps/random_cluster.hpp"
#include "drivers/sweeps/run_plan.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace understudy::testing {

/// Sends requests to a client and to any node until it is stopped. Throws `invariant_violated` on a
/// wrong reply.
class random_locks {
public:
  random_locks(const run_plan& plan, random_cluster& run, random_stream random)
      : plan_{plan}, run_{run}, random_{random} {}

  random_locks(const random_locks&) = delete;
  random_locks& operator=(const random_locks&) = delete;

  void begin() {
    client_ = run_.add_client("locker");
    act();
  }

  void stop() { stopped_ = true; }

  /// Checks all changes of the cluster. Call it once, when the cluster ends.
  void check_changes() {
    const bool is_steady = plan_.faults[fault::clock_rate] + plan_.faults[fault::clock_jump] == 0;
    const auto fastest = 1'000 + plan_.options.clock_drift_permille;
    try {
      lock_rules{requests_, is_steady ? std::optional{fastest} : std::nullopt, done_}.check(
          run_.changes());
    } catch (const invariant_violated& broken) {
      run_.fail_run(broken.id(), broken.what());
    }
  }

  /// Describes a lock that the leader must not keep for ever (L8). Empty if there is none.
  [[nodiscard]] std::string overdue() {
    if (!run_.leader())
      return "there is no leader";
    const auto& state = run_.part<replica>(run_.leader());
    for (const auto& [key, lock] : random_cluster::locks_in(state.machine()).locks) {
      const auto* session = state.sessions().find(lock.session);
      if (lock.until)
        return "a lock outlasts its deadline";
      if (!session || !session->open)
        return "a lock outlasts its session";
      if (const auto& by = requests_.at(lock.request);
          session->what == session_record::kind::node && has_restarted(by))
        return "a lock outlasts a process of " + run_.name_of(by.at);
    }
    return {};
  }

  [[nodiscard]] const lock_counters& done() const { return done_; }

private:
  using machine = newest_lock_machine;

  static constexpr std::uint64_t keys = 16;
  static constexpr std::uint64_t open_max = 8;
  /// Size of a command that reaches watchers in parts.
  static constexpr std::size_t large_bytes = 5'000;

  void act() {
    if (stopped_)
      return;
    const auto nodes = run_.nodes();
    const auto at = nodes.empty() || random_.chance(0.3) ? client_ : random_.pick(nodes);
    if (open_ < open_max)
      random_.chance(0.6) ? take(at) : read_clock(at);
    const auto pause = random_.between(interval{0}, std::chrono::milliseconds{100});
    run_.schedule(pause, [this] { act(); });
  }

  void take(member_id at) {
    using namespace std::chrono_literals;
    const machine::take what{.request = requests_.size(),
                             .key = random_.below(keys),
                             .ttl = random_.chance(0.8) ? random_.between(1ms, 1'500ms) : 0ms,
                             .ballast = std::string(random_.chance(0.02) ? large_bytes : 0, 'b'),
                             .label = random_.chance(0.2) ? random_.between(1u, 99u) : 0};
    requests_.push_back({at, at == client_ ? 0 : run_.life_of(at).starts, run_.now(), what.ttl});
    ++open_;
    run_.call(at, command{.body = encode_command<machine>(what)},
              [this, what, at](const expected<reply>& r) {
                --open_;
                if (r)
                  return granted(what, at, *r);
                requests_[what.request].is_refused = !is_uncertain(r.error().code);
                done_.early_fields += r.error().code == errc::version_not_in_use ? 1 : 0;
              });
  }

  /// Checks the reply to `what` against its entry and the versions in use there (I4b, I8).
  void granted(const machine::take& what, member_id at, const reply& r) {
    const auto grant = decode_reply<machine::take>(r.body);
    require(grant.has_value(), "I4b", "a reply cannot be decoded");
    if (grant->token <= run_.changes().origin())
      return; // a lost cluster applied the command
    const auto made = run_.changes().all().find(grant->token);
    require(made != run_.changes().all().end()
                && made->second.change.results.contains(what.request),
            "I8", "a reply belongs to another command");
    const auto& in = *run_.past().configuration_at(grant->token)->content;
    require(r.index == grant->token, "I8",
            "a reply has another index than the entry that applied its command");
    require(grant->label == what.label, "I4b", "a command or its reply has lost an added field");
    require((grant->number > 0) == (in.machine_version >= 3), "I4b",
            "a reply has the fields of another version than the one in use");
    done_.added_fields += grant->label > 0 || grant->number > 0 ? 1 : 0;
    if (at == client_ && random_.chance(0.1))
      run_.schedule(interval{0}, [this, session = grant->session] {
        run_.call(client_, close_session{session}, [](const expected<reply>&) {});
      });
  }

  /// A query sees the time of a committed entry. After a linearizable query has seen a time, no
  /// later one sees an earlier time (I17).
  void read_clock(member_id at) {
    const auto how = random_.chance(0.7) ? consistency::linearizable : consistency::local;
    const query what{.body = encode_query<machine>(machine::read_clock{}), .consistency = how};
    ++open_;
    run_.call(at, what, [this, how, before = newest_](const expected<reply>& r) {
      --open_;
      const auto origin = run_.changes().origin();
      if (!r || r->index <= origin)
        return;
      const auto seen = decode_reply<machine::read_clock>(r->body).value();
      require(seen.index == r->index && seen.index <= run_.past().committed_through()
                  && seen.stamp == run_.past().entry_at(seen.index).stamp,
              "I17", "a query has seen another time than that of its last entry");
      ++done_.clock_reads;
      if (how != consistency::linearizable)
        return;
      require(before.index <= origin || seen.stamp >= before.stamp, "I17",
              "a linearizable query has seen an earlier time than a previous one");
      if (seen.index > newest_.index)
        newest_ = seen;
    });
  }

  /// Returns true if a later process of the node that sent a request has to end its session.
  [[nodiscard]] bool has_restarted(const lock_request& by) {
    return by.start != 0 && run_.runs(by.at) && run_.life_of(by.at).starts != by.start;
  }

  static void require(bool holds, const char* rule, const char* otherwise) {
    if (!holds)
      throw invariant_violated{rule, {}, otherwise};
  }

  const run_plan& plan_;
  random_cluster& run_;
  random_stream random_;
  member_id client_ = {};
  std::vector<lock_request> requests_; ///< by their numbers
  lock_table::reading newest_ = {};    ///< of all linearizable queries
  std::uint64_t open_ = 0;
  bool stopped_ = false;
  lock_counters done_;
};

} // namespace understudy::testing
