// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/locks.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/contended_run.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

namespace locks_runs_test {

using namespace structure_support;
using namespace understudy::structures;
using namespace std::chrono_literals;
using doors = locks<std::uint8_t>;

/// Keeps all leases in one list, in the order of their arrival.
struct locks_model {
  struct lease {
    std::uint8_t key = 0;
    holder_id holder = {};
    fencing_token token = {};
    log_time deadline = {};
    std::uint32_t permits = 0;
    template <class Archive> void serialize(Archive& archive) {
      archive(key, holder, token, deadline, permits);
    }
  };

  lock_reply apply(const doors::acquire& c, applied_at at) {
    const auto before = query(doors::describe{c.key});
    if (before.permits != 0 && before.permits != c.permits)
      refuse("permits");
    if (const auto own = apply(doors::renew{c.key, c.holder, c.lease}, at); own != lock_reply{})
      return own;
    const bool was_free = before.holders.size() < c.permits;
    if (find(c.key, c.holder) == all.end() && (was_free || c.wait)
        && (all.size() >= limits.leases_max || (!was_free && before.waiters >= limits.waiters_max)))
      refuse("limit");
    lock_reply reply{.next = apply(doors::release{c.key, c.holder}, at)};
    const bool is_free = query(doors::describe{c.key}).holders.size() < c.permits;
    if (!is_free && !c.wait)
      return reply;
    const auto number = draw(at);
    reply.token = is_free ? number : fencing_token{};
    reply.waits = !is_free;
    all.push_back({c.key, c.holder, reply.token, at.stamp + c.lease, c.permits});
    return reply;
  }

  lock_reply apply(const doors::renew& c, applied_at at) {
    const auto own = find(c.key, c.holder);
    if (own == all.end() || own->deadline <= at.stamp)
      return {};
    own->deadline = std::max(own->deadline, at.stamp + c.lease);
    return {own->token, own->token.value == 0};
  }

  granted apply(const doors::release& c, applied_at at) {
    const auto own = find(c.key, c.holder);
    if (own == all.end())
      return {};
    const bool was_held = own->token.value != 0;
    all.erase(own);
    for (auto i = all.begin(); was_held && i != all.end();) {
      if (i->key != c.key || i->token.value != 0) {
        ++i;
      } else if (i->deadline <= at.stamp) {
        i = all.erase(i);
      } else {
        i->token = draw(at);
        return {{i->holder}};
      }
    }
    return {};
  }

  lock_usage apply(const doors::set_limits& c) {
    limits = c.limits;
    return query(doors::get_usage{});
  }

  [[nodiscard]] lock_state query(const doors::describe& q) const {
    lock_state state;
    for (const auto& one : all) {
      if (one.key != q.key)
        continue;
      state.permits = one.permits;
      if (one.token.value == 0)
        ++state.waiters;
      else
        state.holders.push_back({one.holder, one.token, one.deadline});
    }
    return state;
  }

  [[nodiscard]] lock_usage query(const doors::get_usage&) const {
    std::set<std::uint8_t> keys;
    for (const auto& one : all)
      keys.insert(one.key);
    return {keys.size(), all.size(), limits};
  }

  [[nodiscard]] std::optional<log_time> due() const {
    return all.empty() ? std::nullopt : std::optional{earliest().deadline};
  }

  doors::lease_ended expire(applied_at at) {
    const auto first = earliest();
    return {first.key, first.holder, first.token,
            apply(doors::release{first.key, first.holder}, at)};
  }

  [[nodiscard]] lease earliest() const {
    return *std::min_element(all.begin(), all.end(), [](const lease& a, const lease& b) {
      return std::tie(a.deadline, a.key, a.holder) < std::tie(b.deadline, b.key, b.holder);
    });
  }

  std::vector<lease>::iterator find(std::uint8_t key, holder_id holder) {
    return std::find_if(all.begin(), all.end(),
                        [&](const lease& one) { return one.key == key && one.holder == holder; });
  }

