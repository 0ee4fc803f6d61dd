// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/combined.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/structures/queue.hpp>
#include <understudy/testing/compatibility.hpp>
#include <understudy/typed_machine.hpp>

#include <doctest/doctest.h>

#include "structures/support/stepped.hpp"
#include "support/scratch.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace versions_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using rates = limiter<>;

const rates::take one{"a", {.permits = 5}};

bytes saved(const machine_port& machine) {
  wire::output_archive to;
  machine.save(to);
  return to.take();
}

template <class M> bytes after_take(std::uint32_t version) {
  const auto machine = make_port<M>();
  machine->use_version(version);
  REQUIRE(machine->apply(encode_command<M>(one), {}, nullptr));
  return saved(*machine);
}

struct derived : rates {
  static constexpr std::uint32_t machine_version = 3;
};

struct containing {
  static constexpr std::uint32_t machine_version = 3;
  using commands = understudy::commands<rates::take>;
  allowance apply(const rates::take& what, applied_at at) { return inner.apply(what, at); }
  rates inner;
  template <class Archive> void serialize(Archive& archive) { archive(inner); }
};

struct derived_queue : queue<> {
  static constexpr std::uint32_t machine_version = 1;
};
static_assert(state_machine<derived_queue>);

TEST_CASE("a structure or a request in an application's type keeps its bytes in all versions") {
  const auto released = after_take<rates>(1);
  CHECK(after_take<rates>(2) != released);
  CHECK(after_take<derived>(3) == released);
  CHECK(after_take<containing>(3) == released);
  const auto check_bytes = []<class... Cs>(commands<Cs...>) {
    CHECK(wire::encode_in({3, 3}, Cs{}..., typename Cs::reply{}...)
          == wire::encode(Cs{}..., typename Cs::reply{}...));
  };
  check_bytes(queue<>::commands{});
  CHECK(structure_support::stepped<queue<>>{}.is_refused_for("version 2", queue<>::enqueue{}));
}

struct old_jobs : as_member<1, queue<>> {};
struct new_jobs : as_member<1, queue<>, 3> {};
struct late_jobs : as_member<2, queue<>, 3> {};

struct released : combined<released, old_jobs> {
  static constexpr const char* service_name = "shop";
};
struct fresh : combined<fresh, new_jobs, late_jobs> {
  static constexpr const char* service_name = "shop";
  static constexpr std::uint32_t machine_version = 2;
  using versions = version_table<adds_member<2, late_jobs>>;
};

TEST_CASE("a member begins with the first version that its tag names") {
  const auto machine = make_port<fresh>()->copy();
  const auto early = encode_command<fresh>(to_member<new_jobs>(queue<>::enqueue{}));
  const auto late = encode_command<fresh>(to_member<late_jobs>(queue<>::enqueue{}));
  CHECK(since_in<fresh>(early) == 1);
  CHECK(since_in<fresh>(late) == 2);
  CHECK(machine->apply(early, {}, nullptr));
  machine->use_version(2);
  CHECK(machine->apply(late, {}, nullptr));
  CHECK(kind_of<fresh>().outdated_in(1).empty());
}

TEST_CASE("the log line and the refusal for an outdated member name the row to add") {
  const std::string step = "add raises_member<2, versions_test::old_jobs, 3> to the version table, "
                           "and set machine_version to 2";
  CHECK(kind_of<released>().outdated_in(1).at(0).ends_with(step));
  const auto command = encode_command<released>(to_member<old_jobs>(queue<>::set_paused{}));
  CHECK(check_command<released>(command).error().detail.ends_with(step));
}

TEST_CASE("check_compatibility reports a changed first version") {
  const test_support::scratch releases;
  REQUIRE(testing::check_compatibility<released>(releases.path()));
  CHECK(testing::check_compatibility<fresh>(releases.path())
            .error()
            .detail.find("version of member 1")
        != std::string::npos);
}

TEST_CASE("a bucket of version 1 continues in version 2, which keeps its used permits") {
  structure_support::stepped<rates> limits;
  const rate daily{100, 24h};
  limits.apply(rates::take{"a", daily, 59});
  limits.use_version(2);
  CHECK(limits.apply(rates::take{"a", daily}).remaining == 40);
  limits.reload();
  CHECK(limits.apply(rates::take{"a", {100, 100s}}).remaining == 39);
  limits.pass(11s);
  CHECK(limits.apply(rates::take{"a", {10, 10s}}) == allowance{false, 0, 41s, 50s});
  CHECK(limits.apply(rates::take{"a", {1, duration_max}}).full_after == duration_max);
  CHECK(limits.apply(rates::take{"a", daily}).remaining == 49);
}

TEST_CASE("a copy of a structure shares the values that were changed or loaded last") {
  using texts = map<std::string, std::string>;
  structure_support::stepped<texts> files;
  files.apply(texts::put{"a", "text"});
  files.reload();
  CHECK(files.machine.freeze().find("a") == files.machine.find("a"));
  files.apply(texts::touch{"a", 1s});
  CHECK(files.machine.freeze().find("a") == files.machine.find("a"));
  queue<> jobs;
  const auto id = jobs.apply(queue<>::push{"a", "text"}, {}).id;
  CHECK(jobs.freeze().find("a", id) == jobs.find("a", id));
}

} // namespace versions_test
