// SPDX-License-Identifier: BSL-1.0
#include <understudy/named.hpp>
#include <understudy/understudy.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"

#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

namespace changed_kinds_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;
using test_support::eventually;

struct pay {
  using reply = int;
};
struct refund {
  using reply = int;
};
struct look {
  using reply = int;
};

struct first {
  static constexpr std::uint32_t since = 1;
  using messages = commands<pay>;
  using view = look;
  enum class phase : std::uint8_t { open };
  struct place {
    int city = 0;
  };
};
struct longer : first {
  using messages = commands<pay, refund>;
  enum class phase : std::uint8_t { open, refunded };
};
struct inserted : longer {
  enum class phase : std::uint8_t { open, shipped, refunded };
};
struct other_query : first {
  struct view {
    using reply = std::int64_t;
  };
};
struct marked : first {
  struct place {
    int city = 0;
    int floor = 0;
    using added = added_fields<2, understudy::may_drop, &place::floor>;
  };
};
struct draft : first {
  static constexpr std::uint32_t since = 2;
  using messages = commands<refund, pay>;
};

template <class Build> struct bill {
  static constexpr std::string_view kind_name = "bill";
  static constexpr std::uint32_t since = Build::since;
  using messages = typename Build::messages;
  using queries = understudy::queries<typename Build::view>;

  int handle(pay) { return ++paid; }
  int handle(refund) { return --paid; }
  [[nodiscard]] int query(typename Build::view) const { return paid; }

  int paid = 0;
  typename Build::phase status = {};
  typename Build::place to;
};

} // namespace changed_kinds_test

UNDERSTUDY_MESSAGES_OF(changed_kinds_messages, understudy::structures::mailboxes,
                       changed_kinds_test::bill<changed_kinds_test::longer>)

namespace changed_kinds_test {

namespace {

struct scene {
  /// The handlers of the first build spare compiling a host for each.
  template <class Build> static hosted_kind with_types(const std::string& name = "bill") {
    auto made = kind<bill<first>>();
    made.name = name;
    made.types = &understudy::detail::outline_of_kind<bill<Build>>;
    return made;
  }

  named_host start(std::vector<hosted_kind> kinds) {
    const auto log = [this](std::string_view line) {
      const std::lock_guard lock{mutex};
      lines += line;
      has_logged.notify_all();
    };
    return spawn_host(system, own, std::move(kinds), {.log = log}).value();
  }

  bool logs(const std::string& text) {
    std::unique_lock lock{mutex};
    return has_logged.wait_for(lock, 60s, [&] { return lines.find(text) != std::string::npos; });
  }

  [[nodiscard]] mail::layouts_by_kind recorded() const {
    return own.query(mail::read_layouts{}, {}, 60s).get().value().recorded;
  }

  template <class Build> void await_record(std::uint32_t version = 1) const {
    const structures::detail::kind_types of{{}, understudy::detail::outline_of_kind<bill<Build>>};
    const auto wanted = of.types.record_in(version);
    REQUIRE(eventually([&] { return recorded()["bill"] == wanted; }));
  }

  /// Runs one message in a build, until the cluster has its record.
  template <class Build> void release(std::uint32_t version = 1) {
    const auto host = start({kind<bill<Build>>()});
    REQUIRE(names.request<bill<Build>>("1", pay{}).get());
    await_record<Build>(version);
    host.stop().wait();
  }

  std::mutex mutex;
  std::condition_variable has_logged;
  std::string lines;
  understudy::config prepared;
  caf::actor_system system{prepared};
  node<mailboxes> own = spawn_node<mailboxes>(system, {.name = "a", .found = true}).value();
  named_client names{system, own};
};

} // namespace

TEST_CASE_FIXTURE(scene, "a node with a refused kind answers no query, and takes no snapshot") {
  release<first>();
  release<longer>();
  const auto host = start({with_types<inserted>()});
  CHECK(logs("`refunded` has another number"));
  CHECK(own.snapshot_now().get().error().detail.find("misread") != std::string::npos);
  CHECK(names.query<bill<inserted>>("1", look{}).get().error().code == errc::version_unsupported);
  CHECK(names.state<bill<inserted>>("1").get().error().code == errc::version_unsupported);
  CHECK(names.query<bill<first>>("1", look{}).get() == 2);
  host.stop().wait();
}

TEST_CASE_FIXTURE(scene, "a provisional record refuses no query and no snapshot") {
  REQUIRE(names.send<bill<draft>>("1", pay{}).get());
  const auto host = start({kind<bill<longer>>()});
  CHECK(logs("has moved"));
  CHECK(own.snapshot_now().get());
  CHECK(names.query<bill<longer>>("1", look{}).get() == 0);
  host.stop().wait();
}

TEST_CASE_FIXTURE(scene, "a kind may change its queries") {
  release<first>();
  const auto host = start({with_types<other_query>()});
  CHECK(names.request<bill<other_query>>("1", pay{}).get() == 2);
  host.stop().wait();
  CHECK(lines == "");
}

TEST_CASE_FIXTURE(scene, "a mark gives a kind its version, and its removal names the line") {
  release<first>();
  const auto host = start({kind<bill<marked>>()});
  CHECK(names.request<bill<marked>>("1", pay{}).get() == 2);
  REQUIRE(own.submit(mail::raise_version{2}).get());
  host.stop().wait();
  const auto without = start({with_types<first>("cart")});
  CHECK(logs("machine_version = 2;` in another kind"));
  without.stop().wait();
}

TEST_CASE_FIXTURE(scene, "a message of a version that is not in use leaves no record") {
  const auto host = start({with_types<first>("cart")});
  REQUIRE(eventually([&] { return recorded().contains("cart"); }));
  CHECK(names.send<bill<draft>>("1", pay{}).get().error().code == errc::version_not_in_use);
  CHECK_FALSE(recorded().contains("bill"));
  host.stop().wait();
}

TEST_CASE_FIXTURE(scene, "a message without its since fails or waits while a host lacks it") {
  const auto old = start({kind<bill<first>>()});
  await_record<first>();
  const auto canary = start({kind<bill<longer>>()});
  REQUIRE(logs("`refund` is new"));
  CHECK(names.send<bill<longer>>("1", refund{}).get().error().code == errc::version_not_in_use);
  for (int name = 0; name < 40; ++name) // as a transaction or a handler sends it
    REQUIRE(own.submit(letter_to<bill<longer>>(std::to_string(name), refund{})).get());
  REQUIRE(logs("this build lacks it"));
  REQUIRE(eventually(
      [&] { return own.query(mail::list_oldest{}).get().value().items.at(0).retries >= 3; }));
  old.stop().wait();
  for (int name = 0; name < 40; ++name)
    CHECK(names.request<bill<longer>>(std::to_string(name), pay{}).get() == 0);
  canary.stop().wait();
  CHECK(lines.find("has failed") == std::string::npos);
}

TEST_CASE_FIXTURE(scene, "a host warns of stored actors whose kind no host has") {
  release<first>();
  const auto host = start({with_types<first>("invoice")});
  CHECK(logs("no host has the kind bill"));
  CHECK(own.wait_until([](const node_status& is) { return is.remarks.size() == 1; }, 60s));
  host.stop().wait();
}

} // namespace changed_kinds_test
