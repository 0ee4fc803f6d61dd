// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/cluster/protocol/introduction.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace introduction_test {

using namespace understudy;
using namespace understudy::protocol;
using security::side;

namespace {

hello node(std::uint64_t id) {
  hello made{.id = {id}, .name = "n" + std::to_string(id)};
  made.nonce.fill(static_cast<std::byte>(id));
  return made;
}

hello node_of_version(std::uint64_t id, std::uint32_t version) {
  auto made = node(id);
  made.protocol_min = made.protocol_max = version;
  return made;
}

hello client(std::uint64_t id) {
  auto made = node(id);
  made.role = peer_role::client;
  return made;
}

trust_options with_key(char letter = 'k') {
  const std::string text(32, letter);
  return {.key = *security::cluster_key::from(security::secret{std::as_bytes(std::span{text})})};
}

std::string hex_of(const bytes& data) {
  std::string text;
  for (const auto b : data.view()) {
    text += "0123456789abcdef"[std::to_integer<unsigned>(b) >> 4];
    text += "0123456789abcdef"[std::to_integer<unsigned>(b) & 15];
  }
  return text;
}

} // namespace

TEST_CASE("both peers have to send the name of the same service") {
  introduction a{client(1), side::opener, {.service = "stock"}};
  introduction b{node(2), side::acceptor, {.service = "stock"}};
  const auto by_a = *a.received(b.opening());
  REQUIRE(by_a.size() == 1);
  CHECK(by_a[0] == encode(service_report{"stock"}));
  CHECK_FALSE(a.is_complete());
  CHECK(a.version() == 0);
  const auto by_b = *b.received(a.opening());
  CHECK(a.received(by_b[0])->empty());
  CHECK(a.is_complete());
  CHECK(a.version() == version_max);

  introduction other{node(2), side::acceptor, {.service = "orders"}};
  REQUIRE(other.received(a.opening()));
  const auto refused = other.received(by_a[0]);
  REQUIRE_FALSE(refused);
  CHECK(refused.error()
        == failure{errc::service_mismatch,
                   "the peer belongs to the service 'stock', and this process to 'orders'"});
  CHECK_FALSE(other.is_complete());
}

TEST_CASE("two nodes with kinds must share one, in either version") {
  const auto meet = [](std::vector<std::string> kinds, std::uint32_t newest = protocol_newest) {
    auto hello_of_a = node(1);
    hello_of_a.protocol_max = newest;
    introduction a{hello_of_a, side::opener, {.service = "s", .kinds = std::move(kinds)}};
    introduction b{node(2), side::acceptor, {.service = "s", .kinds = {"cart", "order"}}};
    REQUIRE(b.received(a.opening()));
    return b.received(a.received(b.opening()).value().at(0));
  };
  CHECK(meet({"device"}).error().code == errc::service_mismatch);
  CHECK(meet({"device", "order"}));
  CHECK(meet({}));
  CHECK_FALSE(meet({"device"}, protocol_oldest));
  CHECK(meet({"device", "order"}, protocol_oldest));
}

TEST_CASE("an invalid service name is refused") {
  for (const auto& bad :
       {frame{frame_kind::ping, {}}, frame{frame_kind_of<requests>, bytes{"stock"}},
        encode(service_report{"stock\n"}), encode(service_report{std::string(256, 's')})}) {
    introduction a{node(1), side::opener, {.service = "stock"}};
    REQUIRE(a.received(protocol::encode(node(2))));
    const auto refused = a.received(bad);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == errc::undecodable);
  }
}

TEST_CASE("with a key the opener proves it first, and nobody names its service before") {
  introduction a{client(1), side::opener, with_key()};
  introduction b{node(2), side::acceptor, with_key()};
  const auto by_a = *a.received(b.opening());
  const auto nothing = *b.received(a.opening());
  REQUIRE(by_a.size() == 2);
  CHECK(by_a[0].kind == frame_kind::proof);
  CHECK(by_a[1].kind == frame_kind::service);
  CHECK(nothing.empty());
  CHECK(a.has_met());
  CHECK_FALSE(a.is_complete());
  CHECK(a.version() == 0);
  const auto by_b = *b.received(by_a[0]);
  REQUIRE(by_b.size() == 2);
  CHECK(b.received(by_a[1])->empty());
  CHECK(b.is_complete());
  CHECK(a.received(by_b[0])->empty());
  CHECK_FALSE(a.is_complete());
  CHECK(a.received(by_b[1])->empty());
  CHECK(a.is_complete());
  CHECK(a.version() == version_max);
}

