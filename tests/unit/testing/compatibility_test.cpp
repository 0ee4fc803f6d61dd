// SPDX-License-Identifier: BSL-1.0
#include <understudy/testing/compatibility.hpp>

#include <doctest/doctest.h>

#include <support/scratch.hpp>

#include <array>
#include <chrono>
#include <fstream>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

namespace compatibility_test {
struct numbered {
  int count = 0;
  bool flag = false;
  template <class Archive> void serialize(Archive& archive, std::uint32_t version) {
    version < 3 ? archive(count) : archive(count, flag);
  }
};
} // namespace compatibility_test
CEREAL_CLASS_VERSION(compatibility_test::numbered, 3)

namespace compatibility_test {

using namespace understudy;
using testing::check_compatibility;

enum class edit { none, marked, unmarked, swapped, other_result, other_initial, loses_data };

/// The difference between the build under test and the first release.
edit edited = edit::none;

struct range {
  int low = 0;
  int high = 0;
  bool open = edited == edit::other_initial;
  template <class Archive> void serialize(Archive& archive) {
    edited == edit::swapped ? archive(high, low) : archive(low, high);
    if (edited == edit::marked || edited == edit::other_initial)
      archive(added_in<2>(open));
    if (edited == edit::unmarked)
      archive(open);
  }
};

struct reserve {
  using reply = int;
  std::vector<range> ranges = {};
  template <class Archive> void serialize(Archive& archive) { archive(ranges); }
};
struct clear {
  using reply = int;
};
struct total {
  using reply = int;
};

template <std::uint32_t Version, class... Commands> struct calendar {
  static constexpr std::string_view service_name = "calendar";
  static constexpr std::uint32_t machine_version = Version;
  using commands = understudy::commands<Commands...>;
  using queries = understudy::queries<total>;

  int apply(const reserve& c) {
    for (const auto& one : c.ranges)
      days += one.high - one.low + (edited == edit::other_result ? 1 : 0);
    return days;
  }
  int apply(const clear&) { return days = 0; }
  [[nodiscard]] int query(const total&) const { return days; }

  int days = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(days);
    if (Archive::is_loading::value && edited == edit::loses_data)
      days = 0;
  }
};

using first = calendar<1, reserve, clear>;
using second = calendar<2, reserve, clear>;

bool reports(const expected<testing::compatibility>& result, const std::string& text) {
  return !result && result.error().detail.find(text) != std::string::npos;
}

struct released {
  test_support::scratch disk;
  std::string directory = disk.path("releases");
  std::string file = directory + "/version-1.txt";
  reserve sample{{{1, 4, false}}};

  released() { REQUIRE(check_compatibility<first>(directory, sample).value().wrote); }
  ~released() { edited = edit::none; }
};

TEST_CASE_FIXTURE(released, "a release file is written once, and grows only by new samples") {
  const auto text = read_text_file(file).value();
  CHECK(
      text.ends_with("service = calendar\n"
                     "state = {i32}\n"
                     "command 1 = reserve {[{i32#1, i32#2}]} -> i32\n"
                     "command 2 = clear {} -> i32\n"
                     "query 1 = total {} -> i32\n"
                     "sample command reserve 1 = 0x00010100000004000000 0x03000000 0x03000000\n"));
  CHECK_FALSE(check_compatibility<first>(directory, sample).value().wrote);
  CHECK(check_compatibility<first>(directory, sample, total{}).value().wrote);
  CHECK(read_text_file(file).value()
        == text + "sample query total 1 = 0x00 0x03000000 0x03000000\n");
  CHECK_FALSE(check_compatibility<first>(directory).value().wrote);
}

TEST_CASE_FIXTURE(released, "a marked field needs a new version, and keeps its initial value") {
  edited = edit::marked;
  CHECK(reports(check_compatibility<first>(directory),
                "added_in<2>, but the state machine has version 1"));
  CHECK(check_compatibility<second>(directory, sample, reserve{{{1, 2, true}}}).value().wrote);
  CHECK(check_compatibility<second>(directory).value().versions == std::vector{1U, 2U});
  edited = edit::other_initial;
  CHECK(reports(check_compatibility<second>(directory), "bool added in 2 as 0x01"));
  edited = edit::none;
  CHECK(reports(check_compatibility<first>(directory), "version-2.txt: machine_version is only 1"));
}

TEST_CASE_FIXTURE(released, "an incompatible build is reported with its line, and writes nothing") {
  const std::map<edit, std::string> cases{
      {edit::unmarked, "version-1.txt:4: command 1: the layout was"},
      {edit::swapped, "is `reserve {[{i32#2, i32#1}]} -> i32`"},
      {edit::other_result, ":7: sample command reserve 1: the reply was `0x03000000`"},
      {edit::loses_data, "the restored snapshot was"}};
  for (const auto& one : cases) {
    edited = one.first;
    CHECK_MESSAGE(reports(check_compatibility<second>(directory), one.second), one.second);
  }
  CHECK_FALSE(std::filesystem::exists(directory + "/version-2.txt"));
}

TEST_CASE_FIXTURE(released, "a sample whose values have changed their places is reported") {
  CHECK(reports(check_compatibility<first>(directory, reserve{{{4, 1}}}), "the request was"));
}

TEST_CASE_FIXTURE(released, "moved, removed and unmarked new commands are reported") {
  using shorter = calendar<1, clear>;
  const auto result = check_compatibility<shorter>(directory);
  CHECK(reports(result, "and is `clear {} -> i32`"));
  CHECK(reports(result, "and is `missing`"));
  REQUIRE(check_compatibility<shorter>(disk.path("other")));
  CHECK(reports(check_compatibility<second>(disk.path("other")), "the file lacks `command 2 ="));
}

