// SPDX-License-Identifier: BSL-1.0
// A start must refuse files whose checksums match but whose content is wrong. It must also report
// each failed call, and lose nothing.
#include <understudy/core/digest.hpp>
#include <understudy/detail/cluster/storage/durable_store.hpp>
#include <understudy/testing/faulty_directory.hpp>

#include <doctest/doctest.h>

#include "unit/cluster/storage/support/store_workload.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace store_recovery_test {

using namespace support;
using storage::record_kind;

namespace {

using disk_ptr = std::shared_ptr<faulty_disk>;

std::map<std::string, std::vector<std::byte>> files_on(const faulty_disk& disk) {
  std::map<std::string, std::vector<std::byte>> all;
  for (const auto& name : disk.names())
    if (!name.ends_with('/'))
      all[name] = disk.contents(name);
  return all;
}

struct raw_record {
  record_kind kind = {};
  bytes payload = {};
  std::uint64_t synced = 0;
};

/// Returns a record of 88 bytes.
raw_record entry_at(std::uint64_t index, std::uint64_t term, std::uint64_t synced = 0) {
  const auto what = entry_of(index, term);
  const storage::entry_record image{what};
  std::vector<std::byte> payload(image.size_bytes());
  image.write(payload.data());
  return {record_kind::entry, bytes{std::span<const std::byte>{payload}}, synced};
}

raw_record truncation_to(std::uint64_t index, std::uint64_t term) {
  const auto image = storage::truncation_to({{index}, {term}});
  return {record_kind::truncation, bytes{std::span<const std::byte>{image}}};
}

/// An empty store, to which a test adds files with valid checksums.
struct forged_store {
  forged_store() { REQUIRE(open_store(disk).value().close()); }

  /// Returns the end of the records.
  storage::chain_end put(const std::string& name, const storage::file_header& header,
                         const std::vector<raw_record>& records) {
    const auto salt = storage::digest_of(header);
    storage::record_batch batch{salt, {storage::file_header::size_bytes, salt}};
    for (const auto& one : records)
      batch.add(one.kind, one.synced, one.payload.view());
    disk->put(name, storage::to_bytes(header));
    if (!batch.empty())
      disk->overwrite(name, batch.start().offset, batch.view());
    return batch.end();
  }

  storage::chain_end put_log(const std::vector<raw_record>& records) {
    return put(segment, storage::to_file_header(segment_head), records);
  }

  /// Opens the store, which must fail with `code` and `text` and leave all files unchanged.
  void check_refusal(const std::string& text, errc code = errc::storage_damaged) const {
    const auto before = files_on(*disk);
    const auto store = open_store(disk);
    REQUIRE_FALSE(store);
    CHECK(store.error().code == code);
    CHECK_MESSAGE(store.error().detail.find(text) != std::string::npos, store.error().detail);
    CHECK((files_on(*disk) == before));
  }

  disk_ptr disk = std::make_shared<faulty_disk>();
  storage::segment_header segment_head{.owner = store_owner, .sequence = 1, .restarts = true};
  std::string segment = storage::to_string(segment_head.name());
  /// Describes the image "abcd" at entry 2 of term 1.
  storage::file_header snapshot_head{.kind = storage::file_kind::snapshot,
                                     .owner = store_owner,
                                     .numbers = {2, 1, 0, 0, 4, digest_of(bytes{"abcd"}.view())}};
  std::string snapshot_file = storage::snapshot_name({{2}, {1}});
  raw_record image{record_kind::piece, bytes{"abcd"}};
};

} // namespace

