// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds all entries of one state, for a replica or a host. A copy shares their memory.
///
/// The entries lie in encoded blocks of one or two kilobytes. So a million of them need little more
/// than their bytes, and few allocations.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/detail/base/containers/entry_source.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::detail {

/// This is a template for the reason that mail_store.hpp gives.
template <class = void> class lazy_entry_store final : public entry_source {
public:
  [[nodiscard]] std::uint64_t size() const { return sum_of(&container::count); }
  [[nodiscard]] std::uint64_t total_bytes() const { return sum_of(&container::size); }
  /// Depends only on the entries, and not on their history.
  [[nodiscard]] std::uint64_t digest() const { return sum_of(&container::digest); }

  [[nodiscard]] entry_summary summary() const {
    entry_summary made{.digest = digest()};
    for (const auto& one : all_)
      made.counts.push_back(one.count);
    return made;
  }

  [[nodiscard]] std::uint64_t count(std::uint8_t number) const override {
    return number < all_.size() ? all_[number].count : 0;
  }

  [[nodiscard]] std::optional<view> next(std::string_view from) const override {
    std::optional<view> found;
    visit(from, [&](view one) { return found = one, false; });
    return found;
  }

  /// Calls `more(view)` for the entries that are not below `from`, until it returns false.
  template <class More> void visit(std::string_view from, More more) const {
    const auto is_passed = [&](view one) { return one.key < from || more(one); };
    for (std::size_t number = from.empty() ? 0 : number_in(from); number < all_.size(); ++number)
      for (auto i = all_[number].blocks.lower_bound(from); i != all_[number].blocks.end(); ++i)
        if (!visit_block(i->second, is_passed))
          return;
  }

  /// The keys must ascend, and must not be empty.
  void apply(const entry_changes& what) {
    for (const auto number : what.cleared)
      if (number < all_.size())
        all_[number] = {};
    for (std::span left{what.items}; !left.empty();)
      left = left.subspan(merge(left));
  }

  template <class Archive> void save(Archive& archive) const { archive(all_); }

  template <class Archive> void load(Archive& archive) {
    archive(all_);
    std::string_view last;
    for (std::size_t number = 0; auto& own : all_) {
      const auto is_in_order = [&](view one) {
        own.tally(one, 1);
        return std::exchange(last, one.key) < one.key && number_in(one.key) == number;
      };
      for (const auto& [key, block] : std::as_const(own.blocks))
        if (block.empty() || !visit_block(block, is_in_order) || key != last)
          throw wire::malformed{"an entry is stored in the wrong place"};
      ++number;
    }
  }

private:
  /// Snapshots depend on this constant, so it never changes.
  static constexpr std::size_t block_bytes_min = 1'024;
  static constexpr std::size_t entry_bytes = 8; ///< counted beside the key and the value

  struct container {
    cow_map<std::string, bytes, std::less<>> blocks = {}; ///< by their last keys
    // Derived from the blocks.
    std::uint64_t count = 0;
    std::uint64_t size = 0;
    std::uint64_t digest = 0;

    /// A `step` of `UINT64_MAX` subtracts the entry.
    void tally(view one, std::uint64_t step) {
      const auto of_key = digest_of(std::as_bytes(std::span{one.key}));
      count += step;
      size += step * (entry_bytes + one.key.size() + one.value.size());
      digest += step * digest_of(std::as_bytes(std::span{one.value}), of_key);
    }
    template <class Archive> void serialize(Archive& archive) { archive(blocks); }
  };

  [[nodiscard]] static std::size_t number_in(std::string_view key) {
    return static_cast<std::uint8_t>(key.front());
  }

  [[nodiscard]] std::uint64_t sum_of(std::uint64_t container::* field) const {
    std::uint64_t sum = 0;
    for (const auto& one : all_)
      sum += one.*field;
    return sum;
  }

  /// Returns false if `more(view)` has done so.
  template <class More> static bool visit_block(const bytes& block, More more) {
    wire::input_archive from{block.view()};
    const auto text = [&] {
      const auto size = from.read_size();
      return std::string_view{reinterpret_cast<const char*>(from.take(size).data()), size};
    };
    while (from.left() > 0)
      if (!more(view{text(), text()}))
        return false;
    return true;
  }

  /// Rewrites the block of the first change. Returns the number of changes that belong there.
  std::size_t merge(std::span<const map_entry> changes) {
    const auto number = number_in(changes.front().key);
    all_.resize(std::max(all_.size(), number + 1));
    auto& own = all_[number];
    auto place = std::as_const(own.blocks).lower_bound(changes.front().key);
    const bool is_beyond = place == own.blocks.cend();
    bytes old;
    if (!own.blocks.empty()) {
      old = (is_beyond ? --place : place)->second;
      own.blocks.erase(place);
    }
    std::vector<view> merged;
    std::size_t taken = 0;
    const auto take_while = [&](auto belongs) {
      for (; taken < changes.size() && belongs(std::string_view{changes[taken].key}); ++taken)
        if (const auto& [key, value] = changes[taken]; value)
          own.tally(merged.emplace_back(key, *value), 1);
    };
    visit_block(old, [&](view one) {
      take_while([&](std::string_view key) { return key <= one.key; });
      if (taken > 0 && changes[taken - 1].key == one.key)
        own.tally(one, UINT64_MAX);
      else
        merged.push_back(one);
      return true;
    });
    take_while([&](std::string_view key) { return is_beyond && number_in(key) == number; });
    add_blocks(own, merged);
    return taken;
  }

  /// The last block also takes a rest that is too small for a block of its own.
  static void add_blocks(container& to, std::span<const view> entries) {
    std::size_t left = 0;
    for (const auto& one : entries)
      left += one.key.size() + one.value.size();
    wire::output_archive block;
    for (const auto& one : entries) {
      for (const auto text : {one.key, one.value}) {
        block.write_size(text.size());
        block.write(text.data(), text.size());
        left -= text.size();
      }
      if (left == 0 || std::min(block.size(), left) >= block_bytes_min)
        to.blocks.insert_or_assign(std::string{one.key}, bytes{block.flush()});
    }
  }

  std::vector<container> all_;
};

using entry_store = lazy_entry_store<>;

} // namespace understudy::detail