  fencing_token draw(applied_at at) { return last = {std::max(last.value + 1, at.index.value)}; }

  template <class Archive> void serialize(Archive& archive) { archive(all, last, limits); }

  std::vector<lease> all;
  fencing_token last;
  lock_limits limits;
};

/// The events of all runs, which show that the rules had something to check.
struct totals {
  std::uint64_t held = 0;
  std::uint64_t lost = 0;
  std::uint64_t handed_over = 0;
};

/// Processes contend for the locks 1 and 2, whose key is their number of permits. The locks 0 and 3
/// receive arbitrary commands.
class locks_run : public contended_run<doors, locks_model, lock_request<std::uint8_t>> {
public:
  explicit locks_run(totals& all) : seen_{all} {}

private:
  void act() override {
    if (random().chance(0.5))
      return send_any();
    const auto key = static_cast<std::uint8_t>(random().between(1, 2));
    contend({.key = key,
             .lease = random().between(200ms, 1'500ms),
             .wait = random().chance(0.2) ? 0ms : random().between(1ms, 4s),
             .permits = key});
  }

  void send_any() {
    const std::uint8_t key = random().chance(0.7) ? 0 : 3;
    const holder_id who{1 + random().below(5)};
    const auto lease = random().between(1ms, random().chance(0.5) ? 30ms : 800ms);
    const auto at = any_caller();
    if (const auto dice = random().below(100); dice < 55)
      send(at, doors::acquire{key, who, lease, dice < 45, random().chance(0.8) ? 1U : 2U});
    else if (dice < 65)
      send(at, doors::renew{key, who, lease});
    else if (dice < 85)
      send(at, doors::release{key, who});
    else if (dice < 97)
      send(at, doors::describe{key});
    else
      send(at, doors::set_limits{{6 + random().below(30), 2 + random().below(8)}});
  }

  /// A holder relies on its lease until it releases it, also while it is paused or cut off.
  bool report(holder_id who, const contender& state, instant held_until) override {
    const auto& own = attempts.at(who);
    auto& relying = relying_[own.request.key];
    if (state.state() != contender::phase::holding) {
      relying.erase(who);
      seen_.lost += state.state() == contender::phase::lost ? 1 : 0;
      return true;
    }
    if (relying.insert_or_assign(who, held_until).second) {
      ++seen_.held;
      own.in->release_after(random().between(0ms, random().chance(0.8) ? 100ms : 2s), who);
    }
    std::uint32_t holders = 0;
    for (const auto& [holder, until] : relying)
      holders += run().now() < until && !attempts.at(holder).is_lost ? 1 : 0;
    require(holders <= own.request.permits || !drift_permille(), "I23",
            std::to_string(holders) + " holders rely on a lock with "
                + std::to_string(own.request.permits) + " permits");
    return true;
  }

  /// The first command of a process gets a token above all earlier ones, also those of lost data.
  void follow(const change<doors>& what) override {
    contended_run::follow(what);
    seen_.handed_over += structures::granted_in(std::vector{what}).size();
    if (const auto* asked = what.as<doors::acquire>()) {
      const bool is_first = askers_.insert(asked->command.holder).second;
      require(!is_first || !asked->reply.holds() || asked->reply.token > highest_, "I23",
              "a new holder has a token that is not above all earlier ones");
      highest_ = std::max(highest_, asked->reply.token);
    }
  }

  totals& seen_;
  std::map<std::uint8_t, std::map<holder_id, instant>> relying_;
  std::set<holder_id> askers_;
  fencing_token highest_;
};

TEST_CASE("I21, I23: locks follow their model, and never have more holders than permits") {
  totals seen;
  if (check_random_runs<locks_run>(20, seen) >= 10)
    CHECK(std::min({seen.held, seen.lost, seen.handed_over}) > 0);
  MESSAGE(seen.held, " held, ", seen.lost, " lost, ", seen.handed_over, " handed over");
}

} // namespace locks_runs_test
