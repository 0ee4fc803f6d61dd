// SPDX-License-Identifier: BSL-1.0
//
// A table: each way to apply a command is a row, and each feature that sees commands is a column.
// A new way adds a row to `all_ways`. A new feature adds a test that calls `for_each_way`.

#include <understudy/named.hpp>
#include <understudy/parts.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/topics.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ways_to_apply_test {

using namespace coordination_support;
using namespace understudy::structures;
using namespace std::chrono_literals;

struct entry_line {
  using reply = std::size_t; ///< the number of lines
  std::string text = {};
  std::string author = {};
  template <class Archive> void serialize(Archive& archive) { archive(text, added_in<2>(author)); }
};

/// Its texts look like those of a full mailbox, but must keep their code.
struct journal {
  static constexpr std::uint32_t machine_version = 2;
  static constexpr std::string_view refused = "the mailboxes are full: says ";
  struct read {
    using reply = std::vector<entry_line>;
  };
  using commands = understudy::commands<entry_line>;
  using queries = understudy::queries<read>;

  static std::optional<std::string> check(const entry_line& what) {
    return what.text == "check" ? std::optional{std::string{refused} + "check"} : std::nullopt;
  }

  std::size_t apply(const entry_line& what) {
    static std::atomic<std::size_t> applied_anywhere = 0;
    if (what.text == "apply")
      refuse(std::string{refused} + "apply");
    lines.push_back(what);
    return what.text == "diverge" ? ++applied_anywhere : lines.size();
  }

  [[nodiscard]] read::reply query(read) const { return lines; }

  std::vector<entry_line> lines;
  template <class Archive> void serialize(Archive& archive) { archive(lines); }
};

struct lines : as_member<1, journal, 2> {};
struct clerks : as_member<2, mailboxes, 5> {};
struct news : as_member<3, topics<>> {};

struct office : combined<office, lines, clerks, news> {
  static constexpr std::uint32_t machine_version = 2;
  struct write : entry_line {};
  using commands = understudy::commands<write>;

  static std::size_t apply(const write& what, transaction& all) {
    return all.apply_last<lines>(entry_line{what});
  }
};

struct clerk {
  static constexpr std::string_view kind_name = "clerk";
  struct hand_in {
    using reply = bool;
    std::string text = {};
    std::string author = {};
    int copies = 1; ///< of the text, so that a small message can submit a large command
    bool is_transaction = false;
    bool publishes = false;
    bool publishes_last = false;
    template <class Archive> void serialize(Archive& archive) {
      archive(text, author, copies, is_transaction, publishes, publishes_last);
    }

    [[nodiscard]] entry_line line() const {
      entry_line made{{}, author};
      for (int i = 0; i < copies; ++i)
        made.text += text;
      return made;
    }
  };
  using messages = commands<hand_in>;
  template <class Archive> void serialize(Archive&) {}
};

} // namespace ways_to_apply_test

UNDERSTUDY_MESSAGES_OF(ways_to_apply_test_messages, ways_to_apply_test::office,
                       ways_to_apply_test::clerk)

namespace ways_to_apply_test {

using order = clerk::hand_in;

/// Sees the command that arrives, and not the steps of a transaction.
struct censor {
  template <class T> expected<void> operator()([[maybe_unused]] const T& what, instant) const {
    if constexpr (std::same_as<T, addressed<lines, entry_line>>)
      return judge(what.request);
    else if constexpr (std::same_as<T, office::write>)
      return judge(what);
    else
      return {};
  }

  static expected<void> judge(const entry_line& what) {
    if (what.text == "gate")
      return fail(errc::rejected, std::string{journal::refused} + "gate");
    return {};
  }
};

caf::behavior serve(caf::event_based_actor*, const named<clerk>& me) {
  return me.behavior([me](const order& what) {
    if (what.publishes)
      me.submit<news>(topics<>::publish{"lines"});
    if (what.is_transaction)
      me.submit<office>(office::write{what.line()});
    else
      me.submit<lines>(what.line());
    if (what.publishes_last)
      me.submit<news>(topics<>::publish{"lines"});
    return true;
  });
}

struct way {
  const char* name;
  bool is_transaction;
  bool is_submitted;
  bool publishes = false;
};

constexpr way all_ways[] = {{"a command of a member", false, false},
                            {"a step of a transaction", true, false},
                            {"a submitted command of a member", false, true},
                            {"a step of a submitted transaction", true, true},
                            {"a submitted command after an event of a topic", false, true, true}};

struct scene : small_cluster<office> {
  explicit scene(const way& chosen) : by{chosen} {}

  [[nodiscard]] node_options gated() const {
    node_options options{.name = "gated"};
    options.parts = {in_front_of<forwarder>("censor", call_gate<office, censor>{})};
    options.on_applied = on_change<office>(
        [count = hooked](const change<office>& one) { *count += one.of<lines>().size(); });
    return options;
  }

  /// Returns a function that waits for the result.
  [[nodiscard]] std::function<expected<void>()> begin(order what) {
    const auto waiter = [](auto result) {
      return [shared = result.share()] { return shared.get().transform([](const auto&) {}); };
    };
    what.is_transaction = by.is_transaction;
    what.publishes = by.publishes;
    if (by.is_submitted)
      return waiter(names.request<clerk>(std::to_string(++clerks_used), what));
    return by.is_transaction ? waiter(at.submit(office::write{what.line()}))
                             : waiter(at.member<lines>().submit(what.line()));
  }

