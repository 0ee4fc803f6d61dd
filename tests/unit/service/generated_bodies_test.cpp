// SPDX-License-Identifier: BSL-1.0
//
// UNDERSTUDY_SEED sets the seed, and UNDERSTUDY_BATCHES the number of batches.

#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/testing/simulator/random.hpp>

#include <doctest/doctest.h>

#include "support/environment.hpp"
#include "unit/service/support/bank.hpp"
#include <httplib.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <string>

namespace generated_bodies_test {

using namespace bank_support;
using wire::detail::description;
using wire::detail::form;

namespace {

/// Writes JSON that mostly fits a type. It has few values, so that keys are often equal.
class body_maker {
public:
  explicit body_maker(std::uint64_t seed) : random_{seed} {}

  std::string value(const description& part) {
    if (random_.chance(0.01))
      return random_.pick(oddities);
    const auto& type = part.resolved();
    switch (type.form) {
    case form::boolean:
      return random_.chance(0.5) ? "true" : "false";
    case form::real:
      return random_.pick(reals);
    case form::text:
    case form::opaque:
      return random_.pick(texts);
    case form::optional:
      return random_.chance(0.3) ? "null" : value(type.parts.front());
    case form::result:
    case form::variant:
      return '{' + field(nth(type, random_.below(type.parts.size()))) + '}';
    case form::tuple:
      return joined("[]", type.parts.size(), [&](std::size_t i) { return value(nth(type, i)); });
    case form::array:
    case form::list:
      return items(type);
    case form::dictionary:
      return joined("{}", random_.below(3), [&](std::size_t) {
        const std::string key = random_.pick(texts);
        return key + ':' + value(type.parts.front().parts.back());
      });
    case form::record:
      return joined("{}", type.parts.size(), [&](std::size_t i) {
        return type.parts.size() == 1 || random_.chance(0.4) ? field(nth(type, i)) : "";
      });
    default:
      return type.values.empty() ? random_.pick(integers)
                                 : '"' + type.values[random_.below(2)] + '"';
    }
  }

private:
  static constexpr std::array integers{"0", "1", "1", "7", "\"7\"", "100", "101", "-1"};
  static constexpr std::array reals{"0", "-0.0", "1", "1.00000001", "\"NaN\"", "\"-Infinity\""};
  static constexpr std::array texts{"\"tea\"", "\"t\\u0065a\"", "\"AQAAAA==\"", "\"ZQAAAA==\""};
  static constexpr std::array oddities{"null",  "[]",   "{}",   "\"\"", "18446744073709551616",
                                       "1e999", "-1.5", "[[[[", "true", "\"\\ud800\""};

  static const description& nth(const description& type, std::size_t position) {
    return *std::next(type.parts.begin(), static_cast<std::ptrdiff_t>(position));
  }

  template <class Item> static std::string joined(const char* ends, std::size_t count, Item item) {
    std::string all;
    for (std::size_t i = 0; i < count; ++i)
      if (const std::string one = item(i); !one.empty())
        all += (all.empty() ? "" : ",") + one;
    return ends[0] + all + ends[1];
  }

  std::string field(const description& part) { return '"' + part.name + "\":" + value(part); }

  /// A recursive type ends at once, or near the depth that a request may have.
  std::string items(const description& type) {
    const auto& item = type.parts.front();
    std::size_t count = type.form == form::array ? type.size : random_.below(4);
    if (item.enclosing) {
      links_ = links_ > 0 ? links_ - 1 : random_.chance(0.5) ? 0 : random_.between(27, 32);
      count = links_ > 0 ? 1 : 0;
    }
    return joined("[]", count, [&](std::size_t) { return value(item); });
  }

  testing::random_stream random_;
  int links_ = 0; ///< remaining in the current recursive value
};

} // namespace

TEST_CASE_FIXTURE(durable_banks, "generated bodies leave a service ready, also after a restart") {
  const auto seed = test_support::number_from("UNDERSTUDY_SEED", 1);
  const auto batches = test_support::number_from("UNDERSTUDY_BATCHES", 3);
  INFO("UNDERSTUDY_SEED=", seed);
  body_maker maker{seed};
  const auto enroll = web::detail::catalog::of(describe<bank>()).value().find("enroll").value();
  std::map<int, int> statuses;
  for (std::uint64_t batch = 0; batch < batches; ++batch) {
    const auto served = start({.name = "a"});
    await_ready(served);
    REQUIRE(got(served.query(bank::totals{})).value().second == statuses[200]);
    const auto ports = ports_of(served);
    httplib::Client http{"http://" + ports.probe_address()};
    http.set_read_timeout(patience);
    http.set_keep_alive(true);
    http.set_tcp_nodelay(true);
    for (int i = 0; i < 200; ++i) {
      const auto body = maker.value(*enroll.fields);
      const auto response = http.Post("/call/enroll?timeout=60", body, "application/json");
      INFO(body);
      REQUIRE(response);
      REQUIRE_MESSAGE((response->status == 200 || response->status == 400), response->body);
      ++statuses[response->status];
    }
    CHECK(http.Get("/readyz")->status == 200);
    const auto stored = got(served.snapshot_now());
    REQUIRE_MESSAGE(stored, (stored ? "" : stored.error().detail));
    stop_all();
  }
  const auto served = start({.name = "a"});
  CHECK(got(served.query(bank::totals{}, {}, patience)).value().second == statuses[200]);
  CHECK(statuses[200] > statuses[400] / 10);
  CHECK(statuses[400] > statuses[200] / 10);
}

} // namespace generated_bodies_test
