// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/sender/name_reader.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <doctest/doctest.h>

#include "unit/named/mailboxes/support/post_office.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace name_reader_test {

using namespace understudy;
using namespace std::chrono_literals;
namespace mail = structures::mail;
using structures::mailboxes;
using structures::detail::name_reader;
using structures::detail::name_reply;

struct note {
  static constexpr std::string_view kind_name = "note";
  struct length {
    using reply = std::size_t;
  };
  using messages = commands<>;
  using queries = understudy::queries<length>;

  [[nodiscard]] std::size_t query(length) const {
    ++runs;
    if (text == "secret")
      refuse("it is secret");
    if (text == "broken")
      throw std::runtime_error{"it is broken"};
    return text.size();
  }

  static inline int runs = 0;
  std::string text;
  template <class Archive> void serialize(Archive& archive) { archive(text); }
};

/// The test decides when each call of the reader ends.
struct desk : structure_support::updated_office, mail::call_driver {
  struct open_call {
    query what;
    taker then;
  };

  explicit desk(std::uint32_t used = 3) {
    use_version(used);
    apply(mail::renew{{1}, 100h});
  }
  virtual ~desk() = default;

  void call(request_body what, interval, taker then) override {
    calls.push_back({std::get<query>(std::move(what)), std::move(then)});
  }

  [[nodiscard]] cluster_id called_cluster() const override { return cluster; }

  void write(const std::string& name, std::string text) {
    apply(mail::letter{"note/" + name});
    apply(mail::finish{
        {{.of = work().at(0).of, .state = mail::encode_state(note{std::move(text)})}}});
  }

  /// With `known`, the caller waits for a minute.
  ticket read(const std::string& name, std::optional<std::size_t> known = {}, query how = {}) {
    how.body = structures::detail::encode_kind_query(
        structures::detail::query_for<note>(note::length{}));
    const auto answer = [](const understudy::detail::stored_state& state) {
      ++evaluations;
      return understudy::detail::open_state<note>(state);
    };
    std::vector<std::uint64_t> tag;
    if (known)
      tag = {digest_of(wire::encode(*known).view())};
    return reader.add({"note/" + name, how, answer, 10s, tag, 1min}, time,
                      [this](const expected<name_reply>& got) { results.push_back(text_of(got)); });
  }

  [[nodiscard]] static std::string text_of(const expected<name_reply>& got) {
    if (!got)
      return std::string{to_string(got.error().code)} + ": " + got.error().detail;
    return got->body ? std::to_string(decode_reply<note::length>(*got->body).value()) : "same";
  }

  [[nodiscard]] expected<reply> reply_to(const query& what) const {
    return answer_query(machine, what.body).transform([&](const bytes& body) {
      return reply{body, now.index};
    });
  }

  /// Lets the reader's pause pass, and returns its oldest call.
  open_call next_call() {
    static_cast<void>(reader.step(time += 100ms));
    REQUIRE_FALSE(calls.empty());
    auto first = std::move(calls.front());
    calls.pop_front();
    return first;
  }

  /// Answers all calls that wait for no entry, and returns their number.
  int settle() {
    for (int count = 0;; ++count) {
      static_cast<void>(reader.step(time += 100ms));
      const auto found = std::ranges::find_if(
          calls, [&](const open_call& one) { return one.what.at_least <= now.index; });
      if (found == calls.end())
        return count;
      const auto one = std::move(*found);
      calls.erase(found);
      one.then(reply_to(one.what), time);
    }
  }

  /// Lets the next poll time out after a second, and gives the probe that follows it this result.
  void end_round(const expected<reply>& probed) {
    const auto poll = next_call();
    poll.then(fail(errc::timed_out), time += 1s);
    const auto probe = next_call();
    REQUIRE(probe.what.consistency == consistency::linearizable);
    probe.then(probed, time);
  }

  [[nodiscard]] std::string ended() {
    std::string all;
    for (const auto& one : std::exchange(results, {}))
      all += (all.empty() ? "" : ", ") + one;
    return all;
  }

  static inline int evaluations = 0;
  name_reader reader{*this};
  std::deque<open_call> calls;
  std::vector<std::string> results;
  instant time = {};
  cluster_id cluster = {1};
};

TEST_CASE_FIXTURE(desk, "queries with the same terms share a call, and fail alone") {
  write("a", "one");
  write("b", "secret");
  write("c", "broken");
  for (const auto* name : {"a", "a", "b", "c", "new"})
    read(name);
  read(std::string(mail::address_bytes_max, 'x'));
  CHECK(ended().starts_with("rejected: the size of kind and name"));
  read("a", {}, {.consistency = consistency::session, .at_least = now.index.next()});
  CHECK(settle() == 1);
  CHECK(ended() == "3, 3, rejected: it is secret, rejected: the query threw: it is broken, 0");
  write("a", "later");
  settle();
  CHECK(ended() == "5");
}

TEST_CASE_FIXTURE(desk, "a query never joins a call that has already begun") {
  read("a");
  const auto first = next_call();
  const auto old = reply_to(first.what);
  write("a", "one");
  read("a");
  first.then(old, time);
  settle();
  CHECK(ended() == "0, 3");
}

