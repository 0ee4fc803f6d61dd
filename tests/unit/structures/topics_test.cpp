// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/combined.hpp>
#include <understudy/structures/topics.hpp>
#include <understudy/testing/compatibility.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>

namespace topics_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

using news = topics<>;

struct board : structure_support::stepped<news> {
  event_number publish(const std::string& topic, const std::string& text = "x") {
    return apply(news::publish{topic, text});
  }
  [[nodiscard]] topic_cursor newest() const { return machine.query(news::newest{}, at); }
  [[nodiscard]] topic_usage usage() const { return machine.query(news::get_usage{}); }

  [[nodiscard]] std::string text(const std::string& topic,
                                 std::optional<topic_cursor> after = {}) const {
    const auto page = machine.query(news::read{topic, after}, at);
    std::string all = page.history_lost ? "lost" : "";
    for (const auto& one : page.events)
      all += one.payload;
    return all;
  }

  read_at at{.cluster = {7}};
};

TEST_CASE_FIXTURE(board, "a cursor reads the later events of its topic, also from a frozen copy") {
  publish("a", "1");
  const auto cursor = newest();
  publish("ab", "2");
  publish("a", "3");
  const auto frozen = machine.freeze();
  publish("a", "4");
  reload();
  CHECK(text("a") == "134");
  CHECK(text("a", cursor) == "34");
  machine = frozen;
  CHECK(text("a", cursor) == "3");
}

TEST_CASE_FIXTURE(board, "a restore keeps the events, and invalidates the cursors") {
  const auto first = publish("a", "1");
  const auto cursor = newest();
  at.cluster = {8};
  now.index = now.index + (1ULL << 40);
  CHECK(publish("a", "2").value > 1ULL << 40);
  CHECK(text("a", cursor) == "lost");
  CHECK(text("a", topic_cursor{first}) == "2");
  CHECK(text("a") == "12");
}

TEST_CASE_FIXTURE(board, "each limit drops the oldest events, and their readers learn of it") {
  topic_limits limits;
  SUBCASE("count") {
    limits.topic_events_max = 2;
  }
  SUBCASE("size") {
    limits.topic_bytes_max = 600;
  }
  SUBCASE("size of all") {
    limits.bytes_max = 900;
  }
  SUBCASE("age") {
    limits.age_max = 3s;
  }
  apply(news::set_limits{limits});
  for (const auto* one : {"1", "2", "3"}) {
    publish("a", one);
    pass(1s);
  }
  tick();
  CHECK(text("a") == "23");
  CHECK(text("a", topic_cursor{{2}}) == "23");
  CHECK(text("a", topic_cursor{{1}}) == "lost");
}

TEST_CASE_FIXTURE(board, "a forgotten topic takes no space, and its return hides no gap") {
  const auto empty = wire::encode(machine).size();
  const auto before = newest();
  publish("a");
  const auto after = newest();
  pass(24h);
  tick();
  CHECK(wire::encode(machine).size() == empty);
  CHECK(usage().bytes == 0);
  publish("a", "2");
  CHECK(text("a", before) == "lost");
  CHECK(text("a", after) == "2");
}

TEST_CASE_FIXTURE(board, "an erasure ends only the readers that lack an erased event") {
  const auto before = newest();
  publish("acme/1", "secret");
  CHECK(apply(news::erase{"acme/"}).events == 0);
  CHECK(apply(news::erase{"acme/", true}).events == 1);
  CHECK(wire::encode(machine).text().find("secret") == std::string::npos);
  CHECK(text("acme/1", before) == "lost");
  CHECK(text("acme/1", newest()) == "");
  CHECK(text("quiet", before) == "");
  pass(24h);
  tick();
  CHECK(usage().topics == 0);
}

