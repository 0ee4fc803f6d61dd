// SPDX-License-Identifier: BSL-1.0
// The code of docs/named-actors.md.

#include <understudy/named.hpp>
#include <understudy/service.hpp>

#include <cstdint>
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
    me.set_timer("idle", cart::expire{}, 24h);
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

void erase_tenant(const caller<mailboxes>& boxes) {
  mailboxes::erase_names step{.kind = "cart", .name = "acme/", .is_prefix = true};
  while (const auto rest = boxes.submit(step).get().value().rest)
    step.from = *rest;
}

struct invoice {
  static constexpr std::string_view kind_name = "invoice";
  struct pay {
    using reply = bool;
    int cents = 0;
    template <class Archive> void serialize(Archive& archive) { archive(cents); }
  };
  using messages = commands<pay>;
  bool is_paid = false;
  std::uint64_t in_doubt = 0;
  template <class Archive> void serialize(Archive& archive) { archive(is_paid, in_doubt); }
};

struct charge {
  std::uint64_t key = 0;
  int cents = 0;
};

UNDERSTUDY_MESSAGES_OF(invoice_messages, invoice, charge)

caf::behavior serve_invoice(caf::event_based_actor* self, const named<invoice>& me,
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
