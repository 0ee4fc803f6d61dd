// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/observe/metric_text.hpp>

#include <doctest/doctest.h>

#include <limits>
#include <string>

namespace metric_text_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

std::string text_of(const metric& m) {
  return prometheus_lines({&m, 1});
}

} // namespace

TEST_CASE("a metric has one help, one type and a line for each sample") {
  CHECK(
      text_of(
          {"a_total{x,y}", metric_kind::counter, "", "things", {{{"1", "2"}, 3}, {{"", "4"}, 0.5}}})
      == "# HELP a_total things\n# TYPE a_total counter\n"
         "a_total{x=\"1\",y=\"2\"} 3\na_total{x=\"\",y=\"4\"} 0.5\n");
  CHECK(text_of({.name = "a{x}", .help = "h"}) == "# HELP a h\n# TYPE a gauge\n");
}

TEST_CASE("large numbers keep their digits, and special values have Prometheus's names") {
  using limits = std::numeric_limits<double>;
  CHECK(text_of({.name = "a", .samples = 123'456'789'012'345}).ends_with("a 123456789012345\n"));
  CHECK(text_of({.name = "a", .samples = limits::quiet_NaN()}).ends_with("a NaN\n"));
  CHECK(text_of({.name = "a", .samples = limits::infinity()}).ends_with("a +Inf\n"));
  CHECK(text_of({.name = "a", .samples = -limits::infinity()}).ends_with("a -Inf\n"));
}

TEST_CASE("no text in a label or a help can break a line") {
  const std::string odd = "\"\\\n\xff\xc3\xa4";
  CHECK(text_of({.name = "a{x}", .help = odd, .samples = {{{odd}, 1}}})
        == "# HELP a \"\\\\\\n\xef\xbf\xbd\xc3\xa4\n# TYPE a gauge\n"
           "a{x=\"\\\"\\\\\\n\xef\xbf\xbd\xc3\xa4\"} 1\n");
}

TEST_CASE("the buckets of a histogram are cumulative, and end with the sum and the count") {
  latency_histogram h;
  h.add(10min, 2);
  h.add(2h);
  CHECK(text_of({"a{x}", metric_kind::histogram, "", "", {{{"1"}, h}}}).ends_with(R"(
a_bucket{x="1",le="300"} 0
a_bucket{x="1",le="900"} 2
a_bucket{x="1",le="3600"} 2
a_bucket{x="1",le="+Inf"} 3
a_sum{x="1"} 8400
a_count{x="1"} 3
)"));
}

} // namespace metric_text_test
