// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/counters.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/structures/queue.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <string>

namespace key_spelling_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

/// Only its first letter counts for the order.
struct word {
  std::string text = {};
  friend bool operator<(const word& a, const word& b) { return a.text[0] < b.text[0]; }
  template <class Archive> void serialize(Archive& archive) { archive(text); }
};

/// Compares a replica that has applied both commands with a replica that has loaded its snapshot.
template <class Structure, class First, class Second>
void check_replicas_agree(const First& first, const Second& second) {
  for (const bool switches_late : {false, true}) {
    structure_support::stepped<Structure> from_log;
    from_log.use_version(switches_late ? 1 : 2);
    from_log.apply(first);
    from_log.apply(second);
    if (switches_late)
      from_log.use_version(2);
    auto from_snapshot = from_log;
    from_snapshot.reload();
    const auto future_of = [](auto& replica) {
      const auto usage = replica.machine.query(typename Structure::get_usage{});
      replica.pass(1h);
      return wire::encode(usage, replica.tick());
    };
    CHECK(future_of(from_log) == future_of(from_snapshot));
  }
}

TEST_CASE("replicas agree on a key that commands spell in two ways") {
  const word full{"anna"};
  const word brief{"a"};
  using m = map<word, int>;
  check_replicas_agree<m>(m::put{full}, m::put{brief, 1, 1s});
  check_replicas_agree<m>(m::put{full}, m::touch{brief, 1s});
  using c = counters<word>;
  check_replicas_agree<c>(c::add{full}, c::set{brief, 1, 1s});
  using r = limiter<word>;
  check_replicas_agree<r>(r::take{full, {5}}, r::take{brief, {5}});
  using l = locks<word>;
  check_replicas_agree<l>(l::acquire{full, {1}, 1s}, l::renew{brief, {1}, 2s});
  using q = queue<int, word>;
  check_replicas_agree<q>(q::claim{full, {1}, 1s, 1s}, q::claim{brief, {1}, 1s, 2s});
}

} // namespace key_spelling_test
