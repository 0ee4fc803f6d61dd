// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/admin/event_log.hpp>

#include <doctest/doctest.h>

#include <string>
#include <string_view>

namespace examples_log_test {

using understudy::web::event_log;
using understudy::web::level;
using understudy::web::log_value;

TEST_CASE("an event is one line with its time, its level and its values") {
  std::string written;
  const event_log log{level::info, [&](std::string_view line) { written += line; }};
  log.line(level::warning, "something", {{"what", "a thing"}, {"count", "3"}});
  CHECK(written.substr(4, 1) == "-");
  CHECK(written.substr(23) == "Z level=warning event=something what=\"a thing\" count=3\n");
}

TEST_CASE("lines below the log level are not written") {
  std::string written;
  const event_log log{level::warning, [&](std::string_view line) { written += line; }};
  log.line(level::info, "something");
  CHECK(written.empty());
  log.line(level::error, "something");
  CHECK_FALSE(written.empty());
}

TEST_CASE("no value can end its line, forge a field, or fill the disk") {
  CHECK(log_value("10.0.0.1:80") == "10.0.0.1:80");
  CHECK(log_value("") == "\"\"");
  CHECK(log_value("a=b") == "\"a=b\"");
  CHECK(log_value("a\" level=\"error") == "\"a\\\" level=\\\"error\"");
  CHECK(log_value("a\nb\x1b\x7f") == "\"a\\nb??\"");
  CHECK(log_value("ü\u009b\xff") == "\"ü??\"");
  CHECK(log_value(std::string(5'000, 'x')).size() < 1'010);
}

} // namespace examples_log_test
