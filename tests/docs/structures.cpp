// SPDX-License-Identifier: BSL-1.0
//
// The code of docs/developing/structures.md for the map and the rate limiter.

#include <understudy/node.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/map.hpp>

#include <chrono>
#include <iostream>
#include <string>

namespace structures_page {

using namespace std::chrono_literals;

using logins = understudy::structures::map<std::string, std::string>;

bool promote(const understudy::caller<logins>& node, const std::string& token) {
  const auto old = node.query(logins::get{token}).get().value().value_or(logins::entry{});
  const logins::put next{.key = token,
                         .value = old.value + ",admin",
                         .keep_ttl = true,
                         .only_if = understudy::structures::has_revision(old.revision)};
  return node.submit(next).get().value().done; // false: read again, and repeat
}

logins::transact rotation(const std::string& old_token, const std::string& new_token,
                          const std::string& user) {
  logins::transact rotate{{logins::erase{old_token, understudy::structures::is_present},
                           logins::put{new_token, user, 30min}}};
  return rotate;
}

void print(const understudy::caller<logins>& node) {
  logins::list rest{.keys = understudy::structures::with_prefix("eu/")};
  do {
    const auto page = node.query(rest).get().value();
    for (const auto& [token, login] : page.items)
      std::cout << token << ' ' << login.value << '\n';
    rest.keys.from = page.next;
  } while (rest.keys.from);
}

understudy::interval wait_for(const understudy::caller<understudy::structures::limiter<>>& node,
                              const std::string& address) {
  using attempts = understudy::structures::limiter<>;
  const attempts::take one{.key = address, .rate = {.permits = 5, .per = 1min, .burst = 10}};
  const auto allowed = node.submit(one).get().value();
  return allowed.granted ? 0s : allowed.retry_after;
}

} // namespace structures_page
