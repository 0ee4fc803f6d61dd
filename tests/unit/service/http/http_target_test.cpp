// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/http_target.hpp>

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace http_target_test {

using namespace understudy::web;
using pairs = std::vector<name_value>;

TEST_CASE("a value in a query can contain each character that RFC 3986 allows") {
  const std::string marks = "-._~!$'()*,;=:@/?";
  CHECK(parse_target("/watch?prefix=" + marks + "&from=1").value().query
        == pairs{{"prefix", marks}, {"from", "1"}});
}

TEST_CASE("a plus is a space in a query, and stays a plus in a path") {
  const auto target = parse_target("/a+b%2B?c+d=e+f%2B%26").value();
  CHECK(target.path == "/a+b+");
  CHECK(target.query == pairs{{"c d", "e f+&"}});
}

TEST_CASE("a query keeps its order, its repetitions and its empty values") {
  CHECK(parse_target("/?b=1&&a&b=1&c=&").value().query
        == pairs{{"b", "1"}, {"a", ""}, {"b", "1"}, {"c", ""}});
}

TEST_CASE("a target in absolute form loses its scheme and its host") {
  CHECK(parse_target("http://a:80/kv/http://b").value().path == "/kv/http://b");
  CHECK(parse_target("HTTPS://a").value().path == "/");
  CHECK(parse_target("http://a?b=/c").value().query == pairs{{"b", "/c"}});
}

TEST_CASE("a fragment is refused, so that a write cannot reach a shorter key") {
  CHECK(parse_target("/kv/a#b").error().detail.ends_with("write %23"));
  CHECK(parse_target("/kv/a%23b").value().path == "/kv/a#b");
}

TEST_CASE("each byte of a path and of a query survives its encoding") {
  std::string all;
  for (int byte = 0; byte < 256; ++byte)
    all += static_cast<char>(byte);
  const http_target sent{'/' + all, {{all, all}, {"b", ""}}};
  const auto received = parse_target(target_text(sent)).value();
  CHECK(received.path == sent.path);
  CHECK(received.query == sent.query);
}

} // namespace http_target_test
