// SPDX-License-Identifier: BSL-1.0
//
// Each change of docs/reference/versions.md, done right and with each of its lines forgotten. All
// builds have another type name, so they also show that `service_name` allows a renaming.

#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include "edits.hpp"
#include "support/scratch.hpp"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

UNDERSTUDY_MESSAGES_OF(forgotten_lines_messages, edits::shop<understudy::version_table<>>)

namespace forgotten_lines_test {

namespace us = understudy;
using namespace edits;

namespace {

constexpr auto patience = std::chrono::seconds{60};

using no_rows = us::version_table<>;
using first = us::service_version<1>;
using second = us::service_version<2>;
using old_shop = shop<no_rows>;
template <class Edit>
using raised = shop<us::version_table<us::raises_member<2, tills<till<Edit, stated>>, 2>>,
                    till<Edit, stated>>;
template <class Edit> using fields = us::version_table<us::raises_fields<2, shelves<Edit>, 3>>;
template <class Versions> using with_extra = shop<Versions, till<none>, none, none, extra>;

// The compiler refuses a `since` without its version.
static_assert(!us::detail::ends_at<till<command<2>>>(1));

using build = std::unique_ptr<us::machine_port> (*)();
template <class Shop> std::unique_ptr<us::machine_port> port() {
  return us::make_port<Shop>();
}

enum class verdict : std::uint8_t { works, reported, refused };
using enum verdict;

struct row {
  build make;
  verdict result;
  std::string text = {};
  int step = 1; ///< of `buy` after the switch
};

/// A forgotten row leaves the edit unused, and a request that needs it prints that row.
const std::vector<row> with_counters{
    {port<raised<marked<2>>>, works},
    {port<shop<no_rows, till<marked<2>, stated>>>, works},
    {port<shop<no_rows, till<marked<2>>>>, refused, "machine_version = 2;` in the type of tills"},
    {port<shop<no_rows, till<unmarked>>>, refused, "added_fields<N, &item::cents>"},
    {port<shop<no_rows, till<widened>>>, refused, "item.price: its type has changed"},
    {port<shop<fields<marked<3>>, till<none>, marked<3>>>, works},
    {port<shop<no_rows, till<none>, marked<3>>>, works},
    {port<shop<fields<unmarked>, till<none>, unmarked>>, refused, "`cents` is new"},
    {port<shop<fields<marked<3>>, till<none>, marked<3>, marked<3>>>, refused,
     "machine_version = 3;` in the state machine"},
    {port<raised<command<2>>>, works},
    {port<shop<no_rows, till<command<1>>>>, reported, "since = N;"},
    {port<raised<rule<2>>>, works, "", 2},
    {port<shop<no_rows, till<rule<1>>>>, refused, "with other replies"},
    {port<shop<no_rows, till<appended>>>, works},
    {port<shop<no_rows, till<alternative>>>, reported, "`card` is new"},
    {port<shop<no_rows, till<inserted>>>, refused, "`total` has moved"},
    {port<with_extra<us::version_table<us::adds_member<2, extra>>>>, works},
    {port<with_extra<no_rows>>, refused, "adds_member"},
    {port<renamed<no_rows>>, refused, "renamed"},
};

const std::vector<row> with_one_version{
    {port<shop<second, till<marked<2>>, marked<2>, marked<2>>>, works},
    {port<shop<first, till<marked<2>>>>, refused, "write `service_version<2>`"},
    {port<shop<first, till<none>, marked<2>>>, refused, "write `service_version<2>`"},
    {port<shop<second, till<unmarked>>>, refused, "added_fields<N, &item::cents>"},
    {port<shop<second, till<none>, unmarked>>, refused, "added_fields<N, &item::cents>"},
    {port<shop<second, till<widened>>>, refused, "item.price: its type has changed"},
    {port<shop<second, till<command<2>>>>, works},
    {port<shop<second, till<command<1>>>>, reported, "since = N;"},
    {port<shop<second, till<rule<2>>>>, works, "", 2},
    {port<shop<second, till<rule<1>>>>, refused, "with other replies"},
    {port<shop<first, till<appended>>>, works},
    {port<shop<second, till<alternative>>>, reported, "`card` is new"},
    {port<shop<second, till<inserted>>>, refused, "the value `plain` has another number"},
    {port<with_extra<us::service_version<2, us::adds_member<2, extra>>>>, works},
    {port<with_extra<second>>, refused, "adds_member<2, extra>"},
    {port<renamed<second>>, refused, "renamed"},
};

struct scene {
  /// All builds take the requests of the first, which spares compiling a node for each.
  us::expected<us::node<old_shop>> start(build with, us::node_options options) {
    options.log = {};
    options.on_event = [this](const us::node_event& what) {
      using enum us::node_event::kind;
      if (const std::lock_guard lock{mutex};
          what.what == types_doubtful || what.what == diverged || what.what == snapshot_warning)
        warnings += what.detail;
      has_warned.notify_all();
    };
    const auto body = us::start_node(
        system, std::move(options),
        {with(), us::machine_handlers<old_shop>, us::spawn_keeper<us::machine_keeper<old_shop>>});
    if (!body)
      return std::unexpected{body.error()};
    const auto is_over = [](const auto& is) { return is.ready || is.trouble.code != us::errc{}; };
    const auto now = running.emplace_back(*body).wait_until(is_over, patience).value();
    if (!now.ready)
      return std::unexpected{now.trouble};
    return running.back();
  }

