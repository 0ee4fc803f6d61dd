// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/caf_errors.hpp>
#include <understudy/api/config.hpp>

#include <doctest/doctest.h>

namespace caf_errors_test {

using namespace understudy;

TEST_CASE_FIXTURE(config, "a failure survives a round trip through caf::error") {
  const failure why{errc::not_leader, "ask another", {17}};
  const auto error = as_caf_error(why);
  CHECK(as_failure(error) == why);
  CHECK(error.code() == static_cast<std::uint8_t>(errc::not_leader));
}

TEST_CASE_FIXTURE(config, "a caf::error of ours is known by its code") {
  CHECK(as_caf_error({errc::overloaded}) == errc::overloaded);
  CHECK_FALSE(as_caf_error({errc::overloaded}) == errc::stopped);
  const caf::error plain = errc::stopped;
  CHECK(as_failure(plain) == failure{errc::stopped});
}

TEST_CASE_FIXTURE(config, "an error of CAF's own leaves the outcome open") {
  const auto why = as_failure(caf::make_error(caf::sec::request_timeout));
  CHECK(why.code == errc::outcome_unknown);
  CHECK_FALSE(why.detail.empty());
}

TEST_CASE_FIXTURE(config, "CAF prints the code of an error, and its detail") {
  CHECK(caf::to_string(caf::error{errc::overloaded}).contains("overloaded"));
  const auto text = caf::to_string(as_caf_error({errc::outcome_unknown, "no reply"}));
  CHECK(text.contains("outcome_unknown"));
  CHECK(text.contains("no reply"));
}

} // namespace caf_errors_test
