// SPDX-License-Identifier: BSL-1.0
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>
#include <understudy/service/bench_customer.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <string_view>

namespace bench_customer_test {

using namespace understudy;
using namespace std::chrono_literals;

struct desk {
  static constexpr std::string_view kind_name = "desk";
  struct sign {
    using reply = std::string;
  };
  using messages = commands<sign>;
  struct is_mine {
    using reply = bool;
  };
  struct get_owner {
    using reply = std::string;
  };
  using queries = understudy::queries<is_mine, get_owner>;

  std::string handle(const sign&, const structures::named<desk>& me) { return owner = me.caller(); }
  [[nodiscard]] bool query(const is_mine&, const asked_by& by) const { return by.caller == owner; }
  [[nodiscard]] std::string query(const get_owner&) const { return owner; }

  std::string owner;
};

/// Anybody may call a free desk.
void authorize(const web::offered_call& call, const web::decision& decide) {
  const auto user = call.request.header("User");
  if (!user)
    return decide.challenge();
  call.query<desk>(call.name, desk::get_owner{}, [=, offer = call.offer](const auto& owner) {
    if (offer == "desk/sign" && !owner->empty() && *owner != *user)
      return decide.refuse("taken");
    decide.admit(*user);
  });
}

TEST_CASE("a customer of the bench passes the hook, which can look an actor up") {
  testing::actor_bench bench;
  REQUIRE(bench.host({structures::kind<desk>()}));
  testing::customer ann{bench, authorize, {.headers = {{"User", "ann"}}}};
  testing::customer bob{bench, authorize, {.headers = {{"User", "bob"}}}};
  testing::customer stranger{bench, authorize};
  CHECK(ann.request<desk>("1", desk::sign{}) == "ann");
  CHECK(bob.request<desk>("1", desk::sign{}).error().detail == "taken");
  CHECK(stranger.query<desk>("1", desk::is_mine{}).error().application_code == "unauthorized");
  CHECK(ann.query<desk>("1", desk::is_mine{}) == true);
  CHECK(bob.query<desk>("1", desk::is_mine{}) == false);
  CHECK(ann.send<desk>("2", desk::sign{}, 1h).error().application_code == "forbidden");
  CHECK(bench.request<desk>("3", desk::sign{}) == "");
}

} // namespace bench_customer_test
