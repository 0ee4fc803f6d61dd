// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/digest.hpp>
#include <understudy/detail/cluster/storage/snapshot_writer.hpp>
#include <understudy/detail/engine/raft_core/snapshot_intake.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace snapshot_intake_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

constexpr auto patience = 600ms;
const auto start = instant{} + 1h;

snapshot image_of(std::uint64_t index, const std::string& text) {
  snapshot s{.at = {{index}, {2}}};
  s.image = bytes{text};
  s.digest = digest_of(s.image.view());
  return s;
}

/// An intake whose snapshot writer replies immediately.
struct receiver {
  std::shared_ptr<const snapshot> take(const snapshot_chunk& chunk, instant now) {
    outbox passed;
    outbox stored;
    it.take(chunk, now, passed);
    for (auto& one : passed.notices)
      writer.on(*one.as<store_chunk>(), now, stored);
    std::shared_ptr<const snapshot> whole;
    for (auto& one : stored.notices)
      whole = it.on(*one.as<chunk_stored>(), now, told);
    return whole;
  }
  [[nodiscard]] std::uint64_t received() const { return it.received(); }
  [[nodiscard]] snapshot_key key() const { return it.key(); }

  snapshot_intake it{patience};
  snapshot_writer writer{{}, {}, 10};
  outbox told;
};

} // namespace

TEST_CASE("chunks in order make a snapshot") {
  receiver intake;
  const auto sent = image_of(9, "0123456789");
  CHECK_FALSE(intake.take(chunk_of(sent, 0, 4), start));
  CHECK(intake.received() == 4);
  CHECK(intake.key() == sent.key());
  CHECK_FALSE(intake.take(chunk_of(sent, 4, 4), start));
  const auto whole = intake.take(chunk_of(sent, 8, 4), start);
  REQUIRE(whole);
  CHECK(whole->image.text() == "0123456789");
  CHECK(whole->at == sent.at);
  CHECK(intake.received() == 0);
}

TEST_CASE("an early chunk waits for the chunks before it, and a duplicate changes nothing") {
  receiver intake;
  const auto sent = image_of(9, "0123456789");
  intake.take(chunk_of(sent, 0, 4), start);
  intake.take(chunk_of(sent, 0, 4), start);
  intake.take(chunk_of(sent, 8, 2), start);
  CHECK(intake.received() == 4);
  const auto whole = intake.take(chunk_of(sent, 2, 7), start);
  REQUIRE(whole);
  CHECK(whole->image == sent.image);
}

TEST_CASE("a transfer resumes by key, at another source with other chunk sizes") {
  receiver intake;
  const auto here = image_of(9, "0123456789");
  const auto there = image_of(9, "0123456789");
  intake.take(chunk_of(here, 0, 3), start);
  CHECK(there.key() == intake.key());
  CHECK(intake.take(chunk_of(there, intake.received(), 7), start));
}

TEST_CASE("an empty state is a snapshot too") {
  receiver intake;
  CHECK(intake.take(chunk_of(image_of(9, ""), 0, 4), start));
}

TEST_CASE("a newer snapshot displaces a half-received older one, not the reverse (N4)") {
  receiver intake;
  const auto older = image_of(9, "0123456789");
  const auto newer = image_of(12, "abcdefghij");
  intake.take(chunk_of(older, 0, 4), start);
  intake.take(chunk_of(newer, 0, 4), start);
  CHECK(intake.key() == newer.key());
  intake.take(chunk_of(older, 4, 4), start);
  intake.take(chunk_of(older, 0, 4), start);
  CHECK(intake.key() == newer.key());
  CHECK(intake.received() == 4);
  intake.take(chunk_of(newer, 4, 4), start);
  const auto whole = intake.take(chunk_of(newer, 8, 4), start);
  REQUIRE(whole);
  CHECK(whole->image.text() == "abcdefghij");
}

TEST_CASE("two snapshots of one index do not displace each other for ever (N4)") {
  receiver intake;
  const auto one = image_of(9, "0123456789");
  const auto other = image_of(9, "abcdefghij");
  intake.take(chunk_of(one, 0, 4), start);
  intake.take(chunk_of(other, 0, 4), start + 1ms);
  CHECK(intake.key() == one.key());
}

TEST_CASE("a half-received snapshot whose sender is gone gives way to an older one (N4)") {
  receiver intake;
  const auto newer = image_of(12, "abcdefghij");
  const auto older = image_of(9, "0123456789");
  intake.take(chunk_of(newer, 0, 4), start);
  intake.take(chunk_of(newer, 0, 4), start + 300ms); // a duplicated chunk is not progress
  intake.take(chunk_of(older, 0, 10), start + 599ms);
  CHECK(intake.key() == newer.key());
  CHECK(intake.take(chunk_of(older, 0, 10), start + 600ms));
}

TEST_CASE("a damaged snapshot is not used, and can be sent again (D11)") {
  receiver intake;
  auto sent = image_of(9, "0123456789");
  auto bad = sent;
  bad.image = bytes{"0123x56789"};
  CHECK_FALSE(intake.take(chunk_of(bad, 0, 10), start));
  CHECK(intake.received() == 0);
  CHECK(intake.take(chunk_of(sent, 0, 10), start + 250ms));
}

TEST_CASE("a snapshot beyond the limit is an obstacle, and the node waits before it tries again") {
  receiver intake;
  const auto large = image_of(9, "0123456789a");
  auto now = start;
  for (const interval pause : {250ms, 500ms, 1'000ms, 2'000ms, 4'000ms, 4'000ms}) {
    CHECK_FALSE(intake.take(chunk_of(large, 0, 4), now));
    now += pause;
    CHECK(intake.it.pauses(now - 1ms));
    CHECK_FALSE(intake.it.pauses(now));
  }
  CHECK(intake.it.progress().obstacle.detail.find("11 bytes") != std::string::npos);
  CHECK(intake.it.progress().obstacle.detail.find("snapshot_bytes_max is 10") != std::string::npos);
  REQUIRE(intake.told.notices.size() == 1);
  CHECK(intake.told.notices[0].get<node_event>().what == node_event::kind::snapshot_warning);
  intake.it.committed({9}, intake.told);
  CHECK(intake.it.progress().obstacle.code == errc::none);
}

TEST_CASE("a sender that ignores the replies cannot queue more than a limit at the writer") {
  snapshot_intake intake{patience};
  const auto sent = image_of(9, std::string(200, 'x'));
  outbox out;
  for (std::uint64_t offset = 0; offset < 200; ++offset)
    intake.take(chunk_of(sent, offset, 1), start, out);
  CHECK(out.notices.size() == snapshot_intake::chunks_max);
  CHECK(intake.accepted() == 8); // immediately, and no further until the writer has caught up
}

TEST_CASE("chunks that lie about their size are refused (I15)") {
  receiver intake;
  auto lie = chunk_of(image_of(9, "01234567"), 0, 8);
  lie.size = 4;
  CHECK_FALSE(intake.take(lie, start));
  lie.offset = UINT64_MAX - 2;
  lie.size = 8;
  CHECK_FALSE(intake.take(lie, start));
  CHECK(intake.received() == 0);
}

} // namespace snapshot_intake_test
