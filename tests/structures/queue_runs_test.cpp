// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/queue.hpp>

#include <doctest/doctest.h>

#include "structures/support/contended_run.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

namespace queue_runs_test {

using namespace structure_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using jobs = queue<std::uint32_t, std::uint8_t>;

/// Keeps all jobs in one list and all workers in another, in the order of their arrival.
struct queue_model {
  struct job {
    jobs::push pushed = {};
    job_id id = {};
    std::uint32_t attempts = 0;
    job_state state = {};
    log_time ready_at = {};
    template <class Archive> void serialize(Archive& archive) {
      archive(pushed, id, attempts, state, ready_at);
    }
  };

  struct worker {
    std::uint8_t key = 0;
    holder_id id = {};
    log_time deadline = {};
    job_id has = {};
    fencing_token token = {};
    bool begun = false;
    template <class Archive> void serialize(Archive& archive) {
      archive(key, id, deadline, has, token, begun);
    }
  };

  pushed apply(const jobs::push& c, applied_at at) {
    if (all.size() >= limits.jobs_max)
      refuse("limit");
    all.push_back({c, {draw(last_id, at)}});
    return {all.back().id, put_back(all.back(), c.delay, at)};
  }

  jobs::claim_reply apply(const jobs::claim& c, applied_at at) {
    const auto ready
        = [&](const job& j) { return j.pushed.key == c.key && j.state == job_state::ready; };
    jobs::claim_reply reply;
    auto* own = worker_of(c.key, c.worker);
    if (!own && (c.wait > 0s || first(all, ready)) && workers.size() >= limits.workers_max)
      refuse("limit");
    if (!own || own->deadline <= at.stamp) {
      reply.next = dismiss(own, {}, at);
      auto* found = first(all, ready);
      if (!found && c.wait == 0s)
        return reply;
      own = &workers.emplace_back(worker{c.key, c.worker});
      if (found)
        give(*found, *own, at);
      else
        draw(last_token, at);
    }
    reply.waits = own->has.value == 0;
    const bool begins = !reply.waits && !std::exchange(own->begun, true);
    own->deadline = std::max(begins ? log_time{} : own->deadline,
                             at.stamp + (reply.waits ? c.wait : c.timeout));
    if (auto* held = job_of(c.key, own->has))
      reply.claimed = {held->id, held->pushed.payload, held->attempts += begins, own->token};
    return reply;
  }

  job_reply apply(const jobs::acknowledge& c, applied_at at) {
    const auto* own = claim_of(c.key, c.token, at);
    return own ? apply(jobs::erase{c.key, own->has}) : job_reply{};
  }

  job_reply apply(const jobs::extend& c, applied_at at) {
    auto* own = claim_of(c.key, c.token, at);
    if (own)
      own->deadline = std::max(own->deadline, at.stamp + c.timeout);
    return {own != nullptr};
  }

  job_reply apply(const jobs::retry& c, applied_at at) {
    const auto* own = claim_of(c.key, c.token, at);
    return {own != nullptr, dismiss(own, c.delay, at)};
  }

  granted apply(const jobs::withdraw& c, applied_at at) {
    const auto* own = worker_of(c.key, c.worker);
    if (own && own->begun)
      --job_of(c.key, own->has)->attempts;
    return dismiss(own, {}, at);
  }

  job_reply apply(const jobs::revive& c, applied_at at) {
    auto* found = job_of(c.key, c.id);
    if (!found || found->state != job_state::failed)
      return {};
    found->attempts = 0;
    return {true, put_back(*found, {}, at)};
  }

  job_reply apply(const jobs::erase& c) {
    if (!job_of(c.key, c.id))
      return {};
    std::erase_if(all, [&](const job& j) { return j.id == c.id; });
    std::erase_if(workers, [&](const worker& w) { return w.has == c.id; });
    return {true};
  }

  queue_usage apply(const jobs::set_limits& c) {
    limits = c.limits;
    return query(jobs::get_usage{});
  }

