// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/security/nonce.hpp>
#include <understudy/detail/base/security/secret_file.hpp>
#include <understudy/detail/cluster/protocol/connection.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/options/cluster_key.hpp>

#include <doctest/doctest.h>

#include "unit/cluster/protocol/support/samples.hpp"
#include "unit/cluster/protocol/support/slow_wire.hpp"
#include "unit/cluster/protocol/support/stream.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace connection_test {

using namespace understudy;
using namespace understudy::protocol;
using namespace std::chrono_literals;
using protocol_samples::on_the_wire;
using protocol_samples::slow_wire;
using security::cluster_key;
using security::side;

namespace {

hello node(std::uint64_t id, cluster_id cluster = {77}) {
  return {.id = {id}, .start = id, .cluster = cluster, .name = "n" + std::to_string(id)};
}

/// One side of a connection, with all its output.
struct end {
  explicit end(hello own, connection_inputs o = {}, side which = side::opener)
      : it{std::move(own), which, o, instant{}} {}

  void receive(const std::vector<std::byte>& data, instant at = {}) {
    connection_outbox out;
    now = std::max(now, at);
    it.received(data, now, out);
    collect(out);
  }

  void pass_time(instant at) {
    connection_outbox out;
    now = std::max(now, at);
    it.wake(now, out);
    collect(out);
  }

  /// Returns the pending output, and reports it as written.
  std::vector<std::byte> take_output() {
    std::vector<std::byte> all;
    for (;;) {
      connection_outbox out;
      it.settle(now, out);
      wake_at = out.wake_at;
      if (out.write.empty())
        return all;
      for (const auto& f : out.write)
        frames.push_back(f.kind);
      const auto some = on_the_wire(out.write);
      all.insert(all.end(), some.begin(), some.end());
      it.written(0, now);
    }
  }

  connection it;
  std::optional<hello> met;
  std::vector<peer_message> messages;
  std::optional<failure> over;
  std::optional<instant> wake_at;
  std::vector<frame_kind> frames; ///< written
  instant now = {};

private:
  void collect(connection_outbox& out) {
    if (out.starts) {
      connection_outbox more;
      it.accept(more);
      collect(more);
    }
    if (out.introduced)
      met = out.introduced;
    for (auto& m : out.messages)
      messages.push_back(std::move(m));
    if (out.end)
      over = out.end;
  }
};

/// Delivers each side's output to the other side.
void exchange(end& a, end& b, instant now = {}) {
  a.now = std::max(a.now, now);
  for (int i = 0; i < 5; ++i) {
    b.receive(a.take_output(), now);
    a.receive(b.take_output(), now);
  }
}

struct pair {
  end a{node(1)};
  end b{node(2), {}, side::acceptor};
  pair() { exchange(a, b); }
};

/// Returns the hello of node `id` with a fresh nonce.
hello fresh(std::uint64_t id) {
  auto made = node(id);
  made.nonce = *security::fresh_nonce();
  return made;
}

connection_inputs keyed(char fill) {
  const std::string text(32, fill);
  connection_inputs o;
  o.trust.key = *cluster_key::from(security::secret{std::as_bytes(std::span{text})});
  return o;
}

/// Two connected peers. Each has a key made of one character, or no key for 0.
struct keyed_pair {
  end a;
  end b;
  keyed_pair(char of_a, char of_b)
      : a{fresh(1), of_a ? keyed(of_a) : connection_inputs{}, side::opener},
        b{fresh(2), of_b ? keyed(of_b) : connection_inputs{}, side::acceptor} {
    exchange(a, b);
  }
};

/// Returns true if `e` has refused its peer and accepted nothing from it.
bool has_refused(const end& e) {
  return e.over && e.over->code == errc::not_trusted && !e.met && e.messages.empty()
         && !e.it.is_introduced();
}

/// Returns the side of n2 after n1 has presented a certificate for `names`.
end met_with_certificate(const std::vector<std::string>& names, connection_inputs o,
                         peer_role role = peer_role::node) {
  auto own = node(1);
  own.role = role;
  end a{own};
  end b{node(2), std::move(o), side::acceptor};
  b.it.certified(names);
  exchange(a, b);
  return b;
}

} // namespace

