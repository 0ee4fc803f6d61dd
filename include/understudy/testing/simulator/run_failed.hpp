// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <stdexcept>
#include <string>
#include <utility>

namespace understudy::testing {

/// A run that broke a rule. `what()` is the whole report: the seed, the violation, the last events
/// and a row for each node.
class run_failed : public std::runtime_error {
public:
  run_failed(std::string rule, const std::string& report)
      : std::runtime_error{report}, rule_{std::move(rule)} {}

  /// Returns the id of the broken rule in docs/internals/simulator-rules.md, or a description of
  /// another failure.
  [[nodiscard]] const std::string& rule() const { return rule_; }

private:
  std::string rule_;
};

} // namespace understudy::testing
