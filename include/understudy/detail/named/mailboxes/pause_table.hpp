// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the pauses of named actors, and finds the pause that covers a name.

#include <understudy/core/cow_map.hpp>
#include <understudy/structures/mailboxes/repair_requests.hpp>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string>
#include <utility>

namespace understudy::structures::detail {

template <class = void> class lazy_pause_table {
public:
  struct record {
    std::string reason = {};
    log_time since = {};
    template <class Archive> void serialize(Archive& archive) { archive(reason, since); }
  };
  using entry = typename cow_map<mail::pause_scope, record>::value_type;

  lazy_pause_table() = default;

  /// Takes the scopes of a reply. Their records stay empty.
  template <class Scopes> explicit lazy_pause_table(const Scopes& all) {
    for (const mail::pause_scope& one : all)
      add(one, {});
  }

  [[nodiscard]] const cow_map<mail::pause_scope, record>& all() const { return all_; }

  /// Returns null unless a pause covers the name.
  [[nodiscard]] const entry* of(const mail::address& name) const {
    if (all_.empty())
      return nullptr;
    // A prefix of the name is also a prefix of each scope between the two.
    for (mail::pause_scope most{name, true, true};;) {
      const auto after = all_.upper_bound(most);
      if (after == all_.begin())
        return nullptr;
      const auto& found = *std::prev(after);
      const auto& start = found.first.name;
      const auto shared
          = static_cast<std::size_t>(std::ranges::mismatch(start, name).in1 - start.begin());
      if (shared == start.size() && (found.first.is_prefix || shared == name.size()))
        return &found;
      if (start.empty())
        return nullptr;
      most.name.resize(std::min(shared, start.size() - 1));
    }
  }

  /// Returns false if the pause exists. It then keeps its start, and its reason unless there is a
  /// new one.
  bool add(const mail::pause_scope& of, record added) {
    const auto [found, is_new] = all_.try_emplace(of, added);
    if (!added.reason.empty())
      found->second.reason = std::move(added.reason);
    return is_new;
  }

  bool remove(const mail::pause_scope& of) { return all_.erase(of) > 0; }

  template <class Archive> void serialize(Archive& archive) { archive(all_); }

private:
  cow_map<mail::pause_scope, record> all_;
};

using pause_table = lazy_pause_table<>;

} // namespace understudy::structures::detail