TEST_CASE_FIXTURE(desk, "many and large states take several calls") {
  for (int i = 0; i < 600; ++i) {
    if (i < 10)
      write(std::to_string(i), std::string(60'000, 'x'));
    read(std::to_string(i));
  }
  CHECK(settle() >= 3);
  CHECK(std::ranges::count(results, "60000") == 10);
  CHECK(std::ranges::count(results, "0") == 590);
}

TEST_CASE_FIXTURE(desk, "a waiting caller costs nothing while other names change") {
  for (int i = 0; i < 1'000; ++i)
    read(std::to_string(i), 0);
  settle();
  evaluations = 0;
  write("other", "one");
  CHECK(settle() <= 2); // only polls
  CHECK(evaluations == 0);
  write("7", ""); // another state with the same reply
  settle();
  CHECK(evaluations == 1);
  CHECK(ended().empty());
  write("7", "one");
  settle();
  CHECK(ended() == "3");
}

TEST_CASE_FIXTURE(desk,
                  "a change is decoded once for all its callers, and equal queries run once") {
  for (int i = 0; i < 1'000; ++i)
    read("a", 0);
  settle();
  evaluations = note::runs = 0;
  write("a", "one");
  settle();
  CHECK(results.size() == 1'000);
  CHECK(evaluations == 1);
  CHECK(note::runs == 1);
}

TEST_CASE_FIXTURE(
    desk, "a wait outlasts an idle log and an election, but not a node that is left behind") {
  read("a", 0);
  settle();
  const reply idle{{}, now.index};
  for (int i = 0; i < 4; ++i) {
    end_round(idle);
    end_round(fail(errc::no_leader));
    end_round(fail(errc::timed_out));
  }
  end_round(idle);
  CHECK(ended().empty());
  expected<reply> probed = fail(errc::timed_out);
  std::string error = "no_leader";
  SUBCASE("it is cut off") {}
  SUBCASE("it applies nothing") {
    probed = reply{{}, now.index.next()};
    error = "stale";
  }
  for (int i = 0; i < 3; ++i)
    end_round(probed);
  CHECK(ended().starts_with(error));
}

TEST_CASE_FIXTURE(desk, "a node without a leader never says that a reply is unchanged") {
  read("a", 0);
  settle();
  time += 58s;
  end_round(fail(errc::no_leader));
  static_cast<void>(reader.step(instant{} + 1min));
  CHECK(ended().starts_with("no_leader"));
}

TEST_CASE_FIXTURE(desk, "a wait ends at once with another reply, at its limit, or on request") {
  read("a", 5);
  read("b", 0);
  const auto third = read("c", 0);
  settle();
  CHECK(ended() == "0");
  reader.cancel(third);
  CHECK(ended() == "stopped: the wait was cancelled");
  CHECK(reader.step(time) == instant{} + 1min);
  CHECK(reader.step(instant{} + 1min) == instant::max());
  CHECK(ended() == "same");
}

TEST_CASE_FIXTURE(desk, "a caller sees a change that a poll has passed before its read returns") {
  read("other", 0);
  settle();
  read("a", 0);
  const auto poll = next_call();
  const auto slow = next_call();
  const auto old = reply_to(slow.what);
  write("a", "one");
  poll.then(reply_to(poll.what), time);
  SUBCASE("before the next poll") {}
  SUBCASE("during the next poll") {
    settle();
  }
  slow.then(old, time);
  write("unrelated", "");
  settle();
  CHECK(ended() == "3");
}

TEST_CASE("a caller sees a change that the table of changes lacks") {
  desk before_version_3{2};
  before_version_3.read("a", 0);
  before_version_3.settle();
  before_version_3.write("a", "one");
  before_version_3.settle();
  CHECK(before_version_3.ended() == "3");

  desk restored;
  const auto backup = restored.machine;
  restored.write("a", "one");
  restored.read("a", 3);
  restored.settle();
  restored.machine = backup;
  restored.now.index.value += 2 * mail::restore_gap;
  restored.settle();
  CHECK(restored.ended() == "0");
}

TEST_CASE_FIXTURE(desk, "a caller sees the state of a new cluster with a shorter log") {
  const auto empty = std::pair{machine, now};
  write("a", "one");
  read("a", 3);
  settle();
  machine = empty.first;
  now = empty.second;
  end_round(reply{{}, now.index});
  settle();
  CHECK(ended() == "0");
}

TEST_CASE_FIXTURE(desk, "a caller sees the state of a new cluster with a longer log") {
  write("other", "");
  const auto without_name = machine;
  write("a", "one");
  read("a", 3);
  settle();
  machine = without_name;
  cluster = {2};
  write("other", "");
  settle();
  CHECK(ended() == "0");
}

TEST_CASE_FIXTURE(desk, "a wait outlasts passing failures, and ends with its node") {
  read("a", 0);
  read("b", 0);
  settle();
  write("a", "one");
  for (const auto code : {errc::timed_out, errc::no_leader, errc::overloaded})
    next_call().then(fail(code), time);
  settle();
  CHECK(ended() == "3");
  for (int i = 0; i < 2; ++i) // the poll and the read
    next_call().then(fail(errc::stopped, "it leaves"), time);
  CHECK(ended() == "stopped: it leaves");
}

TEST_CASE_FIXTURE(desk, "a process has a limited number of open queries") {
  for (std::size_t i = 0; i <= name_reader::open_max; ++i)
    reader.add({.to = "note/a"}, time,
               [this](const expected<name_reply>& got) { results.push_back(text_of(got)); });
  CHECK(ended() == "overloaded: this process has 100000 open queries of named actors");
}

} // namespace name_reader_test