  us::expected<us::node<old_shop>> restart(build with, us::node_options options = {}) {
    for (const auto& one : std::exchange(running, {})) {
      one.stop();
      one.ended().wait();
    }
    options.name = "a";
    options.found = true;
    options.directory = files.make("a");
    return start(with, std::move(options));
  }

  bool warns(const std::string& text) {
    std::unique_lock lock{mutex};
    return has_warned.wait_for(lock, patience,
                               [&] { return warnings.find(text) != std::string::npos; });
  }

  std::string take_warnings() {
    const std::lock_guard lock{mutex};
    return std::exchange(warnings, {});
  }

  static void await_version(const us::node<old_shop>& at, std::uint32_t version) {
    REQUIRE(at.wait_until(
        [&](const auto& is) { return is.members.at(0).machine_version == version; }, patience));
  }

  static int buy_at(const us::expected<us::node<old_shop>>& at) {
    return at.value().member<tills<till<none>>>().submit(buy{}, patience).get().value();
  }

  void play(build old, const row& edit) {
    buy_at(restart(old));
    REQUIRE(running.back().snapshot_now().get());
    buy_at(running.back());
    const auto started = restart(edit.make);
    INFO((started ? "it has started" : started.error().detail));
    REQUIRE(started.has_value() == (edit.result != refused));
    if (!started)
      CHECK(started.error().detail.find(edit.text) != std::string::npos);
    if (edit.result == reported)
      CHECK(warns(edit.text));
    if (started)
      CHECK(buy_at(started) == 3);
    if (edit.result == works)
      CHECK(take_warnings() == "");
    CHECK(buy_at(restart(old)) == (started ? 4 : 3));
    CHECK(running.back().status().divergences.empty());
    if (edit.result != works)
      return;
    REQUIRE(restart(edit.make).value().snapshot_now().get());
    CHECK(buy_at(restart(old)) == 5); // from the snapshot of the new build
    finish(edit);
  }

  void finish(const row& edit) {
    const auto node = restart(edit.make).value();
    const auto version = edit.make()->kind().version;
    await_version(node, version);
    CHECK(buy_at(node) == 6);
    REQUIRE(node.use_machine_version(version).get());
    CHECK(buy_at(node) == 6 + edit.step);
    CHECK(buy_at(restart(edit.make)) == 6 + 2 * edit.step); // replays the switch
    CHECK(running.back().status().divergences.empty());
    REQUIRE(running.back().snapshot_now().get());
    CHECK(buy_at(restart(edit.make)) == 6 + 3 * edit.step);
  }

