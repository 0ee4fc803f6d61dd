// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/versions/protocol_fields.hpp>
#include <understudy/detail/base/wire/reason.hpp>
#include <understudy/detail/base/wire/request.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <string>
#include <vector>

/// Only types in this namespace count as the library's.
namespace understudy::protocol_fields_test {

/// The type in a release that knows the fields up to `Protocol`.
template <std::uint32_t Protocol> struct item {
  int id = 0;
  std::string note = {};
  std::uint64_t size = 0;

  friend bool operator==(const item&, const item&) = default;
  template <class Archive> void serialize(Archive& archive) {
    archive(id);
    if constexpr (Protocol >= 13)
      detail::added_in_protocol<13>(archive, note);
    if constexpr (Protocol >= 14)
      detail::added_in_protocol<14>(archive, size);
  }
};

template <std::uint32_t Protocol> struct batch {
  std::vector<item<Protocol>> items = {};
  int added = 0; ///< as in a value of the application

  friend bool operator==(const batch&, const batch&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(items, added_in<2>(added)); }
};

TEST_CASE("a request or a reply without a value in a new field keeps its bytes") {
  const batch<12> old{{{1}, {2}}};
  const batch<14> now{{{1}, {2}}};
  CHECK(wire::encode_request(3, now, 2) == wire::encode_request(3, old, 2));
  CHECK(wire::encode_layered(now) == wire::encode_layered(old));
}

TEST_CASE("a request has the oldest protocol version that holds its values") {
  for (const auto& [what, protocol] :
       {std::pair{batch<14>{{{1}, {2, "note"}}}, 13U}, {batch<14>{{{1, "", 7}}, 5}, 14U}}) {
    const auto encoded = wire::encode_request(3, what, 2);
    const auto parts = wire::split_request(encoded.view()).value();
    CHECK(parts.tag == 3);
    CHECK(parts.protocol == protocol);
    CHECK(parts.version == (what.added == 0 ? 1 : 2));
    CHECK(wire::join_request(parts) == encoded);
    batch<14> read;
    REQUIRE(wire::decode_in(parts.version, parts.body, "request", read, nullptr, parts.protocol));
    CHECK((read == what));
  }
}

TEST_CASE("a request whose mark is cut off has no parts") {
  const auto encoded = wire::encode_request(3, batch<13>{{{1, "note"}}}, 2);
  for (std::size_t size = 0; size < 7; ++size)
    CHECK_FALSE(wire::split_request(encoded.view().first(size)));
}

TEST_CASE("a reader takes the fields of a reply that it knows, and skips the others") {
  const batch<14> whole{{{1, "note", 7}, {2}, {3, "more"}}, 5};
  const auto encoded = wire::encode_layered(whole);
  CHECK((wire::decode_layered<batch<14>>(encoded.view(), "reply").value() == whole));
  CHECK((wire::decode_layered<batch<13>>(encoded.view(), "reply").value()
         == batch<13>{{{1, "note"}, {2}, {3, "more"}}, 5}));
  CHECK((wire::decode_layered<batch<12>>(encoded.view(), "reply").value()
         == batch<12>{{{1}, {2}, {3}}, 5}));
}

TEST_CASE("a scope selects the fields only while it exists") {
  const item<13> what{1, "note"};
  wire::output_archive to;
  {
    const detail::protocol_scope fields{to, 13};
    to(what);
  }
  to(what);
  CHECK(to.take() == wire::encode(1, std::string{"note"}, 1));
}

TEST_CASE("a reason keeps all fields of its failure, and has equal texts only once") {
  const failure why{errc::rejected, "whole", {}, "code", "shown", detail::cause::needs_kinds, 3};
  const auto read = wire::decode_reason(errc::rejected, wire::encode_reason(why));
  CHECK(read == why);
  CHECK(read.public_text == "shown");
  CHECK((read.cause == why.cause && read.version == 3));
  const std::string text(100, 'x');
  const auto encoded = wire::encode_reason(public_failure(errc::rejected, text));
  CHECK(encoded.size() < 2 * text.size());
  CHECK(wire::decode_reason(errc::rejected, encoded).detail == text);
  CHECK(wire::decode_reason(errc::rejected, {}) == failure{errc::rejected});
}

} // namespace understudy::protocol_fields_test