TEST_CASE_FIXTURE(released, "a release file may be saved on Windows, but not damaged") {
  const auto text = read_text_file(file).value();
  const auto check = [&](const std::string& content) {
    std::ofstream{file} << content;
    return check_compatibility<first>(directory, sample);
  };
  std::string windows = "\xef\xbb\xbf";
  for (const char c : text)
    windows += c == '\n' ? std::string{" \r\n\r\n"} : std::string{c};
  CHECK_FALSE(check(windows).value().wrote);
  CHECK(reports(check(""), "the file lacks `service"));
  CHECK(reports(check(text + "<<<<<<< HEAD"), ":8: expected `key = value`"));
  CHECK(reports(check(text + text), ":9: `service` occurs twice"));
  CHECK(reports(check(text.substr(0, text.size() - 2)), "in hexadecimal"));
  CHECK(reports(check(text.substr(0, text.size() - 3)), "cannot read the snapshot"));
  CHECK(reports(check_compatibility<first>(file), "cannot use the directory"));
  CHECK(reports(check_compatibility<first>(""), "cannot use the directory"));
}

/// Converts the days to hours when the cluster leaves version 1.
template <std::uint32_t Version> struct hourly : calendar<Version, reserve, clear> {
  int hours_a_day = 24;
  int days_max = 100;
  int hours = 0;

  void use_version(std::uint32_t) {
    if (this->days > days_max)
      throw std::range_error{"too many days"};
    hours = this->days * hours_a_day;
  }
  template <class Archive> void serialize(Archive& archive) {
    archive(this->days, added_in<2>(hours));
  }
};

TEST_CASE_FIXTURE(released, "a migration that throws on the last old snapshot is reported") {
  CHECK(reports(check_compatibility(directory, hourly<2>{{}, 24, 2}),
                "version-2.txt: switch from version 1: the state machine threw: too many days"));
  CHECK_FALSE(std::filesystem::exists(directory + "/version-2.txt"));
}

TEST_CASE_FIXTURE(released, "a changed migration is reported, also by later releases") {
  REQUIRE(check_compatibility<hourly<2>>(directory).value().wrote);
  CHECK_FALSE(check_compatibility<hourly<2>>(directory).value().wrote);
  const auto text = "version-2.txt:7: switch from version 1: the snapshot was `0x0300000048000000`";
  CHECK(reports(check_compatibility(directory, hourly<2>{{}, 8}), text));
  CHECK(reports(check_compatibility(directory, hourly<3>{{}, 8}), text));
  REQUIRE(check_compatibility<hourly<3>>(directory));
  CHECK(read_text_file(directory + "/version-3.txt")
            ->ends_with("switch from version 1 = 0x0300000048000000\n"
                        "switch from version 2 = 0x0000000000000000\n"));
  std::filesystem::remove(file);
  CHECK(check_compatibility<hourly<3>>(directory));
}

struct tree {
  std::vector<tree> children;
  std::map<std::string, std::optional<log_time>> ends;
  std::variant<edit, std::array<double, 2>> either;
  std::chrono::milliseconds age{0};
};
template <class Archive> void serialize(Archive& archive, tree& t) {
  archive(t.children, t.ends, cereal::make_nvp("either", t.either), t.age);
}

TEST_CASE("a layout shows the types inside empty containers") {
  CHECK(testing::layout_archive{wire::field_versions{}}.describe(tree{})
        == "{[recursive], [{string, optional<{i64}>}], variant<i32, 2 of f64>, i64 of 1/1000 s}");
}

struct wrapper {
  numbered inner;
};
template <class Archive> void save(Archive& archive, const wrapper& w, std::uint32_t) {
  archive(w.inner);
}

TEST_CASE("a layout shows the fields of a type with a cereal class version") {
  CHECK(testing::layout_archive{wire::field_versions{}}.describe(wrapper{})
        == "{class version 0, {class version 3, i32, bool}}");
}

struct month {
  int year = 0;
  int number = 0;
  using added = added_fields<2, &month::number>;
  friend auto operator<=>(const month&, const month&) = default;
};
template <std::uint32_t Version, class Key> struct report {
  static constexpr std::string_view service_name = "report";
  using versions = service_version<Version>;
  using commands = understudy::commands<clear>;
  int apply(const clear&) { return 0; }
  std::map<Key, int> sums;
};
struct budget {
  static constexpr std::string_view kind_name = "budget";
  using messages = commands<clear>;
  std::map<month, int> sums;
};

TEST_CASE("an added field in a key gives a warning, until a later version is recorded") {
  const test_support::scratch disk;
  const auto warnings = check_compatibility<report<2, month>>(disk.path("a")).value().warnings;
  REQUIRE(warnings.size() == 1);
  CHECK(warnings[0].starts_with("`month::number` is an added field in the key"));
  CHECK(check_compatibility<report<3, month>>(disk.path("a")).value().warnings.empty());
  CHECK(check_compatibility<report<2, int>, budget>(disk.path("b")).value().warnings == warnings);
}

TEST_CASE("the check of a service with one version names only service_version") {
  const test_support::scratch disk;
  REQUIRE(check_compatibility<report<3, int>>(disk.path("a")));
  const auto older = check_compatibility<report<2, int>>(disk.path("a"));
  CHECK(reports(older, "version-3.txt: service_version is only 2"));
  CHECK_FALSE(reports(older, "machine_version"));
}

} // namespace compatibility_test
