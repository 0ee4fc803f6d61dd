// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include "builds.hpp"
#include "support/scratch.hpp"

#include <chrono>
#include <mutex>
#include <string>
#include <vector>

UNDERSTUDY_MESSAGES_OF(changed_types_messages, builds::shop<builds::first>)

namespace changed_types_test {

using namespace understudy;
using old_shop = builds::shop<builds::first>;
using build = decltype(builds::row::make);

namespace {

constexpr auto patience = std::chrono::seconds{60};

/// A cluster of the first build, which has a snapshot and a later command.
struct scene {
  scene() {
    const auto founder = start(builds::port<builds::first>, durable("a")).value();
    CHECK(buy(founder) == 1);
    REQUIRE(founder.snapshot_now().get());
    CHECK(buy(founder) == 2);
  }

  node_options durable(const std::string& name) {
    return {.name = name, .found = true, .directory = files.make(name)};
  }

  /// All builds take the requests of the first, which spares compiling a node for each.
  expected<node<old_shop>> start(build with, node_options options) {
    options.log = [](std::string_view) {};
    options.on_event = [this](const node_event& what) {
      if (const std::lock_guard lock{mutex}; what.what == node_event::kind::types_doubtful)
        warnings.push_back(what.detail);
    };
    const auto body
        = start_node(system, std::move(options),
                     {with(), machine_handlers<old_shop>, spawn_keeper<machine_keeper<old_shop>>});
    if (!body)
      return std::unexpected{body.error()};
    const auto now = running.emplace_back(*body)
                         .wait_until(
                             [](const node_status& is) {
                               return is.ready || is.obstacle.code == errc::version_unsupported;
                             },
                             patience)
                         .value();
    if (!now.ready) {
      CHECK(now.applied == log_index{});
      return std::unexpected{now.obstacle};
    }
    return running.back();
  }

  void stop_all() {
    for (const auto& one : std::exchange(running, {})) {
      one.stop();
      one.ended().wait();
    }
  }

  static int buy(const node<old_shop>& at) {
    return at.submit(builds::buy{}, patience).get().value();
  }

  void expect(const builds::row& change, node_options options) {
    const auto started = start(change.make, std::move(options));
    INFO(change.text, "; ", (started ? "" : started.error().detail));
    REQUIRE(started.has_value() != change.is_harmful);
    if (started)
      CHECK(buy(*started) == 3);
    stop_all();
    const auto texts = started ? warnings : std::vector{started.error().detail};
    REQUIRE(texts.size() == (change.text.empty() ? 0U : 1U));
    for (const auto& text : texts)
      CHECK_MESSAGE(text.find(change.text) != std::string::npos, text);
  }

  test_support::scratch files;
  std::mutex mutex;
  std::vector<std::string> warnings;
  understudy::config prepared;
  caf::actor_system system{prepared};
  std::vector<node<old_shop>> running;
};

} // namespace

TEST_CASE("a restart refuses only the harmful changes, and the old build can return") {
  for (const auto& change : builds::table) {
    scene in;
    in.stop_all();
    in.expect(change, in.durable("a"));
    CHECK(in.buy(in.start(builds::port<builds::first>, in.durable("a")).value())
          == (change.is_harmful ? 3 : 4));
  }
}

TEST_CASE("a newcomer in a rolling update refuses only the harmful changes") {
  for (const auto& change : builds::table) {
    scene in;
    in.expect(change, {.name = "b", .seeds = {in.running.front()}});
  }
}

TEST_CASE("a restore refuses only the harmful changes") {
  for (const auto& change : builds::table) {
    scene in;
    in.expect(change, {.name = "b", .recover = in.running.front().backup().get().value()});
  }
}

TEST_CASE_FIXTURE(scene, "a build that an operator has accepted becomes the recorded one") {
  const auto recorded
      = [&] { return running.back().backup().get().value().members().content->layout; };
  const auto before = recorded();
  stop_all();
  auto accepting = durable("a");
  accepting.accept_types = "b1"; // left from an earlier build
  const auto refused = start(builds::port<builds::swapped_fields>, accepting);
  REQUIRE_FALSE(refused);
  accepting.accept_types = understudy::detail::build_digest();
  CHECK(refused.error().detail.contains(accepting.accept_types));
  REQUIRE(start(builds::port<builds::swapped_fields>, accepting));
  while (recorded() == before)
    buy(running.back());
  stop_all();
  CHECK_FALSE(start(builds::port<builds::first>, durable("a")));
  CHECK(start(builds::port<builds::swapped_fields>, durable("a")));
}

} // namespace changed_types_test
