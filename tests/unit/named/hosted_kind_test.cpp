// SPDX-License-Identifier: BSL-1.0

// Tests kinds whose replies have the types of their handlers.

#include <understudy/detail/named/mailboxes/kind_types.hpp>
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace hosted_kind_test {
struct done {};
} // namespace hosted_kind_test

UNDERSTUDY_MESSAGES_OF(hosted_kind_messages, hosted_kind_test::done) // for a `caf::result`

namespace hosted_kind_test {

using namespace std::chrono_literals;
using understudy::errc;
using understudy::structures::named;
using understudy::structures::reply_of;

struct prices {
  int of_tea = 3;
};

struct receipt {
  int cents = 0;
};

struct cart {
  static constexpr std::string_view kind_name = "cart";
  struct add {};
  struct clear {};
  struct total {};
  struct label {};
  struct small {
    using reply = short;
  };
  struct checked {
    bool is_good = true;
  };
  struct listed {
    using reply = std::vector<int>;
  };
  struct count {};
  struct owner {};
  using messages = understudy::commands<add, clear, total, label, small, checked, listed>;
  using queries = understudy::queries<count, owner>;

  int handle(add) { return ++items; }
  void handle(clear, const named<cart>&) { items = 0; }
  [[nodiscard]] receipt handle(total, const named<cart>&, const prices& all,
                               const std::shared_ptr<int>& calls) const {
    ++*calls;
    return {items * all.of_tea};
  }
  [[nodiscard]] const std::string& handle(label) const { return text; }
  [[nodiscard]] int handle(small) const { return items; }
  [[nodiscard]] int handle(listed) const { return items; }
  caf::result<int> handle(checked what) {
    if (++items; what.is_good)
      return items;
    return understudy::as_caf_error(understudy::public_failure(errc::rejected, "bad"));
  }
  [[nodiscard]] auto query(count) const { return items; }
  static std::string query(owner, const understudy::asked_by& by) { return by.caller; }

  int items = 0;
  std::string text = "tea";
};

static_assert(std::is_same_v<reply_of<cart, cart::add>, int>);
static_assert(std::is_void_v<reply_of<cart, cart::clear>>);
static_assert(std::is_same_v<reply_of<cart, cart::total>, receipt>);
static_assert(std::is_same_v<reply_of<cart, cart::label>, std::string>);
static_assert(std::is_same_v<reply_of<cart, cart::small>, short>);
static_assert(std::is_same_v<reply_of<cart, cart::checked>, int>);
static_assert(std::is_same_v<reply_of<cart, cart::count>, int>);

/// Each handler succeeds in its third try.
struct patient {
  static constexpr std::string_view kind_name = "patient";
  template <class Reply> struct wait_for {
    Reply value = {};
  };
  struct with_error {};
  struct with_result {};
  using messages = understudy::commands<wait_for<int>, wait_for<std::string>, wait_for<receipt>,
                                        wait_for<std::optional<int>>, wait_for<std::vector<int>>,
                                        with_error, with_result>;

  template <class Reply> Reply handle(const wait_for<Reply>& what, const named<patient>& me) {
    if (++runs; me.tries() < 3)
      return me.retry_later(5s);
    return what.value;
  }
  caf::error handle(with_error, const named<patient>& me) {
    if (++runs; me.tries() < 3)
      return me.retry_later(5s);
    return understudy::as_caf_error(understudy::public_failure(errc::rejected, "late"));
  }

  static caf::expected<int> look_up(const named<patient>& me) {
    if (me.tries() < 3)
      return me.retry_later(5s);
    return 1;
  }
  static caf::result<done> handle(with_result, const named<patient>& me) {
    const auto found = look_up(me);
    CHECK(static_cast<bool>(found) == (me.tries() == 3));
    if (!found)
      return me.retry_later(5s);
    return done{};
  }

