// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/map.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/key_model.hpp"
#include "unit/structures/support/structure_run.hpp"

#include <array>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>

namespace map_runs_test {

using namespace structure_support;
using namespace understudy::structures;
using namespace std::chrono_literals;

namespace {

using texts = map<std::string, std::string>;

struct text_row {
  std::string value = {};
  log_index revision = {};
  std::optional<log_time> deadline = {};

  [[nodiscard]] std::size_t size() const { return 1 + value.size(); }
  [[nodiscard]] texts::entry entry(log_time now) const {
    return {value, revision, deadline.value_or(now) - now};
  }
  template <class Archive> void serialize(Archive& archive) { archive(value, revision, deadline); }
};

/// Treats each command as a transaction, which works on a copy of all keys.
struct map_model : key_model<text_row> {
  using key_model::apply;
  using key_model::query;

  texts::transacted apply(const texts::transact& c, applied_at at) {
    texts::transacted result{.done = true, .revision = at.index};
    auto next = all;
    std::set<std::string> changed;
    for (std::uint32_t i = 0; i < c.steps.size(); ++i) {
      const auto key = std::visit([](const auto& step) { return step.key; }, c.steps[i]);
      if (c.steps[i].index() < 3 && !changed.insert(key).second)
        refuse("twice");
      if (std::holds_alternative<texts::get>(c.steps[i]))
        result.found.push_back(query(texts::get{key}, {at.index, at.stamp}));
      else if (!take_step(c.steps[i], live(key, at.stamp), next, at) && result.done)
        result = {.failed = i, .found = result.found};
    }
    if (result.done)
      commit(next);
    return result;
  }

  template <class Command>
    requires std::same_as<typename Command::reply, written>
  written apply(const Command& c, applied_at at) {
    const auto revision = [&] { return live(c.key, at.stamp).value_or(text_row{}).revision; };
    const auto previous = revision();
    const bool done = apply(texts::transact{{c}}, at).done;
    return {done, previous, revision()};
  }

  [[nodiscard]] std::optional<texts::entry> query(const texts::get& q, read_at at) const {
    const auto found = live(q.key, at.stamp);
    return found ? std::optional{found->entry(at.stamp)} : std::nullopt;
  }

  [[nodiscard]] texts::page query(const texts::list& q, read_at at) const {
    return page(q, at, [&](text_row row) {
      if (q.keys_only)
        row.value.clear();
      return row.entry(at.stamp);
    });
  }

  [[nodiscard]] texts::page query(const texts::list_all& q, read_at at) const {
    return query(texts::list{q.keys, UINT32_MAX, q.keys_only}, at);
  }

  /// Returns true if the step's condition holds.
  static bool take_step(const texts::step& step, const std::optional<text_row>& old, rows& next,
                        applied_at at) {
    const auto holds = [revision = old.value_or(text_row{}).revision](condition wanted) {
      return revision >= wanted.least && revision <= wanted.most;
    };
    const auto deadline = [&](interval ttl) {
      return ttl == interval{0} ? std::nullopt : std::optional{at.stamp + ttl};
    };
    if (const auto* c = std::get_if<texts::put>(&step)) {
      next[c->key] = {c->value, at.index, old && c->keep_ttl ? old->deadline : deadline(c->ttl)};
      return holds(c->only_if);
    }
    if (const auto* c = std::get_if<texts::erase>(&step)) {
      next.erase(c->key);
      return holds(c->only_if);
    }
    if (const auto* c = std::get_if<texts::touch>(&step)) {
      next[c->key].deadline = deadline(c->ttl);
      return old && holds(c->only_if);
    }
    return holds(std::get<texts::require>(step).only_if);
  }
};

class map_run : public structure_run<texts, map_model> {
public:
  explicit map_run(outcomes_seen& seen) : seen_{seen} {}

private:
  void act() override {
    const auto at = any_caller();
    const auto note = [this](const auto& call) { seen_.add(call.reply, &written::done); };
    const auto dice = random().below(20);
    if (dice < 6)
      send(at, some_put(), note);
    else if (dice < 8)
      send(at, some_erase(), note);
    else if (dice < 10)
      send(at, some_touch(), note);
    else if (dice < 11)
      race_a_tick(at);
    else if (dice < 15)
      send(at, some_transaction());
    else if (dice < 16)
      send(at, texts::get{some_key(random())});
    else if (dice < 18)
      send(at, texts::list{some_range(random()), random().between(1u, 6u), random().chance(0.3)});
    else if (dice < 19)
      send(at, texts::get_usage{});
    else
      send(at, some_limits(random()));
  }

  /// Uses a key between its deadline and its tick. Ticks are 10 ms apart, so an earlier deadline
  /// delays that tick.
  void race_a_tick(member_id at) {
    const auto put = some_put();
    send(at, texts::transact{{texts::put{"early", "", 1ms}, texts::put{put.key, "", 3ms}}});
    run().schedule(6ms, [this, put] { send(any_caller(), put); });
  }

  void follow(const change<texts>& made) override {
    if (const auto* one = made.as<texts::put>())
      revisions_[one->command.key] = one->reply.revision;
    seen_.expired += std::holds_alternative<expired<texts>>(made.what) ? 1 : 0;
  }

  /// The revision of the last `put` is often the present one, but not always.
  condition some_condition(const std::string& key) {
    const std::array all{condition{}, condition{}, is_absent, is_present,
                         has_revision(revisions_[key])};
    return random().pick(all);
  }

  texts::put some_put() {
    const auto key = some_key(random());
    const auto size = random().below(20);
    return {key, std::to_string(random().next()).substr(0, size), some_ttl(random()),
            random().chance(0.3), some_condition(key)};
  }

  texts::erase some_erase() {
    const auto key = some_key(random());
    return {key, some_condition(key)};
  }

  texts::touch some_touch() {
    const auto key = some_key(random());
    return {key, some_ttl(random()), some_condition(key)};
  }

  texts::transact some_transaction() {
    texts::transact made;
    for (auto steps = random().below(5); steps > 0; --steps) {
      const auto key = some_key(random());
      const std::array<texts::step, 6> all{
          some_put(),   some_put(),      some_erase(),
          some_touch(), texts::get{key}, texts::require{key, some_condition(key)}};
      made.steps.push_back(random().pick(all));
    }
    return made;
  }

  outcomes_seen& seen_;
  std::map<std::string, log_index> revisions_;
};

} // namespace

TEST_CASE("I21: a map follows its model under all faults") {
  outcomes_seen seen;
  if (check_random_runs<map_run>(24, seen) >= telling_runs_min)
    CHECK(seen.has_all());
}

} // namespace map_runs_test