TEST_CASE("a start refuses a record that cannot continue the log, and names its place") {
  const std::vector<std::pair<raw_record, std::string>> cases{
      {{record_kind::piece, bytes{"x"}}, "a record of kind 4 does not belong in a log"},
      {{record_kind::entry, bytes{"x"}}, "an entry has 1 bytes, but needs at least 32"},
      {entry_at(4, 2), "entry 4 of term 2 cannot follow entry 2 of term 2"},
      {entry_at(3, 1), "entry 3 of term 1 cannot follow entry 2 of term 2"},
      {entry_at(3, 2, 136), "the record's synced offset 136 is not the end of a record"},
      {{record_kind::truncation, bytes{"x"}}, "a truncation has 1 bytes instead of 16"},
      {truncation_to(2, 2), "a truncation to entry 2 of term 2 cannot follow entry 2 of term 2"},
      {truncation_to(1, 3), "a truncation to entry 1 of term 3 cannot follow entry 2 of term 2"},
      {truncation_to(1, 2), "a truncation to entry 1 names term 2, but the entry has another"},
      {truncation_to(0, 1), "a truncation to entry 0 names term 1, but the entry has another"},
  };
  for (const auto& [third, why] : cases) {
    forged_store store;
    store.put_log({entry_at(1, 1), entry_at(2, 2), third});
    store.check_refusal(store.segment + " at byte 304: " + why);
  }
}

TEST_CASE("a start refuses a segment that does not begin where the previous segment ends") {
  forged_store store;
  const storage::segment_header next{.owner = store_owner,
                                     .sequence = 2,
                                     .begins = {{2}, {1}},
                                     .previous = store.put_log({entry_at(1, 1)})};
  const auto name = storage::to_string(next.name());
  store.put(name, storage::to_file_header(next), {entry_at(3, 1)});
  store.check_refusal(name + " at byte 0: the segment does not begin where the previous");
}

TEST_CASE("a start refuses a log that differs from the log in the synced mark") {
  forged_store store;
  const auto synced = store.put_log({entry_at(1, 1)});
  faulty_directory in{store.disk};
  auto mark = storage::synced_mark::open(in, true, store_owner).value();
  REQUIRE(mark.record({.segment = 1, .end = synced}, store_owner));
  store.put_log({entry_at(1, 2)});
  store.check_refusal(store.segment + " at byte 216: the log differs from the one that had been");
}

TEST_CASE("a start refuses a segment with the header of another node or kind of file (B14)") {
  forged_store store;
  auto header = storage::to_file_header(store.segment_head);
  SUBCASE("another node") {
    header.owner.node = {8};
    store.put(store.segment, header, {});
    store.check_refusal(
        store.segment + ": belongs to node 8 (start 99), but the directory to node 7 (start 99)",
        errc::storage_foreign);
  }
  SUBCASE("another incarnation") {
    header.owner.start = 98;
    store.put(store.segment, header, {});
    store.check_refusal(store.segment + ": belongs to node 7 (start 98)", errc::storage_foreign);
  }
  SUBCASE("another kind of file") {
    store.put(store.segment, store.snapshot_head, {});
    store.check_refusal(store.segment + ": the header belongs to another kind of file");
  }
}

TEST_CASE("a start refuses a snapshot whose records do not match its header (D11)") {
  forged_store store;
  const std::vector<std::pair<std::vector<raw_record>, std::string>> cases{
      {{{record_kind::piece, bytes{"ab"}}}, "contains 2 of the 4 bytes of its image"},
      {{{record_kind::piece, bytes{"abce"}}}, "the image does not match its checksum"},
      {{store.image, store.image}, "contains an unexpected record"},
      {{entry_at(1, 1), store.image}, "contains an unexpected record"},
      {{{record_kind::members, bytes{"x"}}, store.image}, "configuration"},
  };
  for (const auto& [records, why] : cases) {
    store.put(store.snapshot_file, store.snapshot_head, records);
    store.check_refusal(store.snapshot_file + ": " + why);
  }
  store.put(store.snapshot_file, store.snapshot_head, {store.image});
  CHECK(open_store(store.disk).value().recover()->base->image.text() == "abcd");
}

TEST_CASE("a start refuses a snapshot that was renamed") {
  for (const auto at : {log_position{{3}, {1}}, log_position{{2}, {2}}}) {
    forged_store store;
    const auto name = storage::snapshot_name(at);
    store.put(name, store.snapshot_head, {store.image});
    store.check_refusal(name + ": the header and the file name differ in index or term");
  }
}

TEST_CASE("a start refuses a snapshot of the node's own log if the log does not reach it") {
  forged_store store;
  store.snapshot_head.numbers[6] = 1;
  store.put(store.snapshot_file, store.snapshot_head, {store.image});
  store.check_refusal("faulty: the log is missing; it had reached entry 2");
  store.put_log({entry_at(1, 1)});
  store.check_refusal("faulty: the log does not contain entry 2, at which its snapshot was taken");
  store.put_log({entry_at(1, 1), entry_at(2, 1)});
  CHECK(open_store(store.disk));
}

