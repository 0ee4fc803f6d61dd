// SPDX-License-Identifier: BSL-1.0
//
// The code of docs/developing/topics.md.

#include <understudy/coordination/topic_client.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>

#include <iostream>
#include <string>

namespace topics_page {

namespace st = understudy::structures;

using news = st::topics<std::string>;

} // namespace topics_page

UNDERSTUDY_MESSAGES_OF(topics_page_messages, topics_page::news)

namespace topics_page {

caf::behavior ticker(caf::event_based_actor* self, const st::topic_client<std::string>& client) {
  client.subscribe({.topic = "sport"}, self);
  return {[self](const st::topic_batch<std::string>& batch) {
    for (const auto& one : batch.events)
      std::cout << one.number << ' ' << one.payload << '\n';
    if (batch.ended.code != understudy::errc::none)
      self->quit(understudy::as_caf_error(batch.ended));
  }};
}

void start(caf::actor_system& system, const understudy::caller<news>& node) {
  system.spawn(ticker, st::topic_client{node});
  node.submit(news::publish{"sport", "1:0"}).wait();
}

namespace tenants {

struct news : understudy::as_member<1, st::topics<>> {};
struct site : understudy::combined<site, news> {};

void add_route(understudy::service<site>& here) {
  const auto stream = here.topic_streamer<news>();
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
