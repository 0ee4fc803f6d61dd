// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include <support/detached_task.hpp>
#include <support/nodes.hpp>

#include <chrono>
#include <cstdint>
#include <future>
#include <string>
#include <variant>
#include <vector>

namespace key_structures_test {

using namespace understudy;
using namespace understudy::structures;

using texts = map<std::string, std::string>;
using numbers = counters<>;
using buckets = limiter<>;

} // namespace key_structures_test

#define KEY_TYPE(name) key_structures_test::name
UNDERSTUDY_MESSAGES_OF(test_key_structures, KEY_TYPE(set_key_limits), KEY_TYPE(get_key_usage),
                       KEY_TYPE(key_usage), KEY_TYPE(texts::put), KEY_TYPE(texts::erase),
                       KEY_TYPE(texts::touch), KEY_TYPE(written), KEY_TYPE(texts::transact),
                       KEY_TYPE(texts::transacted), KEY_TYPE(texts::get),
                       KEY_TYPE(texts::get::reply), KEY_TYPE(texts::list), KEY_TYPE(texts::page),
                       KEY_TYPE(numbers::add), KEY_TYPE(counted), KEY_TYPE(numbers::set),
                       KEY_TYPE(numbers::take_ids), KEY_TYPE(id_block),
                       KEY_TYPE(numbers::erase_sequence), KEY_TYPE(numbers::get),
                       KEY_TYPE(numbers::list), KEY_TYPE(numbers::page), KEY_TYPE(buckets::take),
                       KEY_TYPE(allowance), KEY_TYPE(buckets::refill), KEY_TYPE(buckets::peek))
#undef KEY_TYPE

namespace key_structures_test {

using namespace std::chrono_literals;
using test_support::patience;

namespace {

struct logins : as_member<1, texts> {};
struct hits : as_member<2, numbers> {};
struct attempts : as_member<3, buckets> {};
struct service : combined<service, logins, hits, attempts> {};

template <class M, class C>
test_support::detached_task await_reply(async_calls<M> calls, C what,
                                        std::promise<expected<typename C::reply>> to) {
  to.set_value(co_await calls.submit(what));
}

struct fixture {
  ~fixture() { server.stop(); }

  /// Submits a command eight times: with a future, a callback, a coroutine and an actor message,
  /// first at the node and then at the client. Returns the replies.
  template <class Tag, class C> std::vector<typename C::reply> submit_in_all_ways(const C& what) {
    using reply = typename C::reply;
    std::vector<reply> all;
    for (const auto& at : {server.member<Tag>(), client.member<Tag>()}) {
      all.push_back(at.submit(what).get().value());

      std::promise<expected<reply>> called_back;
      auto first = called_back.get_future();
      at.async({}).submit(what, [to = std::move(called_back)](expected<reply> got) mutable {
        to.set_value(std::move(got));
      });
      all.push_back(first.get().value());

      std::promise<expected<reply>> awaited;
      auto second = awaited.get_future();
      await_reply(at.async({}), what, std::move(awaited));
      all.push_back(second.get().value());

      all.push_back(request(at, what));
    }
    return all;
  }

  /// Sends a command or a query to the typed actor of a member.
  template <class M, class R> typename R::reply request(const caller<M>& at, const R& what) {
    expected<typename R::reply> result;
    const caf::scoped_actor self{system};
    ask(self, at.actor(), patience, what)
        .receive([&](const typename R::reply& got) { result = got; },
                 [&](const caf::error& why) { result = std::unexpected{as_failure(why)}; });
    return result.value();
  }

  config prepared;
  caf::actor_system system{prepared};
  node<service> server = spawn_node<service>(system, {.name = "a", .found = true}).value();
  cluster_client<service> client = spawn_client<service>(system, {server}).value();
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a map, counters and a limiter take every kind of call, from anywhere") {
  const auto puts = submit_in_all_ways<logins>(texts::put{"token", "ann"});
  const auto sums = submit_in_all_ways<hits>(numbers::add{"home"});
  const auto takes = submit_in_all_ways<attempts>(buckets::take{"ann", {7, 24h}});
  for (std::size_t i = 0; i < 8; ++i) {
    CHECK(puts.at(i).previous == (i == 0 ? log_index{} : puts.at(i - 1).revision));
    CHECK(sums.at(i).value == static_cast<std::int64_t>(i) + 1);
    CHECK(takes.at(i).granted == (i < 7));
  }
  CHECK(request(client.member<logins>(), texts::get{"token"}).value().value == "ann");
  CHECK(request(client.member<hits>(), numbers::get{"home"}) == 8);
  CHECK(request(client.member<attempts>(), buckets::peek{"ann", {7, 24h}}).retry_after > 3h);
}

TEST_CASE_FIXTURE(fixture,
                  "a caller receives the refusal of a limit, and a watcher an expired key") {
  const auto at = client.member<logins>();
  auto watcher = at.watch({});
  REQUIRE(at.submit(texts::put{"brief", "ann", 1ms}).get());
  std::vector<std::string> gone;
  while (gone.empty())
    for (const auto changes = watcher.next(patience).get().value(); const auto& change : changes)
      if (const auto* keys = std::get_if<expired<texts>>(&change.what))
        gone = keys->results;
  CHECK(gone == std::vector<std::string>{"brief"});

  REQUIRE(at.submit(texts::set_limits{{.keys_max = 0}}).get());
  const auto refused = at.submit(texts::put{"token", "ann"}).get().error();
  CHECK(refused.code == errc::rejected);
  CHECK(refused.detail.find("keys_max is 0") != std::string::npos);
}

} // namespace key_structures_test
