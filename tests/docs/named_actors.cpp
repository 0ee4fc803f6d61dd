// SPDX-License-Identifier: BSL-1.0
// The code of docs/named-actors.md.

#include <understudy/named.hpp>
#include <understudy/service.hpp>

#include <iostream>
#include <map>
#include <string>

using namespace std::chrono_literals;
using namespace understudy;
using namespace understudy::structures;

struct cart {
  static constexpr std::string_view kind_name = "cart";

  struct add {
    using reply = int;
    std::string article;
    template <class Archive> void serialize(Archive& archive) { archive(article); }
  };
  struct expire { // has no reply
    template <class Archive> void serialize(Archive&) {}
  };
  using messages = commands<add, expire>;

  std::map<std::string, int> items;
  template <class Archive> void serialize(Archive& archive) { archive(items); }
};

UNDERSTUDY_MESSAGES_OF(shop_messages, mailboxes, cart)

caf::behavior serve(caf::event_based_actor*, const named<cart>& me) {
  const auto on_add = [me](const cart::add& what) {
    if (me.state().items.empty())
      me.send<cart>(me.name(), cart::expire{}, 24h);
    return ++me.state().items[what.article];
  };
  return me.behavior(on_add, [me](cart::expire) { me.erase(); });
}

void visitor(caf::event_based_actor* self, const named_client& names) {
  self->request(names.actor<cart>("42"), 2min, cart::add{"tea"})
      .then([](int count) { std::cout << count << " in the cart\n"; },
            [](const caf::error& why) { std::cerr << as_failure(why) << '\n'; });
}

void start(service<mailboxes>& here) {
  here.keep(spawn_host(here.system(), here.node(), {kind<cart>(serve)}).value());
  here.spawn(visitor, named_client{here.system(), here.node()});
}

void revive_page(const caller<mailboxes>& boxes) {
  const auto page = boxes.query(mailboxes::list_aside{}).get().value();
  for (const auto& one : page.items) {
    std::cout << one.id << " to " << one.to << ": " << one.reason << '\n';
    boxes.submit(mailboxes::revive{one.id}).get().value();
  }
}
