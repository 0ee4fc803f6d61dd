// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/options/config_parser.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace config_parser_test {

using understudy::detail::config_parser;

namespace {

/// Returns the settings as text, such as `1 name[a] 2 found`, or the error text.
std::string parsed(const std::string& text) {
  const auto settings = config_parser::parse(text, "");
  if (!settings)
    return settings.error().detail;
  std::string all;
  for (const auto& one : *settings) {
    all += (all.empty() ? "" : " ") + one.place.substr(1) + " " + one.key;
    if (!one.values)
      continue;
    for (std::size_t i = 0; i < one.values->size(); ++i)
      all += (i == 0 ? "[" : "|") + one.values->at(i);
    all += one.values->empty() ? "[]" : "]";
  }
  return all;
}

bool says(const std::string& text, std::string_view part) {
  CAPTURE(text);
  return text.find(part) != std::string::npos;
}

} // namespace

TEST_CASE("a key or a value may have quotes") {
  CHECK(parsed("name = \"a b\"\nfound = true\ndrain = 2.5")
        == "1 name[a b] 2 found[true] 3 drain[2.5]");
  CHECK(parsed("name=a\nfound\n") == "1 name[a] 2 found");
  CHECK(parsed("\"name\" = 'a'") == "1 name[a]");
}

TEST_CASE("a list may have brackets, several lines and comments") {
  const std::string same = "1 seed[a:1|b:2]";
  CHECK(parsed("seed = [\"a:1\", \"b:2\"]") == same);
  CHECK(parsed("seed = [ # the founder\n  'a:1',\n\n  b:2,\n]\nfound") == same + " 6 found");
  CHECK(parsed("seed = []") == "1 seed[]");
}

TEST_CASE("blank lines, comments and no-break spaces are skipped") {
  CHECK(parsed("\n# x = 1\n; y = 2\n\u00a0name\u00a0= a\u00a0# b\n\n") == "4 name[a]");
  CHECK(parsed("").empty());
}

TEST_CASE("a value in quotes keeps its special characters") {
  CHECK(parsed(R"(name = "a#1; [b], \"c\" \\" # comment)") == R"(1 name[a#1; [b], "c" \])");
  CHECK(parsed(R"(name = 'a\b')") == R"(1 name[a\b])");
}

TEST_CASE("a special character outside quotes is rejected, because it may be part of the value") {
  for (const auto* value : {"O'Brien", "\u201ca\u201d", "\u2018a\u2019"})
    CHECK(says(parsed("\nname = " + std::string{value}),
               "2: '" + std::string{value} + "' has the special"));
}

TEST_CASE("a line that is not a setting is rejected with its number") {
  CHECK(says(parsed("found\nname a"), "2: unexpected text 'a'; write KEY = VALUE"));
  CHECK(says(parsed("http = [::1]:8"), "1: unexpected text ':8'"));
  CHECK(says(parsed("[http\nport = 3"), "1: the ']' of this section is missing"));
  CHECK(says(parsed("name ="), "1: a value is missing"));
  CHECK(says(parsed("name = \"a\nfound"), "1: the quotes of 'a' are not closed"));
  CHECK(says(parsed("name = \"a\"b"), "1: unexpected text after the quotes of 'a'"));
  CHECK(says(parsed("name = \"a\\qb\""), "1: a backslash is only valid before"));
  CHECK(says(parsed("name = \"a\\"), "1: a backslash is only valid before"));
  CHECK(says(parsed("seed = [a:1,\n"), "1: the ']' of this list is missing"));
}

TEST_CASE("sections and braces name the groups of a key") {
  CHECK(parsed("a {\n b = { c = 1, d = 2 }\n}\ne = 3\n[f.g]\nh = 4")
        == "2 a.b.c[1] 2 a.b.d[2] 4 e[3] 6 f.g.h[4]");
  CHECK(says(parsed("\na {\nb = 1\n"), "2: the '}' of this group is missing"));
  CHECK(says(parsed("a = 1\n}"), "2: unexpected text '}'"));
  CHECK(says(parsed(std::string(40, '{')), "too many groups"));
}

TEST_CASE("a file for CAF may use the syntax of both of its versions") {
  CHECK(parsed(R"({"a": {"b": "x\ty"}, c: <tcp://h#f>, d=3;comment)"
               "\n}")
        == "1 a.b[x\ty] 1 c[tcp://h#f] 1 d[3]");
  CHECK(config_parser::parse("a = [[1], #x\n{b = 2}]", "")->at(0).raw == "[[1],   \n{b = 2}]");
  CHECK(says(parsed("a = " + std::string(40, '[')), "1: unexpected text '[["));
}

} // namespace config_parser_test