TEST_CASE("two nodes wait until both have accepted the other's starts") {
  const start_report of_a{{.listed = {{.number = 5}}}, "tcp:a:1/1"};
  introduction a{node(1), side::opener, {}, of_a};
  introduction b{node(2), side::acceptor, {}};
  const auto by_a = *a.received(b.opening());
  const auto by_b = *b.received(a.opening());
  REQUIRE(by_a.size() == 2);
  REQUIRE(by_b.size() == 2);
  REQUIRE(b.received(by_a[0]));
  CHECK(b.undecided() == nullptr);
  REQUIRE(b.received(by_a[1]));
  REQUIRE(b.undecided() != nullptr);
  CHECK(*b.undecided() == of_a);
  const auto yes = b.accept();
  CHECK(b.undecided() == nullptr);
  CHECK_FALSE(b.is_complete());
  REQUIRE(a.received(by_b[0]));
  REQUIRE(a.received(by_b[1]));

  REQUIRE(a.received(yes)); // the verdict of the peer may come before this node's
  CHECK_FALSE(a.is_complete());
  REQUIRE(b.received(a.accept()));
  CHECK(a.is_complete());
  CHECK(b.is_complete());
  CHECK(a.version() == version_max);
}

TEST_CASE("a node learns why its starts are refused") {
  introduction a{node(1), side::opener, {}};
  introduction b{node(2), side::acceptor, {}};
  REQUIRE(a.received(b.opening()));
  const auto by_b = *b.received(a.opening());
  for (const auto& f : by_b)
    REQUIRE(a.received(f));
  const failure why{errc::directory_copied, "a copy"};
  const auto refused = a.received(encode_verdict(why));
  REQUIRE_FALSE(refused);
  CHECK(refused.error() == why);
}

TEST_CASE("a client shows no starts") {
  introduction a{client(1), side::opener, {}};
  introduction b{node(2), side::acceptor, {}};
  const auto by_b = *b.received(a.opening());
  REQUIRE(by_b.size() == 1);
  REQUIRE(a.received(b.opening()));
  REQUIRE(a.received(by_b[0]));
  CHECK(a.is_complete());
}

TEST_CASE("proofs are what they were from the first release on") {
  // HMAC-SHA256 of "understudy opener" and the two hellos, each after its length in 8 bytes.
  introduction a{node_of_version(1, 1), side::opener, with_key()};
  introduction b{node_of_version(2, 1), side::acceptor, with_key()};
  const auto by_a = a.received(b.opening())->at(0);
  REQUIRE(b.received(a.opening()));
  const auto by_b = b.received(by_a)->at(0);
  CHECK(
      hex_of(a.opening().body)
      == "0100000001000000010000000001000000000000000000000000000000000000000000000001010101010101"
         "01010101010101010101026e31");
  CHECK(
      hex_of(b.opening().body)
      == "0100000001000000010000000002000000000000000000000000000000000000000000000002020202020202"
         "02020202020202020201026e32");
  CHECK(hex_of(by_a.body) == "afdfb47fdb24e3cab3707f46603cb89110d59f45652c43da0a6ad49ab84a1e67");
  CHECK(hex_of(by_b.body) == "90d951028ec1b70f496decef33e6e140e53b5ada29a071d236d6a4c5f439210f");
}

TEST_CASE("any change to a hello in transit invalidates the proof") {
  const introduction source{node(2), side::acceptor, with_key()};
  const auto good = source.opening();
  for (std::size_t i = 0; i < good.body.size(); ++i) {
    CAPTURE(i);
    std::vector<std::byte> raw{good.body.view().begin(), good.body.view().end()};
    raw[i] ^= std::byte{1};
    introduction a{node(1), side::opener, with_key()};
    introduction b{node(2), side::acceptor, with_key()};
    const auto by_a = a.received({frame_kind::hello, bytes{std::span<const std::byte>{raw}}});
    if (!by_a)
      continue; // no longer a valid hello
    REQUIRE(b.received(a.opening()));
    const auto by_b = b.received(by_a->at(0));
    REQUIRE_FALSE(by_b);
    CHECK(by_b.error().code == errc::not_trusted);
  }
}

TEST_CASE("a key without a number used once is a mistake of the driver") {
  auto lazy = node(1);
  lazy.nonce = {};
  CHECK_THROWS_AS((introduction{lazy, side::opener, with_key()}), invariant_broken);
  CHECK_NOTHROW((introduction{lazy, side::opener, {}}));
}

TEST_CASE("a certificate is told of before the hello") {
  introduction a{node(1), side::opener, {}};
  REQUIRE(a.received(protocol::encode(node(2))));
  CHECK_THROWS_AS(a.certified({"n2"}), invariant_broken);
}

TEST_CASE("an acceptor with a second key proves the key of the opener, and refuses a third") {
  auto both = with_key('a');
  both.second_key = with_key('b').key;
  for (const char letter : {'a', 'b', 'c'}) {
    introduction opener{node(1), side::opener, with_key(letter)};
    introduction acceptor{node(2), side::acceptor, both};
    REQUIRE(acceptor.received(opener.opening()));
    const auto reply = acceptor.received(opener.received(acceptor.opening())->front());
    REQUIRE(reply.has_value() == (letter != 'c'));
    if (reply)
      CHECK(opener.received(reply->front()));
  }
}

} // namespace introduction_test
