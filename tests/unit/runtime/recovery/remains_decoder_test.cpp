// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/digest.hpp>
#include <understudy/detail/cluster/storage/store_in.hpp>
#include <understudy/detail/runtime/recovery/backup.hpp>
#include <understudy/detail/runtime/recovery/entry_reader.hpp>
#include <understudy/detail/runtime/recovery/remains_encoder.hpp>
#include <understudy/storage/remains_image.hpp>
#include <understudy/wire/codec.hpp>

#include <doctest/doctest.h>

#include "support/same_content.hpp"
#include "support/scratch.hpp"
#include "unit/engine/raft_core/support/entries.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <ios>
#include <iterator>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace remains_decoder_test {

using namespace understudy;
using support::entry_of;
using support::made_of;

namespace {

constexpr auto piece_bytes = detail::remains_piece_bytes;

/// Returns remains whose second entry is a configuration, and whose other entries are commands.
remains remains_with(std::size_t image_bytes, std::uint64_t entries, std::size_t command_bytes) {
  std::string text(image_bytes, 'i');
  for (std::size_t i = 0; i < image_bytes; i += 1'000)
    text[i] = static_cast<char>('a' + i / 1'000 % 23);
  const bytes image{text};
  const auto members = std::make_shared<configuration>(made_of({2}, {2}));
  members->protocol_version = members->members[0].protocol_version = 1; // as in the pinned file
  remains all{.node = {2}, .runs = true, .committed = {8}};
  all.taken += std::chrono::seconds{1'800'000'000};
  all.kept.vote = {{4}, {2}};
  all.kept.base = std::make_shared<snapshot>(
      snapshot{{{7}, {2}}, {interval{5}}, {{1}, members}, image, digest_of(image.view())});
  for (std::uint64_t i = 8; i < 8 + entries; ++i)
    all.kept.entries.push_back(i == 9 ? entry_of(i, 3, made_of({2, 3}, {2}))
                                      : entry_of(i, 3, std::string(command_bytes, 'c').c_str()));
  return all;
}

remains small() {
  return remains_with(3, 1, 1);
}

remains large() {
  return remains_with(3 * piece_bytes, 30, 100'000);
}

std::string file_of(const remains& what) {
  return std::string{encode_remains(what).text()};
}

/// Returns the file in version 1, which has no date and one checksum. tests/system/releases/ has
/// real ones.
std::string first_version_of(const remains& what) {
  const auto file = file_of(what);
  const auto pieces = file.substr(16, file.size() - 16 - 8);
  std::string content;
  for (std::size_t at = 0; at < pieces.size(); at += piece_bytes + 8)
    content += pieces.substr(at, std::min(piece_bytes, pieces.size() - at - 8));
  content.erase(0, 8);
  const auto checksum = wire::encode(digest_of(std::as_bytes(std::span{content})));
  return std::string{detail::remains_magic}.append(checksum.text()) + content;
}

expected<remains> decoded(const std::string& file) {
  return decode_remains(std::as_bytes(std::span{file}));
}

/// Returns why `file` is refused.
std::string fault_of(const std::string& file) {
  const auto read = decoded(file);
  REQUIRE_FALSE(read);
  CHECK(read.error().code == errc::undecodable);
  return read.error().detail;
}

bool says(const std::string& text, const char* part) {
  return text.find(part) != std::string::npos;
}

void check_same(const remains& found, const remains& whole) {
  CHECK(found.last() == whole.last());
  CHECK(found.members().index == whole.members().index);
  CHECK(entry_reader{found}.count() == whole.kept.entries.size());
  CHECK(first_version_of(found) == first_version_of(whole)); // without their dates
  const auto loaded = found.loaded().value();
  CHECK(loaded.kept.base->image == whole.kept.base->image);
  CHECK(std::ranges::equal(loaded.kept.entries, whole.kept.entries,
                           [](auto& a, auto& b) { return test_support::same_content(a, b); }));
}

std::string from_hex(const std::string& hex) {
  std::string all;
  for (std::size_t i = 0; i < hex.size(); i += 2)
    all += static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16));
  return all;
}

} // namespace

TEST_CASE("version 2 of the file never changes") {
  const auto pinned = from_hex(
      "756e64657273747564792072656d203200d2496b000000000200000000000000010800000000000000040000"
      "0000000000020000000000000001070000000000000002000000000000000500000000000000010000000000"
      "00004d0000000000000005000000030000001027000000000000a0860100c027090000000000000400000000"
      "1000000010000001020000000000000000000000000000000000010000000000000000000001000000010000"
      "000102000000000000000000000000000000000003616969bc492ddb99b1d853013908000000000000000300"
      "0000000000000000000000000000020000000000000000000000000000000000000000000000000000000000"
      "0000630e3d6f626548f4ce74686520656e640a");
  CHECK(file_of(small()) == pinned);
  const auto read = decoded(pinned).value();
  CHECK(read.taken == small().taken);
  check_same(read, small());
}

TEST_CASE("each prefix and each changed byte of a small file is refused") {
  const auto whole = file_of(small());
  for (std::size_t i = 0; i < whole.size(); ++i) {
    CHECK(says(fault_of(whole.substr(0, i)), i < 16 ? "not a remains file" : "incomplete"));
    auto changed = whole;
    changed[i] = static_cast<char>(changed[i] ^ 1 << i % 8);
    fault_of(changed);
  }
  fault_of(whole + whole);
  CHECK(says(fault_of("understudy rem 3" + whole.substr(16)), "unknown version"));
}

TEST_CASE("version 1 of the file is read, and refused after any change") {
  const auto whole = first_version_of(small());
  check_same(decoded(whole).value(), small());
  for (std::size_t i = 0; i < whole.size(); ++i) {
    fault_of(whole.substr(0, i));
    auto changed = whole;
    changed[i] = static_cast<char>(changed[i] ^ 1 << i % 8);
    fault_of(changed);
  }
}

TEST_CASE("a content may end anywhere in a piece") {
  const auto others = file_of(remains_with(100'000, 0, 0)).size() - 100'000 - 32;
  for (const auto content : {piece_bytes - 1, piece_bytes, piece_bytes + 1}) {
    const auto all = remains_with(content - others, 0, 0);
    const auto file = file_of(all);
    CHECK(file.size() == content + (content < piece_bytes ? 32 : 40));
    check_same(decoded(file).value(), all);
  }
}

TEST_CASE("a damaged, missing or foreign piece is named") {
  const auto whole = file_of(large());
  const auto second = 16 + piece_bytes + 8;
  auto other = large();
  other.taken += std::chrono::seconds{1};
  auto changed = whole;
  ++changed[second + 5];
  for (const auto& file :
       {changed, whole.substr(0, second) + whole.substr(second + piece_bytes + 8),
        whole.substr(0, second) + file_of(other).substr(second)})
    CHECK(says(fault_of(file), "the piece at byte 262168 does not match"));
  fault_of(whole.substr(0, second) + "the end\n");
}

TEST_CASE("files of both versions keep their data out of memory, and notice later changes") {
  const test_support::scratch disk;
  const auto path = disk.path("backup");
  std::ofstream{path, std::ios::binary} << first_version_of(large());
  SUBCASE("version 1") {}
  SUBCASE("version 2") {
    REQUIRE(save_remains(open_remains(path).value(), path, if_exists::replace));
  }
  load_progress seen;
  const auto found = open_remains(path, [&](const load_progress& now) { seen = now; }).value();
  CHECK(seen.read_bytes > 3'000'000);
  CHECK(found.kept.base->image.empty());
  CHECK(found.kept.entries.size() == 2); // the configuration and the last entry
  CHECK(found.stored.size() == 3);
  check_same(found, large());

  std::fstream{path, std::ios::in | std::ios::out}.seekp(2'000'000) << "other";
  CHECK(says(found.loaded().error().detail, "damaged"));
  CHECK(encode_remains(found).empty());
  CHECK_FALSE(save_remains(found, disk.path("copy")));
  CHECK(std::distance(std::filesystem::directory_iterator{disk.path()}, {}) == 1);
}

TEST_CASE("a sender that cannot read its data passes the reason on") {
  auto broken = small();
  broken.stored.push_back({{8}, {8}, 1, []() -> expected<std::vector<entry>> {
                             return fail(errc::storage_damaged, "segment-1 has changed");
                           }});
  remains_encoder parts{broken};
  std::string sent{parts.next()->text()};
  sent += remains_encoder::failure_mark(parts.next().error()).text();
  CHECK(parts.next()->empty());
  CHECK(fault_of(sent).ends_with("its sender failed: segment-1 has changed"));
}

TEST_CASE("the data of a stopped node stays in its files, also for a backup") {
  const test_support::scratch disk;
  auto all = large();
  all.runs = false;
  all.committed = {7};
  auto store = storage::directory_opener(disk.path(), {.streams = true})(
                   {.newcomer = {.id = {2}, .start = 6}, .seed = 3})
                   .value();
  REQUIRE(store.write({.base = all.kept.base, .entries = all.kept.entries, .vote = all.kept.vote}));
  REQUIRE(store.close());
  CHECK_FALSE(remains_in(disk.path())->kept.base->file);
  CHECK(remains_in(disk.path())->kept.entries.size() == 30);
  const auto found = open_remains(disk.path()).value();
  CHECK(found.kept.entries.size() < 15);
  check_same(found, all);
  const auto backup = backup_of(found, {8}).value();
  CHECK(backup.last().index == found.stored.back().last);
  CHECK(decoded(file_of(backup))->last() == backup.last());
}

} // namespace remains_decoder_test
