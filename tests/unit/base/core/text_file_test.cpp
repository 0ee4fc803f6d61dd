// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/text_file.hpp>

#include <doctest/doctest.h>

#include <support/scratch.hpp>

#include <fstream>
#include <string>
#include <string_view>

namespace text_file_test {

using namespace understudy;
using namespace std::string_literals;

namespace {

/// Returns the text, or the error text after `error `.
std::string decoded(const std::string& bytes) {
  const auto text = decode_text(bytes);
  return text ? *text : "error " + text.error().detail;
}

} // namespace

TEST_CASE("a byte-order mark is not part of the text") {
  CHECK(decoded("\xef\xbb\xbf"s + "a\n") == "a\n");
  CHECK(decoded("\xef\xbb\xbf"s).empty());
}

TEST_CASE("joined files have byte-order marks in the middle, which are not part of the text") {
  CHECK(decoded("\xef\xbb\xbf"s + "a\r\n\xef\xbb\xbf" + "b\r\n") == "a\nb\n");
  CHECK(decoded("a\xef\xbb\xbf") == "a\xef\xbb\xbf"); // within a line it is a character
}

TEST_CASE("UTF-16 is rejected in both byte orders, with the fix") {
  for (const auto& bytes : {"\xff\xfek\0"s, "\xfe\xff\0k"s, "k\0"s, "\0k"s}) {
    CHECK(decoded(bytes).starts_with("error 1: "));
    CHECK(decoded(bytes).contains(" as UTF-8"));
  }
}

TEST_CASE("lines end with LF, CRLF or CR") {
  CHECK(decoded("a\nb\r\nc\rd") == "a\nb\nc\nd");
  CHECK(decoded("a\r\r\n\n\r") == "a\n\n\n\n");
}

TEST_CASE("a byte of a legacy code page is rejected with its line, value and fix") {
  const auto error = decoded("a\rb\r\nk\xe4se\n");
  CHECK(error.starts_with("error 3: the byte 0xe4 is not valid UTF-8; save the file as UTF-8"));
}

TEST_CASE("text that is not valid UTF-8 is rejected") {
  for (const auto* bytes : {"\x80", "\xc0\x80", "\xc3", "\xc3(", "\xe0\x80\x80", "\xed\xa0\x80",
                            "\xe2\x82", "\xf0\x80\x80\x80", "\xf4\x90\x80\x80", "\xf5\x80\x80\x80"})
    CHECK_MESSAGE(decoded(bytes).starts_with("error 1: the byte 0x"), bytes);
  for (const auto* text :
       {"\u0080", "\u07ff", "\u0800", "\ud7ff", "\uffff", "\U00010000", "\U0010ffff"})
    CHECK(decoded(text) == text);
}

TEST_CASE("a NUL byte is rejected with its line") {
  CHECK(decoded("a\n\0"s).starts_with("error 2: a NUL byte"));
}

TEST_CASE("text is taken line by line") {
  std::string_view text = "a\n\nb";
  CHECK(take_line(text) == "a");
  CHECK(take_line(text).empty());
  CHECK(take_line(text) == "b");
  CHECK(text.empty());
}

TEST_CASE("an error names the file, its line and the cause") {
  const test_support::scratch place;
  const auto path = place.path("text");
  std::ofstream{path} << "\xef\xbb\xbf"
                      << "one\r\n";
  CHECK(read_text_file(path).value() == "one\n");
  std::ofstream{path} << "one\ntw\xf6\n";
  CHECK(read_text_file(path).error().detail.starts_with(path + ":2: the byte 0xf6"));
  CHECK(read_text_file("no/such/file").error().detail
        == "no/such/file: cannot read the file: No such file or directory");
  CHECK(read_text_file(place.path()).error().detail
        == place.path() + ": cannot read the file: Is a directory");
}

} // namespace text_file_test
