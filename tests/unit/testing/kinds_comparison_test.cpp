// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/entry_map.hpp>
#include <understudy/testing/compatibility.hpp>

#include <doctest/doctest.h>

#include <support/scratch.hpp>

#include <cstdint>
#include <fstream>
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace kinds_comparison_test {

using namespace understudy;
using testing::check_compatibility;

enum class edit { none, marked, unmarked, forgotten };

/// The treatment of `booking::note`, which the first release does not store.
edit edited = edit::none;

struct booking {
  int cents = 0;
  std::string note = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(cents);
    if (edited == edit::none)
      archive(not_stored(note));
    else if (edited == edit::marked)
      archive(added_in<2>(note));
    else if (edited == edit::unmarked)
      archive(note);
  }
};

struct deposit {
  int cents = 0;
  template <class Archive> void serialize(Archive& archive) { archive(cents); }
};
struct withdraw : deposit {
  using reply = booking;
};
struct lock {
  static constexpr std::uint32_t since = 2;
};
struct ping {
  using reply = bool;
};

template <std::uint32_t Version, class... Messages> struct account {
  static constexpr std::string_view kind_name = "account";
  static constexpr std::uint32_t machine_version = Version;
  using messages = commands<Messages...>;
  std::vector<booking> bookings = {};
  template <class Archive> void serialize(Archive& archive) { archive(bookings); }
};

struct branch {
  static constexpr std::string_view kind_name = "a = b";
  static constexpr std::uint32_t machine_version = 2;
  static constexpr std::uint32_t since = 2;
  using messages = commands<>;
};

template <std::uint32_t Version = 1> struct bank {
  static constexpr std::string_view service_name = "bank";
  static constexpr std::uint32_t machine_version = Version;
  using commands = understudy::commands<ping>;
  bool apply(const ping&) { return true; }

  int vault = 0;
  template <class Archive> void serialize(Archive& archive) {
    if (edited != edit::forgotten)
      archive(vault);
  }
};

using first = account<1, deposit, withdraw>;
using second = account<2, deposit, withdraw, lock>;

struct released {
  test_support::scratch disk;
  std::string directory = disk.path("releases");

  released() {
    REQUIRE(check_compatibility<bank<>>(directory)); // a file from before the kinds were checked
    REQUIRE(check<first>(ping{}, deposit{1}, deposit{2}, first{{booking{3}}}) == "wrote");
  }
  ~released() { edited = edit::none; }

  template <class... Kinds> doctest::String check(const auto&... samples) const {
    const auto result = check_compatibility<bank<>, Kinds...>(directory, samples...);
    return !result ? result.error().detail.c_str() : result->wrote ? "wrote" : "unchanged";
  }
};

TEST_CASE_FIXTURE(released, "kinds are recorded once, in the file of the state machine") {
  CHECK(read_text_file(directory + "/version-1.txt")
            .value()
            .ends_with("sample command ping 1 = 0x00 0x01 0x00000000\n"
                       "kinds 1: state of account = {[{i32}]}\n"
                       "kinds 1: message 1 of account = deposit {i32}\n"
                       "kinds 1: message 2 of account = withdraw {i32} -> {i32}\n"
                       "kinds sample: initial state of account = 0x00\n"
                       "kinds sample: deposit 1 of account = 0x0001000000\n"
                       "kinds sample: deposit 2 of account = 0x0002000000\n"
                       "kinds sample: state 1 of account = 0x0103000000\n"));
  CHECK(check<first>(deposit{1}) == "unchanged");
  CHECK(check<first>(deposit{2}) == doctest::Contains("the encoding was `0x0001000000`"));
}

TEST_CASE_FIXTURE(released, "a kind_list is checked like its kinds") {
  CHECK(check<kind_list<first>>(deposit{1}) == "unchanged");
  CHECK(check<kind_list<first>>(bank<>{}, deposit{2}) == check<first>(deposit{2}));
  CHECK(check<kind_list<first>, branch>() == "wrote");
  CHECK(check<first, branch>() == "unchanged");
  CHECK(check<kind_list<>>() == doctest::Contains("version-1.txt records kinds"));
}

template <int Factor, class Previous = first> struct summed {
  static constexpr std::string_view kind_name = "account";
  static constexpr std::uint32_t since = 2;
  using previous = Previous;
  static summed from(const first& old) {
    return {old.bookings.empty() ? 0 : Factor * old.bookings.front().cents};
  }
  using messages = commands<deposit, withdraw>;
  std::int64_t cents = 0;
};

TEST_CASE_FIXTURE(released, "a new struct is recorded with its conversion, and can be retired") {
  const first old{{{3}}};
  CHECK(check<summed<1>>(old) == "wrote");
  CHECK(check<summed<1>>(old) == "unchanged");
  CHECK(check<summed<2>>(old) == doctest::Contains("converted state 1 of account since 2"));
  CHECK(check<summed<1, retired<"account">>>() == "unchanged");
  edited = edit::unmarked;
  CHECK(check<summed<1>>() == doctest::Contains("kinds 1: state of account"));
  edited = edit::none;
}

