// SPDX-License-Identifier: BSL-1.0
//
// The code of docs/developing/topics.md.

#include <understudy/coordination/topic_client.hpp>
#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>

#include <cstdint>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>

namespace topics_page {

namespace structures = understudy::structures;

using news = structures::topics<std::string>;

} // namespace topics_page

UNDERSTUDY_MESSAGES_OF(topics_page_messages, topics_page::news)

namespace topics_page {

caf::behavior ticker(caf::event_based_actor* self,
                     const structures::topic_client<std::string>& client) {
  client.subscribe({.topic = "sport"}, self);
  return {[self](const structures::topic_batch<std::string>& batch) {
    for (const auto& one : batch.events)
      std::cout << one.number << ' ' << one.payload << '\n';
    if (batch.ended.code != understudy::errc::none)
      self->quit(understudy::as_caf_error(batch.ended));
  }};
}

void start(caf::actor_system& system, const understudy::caller<news>& node) {
  system.spawn(ticker, structures::topic_client{node});
  node.submit(news::publish{"sport", "1:0"}).wait();
}

struct goals : understudy::as_member<1, structures::counters<>> {};
struct reports : understudy::as_member<2, news> {};

struct league : understudy::combined<league, goals, reports> {
  using versions = understudy::service_version<1>;

  struct get_score {
    using reply = std::pair<std::int64_t, structures::topic_cursor>;
  };
  using queries = understudy::queries<get_score>;

  [[nodiscard]] get_score::reply query(get_score, understudy::read_at at) const {
    return {member<goals>().query(structures::counters<>::get{"home"}, at),
            member<reports>().query(news::newest{}, at)};
  }
};

std::int64_t show(const understudy::node<league>& node, const caf::actor& page) {
  const auto [score, cursor] = node.query(league::get_score{}).get().value();
  const structures::topic_client client{node.member<reports>()};
  client.subscribe({.topic = "sport", .after = cursor}, page);
  return score;
}

struct match {
  static constexpr std::string_view kind_name = "match";

  struct goal {};
  using messages = understudy::commands<goal>;

  void handle(goal, const structures::named<match>& me) {
    ++score;
    me.submit<reports>(news::publish{"sport", "1:0"});
  }

  int score = 0;
};

namespace tenants {

struct site : understudy::combined<site, reports> {};

void add_route(understudy::service<site>& here) {
  const auto stream = here.topic_streamer<reports>();
  const auto follow = [stream](const auto& asked, const understudy::web::http_reply& reply) {
    if (asked.parameter("ticket") != "of-acme") // look up a ticket or a cookie here
      return reply({.status = 403, .body = "{}"});
    stream("acme/" + asked.path.substr(6), asked, reply);
  };
  here.route("GET", "/mine/*", follow, {.checks_callers = true});

  const auto inbox = [stream](const auto& asked, const understudy::web::http_reply& reply) {
    if (asked.header("Cookie") != "user=ann") // look up the session here
      return reply({.status = 403, .body = "{}"});
    stream({"user/ann", "acme/news"}, asked, reply);
  };
  here.route("GET", "/inbox", inbox, {.checks_callers = true, .takes_cookies = true});
}

} // namespace tenants

} // namespace topics_page