  test_support::scratch files;
  std::mutex mutex;
  std::condition_variable has_warned;
  std::string warnings;
  us::config prepared;
  caf::actor_system system{prepared};
  std::vector<us::node<old_shop>> running;
};

void play_all(build old, const std::vector<row>& table) {
  for (const auto& edit : table) {
    INFO("row ", &edit - table.data());
    const auto in = std::make_unique<scene>();
    in->play(old, edit);
  }
}

} // namespace

TEST_CASE("with separate counters, an edit works or is caught, and the old build runs again") {
  play_all(port<old_shop>, with_counters);
}

TEST_CASE("with one version, an edit works or is caught, and the old build runs again") {
  play_all(port<shop<first>>, with_one_version);
}

TEST_CASE_FIXTURE(scene, "a member without its row reaches neither the log nor a snapshot") {
  const auto old = restart(port<old_shop>).value();
  const auto canary = start(port<with_extra<no_rows>>, {.name = "b", .seeds = {old}}).value();
  REQUIRE(old.wait_until([](const auto& is) { return is.members.size() == 2; }, patience));
  CHECK(canary.snapshot_now().get().error().detail.find("adds_member") != std::string::npos);

  const auto counts = us::kind_of<old_shop>().commands.counts_in(1);
  const auto passes = [&](const auto& what) {
    using grown = with_extra<no_rows>;
    return us::kind_of<grown>().commands.is_within(us::encode_command<grown>(what), 1, counts);
  };
  CHECK(passes(fetch<none::item>{}));
  CHECK(passes(us::to_member<tills<till<none>>>(buy{})));
  CHECK_FALSE(passes(us::to_member<extra>(buy{})));
}

TEST_CASE_FIXTURE(scene, "a new version with a member without its row neither starts nor enters") {
  buy_at(restart(port<shop<first>>));
  const auto grown = port<with_extra<second>>;
  const auto body = us::start_node(
      system, {.name = "b", .seeds = {running.back()}, .log = {}},
      {grown(), us::machine_handlers<old_shop>, us::spawn_keeper<us::machine_keeper<old_shop>>});
  const auto is_refused = [](const us::node_status& is) {
    return is.obstacle.detail.find("`adds_member<2, extra>`") != std::string::npos;
  };
  CHECK(running.emplace_back(body.value()).wait_until(is_refused, patience));
  CHECK(restart(grown).error().detail.find("`adds_member<2, extra>`") != std::string::npos);
  CHECK(buy_at(restart(grown, {.accept_types = understudy::detail::build_digest()})) == 2);
}

TEST_CASE_FIXTURE(scene, "a changed rule stops the node before any snapshot") {
  const auto changed = port<shop<second, till<rule<1>>>>;
  us::node_options options;
  options.core.snapshot_after_bytes = 1'000;
  for (restart(port<shop<first>>).value(); buy_at(running.back()) < 40;) {
  }
  options.accept_replay = "b1"; // left from an earlier build
  CHECK(restart(changed, options)
            .error()
            .detail.contains("--accept-replay " + understudy::detail::build_digest()));
  CHECK(running.back().snapshot_now().get().error().code == us::errc::machine_stopped);
  CHECK(running.back().status().measures.snapshots() == 0);
  SUBCASE("so the previous build repairs it") {
    CHECK(buy_at(restart(port<shop<first>>)) == 41);
  }
  SUBCASE("unless one start accepts the replay") {
    CHECK(buy_at(restart(changed, {.accept_replay = understudy::detail::build_digest()})) == 82);
    CHECK(buy_at(restart(changed)) == 84);
  }
}

TEST_CASE_FIXTURE(scene, "an added field in a key gives a warning, but only before the switch") {
  const auto with_key = port<shop<second, till<keyed>>>;
  REQUIRE(restart(port<shop<first, till<plain_key>>>));
  await_version(restart(with_key).value(), 2);
  CHECK(warns("`key::month` is an added field in the key"));
  REQUIRE(running.back().use_machine_version(2).get());
  take_warnings();
  buy_at(restart(with_key));
  running.back().stop().wait();
  CHECK(take_warnings() == "");
}

TEST_CASE_FIXTURE(scene, "the status says that a version has no record") {
  const auto old = restart(port<old_shop>).value();
  const auto durable = [&](const std::string& name) {
    us::node_options options{.name = name, .seeds = {old}};
    options.directory = files.make(name);
    return options;
  };
  const auto a = start(port<shop<second, till<command<2>>>>, durable("b")).value();
  auto other = durable("c");
  other.accept_types = understudy::detail::build_digest();
  REQUIRE(start(port<shop<second, till<rule<2>>>>, other));
  REQUIRE(old.leave().get());
  REQUIRE(a.use_machine_version(2).get());
  const auto now = a.wait_until([](const auto& is) { return !is.remarks.empty(); }, patience);
  CHECK(now.value().remarks[0].starts_with("version 2 has no record"));
}

} // namespace forgotten_lines_test
