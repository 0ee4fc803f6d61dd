// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/rescue.hpp>

#include <doctest/doctest.h>

#include "support/mounted.hpp"
#include "unit/service/support/bank.hpp"

#include <filesystem>
#include <string>

namespace rescue_test {

using namespace bank_support;

namespace {

struct banks : durable_banks {
  /// Starts three voters, of which the last has the build `third`, and pays out 5 cents.
  void start_voters(const bank& third = {}, const core_options& core = {}) {
    await_ready(start({.name = "a", .core = core}));
    await_ready(start({.name = "b", .core = core}));
    await(start({.name = "c", .core = core}, third),
          [](const node_status& is) { return is.voters.size() == 3 && !is.changing; });
    REQUIRE(got(running[0].submit(bank::withdraw{5}, patience)) == 5);
  }

  /// Returns the entry that has stopped the first node.
  std::string submit_fatal() {
    running[0].submit(bank::withdraw{bank::fatal}).wait();
    await(running[0], [](const node_status& is) {
      return is.trouble.code != errc::none && is.measures.replica.failed_entry != log_index{};
    });
    return std::to_string(running[0].status().measures.replica.failed_entry.value);
  }

  void expect_restores(const std::string& backup) {
    stop_all();
    const auto founder = start({.name = "new", .recover = open_remains(backup).value()});
    CHECK(got(founder.submit(bank::withdraw{1}, patience)) == 6);
  }

  static void expect(test_support::child_process tool, int status, const std::string& text) {
    CHECK(tool.wait() == status);
    CHECK_MESSAGE(tool.says(text), tool.last_words());
  }

  const std::string file = files.path("rescued.backup");
};

} // namespace

TEST_CASE_FIXTURE(banks, "a stopped cluster sends the state before the failing entry on request") {
  start_voters();
  {
    const auto ports = ports_of(running[0]);
    expect(nodectl(ports, {"backup", "--before-failure", file}), 3, "of this node runs");
    const auto entry = submit_fatal();
    expect(nodectl(ports, {"status"}), 0, "before entry " + entry + ": apply(");
    expect(nodectl(ports, {"backup", file}), 3, "--before-failure");
    expect(nodectl(ports, {"backup", "--before-failure", file}), 0, "saved");
  }
  expect_restores(file);
}

TEST_CASE_FIXTURE(banks, "the directories of a stopped cluster give that state too") {
  start_voters();
  const auto entry = submit_fatal();
  stop_all();
  const auto rescue = [&](const std::string& before) {
    return nodectl({"rescue", "--before", before, file, files.path("b"), files.path("a")});
  };
  expect(rescue("100000"), 1, "ends before entry 100000");
  expect(rescue(entry), 0, "without entries " + entry + " to");
  expect_restores(file);
}

TEST_CASE_FIXTURE(banks, "no backup leaves out an entry that a member has applied") {
  start_voters({.is_mended = true});
  const auto entry = submit_fatal();
  await(running[2], [&](const node_status& is) { return is.applied.value >= std::stoull(entry); });
  auto all = got(running[0].survey()).value();
  while (all.reports.size() < 3) // a survey leaves out a slow member
    all = got(running[0].survey()).value();
  CHECK(backup_before_failure(got(running[0].open_remains()).value(), all).error().detail
        == "this node has stopped before entry " + entry
               + ", but c has applied it; take the backup from that member");
  REQUIRE(got(running[2].snapshot_now()));
  stop_all();
  expect(nodectl({"rescue", "--before", entry, file, files.path("a"), files.path("c")}), 1,
         "has applied entry " + entry);
}

TEST_CASE_FIXTURE(banks, "a node that cannot write snapshots serves, and stores those of others") {
  start_voters({.is_writable = false}, {.retain_entries = 0, .retain_bytes_max = 0});
  const auto failing = running[2];
  for (const auto& one : {running[0], running[1]})
    REQUIRE(got(one.snapshot_now()));
  CHECK(got(failing.snapshot_now()).error().detail
        == "the state machine cannot write a snapshot: no ink");
  await(failing, [](const node_status& is) {
    return is.measures.core.snapshots == 1 && is.obstacle.code == errc::rejected;
  });
  CHECK(got(failing.submit(bank::withdraw{1}, patience)) == 6);
  expect(nodectl(ports_of(failing), {"status"}), 0, "no ink");
  stop_all();
  const auto stored = open_remains(files.path("c")).value();
  REQUIRE(stored.kept.base);
  CHECK(got(start({.name = "new", .recover = stored}).query(bank::totals{})).value().first >= 5);
}

TEST_CASE_FIXTURE(banks, "a cluster is recovered from a read-only disk") {
  const test_support::mounted disk{files, "size=128m"};
  if (!disk)
    return;
  await_ready(start({.name = "a"}));
  REQUIRE(got(running[0].submit(bank::withdraw{5}, patience)) == 5);
  CHECK(open_remains(files.path("a")).error().code == errc::storage_in_use);
  stop_all();
  std::filesystem::copy(files.path("a"), disk.path(), std::filesystem::copy_options::recursive);
  REQUIRE(disk.make_read_only());
  expect_restores(disk.path());
}

} // namespace rescue_test
