// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/queue.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/contended_run.hpp"
#include "unit/structures/support/queue_model.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace queue_runs_test {

using namespace structure_support;
using namespace understudy::structures;
using namespace std::chrono_literals;

/// The events of all runs, which show that the rules had something to check.
struct totals {
  std::uint64_t claimed = 0;
  std::uint64_t checked = 0;
};

/// Processes claim jobs, and then finish, return or forget them. Each payload is unique.
class queue_run : public contended_run<jobs, queue_model, claim_request<std::uint8_t>> {
public:
  /// With `erases_secretly`, the operator makes jobs vanish that the rule expects to stay.
  explicit queue_run(totals& all, bool erases_secretly = false)
      : seen_{all}, erases_secretly_{erases_secretly} {}

private:
  void act() override {
    const auto key = static_cast<std::uint8_t>(random().below(2));
    if (const auto dice = random().below(100); dice < 22 && next_payload_ < 900)
      push(key);
    else if (dice < 65)
      contend({.keys = some_keys(key),
               .timeout = random().between(10ms, 600ms),
               .wait = random().chance(0.2) ? 0ms : random().between(1ms, 3s),
               .lease = random().between(200ms, 1s),
               .count = random().chance(0.6) ? 1 : random().between(2U, 4U)});
    else if (dice < 80)
      send_of_version_2(key);
    else if (dice < 86)
      send_of_version_3(key);
    else
      send_any(key);
  }

  void push(std::uint8_t key) {
    const jobs::push what{key, ++next_payload_, some_delay(), random().between(1U, 3U)};
    const auto note = [this, what](const auto& result) {
      bool is_added = result.reply && !result.is_lost;
      if constexpr (requires { result.reply->is_new; })
        is_added = is_added && result.reply->is_new;
      if (is_added)
        pushed_[result.reply->id] = what;
    };
    if (random().chance(0.4))
      return send(any_caller(), what, note);
    const std::string unique_id(random().below(4), 'u');
    const job_backoff backoff{some_delay(), 400ms};
    const jobs::enqueue once{key,     what.payload, what.delay,      what.attempts_max,
                             backoff, unique_id,    4 * some_delay()};
    if (random().chance(0.3))
      return send(any_caller(), once, note);
    const auto until = static_cast<unique_until>(random().below(3));
    send(any_caller(), jobs::enqueue_unique{once, until}, note);
  }

  std::vector<std::uint8_t> some_keys(std::uint8_t first) {
    if (random().chance(0.6))
      return {first};
    return {first, static_cast<std::uint8_t>(1 - first)};
  }

  void send_of_version_2(std::uint8_t key) {
    const holder_id who{4 + random().below(3)};
    const auto at = any_caller();
    if (const auto dice = random().below(100); dice < 45)
      send(at,
           jobs::claim_many{some_keys(key), who, random().between(1ms, 200ms), some_delay(), 2});
    else if (dice < 60)
      send(at, jobs::withdraw_many{some_keys(key), who});
    else if (dice < 70)
      send(at, jobs::revive_all{key});
    else if (dice < 80)
      send(at, jobs::list_details{key});
    else if (dice < 90)
      send(at, jobs::list_queues{key == 0 ? std::optional{key} : std::nullopt});
    else if (dice < 96)
      send(at, jobs::get_usage{});
    else
      send(at, jobs::purge{purged, key == 0 ? std::optional{job_state::failed} : std::nullopt});
  }

  void send_of_version_3(std::uint8_t key) {
    if (const auto dice = random().below(100); dice < 80)
      send(any_caller(), jobs::set_paused{key, dice < 20});
    else if (dice < 90)
      send(any_caller(), jobs::describe_queue{key});
    else
      send(any_caller(), jobs::describe_queues{});
  }

  void follow(const change<jobs>& what) override {
    contended_run::follow(what);
    if (what.as<jobs::purge>())
      purged_through_ = next_payload_;
  }

  void send_any(std::uint8_t key) {
    const holder_id who{1 + random().below(3)};
    const auto at = any_caller();
    if (const auto dice = random().below(100); dice < 35)
      send(at, jobs::claim{key, who, random().between(1ms, 50ms), some_delay()});
    else if (dice < 50)
      send(at, jobs::withdraw{key, who});
    else if (dice < 60)
      send(at, jobs::count{key});
    else if (dice < 65)
      send(at, jobs::set_limits{
                   {.jobs_max = 10 + random().below(60), .workers_max = 5 + random().below(30)}});
    else
      inspect(key, random().chance(0.7) ? job_state::failed : job_state::claimed);
  }

