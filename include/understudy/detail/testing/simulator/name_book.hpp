// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/testing/simulator/random.hpp>

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace understudy::testing {

/// Maps ids to human-readable names. Ids are random, so that nothing can depend on their order.
class name_book {
public:
  /// Draws an id for another start of `name`. The second start of "a" is shown as "a.2".
  member_id add(const std::string& name, random_stream& random) {
    return add(name, member_id{random.next() | 1});
  }

  /// Records another start of `name`, which has the id `id`.
  member_id add(const std::string& name, member_id id) {
    const auto start = ++starts_[name];
    entries_[id] = {name, start == 1 ? name : formatted("{}.{}", name, start)};
    return id;
  }

  /// Returns the display name of a member.
  [[nodiscard]] std::string of(member_id id) const {
    const auto found = entries_.find(id);
    return found == entries_.end() ? formatted("m{}", id.value) : found->second.shown;
  }

  /// Returns the name without the number of the start.
  [[nodiscard]] const std::string& plain(member_id id) const { return entries_.at(id).plain; }

private:
  struct names {
    std::string plain;
    std::string shown;
  };

  std::map<member_id, names> entries_;
  std::map<std::string, std::uint64_t> starts_;
};

} // namespace understudy::testing
