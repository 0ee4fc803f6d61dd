// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/port_options.hpp>

#include <doctest/doctest.h>

#include <string>

namespace port_options_test {

using namespace understudy::web;

TEST_CASE("a URL becomes the origin that browsers send") {
  CHECK(origin_of("HTTPS://A.Example:443/") == "https://a.example");
  CHECK(origin_of("http://a.example:443") == "http://a.example:443");
  CHECK(origin_of("http://[::1]") == "http://[::1]");
  CHECK(origin_of("http://[::1]:8080") == "http://[::1]:8080");
  for (const std::string bad : {"", "a:80", "ftp://a", "http://", "http://a/ui", "http://u@a",
                                "http://a:0", "http://a:65536", "http://::1", "http://<b>"})
    CHECK_FALSE_MESSAGE(origin_of(bad), bad);
}

TEST_CASE("the URL of a port is the given URL, or is derived from the address") {
  CHECK(url_of({}, {"127.0.0.1", 8080}, "own") == "http://127.0.0.1:8080");
  CHECK(url_of({.certificate = "a.pem"}, {"0.0.0.0", 443}, "Own") == "https://own");
  CHECK(url_of({}, {"::", 81}, "::1") == "http://[::1]:81");
  CHECK(url_of({.url = "https://proxy/"}, {"127.0.0.1", 8080}, "own") == "https://proxy");
}

} // namespace port_options_test
