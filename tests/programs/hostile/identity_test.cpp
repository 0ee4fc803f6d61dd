// SPDX-License-Identifier: BSL-1.0

// Many peers use false identities, or send messages that their role forbids. The node must keep
// serving meanwhile.

#include <understudy/core/messages.hpp>
#include <understudy/detail/base/security/tls_session.hpp>

#include <doctest/doctest.h>

#include "programs/hostile/support/hellos.hpp"
#include "programs/hostile/support/tls_files.hpp"
#include "programs/hostile/support/victim.hpp"
#include "unit/cluster/protocol/support/samples.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace hostile_identity_test {

using namespace hostile;
using namespace understudy;

namespace {

constexpr std::uint64_t huge = std::uint64_t{1} << 63;

/// Performs the handshake, and sends `then` as early as possible. Returns the peer's reply. The
/// peer must close the connection.
[[nodiscard]] std::string over_tls(std::uint16_t port, const security::tls_context& own,
                                   const std::vector<frame>& then) {
  stranger line{port};
  auto session = security::tls_session::begin(own, security::side::opener);
  REQUIRE(session);
  std::vector<std::byte> plain;
  for (bool said = false;;) {
    if (session->is_established() && !std::exchange(said, true))
      REQUIRE(session->send(on_the_wire(then)));
    line.say(std::span<const std::byte>{session->take_output()});
    const auto came = line.hear();
    if (came.empty() || !session->received(came, plain))
      break;
  }
  CHECK(line.ends());
  return {reinterpret_cast<const char*>(plain.data()), plain.size()};
}

} // namespace

TEST_CASE("T5: Raft messages from a peer that is not a node change nothing") {
  victim node;
  const auto term = node.status()["term"];
  const std::vector<peer_message> lies{
      request_vote{.term = {huge}, .last = {{huge}, {huge}}, .by_transfer = true},
      append_entries{.term = {huge}, .commit = {huge}}, timeout_now{.term = {huge}},
      install_snapshot{.term = {huge}, .chunk = protocol_samples::some_chunk()},
      seat_request{.last = {{huge}, {huge}}}};
  std::uint64_t id = 100;
  for (const auto& what : lies) {
    const auto said = protocol::encode(what);
    for (const auto role : {peer_role::client, peer_role::operator_}) {
      guest one{node.port(), hello_of(role, ++id), {said}};
      CHECK(has(one.last_word(), "the peer's role does not allow"));
      CHECK(one.line().ends());
    }
    stranger unheard{node.port()}; // sends no hello
    unheard.say(on_the_wire({said}));
    CHECK(has(unheard.hear_all(), "the first frame is not a hello"));
    CHECK(unheard.is_over());
  }
  CHECK(node.status()["term"] == term);
  CHECK(node.process().says("event=connection_trouble"));
  node.must_end_well();
}

TEST_CASE("T6: an impostor with a member's id or the node's own id does not disturb the members") {
  victim first;
  victim second{{}, &first, "b"};
  const auto term = first.status()["term"];
  // The log has only some of the refusals, so the reasons come from the replies.
  const auto claims
      = [&](std::uint64_t id, const std::string& name, peer_role role, const std::string& why) {
          guest impostor{first.port(), hello_of(role, id, name)};
          CHECK(has(impostor.last_word(), why));
          CHECK(impostor.line().ends());
        };
  for (int i = 0; i < 20; ++i) {
    claims(second.id(), "c", peer_role::node, "the member b, but another name");
    claims(second.id(), "b", peer_role::client, "the member b, but is not a node");
    claims(second.id(), "b", peer_role::operator_, "the member b, but is not a node");
    claims(first.id(), "a", peer_role::node, "duplicate_id");
  }
  CHECK(first.process().says("event=connection_trouble"));
  CHECK(first.has_timed_nobody_out());
  second.must_serve(); // through its connection to the first node
  const auto now = first.status();
  CHECK(now["term"] == term);
  CHECK(now["members"].size() == 2);
  second.must_end_well();
  first.must_end_well();
}

TEST_CASE("T7: another version, or another cluster, is refused with the reason") {
  victim node;
  auto newer = hello_of(peer_role::node, 5);
  newer.protocol_min = protocol::version_max + 1;
  newer.protocol_max = protocol::version_max + 9;
  CHECK(has(guest{node.port(), newer}.last_word(), "version_unsupported"));
  auto older = hello_of(peer_role::node, 5);
  older.protocol_min = 1;
  older.protocol_max = protocol::version_min - 1;
  CHECK(has(guest{node.port(), older}.last_word(), release_of_oldest_protocol));
  const victim second{{}, &node, "b"}; // a node alone would stop for another cluster
  while (node.status().at("members").size() != 2)
    REQUIRE(node.process().is_running());
  auto foreign = hello_of(peer_role::node, 6);
  foreign.cluster = {4711};
  CHECK(has(guest{node.port(), foreign}.last_word(), "cluster_mismatch"));
  node.must_end_well();
}

TEST_CASE(
    "SEC3: hundreds without the cluster's key, or with another, are let go, and cost little") {
  const test_support::scratch disk;
  test_support::write_file(disk.path("key"), std::string(32, 'k'));
  victim node{{"--cluster-key", disk.path("key")}};
  watch others{node};
  for (std::uint64_t i = 1; i <= 100; ++i) {
    auto own = hello_of(peer_role::node, i);
    guest keyless{node.port(), own, {protocol::encode(request_vote{.term = {huge}})}};
    CHECK(has(keyless.last_word(), "has no cluster key"));
    own.keyed = true;
    own.nonce.fill(std::byte{7});
    guest guesses{node.port(), own, {{frame_kind::proof, bytes{std::string(32, 'x')}}}};
    CHECK(has(guesses.last_word(), "has a different cluster key"));
    guest skips{node.port(), own, {protocol::encode(request_vote{.term = {huge}})}};
    CHECK(has(skips.last_word(), "has not proved"));
  }
  others.end();
  CHECK(others.grown_bytes_max() < 32 * mebibyte);
  CHECK(node.status()["term"].get<std::uint64_t>() < huge);
  CHECK_FALSE(has(node.process().last_words(), std::string(8, 'k')));
  node.must_end_well();
}

TEST_CASE("T8: a hundred with certificates that are not theirs get nothing, and cost little") {
  const test_support::authority ours;
  const tls_files own{{.names = {"a"}}, ours};
  victim node{own.options()};
  const tls_files others_name{{.names = {"b"}}, ours};
  const tls_files no_name{{.common_name = ""}, ours};
  const tls_files expired{{.names = {"c"}, .valid_from = -7'200, .valid_to = -3'600}, ours};
  const test_support::authority theirs;
  const tls_files of_others{{.names = {"c"}}, theirs, &ours};
  const std::vector says{protocol::encode(hello_of(peer_role::node, 5, "c")),
                         protocol::encode(request_vote{.term = {huge}})};
  watch others{node};
  for (int i = 0; i < 25; ++i) {
    CHECK(has(over_tls(node.port(), others_name.context(), says), "not for the peer's own name"));
    CHECK(has(over_tls(node.port(), no_name.context(), says), "not_trusted"));
    CHECK(over_tls(node.port(), expired.context(), says).empty());
    CHECK(over_tls(node.port(), of_others.context(), says).empty());
  }
  others.end();
  CHECK(others.grown_bytes_max() < 32 * mebibyte);
  CHECK(node.status()["term"].get<std::uint64_t>() < huge);
  CHECK(node.process().says("not_trusted: TLS"));
  CHECK(node.has_timed_nobody_out());
  node.must_end_well();
}

} // namespace hostile_identity_test
