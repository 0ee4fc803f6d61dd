// SPDX-License-Identifier: BSL-1.0
#include <understudy/recovery/backup.hpp>

#include <doctest/doctest.h>

#include "raft/support/entries.hpp"

#include <memory>

namespace backup_test {

using namespace understudy;
using support::entry_of;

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

} // namespace backup_test
