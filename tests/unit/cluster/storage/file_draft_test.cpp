// SPDX-License-Identifier: BSL-1.0

#include <understudy/core/digest.hpp>
#include <understudy/detail/cluster/storage/durable_store.hpp>
#include <understudy/detail/cluster/storage/file_draft.hpp>
#include <understudy/detail/cluster/storage/image_stream.hpp>
#include <understudy/detail/cluster/storage/memory_store.hpp>
#include <understudy/storage/any_store.hpp>

#include <doctest/doctest.h>

#include "unit/cluster/storage/support/store_workload.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

namespace file_draft_test {

using namespace support;

namespace {

constexpr storage::log_layout streaming{.segment_bytes = 4'096, .streams = true};

bytes image_of(std::size_t size) {
  std::string text(size, ' ');
  std::iota(text.begin(), text.end(), 'a');
  return bytes{text};
}

/// A store with 100 entries, whose images have pieces of 64 bytes.
struct bench {
  bench() { REQUIRE(write(write_of_entries(1, 100))); }

  expected<void> write(const store_write& what) {
    return store.write(what).and_then([&] { return store.sync(); });
  }

  /// Drafts a snapshot in appends of 100 bytes.
  expected<std::shared_ptr<const snapshot>> draft(std::uint64_t index, const bytes& image) const {
    const placed_configuration members{{1}, std::make_shared<configuration>(made_of({7}, {7}))};
    const auto it = store.drafts()({{{index}, {1}}, {}, members, index <= 100});
    for (std::size_t at = 0; at < image.size(); at += 100)
      static_cast<void>(it->append(image.part(at, 100).view()));
    return it->finish().transform(
        [](snapshot s) { return std::make_shared<const snapshot>(std::move(s)); });
  }

  [[nodiscard]] std::ptrdiff_t files(const char* part) const {
    return std::ranges::count_if(disk->names(), [&](const std::string& name) {
      return name.find(part) != std::string::npos;
    });
  }

  std::shared_ptr<faulty_disk> disk = std::make_shared<faulty_disk>();
  durable_store store = open_store(disk, streaming).value();
};

} // namespace

TEST_CASE("a streamed snapshot has the format of one that was written from memory") {
  for (const std::size_t size : {0u, 1u, 64u, 512u, 513u, 5'000u}) {
    CAPTURE(size);
    bench b;
    const auto image = image_of(size);
    const auto made = b.draft(60, image).value();
    CHECK(made->image.empty());
    CHECK(made->digest == digest_of(image.view()));
    const auto writes = b.disk->calls(disk_call::create);
    REQUIRE(b.write({.base = made}));
    CHECK(b.disk->calls(disk_call::create) == writes);
    REQUIRE(b.store.close());
    CHECK(made->loaded()->image == image);
    CHECK(open_store(b.disk)->recover()->base->image == image);
    const auto found = open_store(b.disk, streaming)->recover()->base;
    CHECK(found->image.empty());
    CHECK(found->loaded()->image == image);
  }
}

TEST_CASE("a power failure at any call of a streamed snapshot leaves the old or the new state") {
  const auto image = image_of(1'200);
  for (const std::uint64_t index : {60u, 500u}) {
    bool has_ended = false;
    for (std::uint64_t call = 1; !has_ended; ++call) {
      CAPTURE(call);
      bench b;
      b.disk->fail_call({.nth = call, .written = call * 7 % 90, .lasts = true, .is_kill = true});
      const auto made = b.draft(index, image);
      has_ended = made && b.write({.base = *made});
      random_stream random{call};
      auto again = open_store(b.disk->after_crash(any_subset(random)), streaming);
      REQUIRE_MESSAGE(again, again.error().detail);
      const auto found = again->recover().value();
      CHECK((found.base || !has_ended));
      CHECK((found.base ? found.base->loaded()->image == image : found.entries.size() == 100));
      CHECK(again->last().index >= log_index{100});
    }
  }
}

TEST_CASE("a draft that fills the disk, and one that is not used, give their space back") {
  bench b;
  const auto taken = b.disk->bytes_taken();
  b.disk->limit_room(taken + 3'000);
  CHECK(b.draft(60, image_of(5'000)).error().code == errc::storage_full);
  CHECK(b.disk->bytes_taken() == taken);
  CHECK(b.draft(60, image_of(500)));
  CHECK(b.disk->bytes_taken() == taken);
}

TEST_CASE("a drafted snapshot overtakes entries that wait for the space that it frees") {
  bench b;
  const auto made = b.draft(99, image_of(500)).value();
  b.disk->limit_room(b.disk->bytes_taken());
  REQUIRE(b.write(write_of_entries(101, 140)).error().code == errc::storage_full);
  REQUIRE(b.store.write({.base = made}));
  CHECK(b.files(".new") == 0);
  static_cast<void>(b.store.take_runs()); // they keep the removed segments open
  CHECK(b.store.sync());
}

TEST_CASE("an image stays readable after a newer snapshot has replaced its file") {
  bench b;
  const auto older = b.draft(50, image_of(700)).value();
  REQUIRE(b.write({.base = older}));
  REQUIRE(b.write({.base = b.draft(60, image_of(10)).value()}));
  CHECK(b.files("snapshot-") == 1);
  CHECK(older->loaded()->image == image_of(700));
}

TEST_CASE("a piece that has changed on the disk is never returned") {
  bench b;
  const auto made = b.draft(60, image_of(700)).value();
  REQUIRE(b.write({.base = made}));
  const auto name = storage::snapshot_name(made->at);
  b.disk->flip_bit(name, (b.disk->contents(name).size() - 20) * 8);
  CHECK(made->read(0));
  CHECK(made->read(699).error().code == errc::storage_damaged);
  const auto skip = [](wire::input_archive& from) { static_cast<void>(from.take(700)); };
  CHECK(storage::decode_image(*made, skip).error().code == errc::storage_damaged);
}

TEST_CASE("another store receives a snapshot from a file as a copy, or in memory") {
  struct plain_store : memory_store {
    static node_identity identity() { return {}; }
    static expected<void> close() { return {}; }
    static expected<void> retire() { return {}; }
  };
  bench from;
  const auto made = from.draft(500, image_of(700)).value();
  bench to;
  REQUIRE(to.write({.base = made}));
  REQUIRE(to.store.close());
  CHECK(open_store(to.disk)->recover()->base->image == image_of(700));
  any_store plain{plain_store{}};
  REQUIRE(plain.write({.base = made}));
  CHECK(plain.recover()->base->image == image_of(700));
}

TEST_CASE("values of any size pass through a streamed image unchanged") {
  const std::vector<std::string> texts{"", "short", std::string(200'000, 'l'), "after"};
  std::vector<std::uint32_t> numbers(40'000);
  std::iota(numbers.begin(), numbers.end(), 1u);
  const auto write = [&](wire::output_archive& to) { to(texts, numbers, 1.5); };
  auto store
      = open_store(std::make_shared<faulty_disk>(), {.segment_bytes = 640'000, .streams = true});
  const auto draft = store->drafts()({});
  storage::encode_image(write, *draft);
  const auto made = draft->finish().value();
  CHECK(made.loaded()->image == storage::encode_image(write));

  std::vector<std::string> texts_read;
  std::vector<std::uint32_t> numbers_read;
  double last = 0;
  CHECK(storage::decode_image(made, [&](auto& from) { from(texts_read, numbers_read, last); }));
  CHECK(texts_read == texts);
  CHECK(numbers_read == numbers);
  CHECK(last == 1.5);
  const auto too_much = [&](auto& from) { from(texts_read, numbers_read, last, last); };
  CHECK(storage::decode_image(made, too_much).error().code == errc::undecodable);
  CHECK_FALSE(storage::decode_image(made, [&](auto& from) { from(texts_read); }));
}

TEST_CASE("a draft that cannot be completed says why, and leaves no file") {
  bench b;
  const auto draft = b.store.drafts()({.at = {{60}, {1}}});
  failure wanted{errc::storage_failed, "the disk has changed a new snapshot"};
  SUBCASE("the disk changes its data") {
    REQUIRE(draft->append(image_of(1'000).view()));
    b.disk->flip_bit(storage::snapshot_name({{}, {1}}) + ".new", 8 * 170);
  }
  SUBCASE("the disk cannot read its data") {
    REQUIRE(draft->append(image_of(1'000).view()));
    b.disk->fail_call(1, errc::storage_failed, disk_call::read);
    wanted.detail = "read from snapshot-";
  }
  SUBCASE("the store closes first") {
    REQUIRE(b.store.close());
    wanted = {errc::stopped, "the store is closed"};
  }
  const auto made = draft->finish();
  REQUIRE_FALSE(made);
  CHECK(made.error().code == wanted.code);
  CHECK(made.error().detail.starts_with(wanted.detail));
  CHECK(b.files("snapshot-") == 0);
}

TEST_CASE("a store stops if a snapshot that overtakes waiting writes cannot be renamed (D4)") {
  bench b;
  const auto made = b.draft(60, image_of(100)).value();
  b.disk->limit_room(b.disk->bytes_taken());
  REQUIRE(b.write(write_of_entries(101, 200)).error().code == errc::storage_full);
  b.disk->fail_call(1, errc::storage_failed, disk_call::rename);
  const auto done = b.store.write({.base = made});
  REQUIRE_FALSE(done);
  CHECK(done.error().code == errc::storage_failed);
  CHECK(b.store.sync().error() == done.error());
  CHECK(open_store(b.disk->clone()).value().last().index >= log_index{100});
}

} // namespace file_draft_test
