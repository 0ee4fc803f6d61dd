// SPDX-License-Identifier: BSL-1.0
//
// `follow` with a state that has more than one page.

#include <understudy/structures/map.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace follow_pages_test {

using namespace coordination_support;
using test_support::eventually;

struct devices : structures::map<int, std::string> {
  static constexpr std::string_view service_name = "devices";
};

/// The map of release 0.9.0.
struct released_devices : devices {
  using queries = understudy::queries<get, list, get_usage>;
};

} // namespace follow_pages_test

UNDERSTUDY_MESSAGES_OF(follow_pages_messages, follow_pages_test::devices,
                       follow_pages_test::released_devices)

namespace follow_pages_test {
namespace {

struct seen_so_far {
  std::atomic<std::size_t> keys = 0;
  std::atomic<errc> ended = errc::none;
};

struct fixture {
  template <class M> node<M> start() {
    auto made = spawn_node<M>(system, {.name = "a", .found = true}).value();
    REQUIRE(made.wait_until([](const node_status& is) { return is.ready; }, patience));
    return made;
  }

  node<devices> start_with(int keys, std::size_t value_bytes = 1) {
    auto made = start<devices>();
    for (int key = 0; key < keys; ++key)
      REQUIRE(got(made.submit(devices::put{key, std::string(value_bytes, 'v')})));
    return made;
  }

  template <class Query> void follow(const caller<devices>& at, const Query& what) {
    at.follow(
        {}, what, [to = seen](const devices::page& state) { to->keys = state.items.size(); },
        [to = seen](const change_batch<devices>& batch) { to->ended = batch.ended.code; });
  }

  understudy::config prepared;
  caf::actor_system system{prepared};
  std::shared_ptr<seen_so_far> seen = std::make_shared<seen_so_far>();
};

} // namespace

TEST_CASE_FIXTURE(fixture, "a subscriber of list_all gets more keys than a page has") {
  const auto own = start_with(1'001);
  follow(own, devices::list_all{});
  CHECK(eventually([&] { return seen->keys == 1'001; }));
  own.stop().wait();
}

TEST_CASE_FIXTURE(fixture, "a first page that further pages follow ends the subscription") {
  const auto own = start_with(3);
  follow(own, devices::list{.limit = 2});
  CHECK(eventually([&] { return seen->ended == errc::too_large; }));
  CHECK(seen->keys == 0);
  own.stop().wait();
}

TEST_CASE_FIXTURE(fixture, "a map beyond list_all_bytes_max ends the subscription") {
  const auto own = start_with(16, structures::list_all_bytes_max / 16);
  follow(own, devices::list_all{});
  CHECK(eventually([&] { return seen->ended == errc::rejected; }));
  CHECK(seen->keys == 0);
  own.stop().wait();
}

TEST_CASE_FIXTURE(fixture, "at a node without list_all, only that query fails, with its fix") {
  const auto old = start<released_devices>();
  const auto client = spawn_client<devices>(system, {old}).value();
  CHECK(got(client.query(devices::list{})));
  CHECK(got(client.query(devices::list_all{})).error().detail.find("so update that node")
        != std::string::npos);
}

TEST_CASE("follow recognizes the pages of queues, topics and mailboxes by their fields") {
  struct jobs {
    bool more = false;
  };
  struct events {
    bool has_more = false;
  };
  using understudy::detail::has_next_page;
  CHECK(has_next_page(jobs{true}));
  CHECK(has_next_page(events{true}));
  CHECK_FALSE(has_next_page(jobs{}));
  CHECK_FALSE(has_next_page(events{}));
  CHECK_FALSE(has_next_page(devices::page{}));
  CHECK_FALSE(has_next_page(7));
}

} // namespace follow_pages_test
