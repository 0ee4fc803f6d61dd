// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/structures/mailboxes.hpp>
#include <understudy/structures/mailboxes/kind.hpp>
#include <understudy/structures/queue.hpp>

#include <doctest/doctest.h>

#include "unit/service/json/support/samples.hpp"

#include <set>
#include <string>

namespace catalog_test {

namespace us = understudy;
namespace st = understudy::structures;
using us::web::detail::catalog;

struct shelf {
  static constexpr std::uint32_t machine_version = 2;
  template <int> struct put : json_samples::line {
    using reply = int;
  };
  using commands = us::commands<put<1>, put<2>>;
  static int apply(const json_samples::line& what) { return what.count; }
};

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct clear {};
  struct mark {
    std::set<int> rows;
    template <class Archive> void serialize(Archive& archive) { archive(rows); }
  };
  using messages = us::commands<clear, mark>;
};

struct stock : us::adopted<shelf, 2> {};
struct jobs : us::as_member<1, st::queue<int>> {};
struct doors : us::as_member<2, st::locks<>> {};
struct carts : us::as_member<3, st::mailboxes> {};
struct spare : us::as_member<4, st::mailboxes> {};
struct shop : us::combined<shop, stock, jobs, doors, carts, spare> {};
struct small_shop : us::combined<small_shop, stock, carts, spare> {};

TEST_CASE("a service without a description still has the requests of its structures") {
  const auto all = catalog::of(us::detail::outline_of<shop>()).value();
  for (const char* name : {"doors.describe", "carts.revive", "jobs.describe_queues", "jobs.purge"})
    CHECK(all.find(name).value().for_operators);
  for (const char* name : {"doors.release", "carts.finish", "carts.report_end", "carts.letter"})
    CHECK_FALSE(all.find(name).value().for_operators);
  CHECK_FALSE(all.find("stock.put"));
  CHECK_FALSE(all.find("jobs.push")); // its payload is unknown
  CHECK(all.as_json().find("carts.finish") == std::string::npos);
}

template <std::uint16_t Number> struct shard : us::as_member<Number, st::queue<>> {};
struct sharded : us::combined<sharded, shard<1>, shard<7>> {};

TEST_CASE("members whose tags have one name differ by their numbers") {
  const auto all = catalog::of(us::detail::outline_of<sharded>()).value();
  CHECK(all.find("shard.purge").value().member == 1);
  CHECK(all.find("shard_7.purge").value().member == 7);
}

TEST_CASE("a request from JSON has the bytes of the same request from C++") {
  const auto all = catalog::of(us::describe<small_shop, cart>()).value();
  const auto encoded = [&](const char* name, const char* json) {
    return all.find(name).value().encode(json).value().data;
  };
  CHECK(encoded("stock.put", "") == us::encode_command<shelf>(shelf::put<1>{}));
  CHECK(encoded("put_2", R"({"note":"n"})")
        == us::encode_command<shelf>(shelf::put<2>{{"", 1, "n"}}));
  CHECK(encoded("spare:cart/mark", R"({"rows":[4]})")
        == st::letter_to<cart>("", cart::mark{{4}}).body.data);
  CHECK(all.find("spare:cart/mark").value().member == spare::number);
  CHECK_FALSE(all.find("spare:cart/mark").value().encode(R"({"rows":[4,4]})"));
}

TEST_CASE("an offer must name one request, and never a request of mailboxes") {
  const auto all = catalog::of(us::describe<small_shop, cart>()).value();
  const auto says = [&](const std::vector<std::string>& names, const char* text) {
    const auto offered = all.offer(names);
    return !offered && offered.error().detail.find(text) != std::string::npos;
  };
  CHECK(all.offer({"put", "stock.put", "carts:cart/clear"}));
  CHECK(says({"stock.pat"}, "did you mean stock.put?"));
  CHECK(says({"stock"}, "describes no request 'stock'"));
  CHECK(says({"carts.read_states"}, "is a request of mailboxes"));
  CHECK(says({"cart/clear"}, "'carts' 'spare'"));
  CHECK(says({"put", "put"}, "twice"));
}

} // namespace catalog_test
