// SPDX-License-Identifier: BSL-1.0
//
// A part in front of the request forwarder checks each tenant's token and limits its rate.

#include <understudy/parts.hpp>
#include <understudy/service.hpp>

#include <chrono>
#include <iostream>
#include <map>
#include <stdexcept>
#include <string>

using namespace std::chrono_literals;

struct shop {
  struct buy {
    using reply = int; ///< purchases of the tenant so far
    std::string tenant;
    std::string token;
  };
  using commands = understudy::commands<buy>;

  int apply(const buy& what) { return ++purchases[what.tenant]; }

  std::map<std::string, int> purchases;
};
UNDERSTUDY_MESSAGES_OF(shop_messages, shop)

/// Allows each tenant two purchases an hour at this node.
struct tenant_check {
  understudy::expected<void> operator()(const shop::buy& what, understudy::instant now) {
    if (!tokens.contains(what.tenant) || tokens[what.tenant] != what.token)
      return understudy::fail(understudy::errc::rejected, "wrong token for " + what.tenant);
    if (now >= hour_ends) {
      hour_ends = now + 1h;
      used.clear();
    }
    if (++used[what.tenant] > 2)
      return understudy::fail(understudy::errc::overloaded,
                              what.tenant + " has reached its rate limit");
    return {};
  }

  std::map<std::string, std::string> tokens{{"ann", "sesame"}, {"bob", "tulip"}};
  std::map<std::string, int> used;
  understudy::instant hour_ends;
};

void start(understudy::service<shop>& here) {
  const auto buy = [&](const shop::buy& what) {
    const auto result = here.node().submit(what).get();
    std::cout << (result ? "sold to " + what.tenant : result.error().detail) << '\n';
    return result ? understudy::errc::none : result.error().code;
  };
  const bool correct = buy({"ann", "guess"}) == understudy::errc::rejected
                       && buy({"ann", "sesame"}) == understudy::errc::none
                       && buy({"ann", "sesame"}) == understudy::errc::none
                       && buy({"ann", "sesame"}) == understudy::errc::overloaded
                       && buy({"bob", "tulip"}) == understudy::errc::none;
  if (!correct)
    throw std::runtime_error{"the gate has made a wrong decision"};
  here.stopper()(); // a real service runs until it gets a signal
}

int main(int argc, char** argv) {
  understudy::service_options options{.node = {.found = true}, .in_memory = true};
  options.node.parts = {understudy::in_front_of<understudy::forwarder>(
      "tenant gate", understudy::call_gate<shop, tenant_check>{})};
  return understudy::run_service<shop>(argc, argv, start, options);
}
