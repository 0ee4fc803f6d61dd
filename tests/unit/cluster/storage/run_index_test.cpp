// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/cluster/storage/durable_store.hpp>
#include <understudy/detail/cluster/storage/run_index.hpp>

#include <doctest/doctest.h>

#include "unit/cluster/storage/support/store_workload.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace run_index_test {

using namespace support;

namespace {

/// Appends, truncates, commits and crashes at random, and compares all runs with its own log.
class random_log {
public:
  explicit random_log(std::uint64_t seed)
      : random_{seed},
        layout_{.segment_bytes = random_.between<std::uint64_t>(4'096, 40'000), .streams = true} {
    open();
  }

  void step() {
    for (auto writes = random_.between(1, 3); writes > 0; --writes)
      write();
    if (random_.chance(0.1))
      return crash();
    REQUIRE(store_->sync());
    committed_ = random_.between<std::size_t>(committed_, log_.size());
    if (committed_ > 0)
      REQUIRE(store_->write({.commit = log_[committed_ - 1].position()}));
    for (const auto& run : store_->take_runs())
      check(run);
  }

  [[nodiscard]] std::uint64_t in_runs() const { return next_.value - 1; }
  [[nodiscard]] std::uint64_t committed() const { return committed_; }

private:
  void write() {
    store_write what;
    if (random_.chance(0.3)) {
      log_.resize(random_.between<std::size_t>(committed_, log_.size()));
      what.keep = log_index{log_.size()};
      ++term_;
    }
    for (auto count = random_.below(6); count > 0; --count) {
      const auto body = std::to_string(term_) + std::string(random_.below(200), 'x');
      what.entries.push_back(log_.emplace_back(entry_of(log_.size() + 1, term_, body.c_str())));
    }
    REQUIRE(store_->write(what));
  }

  void crash() {
    disk_->fail_call({.nth = random_.between<std::uint64_t>(1, 4), .lasts = true, .is_kill = true});
    static_cast<void>(store_->sync());
    disk_->clear_faults();
    if (random_.chance(0.5))
      disk_->kill();
    else
      disk_->crash(any_subset(random_));
    open();
  }

  void open() {
    store_.reset();
    ++layout_.seed;
    store_.emplace(open_store(disk_, layout_).value());
    log_ = store_->recover()->entries;
    next_ = {1};
  }

  void check(const stored_run& run) {
    REQUIRE(run.first == next_);
    REQUIRE(run.last.value <= committed_);
    const auto read = run.read();
    REQUIRE_MESSAGE(read, read.error().detail);
    REQUIRE(read->size() == run.last - run.first + 1);
    for (const auto& e : *read) {
      const auto& expected = log_[next_.value - 1];
      REQUIRE((e.position() == expected.position() && *e.what == *expected.what));
      ++next_;
    }
  }

  random_stream random_;
  storage::log_layout layout_;
  std::shared_ptr<faulty_disk> disk_ = std::make_shared<faulty_disk>();
  std::optional<durable_store> store_;
  std::vector<entry> log_;
  std::size_t committed_ = 0;
  std::uint64_t term_ = 1;
  log_index next_;
};

} // namespace

TEST_CASE("the runs of a store are its committed entries, through truncations and crashes") {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    CAPTURE(seed);
    random_log log{seed};
    std::uint64_t most = 0;
    for (int i = 0; i < 60; ++i) {
      log.step();
      most = std::max(most, log.in_runs());
    }
    CHECK(most > log.committed() / 2);
  }
}

TEST_CASE("a store that does not stream returns no runs") {
  auto store = open_store(std::make_shared<faulty_disk>()).value();
  for (std::uint64_t i = 1; i <= 100; ++i) {
    REQUIRE(store.write({.entries = {entry_of(i, 1)}}));
    REQUIRE(store.sync());
  }
  REQUIRE(store.write({.commit = store.last()}));
  CHECK(store.take_runs().empty());
  CHECK_FALSE(store.drafts());
}

TEST_CASE("a run reports a segment that has changed or cannot be read") {
  const auto disk = std::make_shared<faulty_disk>();
  auto writer = open_store(disk).value();
  REQUIRE(writer.write({.entries = {entry_of(1, 1), entry_of(2, 1)}}));
  REQUIRE(writer.close());
  auto store = open_store(disk, {.segment_bytes = 4'096, .streams = true}).value();
  REQUIRE(store.write({.commit = store.last()}));
  const auto run = store.take_runs().at(0);
  REQUIRE(run.read());
  const auto name = storage::to_string(storage::segment_name{1, {1}});
  failure wanted{errc::storage_damaged, name + " at byte 128: the log has changed on the disk"};
  SUBCASE("a bit has flipped") {
    disk->flip_bit(name, 8 * 170);
  }
  SUBCASE("the file ends within the header of a record") {
    disk->resize(name, 140);
  }
  SUBCASE("the file ends within the payload of a record") {
    disk->resize(name, 170);
  }
  SUBCASE("the disk fails") {
    disk->fail_call(1, errc::storage_failed, disk_call::read);
    wanted = {errc::storage_failed, "read from " + name + ": input/output error (simulated)"};
  }
  const auto read = run.read();
  REQUIRE_FALSE(read);
  CHECK(read.error() == wanted);
}

TEST_CASE("a run never returns valid records that are not its entries") {
  faulty_directory in{std::make_shared<faulty_disk>()};
  const storage::open_segment segment{.content = in.create("segment").value()};
  const auto second = entry_of(2, 1);
  const storage::entry_record image{second};
  std::vector<std::byte> payload(image.size_bytes());
  image.write(payload.data());
  std::string place = "at byte 216";
  SUBCASE("another entry") {}
  SUBCASE("a record that is too short for an entry") {
    payload.resize(8);
    place = "at byte 128";
  }
  storage::record_batch batch{segment.salt, segment.first_record()};
  batch.add(storage::record_kind::entry, 0, payload);
  REQUIRE(segment.content->write(batch.start().offset, batch.view()));
  storage::run_index index{1};
  index.add(segment, batch.start(), batch.end().offset, {1});
  index.add(segment, batch.end(), batch.end().offset + 88, {2});
  index.commit({1});
  const auto read = index.take().at(0).read();
  REQUIRE_FALSE(read);
  CHECK(read.error().code == errc::storage_damaged);
  CHECK(read.error().detail.ends_with(place + ": the log has changed on the disk"));
}

} // namespace run_index_test