TEST_CASE_FIXTURE(released, "swapped, removed and unmarked messages are reported") {
  CHECK(check<account<1, withdraw, deposit>>()
        == doctest::Contains("version-1.txt:7: kinds 1: message 1 of account: the layout was "
                             "`deposit {i32}`, and is `withdraw {i32} -> {i32}` in this build"));
  CHECK(check<account<1, deposit>>() == doctest::Contains("and is `missing` in this build"));
  CHECK(check<account<2, deposit, withdraw, ping>>()
        == doctest::Contains("lacks `kinds 1: message 3 of account = ping {} -> bool`"));
  CHECK(check<>() == doctest::Contains("version-1.txt records kinds"));
}

template <class Seats> struct hall {
  static constexpr std::string_view kind_name = "hall";
  using messages = commands<>;
  Seats seats = {};
};

TEST_CASE_FIXTURE(released, "a map becomes an entry_map only with a new version") {
  using old_hall = hall<std::map<int, int>>;
  directory = disk.path("halls");
  REQUIRE(check<old_hall>() == "wrote");
  CHECK(check<hall<entry_map<int, int>>>() == doctest::Contains("the layout was"));
  CHECK(check<hall<entry_map<int, int, 2>>>() == "wrote");
  CHECK(check<old_hall>() == doctest::Contains("this build has only version 1"));
}

template <class Reply> struct total {
  using reply = Reply;
};

template <class... Queries> struct readable : first {
  using queries = understudy::queries<Queries...>;
  template <class Query> [[nodiscard]] typename Query::reply query(const Query&) const {
    return {};
  }
};

TEST_CASE_FIXTURE(released, "a kind can get queries, but a recorded query must stay") {
  CHECK(check<readable<total<int>>>() == "wrote");
  CHECK(check<readable<total<int>, ping>>(total<int>{}) == "wrote");
  CHECK(check<readable<total<int>, ping>>(total<int>{}) == "unchanged");
  CHECK(check<readable<total<bool>, ping>>()
        == doctest::Contains("query 1 of account: the layout"));
  CHECK(check<first>() == doctest::Contains("`ping {} -> bool`, and is `missing` in this build"));
}

/// Has the same layout with all arguments.
template <int Limit, class... Steps> struct ledger {
  static constexpr std::string_view kind_name = "ledger";
  struct book {
    using reply = std::vector<std::variant<Steps...>>;
    std::variant<Steps...> step = {};
    template <class Archive> void serialize(Archive& archive) { archive(step); }
  };
  using messages = commands<book>;
  int limit = Limit;
  edit last = edit::none;
  template <class Archive> void serialize(Archive& archive) { archive(limit, last); }
};

struct released_ledger : released {
  using same = ledger<100, deposit, withdraw>;

  released_ledger() {
    directory = disk.path("ledger");
    REQUIRE(check<same>() == "wrote");
    REQUIRE(check<same>() == "unchanged");
  }
};

TEST_CASE_FIXTURE(released_ledger, "swapped alternatives with equal layouts are reported") {
  const auto report = check<ledger<100, withdraw, deposit>>();
  CHECK(report
        == doctest::Contains("message 1.step.deposit of ledger: the encoding was `0`, and is `1`"));
  CHECK(report == doctest::Contains("reply 1.0.withdraw of ledger"));
}

TEST_CASE_FIXTURE(released_ledger, "a changed initial state is reported") {
  CHECK(check<ledger<0, deposit, withdraw>>() == doctest::Contains("initial state of ledger"));
}

TEST_CASE_FIXTURE(released_ledger, "a value of an enum may be renamed, but must keep its number") {
  const auto file = directory + "/version-1.txt";
  const auto text = read_text_file(file).value();
  const auto check_after = [&](const char* earlier) {
    const std::string line = "edit::marked of ledger = 1";
    std::ofstream{file} << std::string{text}.replace(text.find(line), line.size(), earlier);
    return check<same>();
  };
  CHECK(check_after("edit::marked of ledger = 2") == doctest::Contains("was `2`, and is `1`"));
  CHECK(check_after("edit::tagged of ledger = 1") == "wrote");
}

TEST_CASE_FIXTURE(released, "a field without added_in is reported in a state and in a reply") {
  edited = edit::unmarked;
  CHECK(check<second>() == doctest::Contains("was `{[{i32}]}`, and is `{[{i32, string}]}`"));
  CHECK(check<second>() == doctest::Contains("is `withdraw {i32} -> {i32, string}`"));
}

TEST_CASE_FIXTURE(released, "kinds and their state machine raise their versions separately") {
  edited = edit::marked;
  CHECK(check<second, branch>(second{{booking{3}}}) == "wrote");
  CHECK(check<second, branch>() == "unchanged");
  CHECK(check_compatibility<bank<2>, second, branch>(directory).value().wrote);
  CHECK(read_text_file(directory + "/version-2.txt").value().find("kinds") == std::string::npos);
  edited = edit::none;
  CHECK_FALSE(check_compatibility<bank<2>, second, branch>(directory));
  CHECK(check<first>() == doctest::Contains("this build has only version 1"));
}

TEST_CASE_FIXTURE(released, "forgotten fields are named, except in a released form of the call") {
  edited = edit::forgotten;
  CHECK(check<first>()
        == "kinds_comparison_test::bank<1u>: serialize leaves out the field `vault`\n"
           "kinds_comparison_test::booking: serialize leaves out the field `note`\n"
           "Pass the field to the archive, or mark it with not_stored");
  CHECK_FALSE(testing::check_stored_fields<bank<>>());
  CHECK(check_compatibility<bank<>>(disk.path("without kinds")));
}

} // namespace kinds_comparison_test
