// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/machine_messages.hpp>
#include <understudy/node.hpp>

#include <doctest/doctest.h>

#include <support/listed_message.hpp>

#include <map>
#include <optional>
#include <string>
#include <variant>

namespace machine_messages_test {

struct place {
  int shelf = 0;

  template <class Archive> void serialize(Archive& archive) { archive(shelf); }
};

/// CAF can serialize none of this state machine's replies, and few of its requests.
struct archive_room {
  struct put {
    using reply = std::variant<int, std::string>;
    std::string what = {};

    template <class Archive> void serialize(Archive& archive) { archive(what); }
  };
  struct find {
    using reply = std::optional<place>;
    std::string what = {};

    template <class Archive> void serialize(Archive& archive) { archive(what); }
  };
  struct list {
    using reply = std::map<std::string, std::optional<place>>;
  };

  using commands = understudy::commands<put>;
  using queries = understudy::queries<find, list>;

  put::reply apply(const put& what) {
    if (what.what.empty())
      return "nothing to put";
    const auto shelf = static_cast<int>(places.size()) + 1;
    places[what.what] = place{shelf};
    return shelf;
  }
  find::reply query(const find& what) const {
    const auto found = places.find(what.what);
    return found == places.end() ? std::nullopt : found->second;
  }
  list::reply query(const list&) const { return places; }

  template <class Archive> void serialize(Archive& archive) { archive(places); }

  std::map<std::string, std::optional<place>> places;
};

/// A type that cannot be encoded, so it has to be listed.
struct pointer {
  const int* to = nullptr;
};

/// A type that cannot be encoded and is not listed.
struct other_pointer {
  const int* to = nullptr;
};

} // namespace machine_messages_test

UNDERSTUDY_MESSAGES_OF(machine_messages_test, machine_messages_test::archive_room,
                       std::map<int, machine_messages_test::place>, machine_messages_test::pointer)
UNDERSTUDY_MESSAGES_OF(machine_messages_test_again, machine_messages_test::pointer)

namespace machine_messages_test {

using namespace understudy;
using namespace std::chrono_literals;

static_assert(test_support::is_listed_message<pointer>, "listed, be it twice");
static_assert(!test_support::is_listed_message<other_pointer>);

TEST_CASE("actors get replies that CAF could not write, without any list on CAF 0.17") {
  config prepared;
  caf::actor_system system{prepared};
  const auto node = spawn_node<archive_room>(system, {.name = "a", .found = true});
  REQUIRE(node);
  caf::scoped_actor self{system};
  const auto ask_node = [&](auto what, auto on_reply) {
    ask(self, node->actor(), 10s, what).receive(on_reply, [](const caf::error& wrong) {
      FAIL(caf::to_string(wrong));
    });
  };
  ask_node(archive_room::put{"a map"},
           [](const archive_room::put::reply& shelf) { CHECK(std::get<int>(shelf) == 1); });
  ask_node(archive_room::find{"a map"}, [](const std::optional<place>& found) {
    REQUIRE(found);
    CHECK(found->shelf == 1);
  });
  ask_node(archive_room::list{},
           [](const archive_room::list::reply& all) { CHECK(all.size() == 1); });
}

} // namespace machine_messages_test
