// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/versions/protocol_fields.hpp>
#include <understudy/detail/base/wire/entry_content.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <variant>

namespace entry_content_test {

using namespace understudy;
using understudy::detail::encode_content;
using understudy::detail::encoded_content;
using understudy::detail::marked_kind;

namespace {

struct grown {
  std::uint8_t first = 0;
  std::uint8_t added = 0;

  friend bool operator==(grown, grown) = default;

  template <class Archive> void serialize(Archive& archive) {
    archive(first);
    understudy::detail::added_in_protocol<13>(archive, added);
  }
};

using content = std::variant<no_op, grown>;

/// Reads as a message of the newest version does, whose version must not affect an entry.
expected<content> decoded(const encoded_content& encoded) {
  content read;
  const auto done = wire::read_all(encoded.body.view(), "entry", [&](wire::input_archive& from) {
    from.select_protocol(protocol_newest);
    read = understudy::detail::read_content<content>(from, encoded.kind);
    CHECK(from.select_protocol(0) == protocol_newest);
  });
  return done.transform([&] { return read; });
}

} // namespace

TEST_CASE("an entry without a value in an added field keeps its bytes") {
  const auto encoded = encode_content(content{grown{7}});
  CHECK(encoded.kind == 1);
  CHECK(encoded.body == bytes{"\x07"});
  CHECK(decoded(encoded) == content{grown{7}});
}

TEST_CASE("an entry with a value in an added field begins with the version of that field") {
  const auto encoded = encode_content(content{grown{7, 8}});
  CHECK(encoded.kind == marked_kind + 1);
  CHECK(encoded.body == wire::encode(std::uint32_t{13}, std::uint8_t{7}, std::uint8_t{8}));
  CHECK(decoded(encoded) == content{grown{7, 8}});
}

TEST_CASE("an entry of a later protocol version is refused") {
  CHECK_FALSE(decoded({marked_kind + 1, wire::encode(protocol_newest + 1, std::uint16_t{7})}));
}

} // namespace entry_content_test