  /// Applies 40 commands that arrive together, and `odd` among them. Returns the result of `odd`.
  expected<void> apply_among_others(const order& odd = {"line"}) {
    std::vector<std::function<expected<void>()>> all;
    all.reserve(41);
    for (int i = 0; i <= 40; ++i)
      all.push_back(begin(i == 20 ? odd : order{"line"}));
    CHECK(std::ranges::count_if(all, [](const auto& one) { return one().has_value(); })
          == (all[20]() ? 41 : 40));
    return all[20]();
  }

  /// A submitted command fails its attempt, so its message is set aside with the reason. Only a
  /// result that exceeds a limit gives its caller a certain error.
  void expect_refusal(const order& odd, errc code, std::string_view reason) {
    const auto result = apply_among_others(odd);
    REQUIRE_FALSE(result);
    const bool is_set_aside = by.is_submitted && code != errc::too_large;
    CHECK(result.error().code == (is_set_aside ? errc::outcome_unknown : code));
    CHECK_MESSAGE(result.error().detail.find(reason) != std::string::npos, result.error());
    CHECK_FALSE(result.error().detail.starts_with(' '));
    CHECK(stored().size() == 40);
    CHECK(got(at.member<news>().query(topics<>::get_usage{})).value().events
          == (by.publishes ? 40 : 0));
  }

  [[nodiscard]] std::vector<entry_line> stored() const {
    return got(at.member<lines>().query(journal::read{})).value();
  }

  [[nodiscard]] call_counters reads() const { return at.status().measures.calls; }

  const way by;
  int clerks_used = 0;
  std::shared_ptr<std::atomic<std::size_t>> hooked = std::make_shared<std::atomic<std::size_t>>();
  node<office> at = add_node(gated());
  named_host host = spawn_host(system, at.member<clerks>(), {kind<clerk>(serve, {.attempts = 1})},
                               {.lease = 10min, .log = {}})
                        .value();
  named_client names{system, at.member<clerks>()};
};

void for_each_way(const std::function<void(scene&)>& test) {
  for (const auto& one : all_ways) {
    const std::string row = one.name;
    CAPTURE(row);
    scene in{one};
    test(in);
    in.host.stop().wait();
  }
}

TEST_CASE("the check of a command refuses it on each way") {
  for_each_way([](scene& in) { in.expect_refusal({"check"}, errc::rejected, "says check"); });
}

TEST_CASE("a refusal by apply fails only its command on each way") {
  for_each_way([](scene& in) { in.expect_refusal({"apply"}, errc::rejected, "says apply"); });
}

TEST_CASE("a gate refuses only its command on each way") {
  for_each_way([](scene& in) { in.expect_refusal({"gate"}, errc::rejected, "says gate"); });
}

TEST_CASE("command_bytes_max refuses only the large command on each way") {
  for_each_way([](scene& in) {
    in.expect_refusal({.text = std::string(1'024, 'x'), .copies = 1'025}, errc::too_large,
                      "command_bytes_max");
  });
}

TEST_CASE("a submitted command that cannot be undone fails its attempt unless it is the last") {
  for_each_way([](scene& in) {
    if (in.by.is_submitted)
      in.expect_refusal({.publishes_last = true}, {}, "cannot be undone: submit it last");
  });
}

TEST_CASE("watchers see each command once and in order on each way") {
  for_each_way([](scene& in) {
    REQUIRE(in.apply_among_others());
    auto whole = in.at.watch({1});
    std::size_t steps = 0;
    std::size_t transactions = 0;
    std::size_t events = 0;
    while (steps < 41)
      for (const auto batch = got(whole.next(patience)).value(); const auto& one : batch) {
        events += one.of<news>().size();
        transactions += one.as<office::write>() ? 1 : 0;
        for (const auto& step : one.of<lines>())
          CHECK(step.as<entry_line>()->reply == ++steps);
      }
    CHECK(events == (in.by.publishes ? 41 : 0));
    CHECK(transactions == (in.by.is_transaction ? 41 : 0));
    auto member = in.add_client().member<lines>().watch({1});
    for (steps = 0; steps < 41;)
      for (const auto batch = got(member.next(patience)).value(); const auto& one : batch)
        CHECK(one.as<entry_line>()->reply == ++steps);
  });
}

TEST_CASE("on_change sees each command once on each way") {
  for_each_way([](scene& in) {
    REQUIRE(in.apply_among_others());
    CHECK(test_support::eventually([&] { return *in.hooked == 41; }));
  });
}

TEST_CASE("the digests show a command whose replies differ on each way") {
  for_each_way([](scene& in) {
    REQUIRE(in.apply_among_others({"diverge"}));
    CHECK(in.first.wait_until([](const auto& is) { return !is.divergences.empty(); }, patience));
    REQUIRE(in.at.wait_until([](const auto& is) { return !is.divergences.empty(); }, patience));
    CHECK(test_support::eventually(
        [&] { return in.stored().size() == 41 && in.reads().reads_forwarded > 5; }));
  });
}

TEST_CASE("an added field reaches the state machine on each way") {
  for_each_way([](scene& in) {
    REQUIRE(in.apply_among_others({"signed", "ann"}));
    CHECK(std::ranges::count(in.stored(), "ann", &entry_line::author) == 1);
  });
}

TEST_CASE("a linearizable read sees each command on each way, at the node and at the leader") {
  for_each_way([](scene& in) {
    std::size_t count = 0;
    CHECK(test_support::eventually([&] {
      REQUIRE(in.begin({"line"})());
      CHECK(in.stored().size() == ++count);
      CHECK(got(in.at.member<lines>().query(journal::read{}, {.at_leader = true})).value().size()
            == count);
      return in.reads().reads_local > 2 && in.reads().reads_forwarded > 2;
    }));
  });
}

} // namespace ways_to_apply_test
