// SPDX-License-Identifier: BSL-1.0
// The code of docs/developing/named-actors.md and docs/developing/testing-actors.md, and the own
// route of docs/developing/json.md.

#include <understudy/json/json_codec.hpp>
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/queue.hpp>

#include <iostream>
#include <map>
#include <string>

using namespace std::chrono_literals;
namespace structures = understudy::structures;

struct cart {
  static constexpr std::string_view kind_name = "cart";

  struct add {
    std::string article;
  };
  struct expire {};
  using messages = understudy::commands<add, expire>;

  int handle(const add& what, const structures::named<cart>& me) {
    me.set_timer("idle", expire{}, 24h);
    return ++items[what.article];
  }
  void handle(expire, const structures::named<cart>& me) { me.erase(); }

  struct count {};
  using queries = understudy::queries<count>;
  [[nodiscard]] std::size_t query(count) const { return items.size(); }

  std::map<std::string, int> items;
};

int main(int argc, char** argv) {
  return understudy::run_actors<cart>(argc, argv, {.offers = {"cart/add", "cart/count"}});
}

UNDERSTUDY_MESSAGES_OF(shop_messages, cart)

caf::behavior serve(caf::event_based_actor*, const structures::named<cart>& me) {
  const auto on_add = [me](const cart::add& what) {
    me.set_timer("idle", cart::expire{}, 24h);
    return ++me.state().items[what.article];
  };
  return me.behavior(on_add, [me](cart::expire) { me.erase(); });
}

void visitor(caf::event_based_actor* self, const structures::named_client& names) {
  understudy::ask(self, names.actor<cart>("42"), 2min, cart::add{"tea"})
      .then([](int count) { std::cout << count << " in the cart\n"; },
            [](const caf::error& why) { std::cerr << understudy::as_failure(why) << '\n'; });
}

void start(understudy::service<structures::mailboxes>& here) {
  here.host<cart>();
  here.spawn(visitor, structures::named_client{here.system(), here.node()});
}

understudy::expected<int> add_once(const structures::named_client& names,
                                   const std::string& click) {
  auto count = names.request<cart>("42", cart::add{"tea"}, click).get();
  for (int retries = 3; retries > 0 && !count && is_uncertain(count.error().code); --retries)
    count = names.request<cart>("42", cart::add{"tea"}, click).get();
  return count;
}

void expire_soon(const structures::named_client& names) {
  if (const auto sent = names.send<cart>("42", cart::expire{}, 1h).get(); !sent)
    std::cerr << sent.error() << '\n';
}

void show_counts(const std::stop_token& stop, const structures::named_client& names) {
  auto count = names.query<cart>("42", cart::count{}).get();
  while (count) {
    std::cout << *count << " articles\n";
    count = names.wait_for_change<cart>("42", cart::count{}, *count, 24h, stop).get();
  }
}

struct mails : understudy::as_member<1, structures::queue<>> {};

void remind_and_erase(const structures::named<cart>& me) {
  me.submit<mails>(structures::queue<>::push{"reminders", std::string{me.name()}});
  me.erase();
}

/// The tenant of each token.
using tenant_table = std::map<std::string, std::string>;

void route_tenants(understudy::service<structures::mailboxes>& here, const tenant_table& tenants) {
  namespace web = understudy::web;
  const structures::named_client names{here.system(), here.node()};
  const auto add_to_cart = [=](const web::http_request& asked, const web::http_reply& reply) {
    const auto tenant = tenants.find(asked.header("Authorization").value_or(""));
    if (tenant == tenants.end())
      return reply({.status = 401, .body = "{}"});
    const auto what = understudy::decode_json<cart::add>(asked.body);
    if (!what)
      return reply(web::failure_response(what.error()));
    const auto name = tenant->second + asked.path.substr(6);
    names.async_request<cart>({}, name, *what, asked.header("Idempotency-Key"))
        .then([reply](const understudy::expected<int>& count) {
          const auto json = count.and_then([](int got) { return understudy::encode_json(got); });
          reply(json ? web::http_answer{.body = *json} : web::failure_response(json.error()));
        });
  };
  here.route("POST", "/carts/*", add_to_cart, {.checks_callers = true});
}

bool an_idle_cart_expires() {
  understudy::testing::actor_bench bench;
  if (!bench.host<cart>())
    return false;
  const auto count = bench.request<cart>("42", cart::add{"tea"});
  return count == 1 && bench.advance(24h) && bench.state<cart>("42").value().items.empty();
}
