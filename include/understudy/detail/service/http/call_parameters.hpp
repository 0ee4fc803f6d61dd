// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the parts of a request one after the other, and keeps the first failure for the end.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/service/http/http_parameters.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web {

class first_failure {
public:
  /// Returns the value of `result`, or an empty value after a failure.
  template <class T> T take(expected<T> result) {
    if (result)
      return std::move(*result);
    note(std::move(result.error()));
    return {};
  }

  /// The text is public, because it describes the caller's own input.
  void note(failure why) {
    if (status_)
      status_ = std::unexpected{understudy::detail::published(std::move(why))};
  }

  [[nodiscard]] const expected<void>& status() const { return status_; }

private:
  expected<void> status_;
};

/// The parameters of a request. A parameter that no function has read is unknown.
class call_parameters : public first_failure {
public:
  explicit call_parameters(const http_request& asked) : asked_{asked} { known_.reserve(8); }

  /// Returns nothing for an absent or empty parameter.
  [[nodiscard]] std::optional<std::string> text(const std::string& name) {
    known_.push_back(name);
    return value_of(asked_, name);
  }

  /// Returns a time above 0 and up to `most`.
  [[nodiscard]] interval seconds(const std::string& name, std::chrono::seconds most,
                                 interval otherwise = {}) {
    known_.push_back(name);
    return take(seconds_of(asked_, name, static_cast<double>(most.count()), otherwise));
  }

  /// Returns a time from 0 up to `most`.
  [[nodiscard]] interval pause(const std::string& name, std::chrono::seconds most,
                               interval otherwise = {}) {
    return parse_number<double>(text(name).value_or("")) == 0.0 ? interval{0}
                                                                : seconds(name, most, otherwise);
  }

  /// Returns a number from 1 to `most`. Without `otherwise`, the parameter is required.
  [[nodiscard]] std::uint64_t number(const std::string& name,
                                     std::optional<std::uint64_t> otherwise = {},
                                     std::uint64_t most = UINT64_MAX) {
    const auto given = text(name);
    if (!given && !otherwise)
      refuse("the parameter '" + name + "' is missing");
    if (!given)
      return otherwise.value_or(0);
    const auto value = take(number_of(name, *given));
    if (value == 0 || value > most)
      refuse(formatted("{} must be from 1 to {}, but is {}", name, most, *given));
    return value;
  }

  /// An empty flag is an error, because `?name` alone may mean true.
  [[nodiscard]] bool flag(const std::string& name, bool otherwise) {
    known_.push_back(name);
    const auto given = asked_.parameter(name);
    return given ? take(flag_of(name, *given)) : otherwise;
  }

  /// Returns the rest of the parameter `timeout`.
  [[nodiscard]] interval limit() {
    known_.emplace_back("timeout");
    return std::max(take(limit_of(asked_)) - asked_.waited, interval{1});
  }

  [[nodiscard]] read_options freshness() {
    known_.insert(known_.end(), {"consistency", "max_age", "at_least"});
    return take(freshness_of(asked_));
  }

  void refuse(std::string why) { note(public_failure(errc::invalid_option, std::move(why))); }

  /// Fails for an unknown parameter, or else with the first failure.
  [[nodiscard]] expected<void> finish() const {
    return only_parameters(asked_, known_).and_then([&] { return status(); });
  }

private:
  const http_request& asked_;
  std::vector<std::string> known_;
};

} // namespace understudy::web
