// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Logs each remark of a host once, and shows it in the status while it holds.

#include <understudy/detail/named/host/host_driver.hpp>

#include <algorithm>
#include <cstddef>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class host_remarks {
public:
  static constexpr std::size_t texts_max = 64; ///< further texts are dropped until `clear`

  explicit host_remarks(mail::host_driver& driver) : driver_{driver} {}

  void add(const std::string& text, instant until) {
    if (logged_.size() >= texts_max && !logged_.contains(text))
      return;
    if (logged_.insert(text).second)
      driver_.warn(text);
    has_changed_ = has_changed_ || !shown_.contains(text);
    shown_[text] = std::max(shown_[text], until);
  }

  void clear() {
    logged_.clear();
    shown_.clear();
    has_changed_ = true;
  }

  /// Returns the time of the next step.
  [[nodiscard]] instant step(instant now) {
    const auto ended = std::erase_if(shown_, [now](const auto& one) { return one.second <= now; });
    if (std::exchange(has_changed_, false) || ended > 0) {
      auto all = shown_ | std::views::keys | std::ranges::to<std::vector>();
      driver_.show(all);
    }
    auto next = instant::max();
    for (const auto& one : shown_)
      next = std::min(next, one.second);
    return next;
  }

private:
  mail::host_driver& driver_;
  std::set<std::string> logged_;
  std::map<std::string, instant> shown_; ///< with their ends
  bool has_changed_ = true;
};

} // namespace understudy::structures::detail
