// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records which names have changed their states lately, for callers that wait for a change.

#include <understudy/core/cow_set.hpp>
#include <understudy/detail/named/mailboxes/caller_requests.hpp>

#include <cstddef>
#include <optional>
#include <utility>

namespace understudy::structures::detail {

template <class = void> class lazy_change_table {
public:
  /// Snapshots depend on this constant, so it never changes.
  static constexpr std::size_t changes_max = 8'192;

  /// Marks the changes up to `index` as unknown, unless the table has already begun.
  void begin(log_index index) { known_after_ = known_after_.value_or(index); }

  void add(const mail::address& name, log_index index) {
    begin(index);
    changes_.emplace(index, mail::hash_of(name));
    if (changes_.size() > changes_max) {
      known_after_ = changes_.begin()->first;
      changes_.erase(changes_.begin());
    }
  }

  [[nodiscard]] mail::read_changes::reply read(log_index after) const {
    if (!known_after_ || after < *known_after_)
      return {};
    mail::read_changes::reply found{.is_complete = true};
    for (auto i = changes_.upper_bound({after, UINT32_MAX}); i != changes_.end(); ++i)
      found.names.push_back(i->second);
    return found;
  }

  template <class Archive> void serialize(Archive& archive) { archive(known_after_, changes_); }

private:
  std::optional<log_index> known_after_;
  cow_set<std::pair<log_index, mail::name_hash>> changes_;
};

using change_table = lazy_change_table<>;

} // namespace understudy::structures::detail