TEST_CASE("a start does not fall back to the log if the snapshot belongs to another node") {
  forged_store store;
  store.put_log({entry_at(1, 1), entry_at(2, 1)});
  store.snapshot_head.owner.node = {8};
  store.put(store.snapshot_file, store.snapshot_head, {store.image});
  store.check_refusal(store.snapshot_file + ": belongs to node 8", errc::storage_foreign);
}

TEST_CASE("a read error in the search for synced records is not taken for a torn write (D3)") {
  forged_store store;
  store.put_log({entry_at(1, 1), entry_at(2, 1, 216)});
  store.disk->flip_bit(store.segment, 8 * 170);
  for (std::uint64_t nth = 1; nth <= 4; ++nth) { // the header, the records, and two for the search
    store.disk->fail_call({.nth = nth, .call = disk_call::read, .name = store.segment});
    store.check_refusal("read from " + store.segment, errc::storage_failed);
  }
  store.check_refusal("a later record shows that this place had been synced");
}

namespace {

store_write snapshot_at(std::uint64_t index) {
  auto made = std::make_shared<snapshot>(snapshot{.at = {{index}, {1}}, .image = bytes{"abcd"}});
  made->digest = digest_of(made->image.view());
  return {.base = made};
}

/// Returns a closed store with a vote, the image "abcd" at entry 2, and entries up to 100.
disk_ptr disk_after_stop() {
  auto disk = std::make_shared<faulty_disk>();
  auto store = open_store(disk).value();
  REQUIRE(store.write({.vote = ballot{{1}, {7}}}));
  for (std::uint64_t first = 1; first < 100; first += 20) {
    REQUIRE(store.write(write_of_entries(first, first + 19)));
    REQUIRE(store.sync());
  }
  REQUIRE(store.write(snapshot_at(2)));
  REQUIRE(store.close());
  return disk;
}

/// Returns the same data with a lost mark, an unfinished file and a replaced snapshot.
disk_ptr disk_after_crash() {
  auto disk = disk_after_stop();
  faulty_directory in{disk};
  REQUIRE(storage::write_snapshot(in, *snapshot_at(1).base, store_owner, true));
  disk->erase("synced");
  disk->put("ballot-a.new", {});
  return disk;
}

void check_data(expected<durable_store> store) {
  REQUIRE_MESSAGE(store, store.error().detail);
  const auto found = store->recover().value();
  CHECK(found.vote == ballot{{1}, {7}});
  REQUIRE(found.base);
  CHECK(found.base->at.index == log_index{2});
  CHECK(found.base->loaded().value().image.text() == "abcd");
  CHECK(found.entries.size() == 98);
}

/// Passes `test` a copy of `disk` for each call that `work` makes. That call fails on the copy.
template <class Work, class Test> void fail_each_call(const disk_ptr& disk, Work work, Test test) {
  const auto counted = disk->clone();
  REQUIRE(work(counted));
  for (std::size_t kind = 0; kind < disk_call_count; ++kind) {
    const auto call = static_cast<disk_call>(kind);
    for (std::uint64_t nth = 1; nth <= counted->calls(call); ++nth) {
      CAPTURE(kind);
      CAPTURE(nth);
      const auto copy = disk->clone();
      copy->fail_call(nth, errc::storage_failed, call);
      test(copy);
    }
  }
}

void check_io_error(const failure& why) {
  CHECK(why.code == errc::storage_failed);
  CHECK_MESSAGE(why.detail.ends_with("input/output error (simulated)"), why.detail);
}

} // namespace

TEST_CASE("whichever call fails during a start, the next start finds all data (D4)") {
  auto layout = small_segments;
  disk_ptr disk;
  SUBCASE("after a clean stop") {
    disk = disk_after_stop();
  }
  SUBCASE("after a crash") {
    disk = disk_after_crash();
    layout.streams = true;
  }
  const auto start = [&](const disk_ptr& on) { return open_store(on, layout); };
  int started = 0;
  fail_each_call(disk, start, [&](const disk_ptr& failing) {
    if (auto store = start(failing)) {
      ++started;
      check_data(std::move(store));
    } else {
      check_io_error(store.error());
    }
    check_data(start(failing->after_crash(lose_unsynced())));
  });
  // The other copy replaces a ballot that cannot be opened or read (D9). A mark of unknown
  // size is allocated again.
  CHECK(started == 4 + 1);
}

