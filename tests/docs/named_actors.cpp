// SPDX-License-Identifier: BSL-1.0
// The code of docs/named-actors.md and docs/testing-actors.md.

#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>
#include <understudy/service.hpp>

#include <cstdint>
#include <iostream>
#include <map>
#include <string>

using namespace std::chrono_literals;
namespace structures = understudy::structures;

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
  using messages = understudy::commands<add, expire>;

  std::map<std::string, int> items;
  template <class Archive> void serialize(Archive& archive) { archive(items); }
};

UNDERSTUDY_MESSAGES_OF(shop_messages, structures::mailboxes, cart)

caf::behavior serve(caf::event_based_actor*, const structures::named<cart>& me) {
  const auto on_add = [me](const cart::add& what) {
    me.set_timer("idle", cart::expire{}, 24h);
    return ++me.state().items[what.article];
  };
  return me.behavior(on_add, [me](cart::expire) { me.erase(); });
}

void visitor(caf::event_based_actor* self, const structures::named_client& names) {
  self->request(names.actor<cart>("42"), 2min, cart::add{"tea"})
      .then([](int count) { std::cout << count << " in the cart\n"; },
            [](const caf::error& why) { std::cerr << understudy::as_failure(why) << '\n'; });
}

void start(understudy::service<structures::mailboxes>& here) {
  const auto carts = structures::kind<cart>(serve);
  here.keep(structures::spawn_host(here.system(), here.node(), {carts}).value());
  here.spawn(visitor, structures::named_client{here.system(), here.node()});
}

struct invoice {
  static constexpr std::string_view kind_name = "invoice";
  struct pay {
    using reply = bool;
    int cents = 0;
    template <class Archive> void serialize(Archive& archive) { archive(cents); }
  };
  using messages = understudy::commands<pay>;
  bool is_paid = false;
  std::uint64_t in_doubt = 0;
  template <class Archive> void serialize(Archive& archive) { archive(is_paid, in_doubt); }
};

struct charge {
  std::uint64_t key = 0;
  int cents = 0;
};

UNDERSTUDY_MESSAGES_OF(invoice_messages, invoice, charge)

caf::behavior serve_invoice(caf::event_based_actor* self, const structures::named<invoice>& me,
                            const caf::actor& bank) {
  return me.behavior([=](const invoice::pay& what) {
    auto paid = self->make_response_promise<bool>();
    const auto on_error = [=](const caf::error&) mutable {
      if (me.age() < 1min) {
        paid.deliver(me.retry_later(5s));
      } else {
        me.state().in_doubt = me.message_id().value; // the bank may have charged the card
        paid.deliver(false);
      }
    };
    self->request(bank, 10s, charge{.key = me.message_id().value, .cents = what.cents})
        .then([=](bool done) mutable { paid.deliver(me.state().is_paid = done); }, on_error);
    return paid;
  });
}

bool an_idle_cart_expires() {
  understudy::testing::actor_bench bench;
  if (!bench.host({structures::kind<cart>(serve)}))
    return false;
  const auto count = bench.request<cart>("42", cart::add{"tea"});
  bench.advance(24h);
  return count == 1 && bench.state<cart>("42").value().items.empty();
}