TEST_CASE_FIXTURE(board,
                  "in version 2, an erased topic leaves no name, and still ends its readers") {
  machine.use_version(2);
  const auto start = newest();
  publish("of ann", "1");
  publish("other", "2");
  apply(news::erase{"of ann"});
  CHECK(!std::string{wire::encode(machine).text()}.contains("of ann"));
  CHECK(machine.query(news::list_topics{}).items.size() == 1);
  reload();
  machine.use_version(2);
  CHECK(text("of ann", start) == "lost");
  CHECK(text("quiet", start).empty());
  const auto later = newest();
  publish("of ann", "3");
  CHECK(text("of ann", start) == "lost");
  CHECK(text("of ann", later) == "3");
}

TEST_CASE_FIXTURE(board, "an erasure and a lower limit work in bounded steps") {
  apply(news::set_limits{{.topic_events_max = 20'000}});
  for (int i = 0; i < 15'000; ++i)
    publish("a");
  apply(news::set_limits{{.topic_events_max = 1}});
  publish("a");
  CHECK(usage().events == 15'000 - 4'033); // 1 MiB
  CHECK(apply(news::erase{"a"}).has_more);
  CHECK_FALSE(apply(news::erase{"a"}).has_more);
  CHECK(usage().events == 0);
}

TEST_CASE_FIXTURE(board, "an event that could never be kept is refused with its limit") {
  CHECK(is_refused_for("topic's name", news::publish{""}));
  CHECK(is_refused_for("topic's name", news::publish{std::string(1'024, 'x')}));
  CHECK(is_refused_for("topic's name", news::erase{"", true}));
  CHECK(is_refused_for("payload_bytes_max", news::publish{"a", std::string(64 << 10, 'x')}));
  CHECK(is_refused_for("topic_events_max", news::set_limits{{.topic_events_max = 0}}));
  CHECK(is_refused_for("age_max", news::set_limits{{.age_max = 1ms}}));
  apply(news::set_limits{{.topic_bytes_max = 100}});
  CHECK(is_refused_for("topic_bytes_max", news::publish{"a"}));
  apply(news::set_limits{{.bytes_max = 400}});
  CHECK(is_refused_for(" bytes_max", news::publish{"a"}));
}

struct note {
  std::string text = {};
  int stars = 0;
  template <class Archive> void serialize(Archive& archive) { archive(text, added_in<2>(stars)); }
};
struct notes : as_member<1, topics<note>> {};
struct desk : combined<desk, notes> {
  using versions = version_table<raises_fields<2, notes, 2>>;
};

TEST_CASE("a payload can get a field, which an older subscriber skips") {
  typed_machine<desk> port{{}};
  const auto sent = encode_command<desk>(to_member<notes>(topics<note>::publish{"a", {"hi", 5}}));
  CHECK(since_in<desk>(sent) == 2);
  port.use_version(2);
  REQUIRE(port.apply(sent, {{1}}, nullptr));
  const auto found
      = port.get().member<notes>().query(news::fetch_events{{{"a", topic_cursor{}}}}, {});
  const auto payload = found.pages.at(0).events.at(0).payload.view();
  CHECK(wire::decode_layered<note>(payload, "").value().stars == 5);
  CHECK(wire::decode_layered<std::string>(payload, "").value() == "hi");
}

TEST_CASE("the commands of topics have their recorded bytes, replies and effects") {
  const auto directory = std::filesystem::path{__FILE__}.parent_path() / "golden/topics";
  const auto checked = testing::check_compatibility<news>(
      directory, news::get_usage{}, news::set_limits{{2, 900, 60s, 1'600, 9}},
      news::publish{"a", "one"}, news::publish{"b", "two"}, news::publish{"b", "three"},
      news::publish{"b", "four"}, news::publish{"c", "five"}, news::publish{"c", "far too long"},
      news::erase{"c", true}, news::read{"b", {}, 1}, news::read{"a", topic_cursor{}},
      news::newest{}, news::list_topics{}, news::fetch_events{{{"b"}}},
      news::fetch_events{{}, topic_cursor{{4}}});
  REQUIRE_MESSAGE(checked, checked.error());
  CHECK_MESSAGE(!checked->wrote, "commit the new lines in ", directory.string());
}

} // namespace topics_test
