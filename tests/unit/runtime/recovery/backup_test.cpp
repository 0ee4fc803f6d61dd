// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/recovery/backup.hpp>
#include <understudy/storage/remains_image.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"

#include <cstdint>
#include <memory>
#include <vector>

namespace backup_test {

using namespace understudy;
using support::entry_of;
using support::made_of;

namespace {

/// Returns the data of a node that knows a commit index beyond its own log.
remains lagging_node() {
  return {.kept = {.base = std::make_shared<const snapshot>(snapshot{.at = {{5}, {1}}}),
                   .entries = {entry_of(6, 1), entry_of(7, 1), entry_of(8, 1)}},
          .committed = {20}};
}

} // namespace

TEST_CASE("a backup ends at the applied entry, even if later indexes are committed elsewhere") {
  const auto backup = backup_of(lagging_node(), {7}).value();
  CHECK(backup.kept.entries.size() == 2);
  CHECK(backup.committed == log_index{7});
}

TEST_CASE("a backup keeps a snapshot that is newer than the requested entry") {
  const auto backup = backup_of(lagging_node(), {3}).value();
  CHECK(backup.kept.entries.empty());
  CHECK(backup.committed == log_index{5});
}

TEST_CASE("a backup fails if the log ends before the requested entry") {
  CHECK(backup_of(lagging_node(), {8}));
  CHECK(backup_of(lagging_node(), {9}).error().code == errc::stale);
}

TEST_CASE("a backup before an entry has the earlier entries and their configuration") {
  const std::vector log{entry_of(6, 1, made_of({1}, {1})),    entry_of(7, 1),  entry_of(8, 1),
                        entry_of(9, 1, made_of({1, 2}, {1})), entry_of(10, 1), entry_of(11, 1)};
  const auto run = [&](std::uint64_t first) {
    const std::vector some{log[first - 6], log[first - 5]};
    return stored_run{
        {first}, {first + 1}, 1, [some] { return expected<std::vector<entry>>{some}; }};
  };
  const auto base = std::make_shared<const snapshot>(
      snapshot{.at = {{5}, {1}},
               .members = {{1}, std::make_shared<const configuration>(made_of({1}, {1}))}});
  const remains in_memory{.kept = {.base = base, .entries = log}};
  const remains in_files{.kept = {.base = base, .entries = {log[3], log[4], log[5]}},
                         .stored = {run(6), run(8)}};
  for (const auto* all : {&in_memory, &in_files})
    for (std::uint64_t failed = 6; failed <= 11; ++failed) {
      INFO("failed: ", failed, ", runs: ", all->stored.size());
      const auto backup = backup_before(*all, {failed}).value();
      CHECK(backup.last().index.value == failed - 1);
      CHECK(backup.committed.value == failed - 1);
      CHECK(backup.members().index.value == (failed == 6 ? 1 : failed <= 9 ? 6 : 9));
      CHECK(entry_reader{backup}.count() == failed - 6);
      CHECK(backup.loaded().value().kept.entries.size() == failed - 6);
    }
}

TEST_CASE("a backup before an entry needs that entry in the log, and data before it") {
  CHECK(backup_before(lagging_node(), {5}).error().code == errc::rejected);
  CHECK(backup_before(lagging_node(), {9}).error().code == errc::stale);
  const remains founder{.kept = {.entries = {entry_of(1, 1, made_of({1}, {1}))}}};
  CHECK(backup_before(founder, {1}).error().detail == "the cluster has no data before entry 1");
}

TEST_CASE("a file keeps the failed command apart from its log") {
  const command fatal{.session = {4}, .body = bytes{"fatal"}};
  const remains all{.kept = {.entries = {entry_of(1, 1, made_of({1}, {1})),
                                         entry_of(2, 1),
                                         {{3}, {1}, {}, share(fatal)}}}};
  const auto read = decode_remains(encode_remains(backup_before(all, {3}).value()).view()).value();
  CHECK(read.last().index == log_index{2});
  REQUIRE(read.failed);
  CHECK(*read.failed->as<command>() == fatal);
}

} // namespace backup_test
