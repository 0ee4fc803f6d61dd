// SPDX-License-Identifier: BSL-1.0
#include <understudy/named.hpp>
#include <understudy/named/bench.hpp>
#include <understudy/service.hpp>

#include <doctest/doctest.h>

#include <atomic>
#include <functional>
#include <string_view>

namespace kind_list_test {

using namespace understudy;
using structures::mailboxes;

/// Takes the next number from a counter that all kinds share.
struct draw {
  using reply = int;
};

template <char Name> struct desk {
  static constexpr char letter = Name;
  static constexpr std::string_view kind_name{&letter, 1};
  using messages = commands<draw>;
  int handle(draw, const structures::named<desk>&, std::atomic<int>& drawn) {
    return last = ++drawn;
  }
  int last = 0;
};

using desks = kind_list<desk<'a'>, desk<'b'>>;

} // namespace kind_list_test

UNDERSTUDY_MESSAGES_OF(kind_list_messages, understudy::structures::mailboxes, kind_list_test::desks,
                       kind_list_test::desk<'c'>)

namespace kind_list_test {

TEST_CASE("a kind_list stands for its kinds, even beside other kinds and in another list") {
  const auto api = describe<mailboxes, kind_list<desks, kind_list<>>, desk<'c'>>();
  REQUIRE(api.kinds.size() == 3);
  CHECK(api.kinds.data() == describe<mailboxes, desk<'a'>, desk<'b'>, desk<'c'>>().kinds.data());
  CHECK(describe<mailboxes, kind_list<>>().kinds.empty());
  CHECK(caf::make_message(desk<'b'>{7}).get_as<desk<'b'>>(0).last == 7);
}

TEST_CASE("the bench runs all kinds of a kind_list with the same shared object") {
  std::atomic<int> drawn;
  testing::actor_bench bench;
  REQUIRE(bench.host(structures::hosted_kinds<desks>(drawn)));
  CHECK(bench.request<desk<'a'>>("x", draw{}) == 1);
  CHECK(bench.request<desk<'b'>>("x", draw{}) == 2);
}

TEST_CASE("a service runs all kinds of a kind_list with the same shared object") {
  std::atomic<int> drawn;
  networked_config prepared;
  caf::actor_system system{prepared};
  service_options options{.node = {.name = "a", .found = true}};
  options.in_memory = true;
  options.admin.api = describe<mailboxes, desks>();
  const auto start = [&](service<mailboxes>& here) { here.host<desks>({}, std::ref(drawn)); };
  const auto own = start_service<mailboxes>(system, options, start).value();
  const structures::named_client names{system, own.node()};
  CHECK(names.request<desk<'a'>>("x", draw{}).get() == 1);
  CHECK(names.request<desk<'b'>>("x", draw{}).get() == 2);
}

} // namespace kind_list_test
