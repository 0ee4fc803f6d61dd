// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/protocol/hello.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <string>

namespace hello_test {

using namespace understudy;
using namespace understudy::protocol;

namespace {

security::nonce some_nonce() {
  security::nonce made{};
  for (std::size_t i = 0; i < made.size(); ++i)
    made[i] = static_cast<std::byte>(0xa0 + i);
  return made;
}

const hello some_node{.protocol_min = 1,
                      .protocol_max = 1,
                      .machine_version = 7,
                      .role = peer_role::node,
                      .id = {5},
                      .start = 6,
                      .cluster = {77},
                      .nonce = some_nonce(),
                      .keyed = true,
                      .name = "n5"};

hello from(member_id id) {
  auto h = some_node;
  h.id = id;
  return h;
}

errc refusal(const hello& own, const hello& theirs) {
  const auto agreed = agree(own, theirs);
  return agreed ? errc::none : agreed.error().code;
}

} // namespace

TEST_CASE("a hello survives a round trip, and is small") {
  const auto there = protocol::encode(some_node);
  CHECK(*decode_hello(there) == some_node);
  auto longest = some_node;
  longest.name = std::string(255, 'n');
  CHECK(protocol::encode(longest).body.size() <= hello_bytes_max);
}

TEST_CASE("a hello is written as it was from the first release on") {
  const auto written = protocol::encode(some_node);
  std::string hex;
  for (const auto b : written.body.view()) {
    hex += "0123456789abcdef"[std::to_integer<unsigned>(b) >> 4];
    hex += "0123456789abcdef"[std::to_integer<unsigned>(b) & 15];
  }
  CHECK(
      hex
      == "01000000010000000700000000050000000000000006000000000000004d00000000000000a0a1a2a3a4a5a6"
         "a7a8a9aaabacadaeaf01026e35");
}

TEST_CASE("both ends use the newest version that they have in common") {
  auto old = from({1});
  auto young = from({2});
  old.protocol_min = 1;
  old.protocol_max = 3;
  young.protocol_min = 2;
  young.protocol_max = 4;
  CHECK(*agree(old, young) == 3);
  CHECK(*agree(young, old) == 3);
  young.protocol_min = 4;
  CHECK(refusal(old, young) == errc::version_unsupported);
}

TEST_CASE("a refusal names the versions of both peers, and the process to update") {
  const hello own{.id = {1}};
  const hello old{.protocol_min = 1, .protocol_max = 11, .id = {2}};
  const hello future{.protocol_min = 14, .protocol_max = 15, .id = {3}};
  CHECK(agree(own, old).error().detail
        == "the peer supports protocol versions 1 to 11, but this process 12 to 13: first update "
           "the peer to understudy 0.11.0");
  CHECK(agree(own, future).error().detail
        == "the peer supports protocol versions 14 to 15, but this process 12 to 13: update this "
           "process, and skip no release of understudy");
}

TEST_CASE("B14: a hello of another cluster passes, because the services are compared first") {
  auto one = from({1});
  auto other = from({2});
  other.cluster = {78};
  CHECK(refusal(one, other) == errc::none);
  CHECK(check_cluster(one.cluster, other.cluster).error().detail
        == "the peer belongs to cluster 78, but this node to cluster 77");
  CHECK(check_cluster(one.cluster, {}));
}

TEST_CASE("T6: a peer that claims this node's id is refused") {
  CHECK(refusal(from({1}), from({1})) == errc::duplicate_id);
}

TEST_CASE("an invalid hello is refused with the reason") {
  CHECK(decode_hello({frame_kind::ping, {}}).error().detail == "the first frame is not a hello");
  CHECK(decode_hello({frame_kind::hello, bytes{"GET / HTTP/1.1"}}).error().code
        == errc::undecodable);
  auto nobody = some_node;
  nobody.id = {};
  CHECK_FALSE(decode_hello(protocol::encode(nobody)));
  auto odd = some_node;
  odd.role = static_cast<peer_role>(3);
  CHECK_FALSE(decode_hello(protocol::encode(odd)));
  auto backwards = some_node;
  backwards.protocol_min = 5;
  CHECK_FALSE(decode_hello(protocol::encode(backwards)));
}

} // namespace hello_test
