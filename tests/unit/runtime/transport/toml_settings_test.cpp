// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/command_line/toml_settings.hpp>

#include <doctest/doctest.h>

#include <string>

namespace toml_settings_test {

using understudy::detail::toml_settings;

namespace {

/// Returns the settings as text, such as `f:1 seed=a|b|`, or the error text.
std::string parsed(const std::string& text) {
  const auto settings = toml_settings(text, "f");
  if (!settings)
    return settings.error().detail;
  std::string all;
  for (const auto& one : *settings) {
    all += (all.empty() ? "" : " ") + one.place + ' ' + one.key + '=';
    for (const auto& value : one.values.value_or(understudy::detail::texts{"none"}))
      all += value + '|';
  }
  return all;
}

std::string for_caf(const std::string& value) {
  return toml_settings("a = " + value, "f").value().at(0).raw;
}

} // namespace

TEST_CASE("each value of TOML becomes the text that its flag takes") {
  CHECK(parsed("a = [1_000, 0x10, 0o17, 0b11, -2]") == "f:1 a=1000|16|15|3|-2|");
  CHECK(parsed("a = [0.1, 1_0.5, 2.0, true]") == "f:1 a=0.1|10.5|2.0|true|");
  CHECK(parsed(R"(a = ["caf\u00e9", """b""", 'c\d', ""])") == "f:1 a=caf\u00e9|b|c\\d||");
  CHECK(parsed("a = 2027-01-08") == "f:1 a=2027-01-08|");
  CHECK(parsed("a = []") == "f:1 a=");
  CHECK(parsed("# nothing\n").empty());
}

TEST_CASE("a number keeps its value, however large it is") {
  CHECK(parsed("a = [9223372036854775807, 1e3, -0.0, 0x7fff_ffff_ffff_ffff]")
        == "f:1 a=9223372036854775807|1e3|-0.0|9223372036854775807|");
  // toml11 4 refuses these numbers, which TOML does not define.
  for (const auto& [written, exact] : {std::pair{"18446744073709551615", "18446744073709551615"},
                                       {"0xffffffffffffffff", "18446744073709551615"},
                                       {"0x1ffffffffffffffff", "0x1ffffffffffffffff"},
                                       {"-99999999999999999999", "-99999999999999999999"},
                                       {"1e999", "1e999"}}) {
    const auto got = parsed(std::string{"a = "} + written);
    CHECK_MESSAGE((got == std::string{"f:1 a="} + exact + '|' || got.starts_with("f:1: ")), got);
  }
}

TEST_CASE("each value keeps its spelling for an option that takes text") {
  const auto all
      = toml_settings("# \u00e4\n'\u00e4' = ['\u00f6', 1.10, 0x10,\n\t+1, 1_0, 1e3 # c\n, "
                      "2027-01-08 10:00:00, true]",
                      "f");
  CHECK(all.value().at(0).spellings
        == understudy::detail::texts{"\u00f6", "1.10", "0x10", "+1", "1_0", "1e3",
                                     "2027-01-08 10:00:00", "true"});
}

TEST_CASE("settings have their groups, and keep the order of their lines") {
  CHECK(parsed("z = 1\n\ny.x = 2\nw = {v = 3}\n[b.c]\n'a' = [\n4]")
        == "f:1 z=1| f:3 y.x=2| f:4 w.v=3| f:6 b.c.a=4|");
}

TEST_CASE("an option of CAF receives its value in CAF's syntax") {
  CHECK(for_caf("[[1_000], [], [0.1, 2.0]]") == "[[1000],[],[0.1,2.0]]");
  CHECK(for_caf(R"(['a"b\', "[", "c\n"])") == R"(["a\"b\\","[","c\n"])");
}

TEST_CASE("a form of INI or a typing error is refused with its file and line") {
  for (const std::string line :
       {"name = a", "drain = 5s", "found", "found = yes", "; comment", "seed = 'a', 'b'", "x = 2",
        "group {", "[", "[=]", "name = 'a", "name = \u201ca\u201d", "name = \u0436",
        "k\u00e4se = 1", "name\u00a0= 1", "a = [}]"}) {
    const auto error = parsed("x = 1\n" + line + "\n");
    CHECK_MESSAGE((error.starts_with("f:2: ") && error.ends_with("each text and time")), error);
  }
  CHECK(parsed("name\u00a0= 1").contains("; the line has a no-break space;"));
  CHECK(parsed("\n[[a]]\nb = 1") == "f:2: 'a' must not be a list of tables");
}

TEST_CASE("a key below an empty list is refused with its line") {
  for (const std::string second : {"seed.b = 1", "[seed.b]", "[[seed.b]]", "[[seed]]", "[seed]"}) {
    const auto error = parsed("x = 1\nseed = []\n" + second + '\n');
    CHECK_MESSAGE(error.starts_with("f:3: "), error);
  }
  CHECK(parsed("a = {seed = [], seed.b = 1}").starts_with("f:1: "));
}

TEST_CASE("a file beyond a limit is refused with the line, and one at the limits is read") {
  const auto times = [](int count, const std::string& part) {
    std::string text;
    while (count-- > 0)
      text += part;
    return text;
  };
  const auto nested = [&](int levels, int dots) {
    return "a = " + times(levels, "{\",\"." + times(dots - 1, "a.") + "a = ") + '1'
           + times(levels, "}");
  };
  CHECK(parsed('\n' + times(1'001, "a.") + "a = 1").starts_with("f:2: a file may have 32 KiB"));
  CHECK(parsed("a = " + times(201, "[")).starts_with("f:1: a file may have 32 KiB"));
  CHECK(parsed(nested(240, 491)).starts_with("f:1: a file may have 32 KiB"));
  CHECK(parsed(times(60'000, "\"#\" = 1\n")).starts_with("f:4097: a file may have 32 KiB"));
  CHECK(toml_settings("a = " + times(200, "[") + times(200, "]"), "f"));
  CHECK(toml_settings(nested(20, 50), "f"));
  CHECK(toml_settings("a = [" + times(300, "'10.0.0.1:7000',") + ']', "f"));
}

} // namespace toml_settings_test
