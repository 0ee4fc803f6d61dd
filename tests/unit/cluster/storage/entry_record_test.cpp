// SPDX-License-Identifier: BSL-1.0
#include <understudy/storage/entry_record.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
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

} // namespace

TEST_CASE("a stored entry of an unknown kind is undecodable") {
  CHECK(refusal_of(0, 0) == "an entry has the unknown kind 0");
  CHECK(refusal_of(255, 0) == "an entry has the unknown kind 255");
  CHECK(refusal_of(257, 0) == "an entry has the unknown kind 257"); // the low byte is a no_op
}

TEST_CASE("a stored entry whose content has the wrong size is undecodable") {
  CHECK(refusal_of(1, 1) == "no_op: must be empty, but has 1 bytes");
  CHECK(refusal_of(2, 23) == "command: has 55 bytes, but needs at least 56");
  CHECK(refusal_of(3, 0).starts_with("configuration"));
  CHECK(refusal_of(5, 0).starts_with("close_session"));
  CHECK(refusal_of(5, 100).starts_with("close_session"));
}

} // namespace entry_record_test
