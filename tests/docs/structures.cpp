// SPDX-License-Identifier: BSL-1.0
//
// The code of docs/developing/structures.md for the map, views, counters and the rate limiter.

#include <understudy/structures/counters.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/map.hpp>

#include "lone_node.hpp"

#include <chrono>
#include <iostream>
#include <string>

using namespace std::chrono_literals;
namespace structures = understudy::structures;

using logins = structures::map<std::string, std::string>;
UNDERSTUDY_MESSAGES_OF(page_messages, logins, structures::counters<>, structures::limiter<>)

void log_in(const understudy::caller<logins>& node) {
  node.submit(logins::put{.key = "eu/7f3a", .value = "ann", .ttl = 30min}).wait();
  if (const auto found = node.query(logins::get{"eu/7f3a"}).get().value())
    std::cout << found->value << " is logged in\n";
}

void promote(const understudy::caller<logins>& node) {
  const auto old = node.query(logins::get{"eu/7f3a"}).get().value().value_or(logins::entry{});
  for (const std::string role : {"admin", "editor"}) {
    const logins::put next{.key = "eu/7f3a",
                           .value = old.value + ',' + role,
                           .keep_ttl = true,
                           .only_if = structures::has_revision(old.revision)};
    std::cout << role << (node.submit(next).get().value().done ? ": added\n" : ": read again\n");
  }
}

void rotate_cookie(const understudy::caller<logins>& node) {
  for (const std::string cookie : {"eu/91c0", "eu/e5d2"}) {
    const logins::transact rotate{{logins::erase{"eu/7f3a", structures::is_present},
                                   logins::put{cookie, "ann,admin", 30min}}};
    std::cout << cookie << (node.submit(rotate).get().value().done ? " is valid\n" : " is late\n");
  }
}

void print(const understudy::caller<logins>& node) {
  logins::list rest{.keys = structures::with_prefix("eu/")};
  do {
    const auto page = node.query(rest).get().value();
    for (const auto& [cookie, login] : page.items)
      std::cout << cookie << ' ' << login.value << '\n';
    rest.keys.from = page.next;
  } while (rest.keys.from);
}

bool is_logged_in(const understudy::node<logins>& node, const std::string& cookie) {
  const auto reader = node.reader().value(); // keep it
  const auto view = reader.view();
  return view.age() < 1s && view->find(cookie, view.stamp()) != nullptr;
}

void sell(const understudy::caller<structures::counters<>>& node) {
  using stock = structures::counters<>;
  node.submit(stock::add{.key = "tea", .by = 3}).wait();
  for (const auto* customer : {"ann", "bob"}) {
    const auto sold = node.submit(stock::add{.key = "tea", .by = -2, .least = 0}).get().value();
    std::cout << customer << (sold.done ? " gets two, " : " gets none, ") << sold.value
              << " left\n";
  }
}

void reset_passwords(const understudy::caller<structures::limiter<>>& node) {
  const structures::limiter<>::take one{.key = "192.0.2.7", .rate = {.permits = 2, .per = 24h}};
  for (int attempt = 1; attempt <= 3; ++attempt) {
    const auto got = node.submit(one).get().value();
    if (got.granted)
      std::cout << "allowed, " << got.remaining << " left\n";
    else
      std::cout << "wait " << std::chrono::ceil<std::chrono::hours>(got.retry_after) / 1h
                << " hours\n";
  }
}

int main() {
  sell(lone_node<structures::counters<>>{}.node);
  reset_passwords(lone_node<structures::limiter<>>{}.node);

  const lone_node<logins> here;
  log_in(here.node);
  promote(here.node);
  rotate_cookie(here.node);
  print(here.node);
  return is_logged_in(here.node, "eu/91c0") && !is_logged_in(here.node, "eu/7f3a") ? 0 : 1;
}
