// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/disk_watch.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"

#include <chrono>
#include <cstdint>
#include <vector>

namespace disk_watch_test {

using namespace understudy;
using namespace std::chrono_literals;
using kind = node_event::kind;

namespace {

struct watched_disk {
  void sync(interval length) {
    disk.appended(support::entry_of(++writes, 1));
    disk.flush(now, out);
    pass(length);
    disk.confirmed({.write = {writes}}, now, out);
  }

  void pass(interval length) {
    for (const auto end = now + length; now < end;) {
      now += 10ms;
      watch.update(disk, 10ms, now, out);
    }
  }

  [[nodiscard]] std::vector<kind> events() const {
    std::vector<kind> all;
    for (const auto& one : out.notices)
      if (const auto* event = one.as<node_event>())
        all.push_back(event->what);
    return all;
  }

  durability disk{false};
  understudy::detail::disk_watch watch;
  outbox out;
  instant now = instant{} + 1h;
  std::uint64_t writes = 0;
};

} // namespace

TEST_CASE_FIXTURE(watched_disk, "one late sync is not reported, even if it stays the last one") {
  sync(1s);
  pass(1min);
  for (int i = 0; i < 100; ++i)
    sync(310ms);
  CHECK(events().empty());
}

TEST_CASE_FIXTURE(watched_disk, "a disk that is slow now and then is reported once") {
  for (int i = 0; i < 50; ++i) {
    sync(700ms);
    sync(10ms);
  }
  CHECK(events() == std::vector{kind::storage_slow});
  CHECK(watch.slow_time() == 700ms);
  pass(5s);
  CHECK(events() == std::vector{kind::storage_slow, kind::storage_fast});
  CHECK(watch.slow_time() == 0s);
}

TEST_CASE_FIXTURE(watched_disk, "a full disk is not slow") {
  disk.appended(support::entry_of(1, 1));
  disk.flush(now, out);
  disk.confirmed({.ballots = {1}}, now, out);
  pass(1min);
  disk.confirmed({.write = {1}}, now, out);
  CHECK(disk.sync_time(now) == 0s);
  CHECK(events().empty());
}

} // namespace disk_watch_test
