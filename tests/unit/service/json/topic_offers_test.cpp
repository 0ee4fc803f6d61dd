// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/topics.hpp>

#include <doctest/doctest.h>

#include <string>

namespace topic_offers_test {

using namespace understudy;
using web::detail::catalog;

struct texts : as_member<1, structures::topics<>> {};
struct prices : as_member<2, structures::topics<int>> {};
struct site : combined<site, texts, prices> {};

TEST_CASE("an offer of topics names its member if there are several, and a name or a prefix") {
  const auto all = catalog::of(describe<site>()).value();
  const auto offered = all.offer({"prices:/topics/eu:tea/*"}).value().at(0);
  CHECK(offered.name == "/topics/eu:tea/*");
  CHECK(offered.member == 2);
  CHECK(web::detail::json_field("payload", *offered.reply, wire::encode(7).view())
        == "\"payload\":7");
  CHECK(all.offer({"/topics/a"}).error().detail.ends_with("'texts' 'prices'"));
  CHECK(all.offer({"texts:/topics/"}).error().detail.ends_with("or with *"));
  CHECK(all.offer({"texts:/topics/a", "prices:/topics/a"}).error().detail.ends_with("twice"));
  CHECK(catalog::of(describe<structures::topics<>>()).value().offer({"/topics/*"}));
}

TEST_CASE("without describe, an operator still lists, follows and erases topics of any payload") {
  const auto all = catalog::of(detail::outline_of<site>()).value();
  CHECK(all.find("prices.list_topics"));
  CHECK(all.find("prices.erase"));
  CHECK_FALSE(all.find("prices.publish"));
  CHECK_FALSE(all.find_topics("prices").value().reply);
  CHECK(all.find_topics("texts").value().reply);
}

} // namespace topic_offers_test
