// SPDX-License-Identifier: BSL-1.0
//
// A typed actor of CAF 1.x that uses a node, and its test in CAF's deterministic fixture.

#include <understudy/understudy.hpp>

#if UNDERSTUDY_CAF_1

#include <caf/test/caf_test_main.hpp>
#include <caf/test/fixture/deterministic.hpp>
#include <caf/test/test.hpp>

#include <chrono>
#include <map>
#include <string>
#include <string_view>

using namespace std::chrono_literals;

struct inventory {
  struct restock {
    using reply = int;
    std::string article;
    int count = 0;
  };
  using commands = understudy::commands<restock>;

  int apply(const restock& what) { return stock[what.article] += what.count; }

  std::map<std::string, int> stock;
};
UNDERSTUDY_MESSAGES_OF(shop_messages, inventory)

struct clerk_trait {
  using signatures = caf::type_list<caf::result<int>(caf::put_atom, std::string)>;
};
using clerk = caf::typed_actor<clerk_trait>;

struct clerk_state {
  clerk_state(clerk::pointer own, understudy::node<inventory> node) : self{own}, shop{node} {}

  clerk::behavior_type make_behavior() {
    return {[this](caf::put_atom, const std::string& article) {
      return self->mail(inventory::restock{article, 1}).delegate(shop.actor());
    }};
  }

  clerk::pointer self;
  understudy::node<inventory> shop;
};

namespace {

understudy::node_options shop_options() {
  understudy::node_options options{.name = "shop", .found = true};
  options.log = [](std::string_view line) {
    caf::logger::log(caf::log::level::warning, "understudy", "{}", line);
  };
  return options;
}

} // namespace

WITH_FIXTURE(caf::test::fixture::deterministic) {

  TEST("the clerk restocks") {
    auto options = shop_options();
    options.placement = understudy::placement::scheduled;
    const auto shop = understudy::spawn_node<inventory>(sys, options).value();
    const auto ann = sys.spawn(caf::actor_from_state<clerk_state>, shop);

    int count = 0;
    sys.spawn([&](caf::event_based_actor* self) {
      self->mail(caf::put_atom_v, "tea").request(ann, 10s).then([&](int now) { count = now; });
    });
    for (dispatch_messages(); count == 0 && trigger_timeout();)
      dispatch_messages();
    check_eq(count, 1);

    shop.stop();
    dispatch_messages();
  }
}

CAF_TEST_MAIN()

#endif
