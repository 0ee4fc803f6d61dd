// SPDX-License-Identifier: BSL-1.0
#include <understudy/storage/entry_record.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace entry_record_test {

using namespace understudy;

namespace {

/// Returns why a record with the content tag `tag` and `more` bytes of content is undecodable.
std::string refusal_of(std::uint64_t tag, std::size_t more) {
  std::vector<std::byte> image(32 + more);
  storage::put(image.data() + 24, tag);
  const auto read = storage::entry_from(bytes{std::span<const std::byte>{image}});
  REQUIRE_FALSE(read);
  CHECK(read.error().code == errc::undecodable);
  return read.error().detail;
}

bytes record_of(payload what) {
  const entry e{{1}, {2}, {}, share(std::move(what))};
  const storage::entry_record record{e};
  std::vector<std::byte> image(record.size_bytes());
  record.write(image.data());
  return bytes{std::span<const std::byte>{image}};
}

} // namespace

TEST_CASE("a stored entry of an unknown kind is undecodable") {
  CHECK(refusal_of(0, 0) == "an entry has the unknown kind 0");
  CHECK(refusal_of(255, 0) == "an entry has the unknown kind 255");
  CHECK(refusal_of(257, 0) == "an entry has the unknown kind 257"); // the low byte is a no_op
}

TEST_CASE("a stored entry whose content has the wrong size is undecodable") {
  CHECK(refusal_of(1, 1) == "entry: extra bytes at the end: 1");
  CHECK(refusal_of(2, 23) == "command: has 55 bytes, but needs at least 56");
  CHECK(refusal_of(3, 0).starts_with("entry: missing"));
  CHECK(refusal_of(5, 0).starts_with("entry: missing"));
  CHECK(refusal_of(5, 100).starts_with("entry: extra"));
}

TEST_CASE("a purge, a comparison and a restart of the sums keep the bytes of release 0.11.0") {
  const std::vector<std::pair<payload, settle>> all{
      {detail::purge_history{{7}}, {{UINT64_MAX}, {7}}},
      {detail::compare_states{}, {{UINT64_MAX - 1}}},
      {detail::restart_sums{}, {{UINT64_MAX - 2}}}};
  for (const auto& [named, stored] : all) {
    CHECK(record_of(named) == record_of(stored));
    CHECK(*storage::entry_from(record_of(stored)).value().what == named);
    CHECK(refusal_of(named.index() + 1, 0).contains("unknown entry kind"));
  }
}

} // namespace entry_record_test