  /// Revives or erases a job, as an operator does.
  void inspect(std::uint8_t key, job_state state) {
    send(any_caller(), jobs::list{key, state, {}, 2}, [this, key](const auto& page) {
      if (page.reply && !page.reply->jobs.empty() && !is_stopped())
        run().schedule({}, [this, key, found = page.reply->jobs.back()] { sort_out(key, found); });
    });
  }

  void sort_out(std::uint8_t key, const jobs::job& found) {
    send(any_caller(), jobs::describe_job{key, found.id});
    if (random().chance(0.7))
      return send(any_caller(), jobs::revive{key, found.id});
    if (!erases_secretly_)
      finished_.insert(found.payload);
    send(any_caller(), jobs::erase{key, found.id});
  }

  interval some_delay() { return random().chance(0.6) ? 0ms : random().between(1ms, 300ms); }

  void receive(holder_id who, const bytes& all) override {
    received_[who] = wire::decode<std::vector<jobs::claimed_job>>(all.view()).value();
  }

  bool report(holder_id who, const contender& state, instant) override {
    if (state.state() != contender::phase::holding)
      return true;
    ++seen_.claimed;
    for (const auto& one : received_.at(who))
      run().schedule(some_delay(), [this, one] { work(one.key, one.what); });
    return false;
  }

  void work(std::uint8_t key, const jobs::job& job) {
    const auto dice = is_stopped() ? 100 : random().below(100);
    if (dice < 8) {
      send(any_caller(), jobs::fail{key, job.token, "why"});
    } else if (dice < 16) {
      send(any_caller(), jobs::put_back{key, job.token, some_delay()});
    } else if (dice < 30) {
      finished_.insert(job.payload);
      send(any_caller(), jobs::acknowledge_many{key, {job.token, job.token}});
    } else if (dice < 60) {
      finished_.insert(job.payload);
      send(any_caller(), jobs::acknowledge{key, job.token});
    } else if (dice < 75) {
      send(any_caller(), jobs::retry{key, job.token, some_delay()});
    } else if (dice < 85) {
      send(any_caller(), jobs::extend{key, job.token, random().between(1ms, 600ms)});
    }
  }

  void lose_history() override {
    contended_run::lose_history();
    pushed_.clear();
  }

  /// A job that no caller has finished must be ready or failed, once all deadlines have passed.
  std::string left_in(const jobs& last) override {
    if (last.due())
      return "a claim, a wait or a delay outlasts its deadline";
    std::set<std::uint32_t> kept;
    for (const auto state : {job_state::ready, job_state::failed})
      for (const auto key : {std::uint8_t{0}, std::uint8_t{1}})
        for (const auto& one : last.query(jobs::list{key, state, {}, 1'000}).jobs)
          kept.insert(one.payload);
    missing_.clear();
    for (const auto& [id, what] : pushed_)
      if (!finished_.contains(what.payload) && !kept.contains(what.payload)
          && (what.key != purged || what.payload > purged_through_))
        missing_ += " " + std::to_string(id.value);
    checked_ = pushed_.size();
    return "";
  }

  void check_run() override {
    seen_.checked += checked_;
    require(missing_.empty(), "I24", "these jobs are lost:" + missing_);
  }

  static constexpr std::uint8_t purged = 1; ///< the queue that is purged at times

  totals& seen_;
  bool erases_secretly_;
  std::uint32_t next_payload_ = 0;
  std::uint32_t purged_through_ = 0;    ///< the newest payload that a purge may have removed
  std::map<job_id, jobs::push> pushed_; ///< the confirmed pushes of the present cluster
  std::set<std::uint32_t> finished_;    ///< payloads for which a caller has sent the last command
  std::map<holder_id, std::vector<jobs::claimed_job>> received_;
  std::string missing_;
  std::size_t checked_ = 0;
};

TEST_CASE("I21, I24: queues follow their model under all faults, and lose no job") {
  totals seen;
  if (check_random_runs<queue_run>(16, seen) >= 10)
    CHECK(std::min(seen.claimed, seen.checked) > 20);
  MESSAGE(seen.claimed, " claimed, ", seen.checked, " checked");
}

TEST_CASE("I24: a job that vanishes is found, although the queue follows its model") {
  totals seen;
  CHECK(first_broken_run<queue_run>(1, 30, seen, true).value().report.find("jobs are lost")
        != std::string::npos);
}

} // namespace queue_runs_test