TEST_CASE("both ends say who they are, and then messages go either way") {
  pair p;
  REQUIRE(p.a.met);
  CHECK(p.a.met->id == member_id{2});
  CHECK(p.b.met->name == "n1");
  CHECK(p.a.it.version() == version_max);
  for (const auto& m : protocol_samples::all())
    CHECK(p.a.it.send(m));
  exchange(p.a, p.b);
  CHECK(p.b.messages.size() == protocol_samples::all().size());
  CHECK(p.b.messages[0].is<request_vote>());
  CHECK_FALSE(p.b.over);
}

TEST_CASE("T7: a peer of the previous release is served in its version") {
  auto previous = node(1);
  previous.protocol_min = 1;
  previous.protocol_max = version_min;
  end a{previous};
  end b{node(2), {}, side::acceptor};
  exchange(a, b);
  CHECK(b.it.version() == version_min);
  const auto all = protocol_samples::of_version_13();
  for (const auto& m : all)
    CHECK(b.it.send(encode(m)));
  exchange(a, b);
  REQUIRE(a.messages.size() == all.size());
  for (std::size_t i = 0; i < all.size(); ++i)
    CHECK(encode(a.messages[i]) == encode(all[i]));
}

TEST_CASE("only a node may request a purge, a comparison or a restart of the sums") {
  const auto upkeep = protocol_samples::packed_in_version_12().at(7).get<requests>().batch;
  const auto arrives = [](peer_role role, std::uint32_t version, const peer_message& what) {
    end a{{.protocol_max = version, .role = role, .id = {1}}};
    end b{node(2), {}, side::acceptor};
    exchange(a, b);
    REQUIRE(a.it.send(what));
    exchange(a, b);
    CHECK((b.over && b.over->code == errc::not_trusted) == b.messages.empty());
    return !b.messages.empty();
  };
  for (const auto role : {peer_role::node, peer_role::client, peer_role::operator_})
    for (const auto version : {version_min, version_max})
      for (const auto& one : upkeep) {
        const bool is_node = role == peer_role::node;
        CHECK(arrives(role, version, requests{false, {{}, one}}) == is_node);
        CHECK(arrives(role, version, requests{true, {one}}) == is_node);
        CHECK(arrives(role, version, relayed_requests{true, {one}}) == is_node);
      }
}

TEST_CASE("T7: a peer of an older release is refused, and the goodbye has the whole remedy") {
  auto old = node(1);
  old.protocol_min = 1;
  old.protocol_max = version_min - 1;
  connection own{node(2), side::acceptor, {}, instant{}};
  connection_outbox out;
  own.received(on_the_wire({protocol::encode(old)}), instant{}, out);
  own.settle(instant{}, out);
  REQUIRE(out.end);
  CHECK(out.end->code == errc::version_unsupported);
  CHECK(out.write.back().kind == frame_kind::goodbye);
  CHECK(out.write.back().body.text() == "version_unsupported: " + out.end->detail);
}

TEST_CASE("nothing is sent to whom nobody knows") {
  end a{node(1)};
  CHECK_FALSE(a.it.send(presence{}));
  CHECK(a.take_output() == on_the_wire({protocol::encode(node(1))}));
}

TEST_CASE("T3: a peer that sends no hello in time is disconnected") {
  end a{node(1)};
  a.take_output();
  CHECK(a.wake_at == instant{} + 2s);
  a.pass_time(instant{} + 1999ms);
  CHECK_FALSE(a.over);
  a.pass_time(instant{} + 2s);
  REQUIRE(a.over);
  CHECK(a.over->code == errc::timed_out);
  CHECK(a.it.is_ended());
}

