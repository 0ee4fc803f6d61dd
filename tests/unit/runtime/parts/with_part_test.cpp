// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/parts/with_part.hpp>
#include <understudy/parts/make_part.hpp>

#include <doctest/doctest.h>

#include <support/parts.hpp>

#include <chrono>
#include <stdexcept>
#include <string>

namespace with_part_test {

using namespace std::chrono_literals;
using namespace understudy;
using test_support::on_notice;

/// Records its input, and answers each call.
struct recorder {
  using peer_messages = type_list<requests>;
  using notices = type_list<local_call, drain_calls>;

  void on(member_id from, requests&, instant, outbox& out) { out.send(from, answers{}); }
  void on(drain_calls&, instant, outbox&) { seen += 'd'; }
  void on(local_call& what, instant, outbox& out) {
    seen += std::to_string(what.id.value);
    out.tell(local_answer{what.id});
  }
  void wake(instant, outbox&) { ++calls; }
  void settle(instant, outbox&) { ++calls; }

  std::string seen;
  int calls = 0;
};

/// Returns the `idle_wait` that a replacement of the puller receives.
template <class Notices> interval idle_wait_with() {
  struct own : puller {
    using puller::puller;
    using notices [[maybe_unused]] = Notices;
  };
  interval seen{0};
  const auto make = [&](const part_context& context) {
    seen = context.puller.idle_wait;
    return own{context.self.id, context.puller};
  };
  static_cast<void>(running_part{in_place_of<puller>("own", make), {}}.settle({}));
  return seen;
}

TEST_CASE("a puller in a part idles only if it learns when queries need fresh data") {
  CHECK(idle_wait_with<type_list<core_view, stored_through>>() == 0s);
  CHECK(idle_wait_with<puller::notices>() == puller_options{}.idle_wait);
}

struct rig {
  explicit rig(node_part own) : both{{}, std::make_unique<running_part>(own, part_context{})} {}

  template <class N> void tell(N what) { both.on(what, {}, out); }

  with_part<recorder> both;
  outbox out;
};

node_part gate(on_notice<local_call>::handler handle) {
  return in_front_of<forwarder>("gate", on_notice<local_call>{handle});
}

TEST_CASE("a part changes and drops messages, and unlisted messages keep their place") {
  rig r{gate([](local_call& what, part_outbox& out) {
    if (++what.id.value != 5)
      out.pass_on(what);
  })};
  r.tell(local_call{{1}});
  r.tell(drain_calls{});
  r.tell(local_call{{4}});
  r.tell(local_call{{6}});
  CHECK(r.both.seen == "2d7");
  CHECK(r.out.notices.size() == 2);
}

struct delay : basic_part {
  using notices = type_list<local_call>;

  void on(local_call& what, instant now, outbox& out) {
    held = what;
    out.wake(now + 1s);
  }
  void wake(instant, part_outbox& out) {
    if (held.id)
      out.pass_on(held);
  }

  local_call held;
};

TEST_CASE("a part holds a message until its own wake time, although it shares the timer") {
  rig r{in_front_of<forwarder>("delay", delay{})};
  r.both.wake({}, r.out);
  r.tell(local_call{{1}});
  r.out.clear();
  r.both.wake(instant{500ms}, r.out);
  CHECK(r.both.seen.empty());
  CHECK(r.out.wake_at == instant{1s});
  r.out.clear();
  r.both.wake(instant{1s}, r.out);
  CHECK(r.both.seen == "1");
  CHECK(!r.out.wake_at);
}

struct meddler : basic_part {
  using outbound_messages = type_list<answers, local_answer>;

  void on(outbound, member_id to, answers& what, instant, outbox& out) {
    out.send({to.value + 1}, what);
  }
  void on(outbound, local_answer&, instant, part_outbox& out) { out.pass_on(local_call{}); }
};

TEST_CASE("a part redirects a message that its component sends") {
  rig r{in_front_of<forwarder>("meddler", meddler{})};
  requests asked;
  r.both.on(member_id{7}, asked, {}, r.out);
  REQUIRE(r.out.letters.size() == 1);
  CHECK(r.out.letters[0].to == member_id{8});
}

TEST_CASE("a replaced component is never called") {
  rig r{in_place_of<forwarder>("own", on_notice<local_call>{})};
  r.both.wake({}, r.out);
  r.tell(local_call{{1}});
  r.tell(drain_calls{});
  r.both.settle({}, r.out);
  CHECK(r.both.seen.empty());
  CHECK(r.both.calls == 0);
}

TEST_CASE("each mistake of a part is reported with its name") {
  const auto fails = [](const node_part& own, const std::string& why) {
    const auto text = "the part \"" + own.name + "\" failed: " + why;
    CHECK_THROWS_WITH_AS(rig{own}.tell(local_call{}), doctest::Contains(text.c_str()), part_failed);
  };
  const auto pass = [](auto& what, auto& out) { out.pass_on(what); };
  const auto no_part = [](const part_context&) -> delay { throw std::runtime_error{"no file"}; };
  fails(gate([](auto&, auto&) { throw std::runtime_error{"oops"}; }), "oops");
  fails(gate([](auto&, auto&) { throw 1; }), "it threw an exception that is not");
  fails(gate([](auto& what, auto& out) { out.tell(what); }), "it called tell");
  fails(gate([](auto&, auto& out) { out.pass_on(take_snapshot{}); }), "it passed on a message");
  fails(in_place_of<forwarder>("own", on_notice<local_call>{pass}), "it called pass_on");
  fails(in_front_of<forwarder>("loop", meddler{}), "it exchanges messages");
  fails(in_front_of<forwarder>("unborn", no_part), "no file");
}

} // namespace with_part_test
