// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A cluster on the bench, with helpers for admin requests.

#include <doctest/doctest.h>

#include "bench.hpp"

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace membership_test {

/// Returns options for node `id`. Node 1 founds with three seats, and is the seed of the rest.
[[nodiscard]] inline monitor_inputs named(std::uint64_t id, std::string name) {
  auto o = id == 1 ? bench::founder(1, 3) : bench::options(id, {1});
  o.self.name = std::move(name);
  return o;
}

class drill : public bench {
public:
  drill() = default;

  /// Node 1 founds with `max_voters` seats. Nodes 2 to `n` enter and get their roles.
  explicit drill(std::uint64_t n, std::uint32_t max_voters = 5) {
    start(founder(1, max_voters));
    run(0ms);
    enter(2, n);
  }

  /// Nodes `first` to `last` enter, one after the other.
  void enter(std::uint64_t first, std::uint64_t last) {
    for (auto id = first; id <= last; ++id) {
      std::uint64_t seed = 0;
      for (const auto& m : content().members)
        seed = seed || m.status != standing::present ? seed : m.id.value;
      start(options(id, {seed}));
      run(100ms);
    }
    run(900ms);
    REQUIRE(content().members.back().id.value >= last);
  }

  /// Submits an admin request at node `id`.
  void order_at(std::uint64_t id, order what, instant deadline = {}) {
    ask(id, local_order{{++orders_}, std::move(what), deadline});
  }

  void evict(std::uint64_t who, std::uint64_t at) {
    order_at(at, mark_member{{who}, standing::evicted});
  }

  /// Returns the reply to the last admin request, if node `id` took and completed it.
  [[nodiscard]] std::optional<expected<log_index>> answer_at(std::uint64_t id) {
    for (const auto& done : node(id).orders_done)
      if (done.id == ticket{orders_})
        return done.result;
    return std::nullopt;
  }

  /// Returns the result code of the last admin request.
  [[nodiscard]] errc outcome_at(std::uint64_t id) {
    const auto a = answer_at(id);
    REQUIRE(a.has_value());
    return *a ? errc::none : a->error().code;
  }

  void leave(std::uint64_t id, interval limit = {}) { ask(id, leave_cluster{limit}); }
  void shut_down(std::uint64_t id, interval limit = {}) { ask(id, leave_cluster{limit, true}); }

  void step_aside(std::uint64_t id) { ask(id, leave_cluster{{}, true, true}); }

  /// Returns the outcome of the leave of `id`, or nothing if it has not ended.
  [[nodiscard]] std::optional<leave_outcome> end_of(std::uint64_t id) {
    const auto& ends = node(id).ends;
    return ends.empty() ? std::nullopt : std::optional{ends.back().how};
  }

  /// Lets absent voters keep their seats until they are evicted.
  void keep_seats() { change(amend_rules{{{"keep_seats", 1}}}); }

  [[nodiscard]] const std::vector<member_id>& voters() { return content().voters; }
  [[nodiscard]] bool listed(std::uint64_t id) { return find(content(), {id}) != nullptr; }
  [[nodiscard]] member_id leader() { return log().leader; }

  /// Counts the lines of one kind in the journal of `id`.
  [[nodiscard]] int lines(std::uint64_t id, decision what) {
    const auto& all = node(id).it->journal().lines();
    return static_cast<int>(std::ranges::count(all, what, &journal_line::what));
  }

  /// The newest line of a kind.
  [[nodiscard]] std::string line(std::uint64_t id, decision what) {
    std::string text;
    for (const auto& one : node(id).it->journal().lines())
      if (one.what == what)
        text = one.text;
    return text;
  }

private:
  std::uint64_t orders_ = 0;
};

/// Nodes with the names a, b and so on, which stop as a service does.
class service_drill : public drill {
public:
  service_drill(std::uint64_t n, bool durable, stop_kind at_stop = stop_kind::step_aside)
      : durable_{durable}, at_stop_{at_stop} {
    for (std::uint64_t id = 1; id <= n; ++id) {
      add(id);
      run(1s);
    }
  }

  void add(std::uint64_t id, std::uint64_t seed = 1, std::uint32_t max_voters = 3) {
    auto o = named(id, std::string(1, static_cast<char>('a' + id - 1)));
    o.rules.max_voters = max_voters;
    o.contacts = id == 1 ? ids({}) : ids({seed});
    o.self.durable = durable_;
    o.at_stop = at_stop_;
    start(o);
  }

  [[nodiscard]] bool is_marked(std::uint64_t id) { return find(content(), {id})->stopping; }

private:
  bool durable_;
  stop_kind at_stop_;
};

struct durable_drill : service_drill {
  explicit durable_drill(std::uint64_t n, stop_kind at_stop = stop_kind::step_aside)
      : service_drill{n, true, at_stop} {}
};

} // namespace membership_test
