// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/request_forwarder/peer_batches.hpp>

#include <doctest/doctest.h>

namespace peer_batches_test {

using namespace understudy;

namespace {

constexpr member_id a{1}, b{2};

} // namespace

TEST_CASE("the items for one peer leave as one message with their common fields") {
  outbox out;
  peer_batches<requests> batches{call_inputs{}, requests{.forwarded = true, .batch = {}}};
  for (std::uint64_t i = 1; i <= 3; ++i) {
    batches.add(a, request{.id = {i}}, 1, out);
    batches.add(b, request{.id = {i + 10}}, 1, out);
  }
  CHECK(out.letters.empty());
  batches.flush(out);
  REQUIRE(out.letters.size() == 2);
  CHECK(out.letters[0].to == a);
  CHECK(out.letters[1].to == b);
  const auto& first = out.letters[0].what.get<requests>();
  CHECK(first.forwarded);
  REQUIRE(first.batch.size() == 3);
  CHECK(first.batch[2].id == ticket{3});
  out.clear();
  batches.flush(out);
  CHECK(out.empty());
}

TEST_CASE("a message has a limit in requests and in bytes") {
  outbox out;
  peer_batches<answers> batches{call_inputs{{.batch_max = 3, .batch_bytes_max = 100}, {}}};
  SUBCASE("requests") {
    for (std::uint64_t i = 1; i <= 7; ++i)
      batches.add(a, answer{.id = {i}}, 1, out);
    CHECK(out.letters.size() == 2);
    batches.flush(out);
    CHECK(out.letters.size() == 3);
  }
  SUBCASE("bytes") {
    batches.add(a, answer{.id = {1}}, 60, out);
    batches.add(a, answer{.id = {2}}, 60, out);
    CHECK(out.letters.size() == 1);
    batches.add(a, answer{.id = {3}}, 1'000, out);
    batches.flush(out);
    CHECK(out.letters.size() == 3);
  }
  for (const auto& l : out.letters)
    CHECK(l.what.get<answers>().batch.size() <= 3);
}

} // namespace peer_batches_test