TEST_CASE("SEC5: before it is known who is there, no more than a hello is read") {
  end a{node(1)};
  a.receive(on_the_wire({{frame_kind::hello, bytes{std::string(hello_bytes_max + 1, 'x')}}}));
  REQUIRE(a.over);
  CHECK(a.over->code == errc::too_large);
}

TEST_CASE("a peer whose first frame is not a hello is refused") {
  end a{node(1)};
  a.receive(on_the_wire({{frame_kind::ping, {}}}));
  REQUIRE(a.over);
  CHECK(a.over->detail == "the first frame is not a hello");
  end b{node(1)};
  const std::string http = "GET /status HTTP/1.1\r\nHost: localhost\r\n\r\n";
  const auto text = std::as_bytes(std::span{http});
  b.receive({text.begin(), text.end()});
  CHECK(b.over->detail
        == "the data is not an understudy frame: the peer may use TLS or another protocol");
}

TEST_CASE("SEC3: peers are accepted once both have proved that they have the key") {
  keyed_pair p{'k', 'k'};
  REQUIRE(p.a.met);
  REQUIRE(p.b.met);
  CHECK(p.a.met->name == "n2");
  const std::vector all{frame_kind::hello, frame_kind::proof, frame_kind::service,
                        frame_kind::start_report, frame_kind::start_verdict};
  CHECK(p.a.frames == all);
  CHECK(p.b.frames == all);
  CHECK(p.a.it.send(presence{}));
  CHECK(p.b.it.send(presence{}));
  exchange(p.a, p.b);
  CHECK(p.a.messages.size() == 1);
  CHECK(p.b.messages.size() == 1);
}

TEST_CASE("SEC3: a proof comes with whatever else the network delivers, cut anywhere") {
  for (std::size_t piece = 1; piece < 40; ++piece) {
    end a{fresh(1), keyed('k')};
    end b{fresh(2), keyed('k'), side::acceptor};
    for (int i = 0; i < 5; ++i) {
      const auto carry = [&](end& from, end& to) {
        const auto all = from.take_output();
        for (std::size_t at = 0; at < all.size(); at += piece)
          to.receive({all.begin() + static_cast<std::ptrdiff_t>(at),
                      all.begin() + static_cast<std::ptrdiff_t>(std::min(all.size(), at + piece))});
      };
      carry(a, b);
      if (b.it.is_introduced() && i == 2)
        CHECK(b.it.send(presence{})); // right after its verdict
      carry(b, a);
    }
    REQUIRE(a.met);
    CHECK(a.messages.size() == 1);
  }
}

TEST_CASE("SEC3: another key is refused, both ends learn why, and the acceptor proves nothing") {
  keyed_pair p{'k', 'x'};
  CHECK(has_refused(p.b));
  CHECK(p.b.over->detail == "the peer has a different cluster key: give both the same key");
  CHECK(has_refused(p.a));
  CHECK(p.a.over->detail.ends_with(p.b.over->detail));
  CHECK(std::ranges::count(p.b.frames, frame_kind::proof) == 0);
}

TEST_CASE("SEC3: a peer without the key is refused on either side, and both learn the reason") {
  for (const bool opener_has : {true, false}) {
    keyed_pair p{opener_has ? 'k' : '\0', opener_has ? '\0' : 'k'};
    CHECK(has_refused(p.a));
    CHECK(has_refused(p.b));
    const auto& with = opener_has ? p.a : p.b;
    const auto& without = opener_has ? p.b : p.a;
    CHECK(with.over->detail
          == "the peer has no cluster key, but this process has one: give both the same key");
    CHECK(without.over->detail
          == "the peer has a cluster key, but this process has none: give both the same key");
    CHECK(std::ranges::count(with.frames, frame_kind::proof) == 0);
  }
}

