// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/cluster/storage/durable_store.hpp>
#include <understudy/detail/cluster/storage/snapshot_space.hpp>

#include <doctest/doctest.h>

#include "unit/cluster/storage/support/store_workload.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace snapshot_space_test {

using namespace support;

namespace {

constexpr std::uint64_t segment = 64 << 10;
constexpr std::uint64_t image = 150 << 10;

/// A directory that reports the free space of its disk. With `is_quota`, only a trial shows it.
class measured_directory final : public storage::directory {
public:
  measured_directory(std::shared_ptr<faulty_disk> disk, std::uint64_t size, bool is_quota)
      : disk_{std::move(disk)}, in_{disk_}, size_{size}, is_quota_{is_quota} {
    disk_->limit_room(size);
  }

  std::uint64_t free_bytes() const override {
    return (is_quota_ ? 100 * size_ : size_) - disk_->bytes_taken();
  }
  std::uint64_t try_space(std::uint64_t wanted) override {
    ++trials;
    return std::min(wanted, size_ - disk_->bytes_taken());
  }

  static inline int trials = 0;

  std::string path() const override { return in_.path(); }
  expected<std::vector<std::string>> list() override { return in_.list(); }
  expected<bool> has(std::string_view name) override { return in_.has(name); }
  expected<std::unique_ptr<storage::file>> open(std::string_view name) override {
    return in_.open(name);
  }
  expected<std::unique_ptr<storage::file>> create(std::string_view name) override {
    return in_.create(name);
  }
  expected<void> make_subdirectory(std::string_view name) override {
    return in_.make_subdirectory(name);
  }
  expected<void> rename(std::string_view from, std::string_view to) override {
    return in_.rename(from, to);
  }
  expected<void> remove(std::string_view name) override { return in_.remove(name); }
  expected<void> sync() override { return in_.sync(); }

private:
  std::shared_ptr<faulty_disk> disk_;
  faulty_directory in_;
  std::uint64_t size_;
  bool is_quota_;
};

/// A store with a snapshot of `image` bytes, on a disk of `size` bytes.
struct bench {
  explicit bench(std::uint64_t disk_size, bool as_quota = false)
      : size{disk_size}, is_quota{as_quota} {
    REQUIRE(store.drafts()); // as a node does before its first write
    REQUIRE(write(write_of_entries(1, 1)));
    REQUIRE(take_snapshot(1));
  }

  durable_store open() {
    return durable_store::open(std::make_unique<measured_directory>(disk, size, is_quota),
                               store_owner, {.segment_bytes = segment, .streams = true})
        .value();
  }

  expected<void> write(const store_write& what) {
    REQUIRE(store.write(what));
    static_cast<void>(store.take_runs()); // they keep removed segments open
    return store.sync();
  }