  int runs = 0;
};

static_assert(std::is_void_v<reply_of<patient, patient::with_error>>);

using all_kinds = understudy::kind_list<cart, patient>;

struct scene {
  scene() { REQUIRE(bench.host<all_kinds>({}, prices{5}, calls)); }

  std::shared_ptr<int> calls = std::make_shared<int>(0);
  understudy::testing::actor_bench<> bench;
};

TEST_CASE_FIXTURE(scene, "a reply has the type that its handler or its query returns") {
  CHECK(bench.request<cart>("1", cart::add{}) == 1);
  CHECK(bench.request<cart>("1", cart::label{}) == "tea");
  CHECK(bench.request<cart>("1", cart::small{}) == 1);
  CHECK(bench.request<cart>("1", cart::listed{}).value() == std::vector{1});
  CHECK(bench.query<cart>("1", cart::count{}) == 1);
  bench.call_as("ann");
  CHECK(bench.query<cart>("1", cart::owner{}) == "ann");
  CHECK(bench.request<cart>("1", cart::clear{}));
  CHECK(bench.warnings().empty());
}

TEST_CASE_FIXTURE(scene, "the bench keeps the shared objects of a list of kinds") {
  REQUIRE(bench.request<cart>("1", cart::add{}));
  CHECK(bench.request<cart>("1", cart::total{}).value().cents == 5);
  CHECK(*calls == 1);

  prices changing;
  REQUIRE(bench.host<cart>({}, std::cref(changing), calls));
  changing.of_tea = 7;
  CHECK(bench.request<cart>("1", cart::total{}).value().cents == 7);
}

TEST_CASE_FIXTURE(scene, "an error in a caf::result of a member function discards its changes") {
  CHECK(bench.request<cart>("1", cart::checked{}) == 1);
  CHECK(bench.request<cart>("1", cart::checked{false}).error().code == errc::rejected);
  CHECK(bench.query<cart>("1", cart::count{}) == 1);
}

TEST_CASE_FIXTURE(scene, "a handler can return retry_later in place of any reply") {
  const auto request = [&]<class Reply>(Reply value) {
    return bench.request<patient>("1", patient::wait_for<Reply>{std::move(value)}).value();
  };
  const auto began = bench.now();
  CHECK(request(7) == 7);
  CHECK(bench.now() - began >= 10s);
  CHECK(request(std::string{"tea"}) == "tea");
  CHECK(request(receipt{3}).cents == 3);
  CHECK(request(std::optional{2}) == 2);
  CHECK(request(std::vector{1, 2}).size() == 2);
  CHECK(bench.request<patient>("1", patient::with_error{}).error().detail.contains("late"));
  CHECK(bench.request<patient>("1", patient::with_result{}));
  CHECK(bench.state<patient>("1").value().runs == 5);
}

namespace declared {
struct till {
  static constexpr std::string_view kind_name = "till";
  struct sell {
    using reply = long;
  };
  struct sum {
    using reply = int;
  };
  using messages = understudy::commands<sell>;
  using queries = understudy::queries<sum>;
  int cents = 0;
};
} // namespace declared

namespace deduced {
template <class Sold> struct till {
  static constexpr std::string_view kind_name = "till";
  struct sell {};
  struct sum {};
  using messages = understudy::commands<sell>;
  using queries = understudy::queries<sum>;
  Sold handle(sell) { return ++cents; }
  [[nodiscard]] int query(sum) const { return cents; }
  int cents = 0;
};
} // namespace deduced

template <class K> understudy::structures::detail::kind_types types_of() {
  return {"till", understudy::detail::outline_of_kind<K>};
}

TEST_CASE("the recorded types of a kind follow the return types of its handlers") {
  const auto recorded = types_of<declared::till>().types.record_in(1);
  CHECK(types_of<deduced::till<long>>().types.check(recorded, 1));
  CHECK_FALSE(types_of<deduced::till<int>>().types.check(recorded, 1));
}

} // namespace hosted_kind_test
