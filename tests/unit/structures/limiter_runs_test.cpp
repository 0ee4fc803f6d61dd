// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/limiter.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/key_model.hpp"
#include "unit/structures/support/structure_run.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace limiter_runs_test {

using namespace structure_support;
using namespace understudy::structures;
using namespace std::chrono_literals;

namespace {

using buckets = limiter<>;

/// Each key has its own rate. No period is a multiple of its permits, so rounding errors show.
rate rate_of(const std::string& key) {
  const auto place = static_cast<unsigned>(key.front() - 'a');
  return {.permits = 3 + 2 * place, .per = 1s + 1ns, .burst = 2 + place % 3};
}

/// The other rate of a rollout. It is lower in all respects, so `rate_of` stays the bound.
rate lower_rate() {
  return {.permits = 2, .per = 1'300ms + 1ns, .burst = 2};
}

struct bucket_row {
  std::int64_t tokens = 0; ///< a permit is as many tokens as its period has nanoseconds
  log_time since = {};
  rate of = {};
  std::optional<log_time> deadline = {};

  [[nodiscard]] static std::size_t size() { return 8; }
  template <class Archive> void serialize(Archive& archive) {
    archive(tokens, since, of, deadline);
  }
};

/// The token bucket of the textbooks, which adds the tokens since its last use.
struct limiter_model : key_model<bucket_row> {
  using key_model::apply;
  using key_model::query;

  allowance apply(const buckets::take& c, applied_at at) {
    auto row = filled(c, at.stamp);
    const bool granted = row.tokens >= tokens_for(c.rate, c.permits);
    row.tokens -= granted ? tokens_for(c.rate, c.permits) : 0;
    const auto reply = report(c, row, granted);
    row.deadline = at.stamp + reply.full_after;
    commit(c.key, row);
    return reply;
  }

  bool apply(const buckets::refill& c, applied_at at) {
    const bool was_used = live(c.key, at.stamp).has_value();
    all.erase(c.key);
    return was_used;
  }

  [[nodiscard]] allowance query(const buckets::peek& q, read_at at) const {
    const auto row = filled(q, at.stamp);
    return report(q, row, row.tokens >= tokens_for(q.rate, q.permits));
  }

  static std::int64_t tokens_for(const rate& of, std::uint64_t permits) {
    return static_cast<std::int64_t>(permits) * of.per.count();
  }

  template <class Request> [[nodiscard]] bucket_row filled(const Request& c, log_time now) const {
    const auto full = tokens_for(c.rate, c.rate.burst);
    const auto old = all.contains(c.key) ? all.at(c.key) : bucket_row{full, now, c.rate};
    const auto gained = (now - old.since).count() * static_cast<std::int64_t>(old.of.permits);
    const auto used
        = std::max<std::int64_t>(tokens_for(old.of, old.of.burst) - old.tokens - gained, 0);
    return {full - (used * c.rate.per.count() + old.of.per.count() - 1) / old.of.per.count(), now,
            c.rate};
  }

  template <class Request>
  static allowance report(const Request& c, const bucket_row& row, bool granted) {
    const auto until = [&](std::uint64_t permits) {
      const auto lacking = std::max<std::int64_t>(tokens_for(c.rate, permits) - row.tokens, 0);
      const auto pace = static_cast<std::int64_t>(c.rate.permits);
      return interval{lacking / pace + (lacking % pace == 0 ? 0 : 1)};
    };
    return {granted,
            static_cast<std::uint64_t>(std::max<std::int64_t>(row.tokens, 0) / c.rate.per.count()),
            until(c.permits), until(c.rate.burst)};
  }
};

/// Permits that were granted at some time from `earliest` to `latest`.
struct grant {
  interval earliest{0};
  interval latest{0};
  std::uint64_t permits = 0;
};

/// Returns true if no span of time has more permits than the rate allows (I22). The limiter's clock
/// runs at `permille` of the pace of that time. The grants are ordered by `latest`.
bool keeps_to(const rate& allowed, const std::vector<grant>& grants, std::int64_t permille) {
  for (const auto& first : grants) {
    std::int64_t beyond_burst = -static_cast<std::int64_t>(allowed.burst);
    for (const auto& last : grants) {
      if (last.earliest < first.earliest)
        continue;
      beyond_burst += static_cast<std::int64_t>(last.permits);
      if (beyond_burst * allowed.per * 1'000
          > (last.latest - first.earliest) * static_cast<std::int64_t>(allowed.permits) * permille)
        return false;
    }
  }
  return true;
}

/// The pace of the limiter's clock that each form of the rule assumes, where 1,000 is correct.
struct assumed_paces {
  std::int64_t log = 1'000;
  std::int64_t global = 1'000;
};

class limiter_run : public structure_run<buckets, limiter_model> {
public:
  limiter_run(outcomes_seen& seen, assumed_paces paces) : seen_{seen}, paces_{paces} {}

private:
  /// The key that is asked most, and is never refilled.
  static inline const std::string busy = "a";

  void act() override {
    const auto at = any_caller();
    const auto key = random().chance(0.4) ? busy : some_key(random());
    const auto permits = random().between(1u, 2u);
    const auto dice = random().below(20);
    if (dice < 15)
      take(at, {key, key != busy && dice < 6 ? lower_rate() : rate_of(key), permits});
    else if (dice < 17)
      send(at, buckets::peek{key, rate_of(key), permits});
    else if (dice < 18 && key != busy)
      send(at, buckets::refill{key});
    else if (dice < 19)
      send(at, buckets::get_usage{});
    else
      send(at, some_limits(random()));
  }

  void take(member_id at, const buckets::take& what) {
    send(at, what, [this, what](const auto& call) {
      seen_.add(call.reply, &allowance::granted);
      if (what.key == busy && call.reply && call.reply->granted && !call.is_lost)
        received_.push_back({call.sent - instant{}, call.ended - instant{}, what.permits});
    });
  }

  void follow(const change<buckets>& made) override {
    const auto now = made.stamp.since_founding;
    if (const auto* one = made.as<buckets::take>(); one && one->reply.granted)
      applied_[one->command.key].push_back({now, now, one->command.permits});
    if (const auto* one = made.as<buckets::refill>()) {
      check_run();
      applied_.erase(one->command.key);
    }
    seen_.expired += std::holds_alternative<expired<buckets>>(made.what) ? 1 : 0;
  }

  void lose_history() override {
    check_run();
    applied_.clear();
    received_.clear();
  }

  void check_run() override {
    for (const auto& [key, grants] : applied_)
      require(keeps_to(rate_of(key), grants, paces_.log), "I22",
              "the key " + key + " exceeds its rate in log time");
    if (const auto drift = drift_permille())
      require(keeps_to(rate_of(busy), received_, paces_.global + *drift), "I22",
              "callers have received more permits than the rate allows in global time");
  }

  outcomes_seen& seen_;
  assumed_paces paces_;
  std::map<std::string, std::vector<grant>> applied_; ///< since the last refill, in log time
  std::vector<grant> received_;                       ///< for `busy`, in global time
};

} // namespace

TEST_CASE("I21, I22: a limiter follows its model and never exceeds its rate, under all faults") {
  outcomes_seen seen;
  if (check_random_runs<limiter_run>(24, seen, assumed_paces{}) >= telling_runs_min)
    CHECK(seen.has_all());
}

TEST_CASE("I22: a limiter that is faster than the rule allows is found, in both kinds of time") {
  const auto report_for = [](assumed_paces paces) {
    outcomes_seen seen;
    return first_broken_run<limiter_run>(1, 30, seen, paces).value_or(testing::broken_run{}).report;
  };
  CHECK(report_for({.log = 900}).find("exceeds its rate in log time") != std::string::npos);
  CHECK(report_for({.global = 600}).find("allows in global time") != std::string::npos);
}

} // namespace limiter_runs_test
