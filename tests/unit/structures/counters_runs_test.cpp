// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/counters.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/key_model.hpp"
#include "unit/structures/support/structure_run.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>

namespace counters_runs_test {

using namespace structure_support;
using namespace understudy::structures;

namespace {

using numbers = counters<>;

struct number_row {
  std::int64_t value = 0;
  bool is_sequence = false;
  std::optional<log_time> deadline = {};

  [[nodiscard]] static std::size_t size() { return 8; }
  template <class Archive> void serialize(Archive& archive) {
    archive(value, is_sequence, deadline);
  }
};

/// Expects small numbers.
struct counters_model : key_model<number_row> {
  using key_model::apply;
  using key_model::query;

  counted apply(const numbers::add& c, applied_at at) {
    auto row = open(c.key, false, at);
    if (row.value + c.by < c.least || row.value + c.by > c.most)
      return {false, row.value};
    row.value += c.by;
    if (c.ttl > interval{0} && !(c.keep_ttl && live(c.key, at.stamp)))
      row.deadline = at.stamp + c.ttl;
    close(c.key, row);
    return {true, row.value};
  }

  std::int64_t apply(const numbers::set& c, applied_at at) {
    const auto before = open(c.key, false, at).value;
    close(c.key,
          {c.value, false, c.ttl > interval{0} ? std::optional{at.stamp + c.ttl} : std::nullopt});
    return before;
  }

  id_block apply(const numbers::take_ids& c, applied_at at) {
    const auto first = std::max(open(c.key, true, at).value + 1, c.least);
    close(c.key, {first + c.count - 1, true});
    return {first, first + c.count - 1};
  }

  std::int64_t apply(const numbers::erase_sequence& c, applied_at at) {
    const auto last = open(c.key, true, at).value;
    all.erase(c.key);
    return last;
  }

  [[nodiscard]] std::int64_t query(const numbers::get& q, read_at at) const {
    return live(q.key, at.stamp).value_or(number_row{}).value;
  }

  [[nodiscard]] numbers::page query(const numbers::list& q, read_at at) const {
    return page(q, at, [](const number_row& row) { return row.value; });
  }

  [[nodiscard]] numbers::page query(const numbers::list_all& q, read_at at) const {
    return query(numbers::list{q.keys, UINT32_MAX}, at);
  }

  [[nodiscard]] number_row open(const std::string& key, bool is_sequence, applied_at at) const {
    const auto row = live(key, at.stamp).value_or(number_row{.is_sequence = is_sequence});
    if (row.is_sequence != is_sequence)
      refuse("another kind");
    return row;
  }

  void close(const std::string& key, const number_row& row) {
    commit(key, row.value != 0 || row.deadline ? std::optional{row} : std::nullopt);
  }
};

class counters_run : public structure_run<numbers, counters_model> {
public:
  explicit counters_run(outcomes_seen& seen) : seen_{seen} {}

private:
  void act() override {
    const auto at = any_caller();
    const auto key = some_key(random());
    const auto dice = random().below(20);
    if (dice < 8)
      send(at,
           numbers::add{key, random().between(-2, 2), random().between(-4, 0),
                        random().between(0, 4), some_ttl(random()), random().chance(0.3)},
           [this](const auto& call) { seen_.add(call.reply, &counted::done); });
    else if (dice < 10)
      send(at, numbers::set{key, random().between(-1, 1), some_ttl(random())});
    else if (dice < 11)
      send(at, numbers::take_ids{key, random().between(1, 5), random().between(1, 9)});
    else if (dice < 13)
      send(at, numbers::erase_sequence{key});
    else if (dice < 16)
      take_unique_ids(at);
    else if (dice < 17)
      send(at, numbers::get{key});
    else if (dice < 18)
      send(at, numbers::list{some_range(random()), random().between(1u, 6u)});
    else if (dice < 19)
      send(at, numbers::get_usage{});
    else
      send(at, some_limits(random()));
  }

  /// Uses a sequence that is never erased.
  void take_unique_ids(member_id at) {
    send(at, numbers::take_ids{"ids", random().between(1, 5)}, [this](const auto& call) {
      if (!call.reply || call.is_lost)
        return;
      for (auto id = call.reply->first; id <= call.reply->last; ++id)
        require(ids_.insert(id).second, "I21", "two callers have the id " + std::to_string(id));
    });
  }

  void follow(const change<numbers>& made) override {
    seen_.expired += std::holds_alternative<expired<numbers>>(made.what) ? 1 : 0;
  }

  void lose_history() override { ids_.clear(); }

  outcomes_seen& seen_;
  std::set<std::int64_t> ids_;
};

} // namespace

TEST_CASE("I21: counters follow their model under all faults, and no id is given twice") {
  outcomes_seen seen;
  if (check_random_runs<counters_run>(24, seen) >= telling_runs_min)
    CHECK(seen.has_all());
}

} // namespace counters_runs_test
