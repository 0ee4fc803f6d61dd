// SPDX-License-Identifier: BSL-1.0
// Tests the order service without a cluster:  orders_test examples/orders/releases
// Each handler runs twice, and each message finds only the stored state.

#include <understudy/named/bench.hpp>
#include <understudy/testing/compatibility.hpp>

#include "order.hpp"
#include "shop.hpp"
#include "voucher.hpp"

#include <functional>
#include <iostream>
#include <set>
#include <stdexcept>

namespace orders {

void expect(bool holds, const std::string& rule) {
  if (!holds)
    throw std::runtime_error{rule};
}

/// Returns the value of a call that must succeed.
template <class T> T must(const understudy::expected<T>& result) {
  if (!result)
    throw std::runtime_error{result.error().detail};
  if constexpr (!std::is_void_v<T>)
    return *result;
}

struct mock_bank {
  std::set<std::string> charges; ///< by their keys
  int declined = 0;
  bool loses_replies = false;

  std::optional<bool> operator()(const payment& what) {
    if (what.card == "expired") {
      ++declined;
      return false;
    }
    charges.insert(what.key);
    return loses_replies ? std::nullopt : std::optional{true};
  }
};

/// A shop with ten packs of tea, of which order 42 has reserved two.
struct scene {
  mock_bank bank;
  understudy::testing::actor_bench<shop> bench{{.runs_twice = true}};

  scene() {
    must(bench.host<order, voucher>({}, orders::bank{std::ref(bank)}));
    must(bench.submit(understudy::to_member<stock>(counters::add{"tea", 10})));
    must(bench.submit(shop::place{.id = "42", .article = "tea", .count = 2}));
  }

  phase pay_with(const std::string& card, structures::idempotency_key key = {}) {
    must(bench.request<order>("42", order::pay{card}, key));
    return must(bench.query<order>("42", order::get_status{}));
  }

  void expect_next_day(phase status, std::size_t charges) {
    must(bench.advance(24h));
    const auto tea = must(bench.query(understudy::to_member<stock>(counters::get{"tea"})));
    const auto mail
        = must(bench.query(understudy::to_member<mails>(structures::queue<>::count{"mail"})));
    expect(bank.charges.size() == charges, "the card was charged "
                                               + std::to_string(bank.charges.size())
                                               + " times in place of " + std::to_string(charges));
    expect(must(bench.state<order>("42")).status == status, "the order has the wrong status");
    expect(tea == (status == phase::canceled ? 10 : 8), "the stock is " + std::to_string(tea));
    expect(mail.ready == (status == phase::paid ? 1U : 0U), "only a paid order queues one mail");
    expect(bench.warnings().empty(), "a handler has failed");
  }
};

void stored_data_stays_readable(const std::string& directory) {
  const auto checked = understudy::testing::check_compatibility<shop, order, voucher>(
      directory, order{.goods = {.article = "tea", .count = 2}, .status = phase::paid, .key = "7"});
  expect(!must(checked).wrote, "commit the new lines in " + directory);
}

void an_order_is_charged_once() {
  scene in;
  expect(in.pay_with("expired", "1") == phase::reserved, "a declined card must keep the order");
  const auto declined = in.bank.declined;
  in.pay_with("expired", "1");
  expect(in.bank.declined == declined, "a retry with its key must not reach the bank");
  expect(in.pay_with("ann") == phase::paid, "a valid card must pay");
  expect(in.pay_with("ann") == phase::paid, "a customer may repeat the payment");
  expect(!must(in.bench.submit(shop::place{"42", "tea"})), "an id must count only once");
  in.expect_next_day(phase::paid, 1);
}

void an_unpaid_order_returns_its_stock() {
  scene in;
  expect(!in.bench.submit(shop::place{"43", "tea", 9}), "reserved stock must not be sold");
  must(in.bench.advance(15min));
  expect(in.pay_with("ann") == phase::canceled, "a late payment must find the order canceled");
  in.expect_next_day(phase::canceled, 0);
}

void a_voucher_pays_for_thirty_days(phase status, understudy::interval outage) {
  scene in;
  must(in.bench.request<voucher>("X7", voucher::issue{600}));
  must(in.bench.outage(outage));
  const auto got = in.bench.request<order>("42", order::redeem{"X7"});
  expect(status == phase::paid ? must(got) == status : got.error().application_code == "no_cover",
         "only an expired voucher is declined");
  expect(must(in.bench.state<voucher>("X7")).cents == (got ? 100 : 0), "a voucher pays once");
  in.expect_next_day(status, 0);
}

void an_outage_of_the_bank_ends_in(phase status, understudy::interval outage) {
  scene in;
  in.bank.loses_replies = true;
  must(in.bench.send<order>("42", order::pay{"ann"}));
  expect(must(in.bench.query<order>("42", order::get_status{})) == phase::paying,
         "a query must not wait for the bank");
  must(in.bench.advance(outage));
  in.bank.loses_replies = false;
  in.expect_next_day(status, 1);
}

} // namespace orders

int main(int argc, char** argv) try {
  using namespace orders;
  expect(argc == 2, "usage: orders_test DIRECTORY_OF_RELEASES");
  stored_data_stays_readable(argv[1]);
  an_order_is_charged_once();
  an_unpaid_order_returns_its_stock();
  a_voucher_pays_for_thirty_days(phase::paid, 30 * 24h);
  a_voucher_pays_for_thirty_days(phase::canceled, 31 * 24h);
  an_outage_of_the_bank_ends_in(phase::paid, 30s);
  an_outage_of_the_bank_ends_in(phase::in_doubt, 1h);
} catch (const std::exception& failed) {
  std::cerr << failed.what() << '\n';
  return 1;
}