TEST_CASE("whichever call fails while files are moved aside, another attempt keeps them all") {
  const auto disk = disk_after_stop();
  const auto move_aside = [](const disk_ptr& on) {
    faulty_directory in{on};
    return storage::mark_retired(in, storage::retirement::refused).and_then([&] {
      return storage::archive_files(in);
    });
  };
  const auto before = files_on(*disk);
  fail_each_call(disk, move_aside, [&](const disk_ptr& failing) {
    const auto done = move_aside(failing);
    REQUIRE_FALSE(done);
    check_io_error(done.error());
    REQUIRE(move_aside(failing));
    CHECK(open_store(failing).value().last() == log_position{});
    const auto aside = failing->has("aside-2") ? "aside-2/" : "aside-1/";
    auto after = files_on(*failing);
    CHECK(after.contains(aside + std::string{storage::refused_name}));
    for (const auto& file : before)
      CHECK((after[aside + file.first] == file.second));
  });
}

TEST_CASE("whichever call fails while a store writes and closes, the error is final (D4)") {
  const auto disk = disk_after_stop();
  store_write large;
  for (std::uint64_t index = 101; index <= 103; ++index)
    large.entries.push_back(entry_of(index, 1, std::string(300'000, 'x').c_str()));
  const auto work = [&](const disk_ptr& on) -> expected<void> {
    auto store = open_store(on, {.segment_bytes = 700'000, .seed = 2});
    if (!store)
      return std::unexpected<failure>{store.error()};
    const auto done = store->write(large).and_then([&] { return store->sync(); });
    if (done)
      return store->close();
    CHECK(store->sync_ballot().error() == done.error());
    CHECK(store->close().error() == done.error());
    return done;
  };
  const auto counted = disk->clone();
  REQUIRE(work(counted));
  for (std::uint64_t nth = 1; nth <= counted->calls(); ++nth) {
    CAPTURE(nth);
    const auto failing = disk->clone();
    failing->fail_call(nth, errc::storage_failed);
    const auto done = work(failing);
    REQUIRE_FALSE(done);
    check_io_error(done.error());
    CHECK(open_store(failing).value().last().index >= log_index{100});
  }
}

TEST_CASE("a start does not call a ballot damaged that the system refuses to read") {
  const auto disk = disk_after_stop();
  disk->erase(storage::ballot_names[0]);
  disk->fail_call(1, errc::storage_failed, disk_call::read);
  const auto refused = open_store(disk);
  REQUIRE_FALSE(refused);
  check_io_error(refused.error());
  CHECK(open_store(disk).value().last().index == log_index{100});
}

TEST_CASE("a store stops if it cannot begin a segment for a truncation (D4)") {
  const auto disk = disk_after_stop();
  auto store = open_store(disk).value();
  const std::string fills_segment(5'000, 'x');
  REQUIRE(store.write({.entries = {entry_of(101, 1, fills_segment.c_str())}}));
  REQUIRE(store.sync());
  disk->fail_call(1, errc::storage_failed, disk_call::create);
  const auto done = store.write({.keep = log_index{50}});
  REQUIRE_FALSE(done);
  check_io_error(done.error());
  CHECK(store.sync().error() == done.error());
  CHECK(open_store(disk->clone()).value().last().index == log_index{101});
}

TEST_CASE("a start reports a failure to begin the log after an installed snapshot") {
  forged_store store;
  store.put(store.snapshot_file, store.snapshot_head, {store.image});
  const auto start = [](const disk_ptr& on) { return open_store(on); };
  fail_each_call(store.disk, start, [&](const disk_ptr& failing) {
    if (const auto first = start(failing); !first)
      check_io_error(first.error());
    CHECK(start(failing->after_crash(lose_unsynced())).value().last() == log_position{{2}, {1}});
  });
}

} // namespace store_recovery_test
