// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/request_forwarder/forwarder.hpp>

#include <doctest/doctest.h>

#include "forwarder_fixture.hpp"

#include <cstdint>
#include <variant>

namespace local_reads_test {

using namespace forwarder_support;

namespace {

struct fixture : forwarder_fixture {
  fixture() { view(following()); }

  static core_view following() {
    member own{.id = self, .entered = {4}};
    member leader{.id = a, .entered = {1}};
    return {.term = {3}, .leader = a, .committed = placed(5, {leader, own})};
  }

  ticket index_request() {
    const auto one = forwarded(a);
    CHECK(std::get<query>(one.body).kind == query_kind::read_index);
    return one.id;
  }

  /// Returns the only query that goes to the replica after the leader has sent `index`.
  ask_replica after_index(ticket id, std::uint64_t index) {
    answer_from(a, id, reply{.index = {index}});
    const auto all = told<ask_replica>();
    REQUIRE(all.size() == 1);
    CHECK(all[0].at_least == log_index{index});
    return all[0];
  }

  query asked{.body = bytes{"q"}};
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a query never uses an index that was asked for before it arrived") {
  call(1, asked);
  const auto first = index_request();
  call(2, asked);
  notice(replica_answer{after_index(first, 20).id, bytes{"old"}, {20}});
  CHECK(answer_to(1).value().body == bytes{"old"});
  answer_from(a, first, reply{.index = {20}}); // a duplicate
  notice(replica_answer{after_index(index_request(), 21).id, bytes{"new"}, {22}});
  CHECK(answer_to(2).value().index == log_index{22});
}

TEST_CASE_FIXTURE(fixture, "a distant leader gets the next request before it has replied") {
  call(1, asked);
  index_request();
  call(2, asked);
  CHECK(out.letters.empty());
  pass(2ms);
  index_request();
}

TEST_CASE_FIXTURE(fixture, "S7: the leader runs a query on request, and if this node is unsuited") {
  SUBCASE("on request") {
    asked.at_least = detail::only_at_leader;
  }
  SUBCASE("a divergence") {
    notice(digests_compared{.peer = a, .difference = divergence{}});
  }
  SUBCASE("a forked log") {
    notice(pulled_divergence{});
  }
  SUBCASE("a stopped state machine") {
    auto stopped = following();
    stopped.unfit = true;
    view(stopped);
  }
  call(1, asked);
  CHECK(std::get<query>(forwarded(a).body) == asked);
}

TEST_CASE_FIXTURE(fixture, "the leader runs a query whose attempt at this node has failed") {
  call(1, asked);
  const auto id = index_request();
  SUBCASE("the node lacks it") {
    notice(replica_answer{after_index(id, 20).id, fail(errc::undecodable)});
  }
  SUBCASE("a part refuses the index") {
    answer_from(a, id, fail(errc::rejected));
  }
  SUBCASE("the request is lost") {
    pass(1s);
  }
  const auto retry = forwarded(a);
  CHECK(std::get<query>(retry.body) == asked);
  answer_from(a, id, reply{.index = {20}});
  answer_from(a, retry.id, reply{.body = bytes{"r"}});
  CHECK(answer_to(1).value().body == bytes{"r"});
}

TEST_CASE_FIXTURE(fixture, "a query with a short deadline leaves half of it to the leader") {
  call(1, asked, 8ms);
  after_index(index_request(), 20);
  pass(4ms);
  CHECK(std::get<query>(forwarded(a).body) == asked);
}

TEST_CASE_FIXTURE(fixture, "a leader replies with the index of its round, without its replica") {
  leads();
  request_from(b, from_node({{{11}, query{.kind = query_kind::read_index}, 1s}}));
  CHECK(out.letters.empty());
  notice(read_ready{told<read_request>().at(0).ask, {20}});
  CHECK(sent<answers>(b).at(0).batch.at(0).result.value().index == log_index{20});
  CHECK(silent());
}

} // namespace local_reads_test