  [[nodiscard]] queue_counts query(const jobs::count& q) const {
    const auto in
        = [&](job_state state) { return query(jobs::list{q.key, state, {}, 1'000}).jobs.size(); };
    queue_counts counts{in(job_state::delayed), in(job_state::ready), in(job_state::claimed),
                        in(job_state::failed)};
    for (const auto& w : workers)
      counts.waiters += w.key == q.key && w.has.value == 0 ? 1 : 0;
    return counts;
  }

  [[nodiscard]] jobs::page query(const jobs::list& q) const {
    jobs::page page;
    for (const auto& j : all)
      if (j.pushed.key == q.key && j.state == q.state && j.id > q.after)
        page.jobs.push_back({j.id, j.pushed.payload, j.attempts});
    page.more = page.jobs.size() > q.limit;
    if (page.more)
      page.jobs.resize(q.limit);
    return page;
  }

  [[nodiscard]] queue_usage query(const jobs::get_usage&) const {
    return {all.size(), all.size() * 5, workers.size(), limits};
  }

  /// A deadline, whether it is a delay's, and the key and id of its worker or the id of its job.
  using deadline = std::tuple<log_time, bool, std::uint8_t, std::uint64_t>;

  [[nodiscard]] std::optional<deadline> earliest() const {
    std::optional<deadline> found;
    const auto add = [&](const deadline& one) { found = std::min(found.value_or(one), one); };
    for (const auto& w : workers)
      add({w.deadline, false, w.key, w.id.value});
    for (const auto& j : all)
      if (j.state == job_state::delayed)
        add({j.ready_at, true, 0, j.id.value});
    return found;
  }

  [[nodiscard]] std::optional<log_time> due() const {
    const auto next = earliest();
    return next ? std::optional{std::get<0>(*next)} : std::nullopt;
  }

  jobs::deadline_passed expire(applied_at at) {
    const auto next = *earliest();
    const auto number = std::get<3>(next);
    if (std::get<1>(next)) {
      auto& delayed = *first(all, [&](const job& j) { return j.id.value == number; });
      const auto taker = put_back(delayed, {}, at);
      return {delayed.pushed.key, delayed.id, delayed.state, taker};
    }
    const auto* late = worker_of(std::get<2>(next), {number});
    jobs::deadline_passed result{.key = late->key, .id = late->has};
    result.next = dismiss(late, {}, at);
    if (const auto* returned = job_of(result.key, result.id))
      result.state = returned->state;
    return result;
  }

  granted dismiss(const worker* who, interval delay, applied_at at) {
    if (!who)
      return {};
    auto* held = job_of(who->key, who->has);
    workers.erase(workers.begin() + (who - workers.data()));
    return held ? put_back(*held, delay, at) : granted{};
  }

  granted put_back(job& j, interval delay, applied_at at) {
    j.ready_at = at.stamp + delay;
    j.state = delay > 0s ? job_state::delayed : job_state::ready;
    if (j.attempts == j.pushed.attempts_max)
      j.state = job_state::failed;
    const auto waits = [&](const worker& w) { return w.key == j.pushed.key && w.has.value == 0; };
    while (auto* w = j.state == job_state::ready ? first(workers, waits) : nullptr) {
      if (at.stamp < w->deadline)
        return give(j, *w, at);
      workers.erase(workers.begin() + (w - workers.data()));
    }
    return {};
  }

  granted give(job& j, worker& to, applied_at at) {
    j.state = job_state::claimed;
    to.has = j.id;
    to.token = {draw(last_token, at)};
    return {{to.id}};
  }

  template <class T, class Test> static T* first(std::vector<T>& among, Test test) {
    const auto found = std::find_if(among.begin(), among.end(), test);
    return found == among.end() ? nullptr : &*found;
  }

  job* job_of(std::uint8_t key, job_id id) {
    return first(all, [&](const job& j) { return j.pushed.key == key && j.id == id; });
  }

  worker* worker_of(std::uint8_t key, holder_id id) {
    return first(workers, [&](const worker& w) { return w.key == key && w.id == id; });
  }

  worker* claim_of(std::uint8_t key, fencing_token token, applied_at at) {
    return first(workers, [&](const worker& w) {
      return w.key == key && w.token == token && w.begun && at.stamp < w.deadline;
    });
  }

  static std::uint64_t draw(std::uint64_t& last, applied_at at) {
    return last = std::max(last + 1, at.index.value);
  }

  template <class Archive> void serialize(Archive& archive) {
    archive(all, workers, last_id, last_token, limits);
  }

  std::vector<job> all;
  std::vector<worker> workers;
  std::uint64_t last_id = 0;
  std::uint64_t last_token = 0;
  queue_limits limits = {};
};

/// The events of all runs, which show that the rules had something to check.
struct totals {
  std::uint64_t claimed = 0;
  std::uint64_t checked = 0;
};

/// Processes claim jobs, and then finish, return or forget them. Each payload is unique.
class queue_run : public contended_run<jobs, queue_model, job_request<std::uint8_t>> {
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
      contend({.key = key,
               .timeout = random().between(10ms, 600ms),
               .wait = random().chance(0.2) ? 0ms : random().between(1ms, 3s),
               .lease = random().between(200ms, 1s)});
    else
      send_any(key);
  }

  void push(std::uint8_t key) {
    const jobs::push what{key, ++next_payload_, some_delay(), random().between(1U, 3U)};
    send(any_caller(), what, [this, what](const structure_support::outcome<jobs::push>& result) {
      if (result.reply && !result.is_lost)
        pushed_[result.reply->id] = what;
    });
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
    if (random().chance(0.7))
      return send(any_caller(), jobs::revive{key, found.id});
    if (!erases_secretly_)
      finished_.insert(found.payload);
    send(any_caller(), jobs::erase{key, found.id});
  }

  interval some_delay() { return random().chance(0.6) ? 0ms : random().between(1ms, 300ms); }

  void receive(holder_id who, const bytes& job) override {
    received_[who] = wire::decode<jobs::job>(job.view()).value();
  }

  bool report(holder_id who, const contender& state, instant) override {
    if (state.state() != contender::phase::holding)
      return true;
    ++seen_.claimed;
    run().schedule(some_delay(),
                   [this, who] { work(attempts.at(who).request.key, received_.at(who)); });
    return false;
  }

  void work(std::uint8_t key, const jobs::job& job) {
    const auto dice = is_stopped() ? 100 : random().below(100);
    if (dice < 55) {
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
      if (!finished_.contains(what.payload) && !kept.contains(what.payload))
        missing_ += " " + std::to_string(id.value);
    checked_ = pushed_.size();
    return "";
  }

  void check_run() override {
    seen_.checked += checked_;
    require(missing_.empty(), "I24", "these jobs are lost:" + missing_);
  }

  totals& seen_;
  bool erases_secretly_;
  std::uint32_t next_payload_ = 0;
  std::map<job_id, jobs::push> pushed_; ///< the confirmed pushes of the present cluster
  std::set<std::uint32_t> finished_;    ///< payloads for which a caller has sent the last command
  std::map<holder_id, jobs::job> received_;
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