TEST_CASE("SEC3: a peer that only claims to have the key gains nothing") {
  for (const auto which : {side::opener, side::acceptor}) {
    auto liar = fresh(1);
    liar.keyed = true;
    const frame said = protocol::encode(liar);
    for (const auto& next :
         {frame{frame_kind_of<presence>, {}}, frame{frame_kind::ping, {}}, said,
          frame{frame_kind::proof, {}}, frame{frame_kind::proof, bytes{std::string(32, '\0')}},
          frame{frame_kind::proof, bytes{std::string(33, '\0')}}}) {
      end b{fresh(2), keyed('k'), which};
      b.receive(on_the_wire({said, next}));
      CHECK(has_refused(b));
    }
    end b{fresh(2), keyed('k'), which};
    b.receive(on_the_wire({said, {frame_kind_of<requests>, bytes{std::string(600, 'x')}}}));
    REQUIRE(b.over); // the frame size limit stays low
    CHECK(b.over->code == errc::too_large);
  }
}

TEST_CASE("SEC3: a proof that is given back to whom it came from is none") {
  auto mirror = fresh(9);
  mirror.keyed = true;
  end a{fresh(1), keyed('k')};
  a.take_output();
  a.receive(on_the_wire({protocol::encode(mirror)}));
  const auto own_proof = a.take_output();
  const auto rest = encode(service_report{}).body.size() + encode(start_report{}).body.size();
  REQUIRE(own_proof.size() == 3 * frame_header_bytes + 32 + rest);
  a.receive(own_proof);
  CHECK(has_refused(a));
  // A reflected hello is refused too, because it has the receiver's own name.
  end b{fresh(1), keyed('k')};
  b.receive(b.take_output());
  REQUIRE(b.over);
  CHECK(b.over->code == errc::duplicate_id);
}

TEST_CASE("SEC3: a proof of one connection is none on another") {
  std::vector<std::byte> heard;
  std::vector<std::byte> replied;
  const auto opener = fresh(1);
  end a{opener, keyed('k')};
  end b{fresh(2), keyed('k'), side::acceptor};
  for (int i = 0; i < 3; ++i) {
    const auto said = a.take_output();
    heard.insert(heard.end(), said.begin(), said.end());
    b.receive(said);
    const auto reply = b.take_output();
    replied.insert(replied.end(), reply.begin(), reply.end());
    a.receive(reply);
  }
  REQUIRE(b.met);
  end later{fresh(2), keyed('k'), side::acceptor};
  later.receive(heard);
  CHECK(has_refused(later));
  end again{fresh(1), keyed('k')};
  again.receive(replied);
  CHECK(has_refused(again));
}

TEST_CASE("SEC3: a proof made for the opposite side is invalid") {
  // Both sides act as the opener.
  end a{fresh(1), keyed('k')};
  end b{fresh(2), keyed('k')};
  exchange(a, b);
  CHECK(has_refused(a));
  CHECK(has_refused(b));
}

TEST_CASE("T3: a peer that sends a hello but no proof in time is disconnected") {
  auto half = fresh(2);
  half.keyed = true;
  end a{fresh(1), keyed('k')};
  a.receive(on_the_wire({protocol::encode(half)}), instant{} + 1s);
  a.take_output();
  CHECK(a.wake_at == instant{} + 2s);
  a.pass_time(instant{} + 2s);
  REQUIRE(a.over);
  CHECK(a.over->code == errc::timed_out);
  CHECK(a.over->detail == "the peer has not proved its identity");
}

TEST_CASE("T8: a node has the name of its certificate, or a certificate of the whole cluster") {
  connection_inputs o;
  CHECK(met_with_certificate({"n1"}, o).met);
  CHECK(met_with_certificate({"other", "N1"}, o).met);
  CHECK(has_refused(met_with_certificate({"n3"}, o)));
  CHECK(has_refused(met_with_certificate({}, o)));
  CHECK(has_refused(met_with_certificate({""}, o)));
  CHECK(has_refused(met_with_certificate({"cluster.example"}, o)));
  CHECK(met_with_certificate({"n3"}, o).over->detail
        == "the peer's certificate is for n3, not for the peer's own name");
  o.trust.cluster_name = "cluster.example";
  CHECK(met_with_certificate({"cluster.example"}, o).met);
  CHECK(met_with_certificate({"n1"}, o).met);
  CHECK(has_refused(met_with_certificate({"n3"}, o)));
}

