// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a state machine report its size and its limits, for the metrics of its node.
///
/// \code
///   void measure(understudy::usage_meter& to) const noexcept {
///     to.add("inventory", "articles", stock.size(), articles_max);
///   }
/// \endcode
///
/// A node calls `measure` after each batch of entries, so it must only read a few numbers.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace understudy {

/// The use of one resource. The names refer to static texts, so the labels of metrics are bounded.
struct resource_usage {
  std::string_view member = {}; ///< the tag in a combined machine, or empty
  std::string_view structure = {};
  std::string_view resource = {};
  std::uint64_t used = 0;
  std::optional<std::uint64_t> limit = {};
};

class usage_meter {
public:
  usage_meter(std::vector<resource_usage>& all, std::string_view member)
      : all_{&all}, member_{member} {}

  /// Both names must be string literals. Each pair of names may occur once.
  void add(const char* structure, const char* resource, std::uint64_t used,
           std::optional<std::uint64_t> limit = {}) {
    all_->push_back({member_, structure, resource, used, limit});
  }

private:
  std::vector<resource_usage>* all_;
  std::string_view member_;
};

} // namespace understudy
