// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>

#include <demo/access_log.hpp>
#include <support/scratch.hpp>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <ios>
#include <map>
#include <string>
#include <vector>

namespace access_log_test {

using namespace demo;

TEST_CASE("a line of the common format is a request, whatever follows it") {
  const logged_request wanted{"10.0.0.7", 512};
  for (const auto* line : {
           R"(10.0.0.7 - - [17/May/2015:10:05:03 +0000] "GET / HTTP/1.1" 200 512)",
           R"(10.0.0.7 - - [17/May/2015:10:05:03 +0000] "GET / HTTP/1.1" 200 512 )",
           R"(10.0.0.7 - ada [17/May/2015:10:05:03 +0000] "GET / HTTP/1.1" 200 512 "-" "curl")",
           R"(10.0.0.7 - - [x] "GET /" 200 512 "http://unfinished)",
           R"(10.0.0.7 - - [x] "GET /a\"b\\" 200 512)",
           R"(10.0.0.7 - - [x] "" 408 512)",
       }) {
    CAPTURE(line);
    CHECK(parse_line(line) == wanted);
  }
}

TEST_CASE("a size that the server did not know counts as none") {
  CHECK(parse_line(R"(h - - [x] "GET /" 304 -)") == logged_request{"h", 0});
}

TEST_CASE("an incomplete line is not parsed as a request") {
  for (const auto* line : {
           "",
           "10.0.0.7",
           "10.0.0.7 - -",
           R"(10.0.0.7 - - "GET /" 200 512)",
           R"(10.0.0.7 - - [x "GET /" 200 512)",
           R"(10.0.0.7 - - [x] GET / 200 512)",
           R"(10.0.0.7 - - [x] "GET / 200 512)",
           R"(10.0.0.7 - - [x] "GET /\" 200 512)",
           R"(10.0.0.7 - - [x] "GET /"200 512)",
           R"(10.0.0.7 - - [x] "GET /" 20 512)",
           R"(10.0.0.7 - - [x] "GET /" OK! 512)",
           R"(10.0.0.7 - - [x] "GET /" 200)",
           R"(10.0.0.7 - - [x] "GET /" 200 many)",
           R"(10.0.0.7 - - [x] "GET /" 200 -512)",
           R"(10.0.0.7 - - [x] "GET /" 200 99999999999999999999999)",
           R"( - - [x] "GET /" 200 512)",
           "\033[32m10.0.0.7 - - [x] \"GET /\" 200 512",
           "10.0.0.7\u00a0- - - [x] \"GET /\" 200 512",
       }) {
    CAPTURE(line);
    CHECK_FALSE(parse_line(line));
  }
}

TEST_CASE("lines that are no requests are named by their numbers, and the others are all there") {
  const auto log = parse_log("a - - [x] \"GET /\" 200 1\n"
                             "nonsense\n"
                             "b - - [x] \"GET /\" 200 2\n"
                             "\n"
                             "c - - [x] \"GET /\" 200 3");
  CHECK(log.requests == std::vector<logged_request>{{"a", 1}, {"b", 2}, {"c", 3}});
  CHECK(log.skipped_lines == std::vector<std::size_t>{2});
}

TEST_CASE("an empty log is a log, and blank lines are no complaint") {
  for (const auto* text : {"", "\n", " \n\t\n\n"}) {
    const auto log = parse_log(text);
    CHECK(log.requests.empty());
    CHECK(log.skipped_lines.empty());
  }
}

TEST_CASE("the first client of a log from Windows keeps its name") {
  const test_support::scratch place;
  const auto path = place.path("access.log");
  std::ofstream{path, std::ios::binary}
      << "\xef\xbb\xbf"
      << "a - - [x] \"GET /\" 200 1\r\n\r\na - - [x] \"GET /\" 200 2\r\n";
  const auto log = parse_log(understudy::read_text_file(path).value());
  CHECK(log.requests == std::vector<logged_request>{{"a", 1}, {"a", 2}});
  CHECK(log.skipped_lines.empty());
}

TEST_CASE("every line of a log in the combined format is a request, the truncated one too") {
  const auto path = std::filesystem::path{__FILE__}.parent_path() / "access.log";
  const auto log = parse_log(understudy::read_text_file(path).value());
  CHECK(log.skipped_lines.empty());
  std::map<std::string, std::vector<std::uint64_t>> sizes;
  for (const auto& request : log.requests)
    sizes[request.address].push_back(request.bytes);
  CHECK(sizes
        == decltype(sizes){{"192.0.2.10", {5'120, 0, 48'213, 0}},
                           {"198.51.100.7", {217, 4'831'838'208, 162}},
                           {"203.0.113.99", {0, 226}},
                           {"2001:db8::1", {733, 235}},
                           {"crawler.example", {68}}});
}

} // namespace access_log_test
