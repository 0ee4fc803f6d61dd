// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records the names whose states an operator has set, until an actor with the new state has ended
/// a message. An older actor can still have the old state in its memory.

#include <understudy/core/cow_map.hpp>
#include <understudy/structures/lease_table.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <cstdint>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

template <class = void> class lazy_replacement_table {
public:
  [[nodiscard]] bool contains(const mail::address& name) const {
    return !numbers_.empty() && numbers_.contains(name);
  }

  void add(const mail::address& name, const applied_at& at) {
    remove(name);
    const auto number = drawn_.draw(at);
    numbers_.insert_or_assign(name, number);
    names_.insert_or_assign(number, name);
  }

  void remove(const mail::address& name) {
    if (!contains(name))
      return;
    names_.erase(*numbers_.find_value(name));
    numbers_.erase(name);
  }

  /// Adds a batch of the names after the position `seen` to `to`, and returns the next position.
  [[nodiscard]] std::uint64_t read(std::uint64_t seen, std::vector<mail::address>& to) const {
    mail::batch_space space;
    for (auto i = names_.upper_bound(seen); i != names_.end(); ++i) {
      to.push_back(i->second);
      if (space.add(i->second.size()); space.is_full())
        return i->first;
    }
    return drawn_.last();
  }

  template <class Archive> void save(Archive& archive) const { archive(drawn_, names_); }

  template <class Archive> void load(Archive& archive) {
    *this = {};
    archive(drawn_, names_);
    for (const auto& [number, name] : std::as_const(names_))
      if (!numbers_.try_emplace(name, number).second)
        throw wire::malformed{"a replaced state is recorded twice"};
  }

private:
  rising_numbers drawn_;
  cow_map<std::uint64_t, mail::address> names_;
  cow_map<mail::address, std::uint64_t> numbers_; ///< derived from `names_`
};

using replacement_table = lazy_replacement_table<>;

} // namespace understudy::structures::detail