  expected<void> append() {
    return write({.entries = {entry_of(++given, 1, std::string(1'000, 'x').c_str())}});
  }

  /// Appends entries until one waits, and returns the reason.
  failure fill() {
    for (;;)
      if (const auto done = append(); !done)
        return done.error();
  }

  [[nodiscard]] std::unique_ptr<snapshot_draft> begin(std::uint64_t index) const {
    const placed_configuration members{{1}, std::make_shared<configuration>(made_of({7}, {7}))};
    return store.drafts()({{{index}, {1}}, {}, members, index <= given});
  }

  static void extend(snapshot_draft& draft, std::uint64_t size) {
    const std::vector<std::byte> piece(1'024);
    for (std::uint64_t at = 0; at < size; at += piece.size())
      static_cast<void>(draft.append(piece));
  }

  /// Returns true if the draft fits. The store then has it as its snapshot.
  bool finish(snapshot_draft& draft) {
    auto made = draft.finish();
    if (made)
      static_cast<void>(write({.base = std::make_shared<const snapshot>(std::move(*made))}));
    return made.has_value();
  }

  bool take_snapshot(std::uint64_t index, std::uint64_t bytes = image) {
    const auto draft = begin(index);
    extend(*draft, bytes);
    return finish(*draft);
  }

  [[nodiscard]] std::uint64_t stored() const { return store.last().index.value; }

  /// Appends entries until the log has only its reserve.
  void grow() {
    while (store.space() == log_space::ample)
      REQUIRE(append());
  }

  /// Takes all free space, as another program would.
  void fill_from_outside() {
    disk->put("other", std::vector<std::byte>(size - disk->bytes_taken()));
  }

  std::uint64_t size;
  bool is_quota;
  std::uint64_t given = 1; ///< the last entry that the store has received
  std::shared_ptr<faulty_disk> disk = std::make_shared<faulty_disk>();
  durable_store store = open();
};

} // namespace

TEST_CASE("a log that grows during each snapshot never takes the space of that snapshot (D5)") {
  for (auto size = 2 * image + 2 * segment; size < 2 * image + 4 * segment; size += segment / 3) {
    CAPTURE(size);
    bench b{size};
    for (std::uint64_t round = 0; round < 6; ++round) {
      CHECK(b.append());
      const auto draft = b.begin(b.stored());
      bench::extend(*draft, image / 5 * round);
      CHECK(b.fill().detail.ends_with(
          "the log waits for a snapshot, which needs the remaining space"));
      bench::extend(*draft, image - image / 5 * round);
      REQUIRE(b.finish(*draft));
      if (!b.store.sync()) // the snapshot was too old to free enough
        REQUIRE(b.take_snapshot(b.stored()));
      REQUIRE(b.store.sync());
    }
  }
}

TEST_CASE("a log of one segment leaves the space for a snapshot too") {
  bench b{2 * image + segment + segment / 3};
  b.fill();
  CHECK(b.take_snapshot(b.stored()));
  CHECK(b.store.sync());
}

TEST_CASE("a log that grows after a restart leaves the space for a snapshot") {
  bench b{2 * image + 3 * segment};
  REQUIRE(b.store.close());
  b.store = b.open();
  REQUIRE(b.store.drafts());
  b.fill();
  CHECK(b.stored() > segment / 1'100);
  SUBCASE("of its own entries") {
    CHECK(b.take_snapshot(b.stored()));
  }
  SUBCASE("of entries that a follower has applied, but not stored") {
    const auto draft = b.begin(b.given);
    bench::extend(*draft, image);
    const auto made = std::make_shared<const snapshot>(draft->finish().value());
    REQUIRE(b.store.sync());
    CHECK(b.write({.base = made}));
  }
  SUBCASE("of the leader") {
    const auto draft = b.begin(9'000);
    bench::extend(*draft, image);
    CHECK(b.write({.base = std::make_shared<const snapshot>(draft->finish().value()),
                   .keep = log_index{9'000}}));
  }
  CHECK(b.store.sync());
}

TEST_CASE("the log leaves the space for a state that each entry has enlarged, even in a quota") {
  for (const bool is_quota : {false, true}) {
    CAPTURE(is_quota);
    bench b{3 * image + 4 * segment, is_quota};
    b.grow();
    CHECK(b.stored() > segment / 1'100);
    CHECK(b.take_snapshot(b.stored(), image + b.stored() * 1'000));
  }
}

TEST_CASE("a log that waits rarely tries the space, and never beside a draft") {
  for (const bool is_quota : {false, true}) {
    CAPTURE(is_quota);
    bench b{2 * image + 4 * segment, is_quota};
    b.fill();
    const auto trials_in_retries = [&] {
      const auto before = measured_directory::trials;
      for (int retry = 0; retry < 32; ++retry)
        static_cast<void>(b.store.sync());
      return measured_directory::trials - before;
    };
    CHECK(trials_in_retries() <= 3);
    const auto draft = b.begin(b.stored());
    bench::extend(*draft, image / 2);
    CHECK(trials_in_retries() == 0);
  }
}

TEST_CASE("a failed snapshot gives the log no further space") {
  bench b{2 * image + 4 * segment};
  b.fill();
  const auto before = b.stored();
  REQUIRE_FALSE(b.take_snapshot(before, 4 * image));
  CHECK_FALSE(b.store.sync());
  CHECK(b.stored() == before);
  REQUIRE(b.take_snapshot(before));
  CHECK(b.store.sync());
  CHECK(b.store.space() == log_space::ample);
}

TEST_CASE("the reserve outlasts a neighbor that fills the disk, and ends when there is space") {
  bench b{2 * image + 4 * segment};
  b.fill_from_outside();
  b.grow();
  CHECK(b.store.space() == log_space::reserve);
  while (b.store.space() == log_space::reserve)
    REQUIRE(b.append());
  CHECK(b.store.space() == log_space::scarce);
  b.disk->put("other", {});
  REQUIRE(b.store.sync());
  CHECK(b.store.space() == log_space::ample);
}

TEST_CASE("a node that starts with a used reserve gets one more, although the log may not grow") {
  bench b{2 * image + 4 * segment};
  b.fill();
  b.disk->kill();
  b.store = b.open();
  REQUIRE(b.store.drafts());
  const auto before = b.given = b.stored();
  CHECK(b.append());
  CHECK(b.store.space() == log_space::reserve);
  b.fill();
  CHECK(b.stored() < before + segment / 4 / 1'000);
}

} // namespace snapshot_space_test
