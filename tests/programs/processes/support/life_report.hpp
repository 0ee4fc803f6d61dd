// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Collects the injected faults, observations and durations in the life of a group.

#include "programs/processes/support/status_watch.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <map>
#include <mutex>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lives {

/// A violated guarantee.
struct finding : std::runtime_error {
  using std::runtime_error::runtime_error;
};

[[nodiscard]] inline std::string in_ms(clock::duration time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count())
         + " ms";
}

/// Counters and longest times of all lives of a run.
struct life_totals {
  std::map<std::string, int> counts = {};
  std::map<std::string, clock::duration> longest = {};
};

/// The report of one life. Every function is safe from any thread.
class life_report {
public:
  explicit life_report(life_totals& totals) : totals_{&totals} {}

  [[nodiscard]] clock::time_point begun() const { return begun_; }

  void did(const std::string& what) {
    const auto at = std::chrono::duration<double>(clock::now() - begun_).count();
    std::array<char, 32> when{};
    std::snprintf(when.data(), when.size(), "%8.3f  ", at);
    const std::lock_guard lock{mutex_};
    deeds_.push_back(when.data() + what);
  }

  void count(const std::string& what) {
    const std::lock_guard lock{mutex_};
    ++totals_->counts[what];
  }

  void took(const std::string& what, clock::duration time) {
    const std::lock_guard lock{mutex_};
    auto& longest = totals_->longest[what];
    longest = std::max(longest, time);
  }

  /// Records a node's status.
  void see(const std::string& name, const sighting& s) {
    const std::lock_guard lock{mutex_};
    if (!s.cluster.empty()) {
      if (cluster_.empty())
        cluster_ = s.cluster;
      if (cluster_ != s.cluster && found_.empty())
        found_ = "there is a second cluster: " + name + " is in cluster " + s.cluster
                 + ", and the first one is " + cluster_;
      if (auto& id = ids_[name]; id != s.id)
        totals_->counts["entered again under a new id"] += std::exchange(id, s.id).empty() ? 0 : 1;
    }
    if (s.leads && s.term > term_)
      totals_->counts["leader changes"] += std::exchange(term_, s.term) == 0 ? 0 : 1;
  }

  void throw_what_was_found() {
    const std::lock_guard lock{mutex_};
    if (!found_.empty())
      throw finding{found_};
  }

  [[nodiscard]] std::string deeds() const {
    const std::lock_guard lock{mutex_};
    std::string all;
    for (const auto& line : deeds_)
      all += line + '\n';
    return all;
  }

private:
  mutable std::mutex mutex_;
  life_totals* totals_;
  clock::time_point begun_ = clock::now();
  std::vector<std::string> deeds_;
  std::string cluster_;
  std::map<std::string, std::string> ids_;
  std::uint64_t term_ = 0;
  std::string found_;
};

} // namespace lives
