// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/observe/metric_check.hpp>

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace metric_check_test {

using namespace understudy;

namespace {

std::string complaint(const std::vector<metric>& all) {
  const auto good = check_metrics(all);
  return good ? "" : good.error().detail;
}

} // namespace

TEST_CASE("a malformed name of a metric or label is refused and quoted") {
  CHECK(complaint({{"a"}, {"B_2{x,y_1}"}}) == "");
  for (const std::string name : {"", "1a", "a b", "a-b", "a\n", "{x}", "a{", "a{}", "a{x", "a}",
                                 "a{x,}", "a{x}y", "a{x=1}", "a{__name__}"})
    CHECK_MESSAGE(complaint({{name}}).starts_with("the metric '" + name + "' must be named"), name);
}

TEST_CASE("a name or label that is used twice is refused, also if a histogram implies it") {
  CHECK(complaint({{"a"}, {"a{x}"}}).ends_with("a is already in use"));
  CHECK(complaint({{"a_sum"}, {"a", metric_kind::histogram}}).ends_with("a_sum is already in use"));
  CHECK(complaint({{"a{x,x}"}}).ends_with("already has the label x"));
  CHECK(complaint({{"a{le}", metric_kind::histogram}}).ends_with("already has the label le"));
}

TEST_CASE("samples that do not fit their metric are refused") {
  CHECK(complaint({{.name = "a{x}", .samples = 1}}).ends_with("but a sample has 0"));
  CHECK(complaint({{.name = "a", .samples = latency_histogram{}}}).ends_with("of another kind"));
  CHECK(
      complaint({{.name = "a{x}", .samples = {{{"1"}, 1}, {{"1"}, 2}}}}).ends_with("same labels"));
}

} // namespace metric_check_test