TEST_CASE("T8: the certificate of a client or an operator may have any name") {
  CHECK(met_with_certificate({"shop"}, {}, peer_role::client).met);
  CHECK(met_with_certificate({}, {}, peer_role::operator_).met);
}

TEST_CASE("a client that sends a member's message is disconnected, and the message is ignored") {
  auto who = node(1);
  who.role = peer_role::client;
  for (const auto& m : protocol_samples::all()) {
    end client{who};
    end member{node(2), {}, side::acceptor};
    exchange(client, member);
    client.it.send(m);
    exchange(client, member);
    const bool is_call = m.is<requests>() || m.is<members_request>();
    CHECK(member.messages.size() == (is_call ? 1 : 0));
    CHECK(member.over.has_value() != is_call);
    if (member.over)
      CHECK(member.over->code == errc::not_trusted);
  }
}

TEST_CASE("an operator asks and orders, and has no vote") {
  CHECK(may_send(peer_role::operator_, frame_kind_of<order_request>));
  CHECK(may_send(peer_role::operator_, frame_kind_of<census_request>));
  CHECK(may_send(peer_role::operator_, frame_kind_of<requests>));
  CHECK_FALSE(may_send(peer_role::operator_, frame_kind_of<vote_reply>));
  CHECK_FALSE(may_send(peer_role::operator_, frame_kind_of<enter_request>));
  CHECK_FALSE(may_send(peer_role{9}, frame_kind_of<requests>));
}

TEST_CASE("if certificates are required, a peer without one is refused in every role") {
  connection_inputs o;
  o.trust.require_certificate = true;
  CHECK(met_with_certificate({"n1"}, o).met);
  for (const auto role : {peer_role::node, peer_role::client, peer_role::operator_}) {
    auto own = node(1);
    own.role = role;
    end a{own};
    end b{node(2), o, side::acceptor};
    exchange(a, b);
    CHECK(has_refused(b));
    CHECK(b.over->detail == "the peer has not presented a certificate");
  }
}

TEST_CASE("a certificate does not replace the key, nor the key a certificate") {
  auto o = keyed('k');
  o.trust.require_certificate = true;
  for (const bool has_key : {true, false})
    for (const bool has_certificate : {true, false}) {
      end a{fresh(1), has_key ? keyed('k') : connection_inputs{}};
      end b{fresh(2), o, side::acceptor};
      if (has_certificate)
        b.it.certified({"n1"});
      exchange(a, b);
      CHECK(b.met.has_value() == (has_key && has_certificate));
      CHECK(has_refused(b) == !(has_key && has_certificate));
    }
}

TEST_CASE("silence is asked about, and then it is the end") {
  pair p;
  const auto start = instant{} + 10s;
  p.a.it.send(presence{});
  exchange(p.a, p.b, start);
  p.b.it.send(presence{});
  exchange(p.a, p.b, start);
  p.a.take_output();
  CHECK(p.a.wake_at == start + 500ms);
  p.a.pass_time(start + 500ms);
  p.a.take_output();
  CHECK(p.a.frames.back() == frame_kind::ping);
  p.a.pass_time(start + 999ms);
  CHECK_FALSE(p.a.over);
  p.a.pass_time(start + 1s);
  REQUIRE(p.a.over);
  CHECK(p.a.over->detail == "the peer is silent");
}

TEST_CASE("an idle connection stays open while the peer replies") {
  pair p;
  for (auto now = instant{}; now < instant{} + 30s; now += 100ms) {
    p.a.pass_time(now);
    p.b.pass_time(now);
    exchange(p.a, p.b, now);
  }
  CHECK_FALSE(p.a.over);
  CHECK_FALSE(p.b.over);
  const auto pings = std::ranges::count(p.a.frames, frame_kind::ping);
  CHECK(pings > 10);
  CHECK(pings < 150);
}

TEST_CASE("N9: a large frame counts as contact while it arrives") {
  pair p;
  const auto start = instant{} + 10s;
  p.a.it.send(presence{});
  exchange(p.a, p.b, start);
  const auto large = on_the_wire({{frame_kind::pong, bytes{std::string(1'000, 'x')}}});
  auto now = start;
  for (std::size_t i = 0; i + 1 < large.size(); ++i) {
    now += 10ms;
    p.b.receive(std::vector<std::byte>{large[i]}, now);
    p.b.pass_time(now);
    REQUIRE_FALSE(p.b.over);
  }
  p.b.pass_time(now + 1s);
  REQUIRE(p.b.over);
  CHECK(p.b.over->detail == "the peer is silent");
}

TEST_CASE("a good-bye ends it, with the reason") {
  pair p;
  p.a.it.close("this node is being replaced");
  exchange(p.a, p.b);
  REQUIRE(p.b.over);
  CHECK(p.b.over->code == errc::stopped);
  CHECK(p.b.over->detail == "this node is being replaced");
  CHECK_FALSE(p.b.it.send(presence{}));
}

TEST_CASE("a peer that is disconnected during a write still receives the reason") {
  end a{node(1)};
  connection_outbox greeting;
  a.it.settle(a.now, greeting);
  REQUIRE(greeting.write.size() == 1); // the write never completes
  SUBCASE("for what it has done") {
    a.receive(on_the_wire({{frame_kind::ping, {}}}));
    REQUIRE(a.over);
  }
  SUBCASE("for nothing that it has done") {
    a.it.close("a newer connection replaces this one");
  }
  connection_outbox last;
  a.it.settle(a.now, last);
  REQUIRE(last.write.size() == 1);
  CHECK(last.write[0].kind == frame_kind::goodbye);
}

TEST_CASE("while something is being written the rest waits, up to a limit") {
  connection_inputs o;
  o.queue_bytes_max = 2'000;
  o.write_bytes = 500;
  end a{node(1), o};
  end b{node(2)};
  exchange(a, b);
  const auto large = [](const char* fill) {
    return answers{.batch = {{.id = {1}, .result = reply{.body = bytes{std::string(900, *fill)}}}}};
  };
  connection_outbox out;
  a.it.send(large("a"));
  a.it.settle(a.now, out);
  CHECK(out.write.size() == 1);
  for (int i = 0; i < 5; ++i)
    CHECK(a.it.send(large("b"))); // answers are kept
  CHECK_FALSE(a.it.send(presence{}));
  CHECK(a.it.dropped() == 1);
  CHECK_FALSE(a.it.listens());
  connection_outbox busy;
  a.it.settle(a.now, busy);
  CHECK(busy.write.empty());
  a.it.written(0, a.now);
  CHECK(a.take_output().size() > 4'500);
  CHECK(a.it.listens());
}

TEST_CASE("SEC5: a client that does not read its replies is disconnected, and a node is not") {
  connection_inputs o;
  o.queue_bytes_max = 2'000;
  o.unread_bytes_max = 5'000;
  auto asks = node(2);
  SUBCASE("a client") {
    asks.role = peer_role::client;
  }
  SUBCASE("a node") {}
  const bool is_client = asks.role == peer_role::client;
  end a{node(1), o};
  end b{asks, {}, side::acceptor};
  exchange(a, b);
  const answers large{.batch
                      = {{.id = {1}, .result = reply{.body = bytes{std::string(900, 'a')}}}}};
  connection_outbox out;
  a.it.send(large);
  a.it.settle(a.now, out); // the write never completes
  for (int i = 0; i < 5; ++i) {
    a.it.send(large);
    connection_outbox more;
    a.it.settle(a.now, more);
    REQUIRE_FALSE(more.end);
  }
  a.it.send(large);
  connection_outbox last;
  a.it.settle(a.now, last);
  CHECK(last.end.has_value() == is_client);
  CHECK(a.it.is_ended() == is_client);
  if (is_client)
    CHECK(last.end->code == errc::overloaded);
  CHECK(a.it.send(large) != is_client);
}

namespace {

constexpr std::size_t five_mib_per_s = (std::size_t{5} << 20) / 1'000;

/// A node and its client at 5 MiB/s. `client_pings`: see `slow_wire`.
slow_wire slow_client(bool client_pings = false) {
  auto caller = node(2);
  caller.role = peer_role::client;
  slow_wire made{{node(1), side::acceptor, {}, instant{}},
                 {caller, side::opener, {}, instant{}},
                 five_mib_per_s,
                 client_pings};
  made.run_for(10ms);
  REQUIRE(made.server().is_introduced());
  return made;
}

answers reply_of(std::size_t size) {
  return {.batch = {{.id = {1}, .result = reply{.body = bytes{std::string(size, 'a')}}}}};
}

} // namespace

TEST_CASE("64 MiB of replies arrive at a client that reads 5 MiB a second") {
  auto wire = slow_client();
  for (int i = 0; i < 64; ++i) {
    REQUIRE(wire.server().send(reply_of(std::size_t{1} << 20)));
    wire.run_for(1ms);
  }
  wire.run_for(20s);
  CHECK_MESSAGE(!wire.ended, wire.ended->detail);
  CHECK(wire.received == 64);
}

TEST_CASE("a reply that takes longer than silence_max arrives at a client that sends pings") {
  auto wire = slow_client(true);
  for (int i = 0; i < 2; ++i)
    REQUIRE(wire.server().send(reply_of(std::size_t{7} << 20)));
  wire.run_for(5s);
  CHECK_MESSAGE(!wire.ended, wire.ended->detail);
  CHECK(wire.received == 2);
}

TEST_CASE("a client that dies while it reads replies is disconnected in time") {
  auto wire = slow_client();
  const auto dies_after = [&](int replies, std::chrono::milliseconds time) {
    for (int i = 0; i < replies; ++i)
      REQUIRE(wire.server().send(reply_of(std::size_t{1} << 20)));
    wire.run_for(time);
    REQUIRE_FALSE(wire.ended);
    wire.client_is_dead = true;
    const auto since = wire.now();
    wire.run_for(60s);
    REQUIRE(wire.ended);
    return wire.now() - since;
  };
  SUBCASE("the node still reads its requests") {
    CHECK(dies_after(8, 1s) < 1010ms);
    CHECK(wire.ended->detail == "the peer is silent");
  }
  SUBCASE("too many replies wait, so the node reads nothing") {
    CHECK(dies_after(40, 3s) < 10010ms);
    CHECK(wire.ended->detail == "the peer is not reading its replies");
  }
}

TEST_CASE("two nodes that send each other more than the connection carries keep reading") {
  connection_inputs o;
  o.queue_bytes_max = 2'000;
  end a{node(1), o};
  end b{node(2), o, side::acceptor};
  exchange(a, b);
  for (auto* one : {&a, &b}) {
    connection_outbox out;
    one->it.send(presence{});
    one->it.settle(one->now, out); // the write never completes
    while (one->it.send(presence{})) {
    }
    CHECK(one->it.listens());
  }
}

TEST_CASE("garbage in the middle of a conversation ends it, and hurts nobody") {
  testing::random_stream random{23};
  for (int i = 0; i < 300; ++i) {
    pair p;
    auto stream = on_the_wire(
        {encode(protocol_samples::all()[static_cast<std::size_t>(random.below(19))])});
    for (auto flips = random.between(1, 9); flips > 0; --flips)
      stream[static_cast<std::size_t>(random.below(stream.size()))]
          = static_cast<std::byte>(random.below(256));
    p.a.receive(stream);
    p.a.receive(stream);
    CHECK((p.a.over || p.a.messages.size() == 2)); // two if the bytes are unchanged
    if (p.a.over)
      CHECK((p.a.over->code == errc::undecodable || p.a.over->code == errc::too_large));
  }
}

TEST_CASE("options that make no sense are named") {
  CHECK(complaints(connection_inputs{}).empty());
  connection_inputs o;
  o.silence_max = {};
  o.write_bytes = 0;
  CHECK(complaints(o).size() == 2);
}

TEST_CASE("a request for contact stays open if a full queue drops its ping") {
  end a{node(1), {{.queue_bytes_max = 1'000}}};
  end b{node(2), {}, side::acceptor};
  exchange(a, b);
  while (a.it.send(frame{frame_kind::pong, {}})) {
  }
  const auto reply = a.it.ask();
  CHECK(a.it.answers() < reply);
}

TEST_CASE("the reply to an earlier ping does not count as new contact") {
  pair both;
  REQUIRE(both.a.it.send(frame{frame_kind::ping, {}}));
  exchange(both.a, both.b);
  const auto reply = both.a.it.ask();
  CHECK(both.a.it.answers() < reply);
  exchange(both.a, both.b);
  CHECK(both.a.it.answers() == reply);
}

TEST_CASE("a node can ask to enter only under the name of its hello") {
  end a{node(1)};
  end b{node(2), {}, side::acceptor};
  exchange(a, b);
  CHECK(b.it.send(enter_request{.newcomer = {.id = {2}, .name = "n2"}}));
  CHECK(b.it.send(enter_request{.newcomer = {.id = {2}, .name = "n3"}}));
  exchange(a, b);
  CHECK(a.messages.size() == 1);
  CHECK_FALSE(a.it.send(presence{}));
}

TEST_CASE("an oversized request or reply fails its call, and the connection continues") {
  const connection_inputs small{
      {.body_bytes_max = 1'000, .queue_bytes_max = 5'000, .unread_bytes_max = 5'000}};
  auto asks = node(2);
  asks.role = peer_role::client;
  end server{node(1), small};
  end caller{asks, small, side::acceptor};
  exchange(server, caller);
  const auto data = [](std::size_t size) { return bytes{std::string(size, 'x')}; };
  caller.it.send(requests{.batch = {{{7}, command{.body = data(2'000)}}}});
  caller.it.send(requests{.batch = {{{8}, query{}}}});
  for (const auto one : caller.take_output())
    server.receive({one});
  server.it.send(answers{{{{8}, reply{data(2'000)}}}});
  server.it.send(answers{{{{9}, reply{data(6'000)}}}});
  exchange(server, caller);
  REQUIRE(server.messages.size() == 1);
  CHECK(server.messages[0].get<requests>().batch.at(0).id == ticket{8});
  REQUIRE(caller.messages.size() == 3);
  for (std::uint64_t i = 0; i < 3; ++i) {
    const auto& got = caller.messages[i].get<answers>().batch.at(0);
    CHECK(got.id == ticket{7 + i});
    REQUIRE_FALSE(got.result);
    CHECK(got.result.error().code == (i == 0 ? errc::too_large : errc::reply_too_large));
  }
  CHECK_FALSE(caller.over);
  REQUIRE_FALSE(server.over);

  SUBCASE("but not if the frame has several calls") {
    caller.it.send(requests{.batch = {{{10}, query{data(2'000)}}, {{11}, query{}}}});
    exchange(server, caller);
    CHECK(server.over.value_or(failure{}).code == errc::too_large);
  }
  SUBCASE("or if its skipped part is damaged") {
    caller.it.send(requests{.batch = {{{10}, query{data(2'000)}}}});
    auto sent = caller.take_output();
    sent.at(1'500) = {};
    server.receive(sent);
    CHECK(server.over.value_or(failure{}).code == errc::undecodable);
  }
}

} // namespace connection_test
