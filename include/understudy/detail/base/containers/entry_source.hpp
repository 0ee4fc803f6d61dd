// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the encoded entries of the containers in one state, and the interface that reads them.
///
/// The first byte of a key is the number of its container. The rest is the result of `append_key`.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::detail {

struct map_entry {
  std::string key = {};
  std::optional<std::string> value = {}; ///< none: the key is erased. A set has empty values
  template <class Archive> void serialize(Archive& archive) { archive(key, value); }
};

/// The entries that one message or one operator writes.
struct entry_changes {
  std::vector<std::uint8_t> cleared = {}; ///< the containers that lose their entries first
  std::vector<map_entry> items = {};      ///< in the order of their keys
  std::uint32_t version = 1;              ///< the oldest version of the kinds that reads all values

  [[nodiscard]] bool empty() const { return cleared.empty() && items.empty(); }
  [[nodiscard]] std::uint64_t total_bytes() const {
    std::uint64_t sum = 0;
    for (const auto& one : items)
      sum += one.key.size() + (one.value ? one.value->size() : 0);
    return sum;
  }
  template <class Archive> void serialize(Archive& archive) { archive(cleared, items, version); }
};

/// Stands for all entries of a state.
struct entry_summary {
  std::vector<std::uint64_t> counts = {}; ///< by container
  std::uint64_t digest = 0;               ///< 0: there are no entries
  template <class Archive> void serialize(Archive& archive) { archive(counts, digest); }
};

/// The entries of a state at one time. They never change while a container refers to them.
class entry_source {
public:
  /// Refers to the memory of its source.
  struct view {
    std::string_view key;
    std::string_view value;
  };

  [[nodiscard]] virtual std::uint64_t count(std::uint8_t container) const = 0;
  /// Returns the first entry that is not below `from`. It can belong to a later container.
  [[nodiscard]] virtual std::optional<view> next(std::string_view from) const = 0;

  [[nodiscard]] std::optional<std::string_view> find(std::string_view key) const {
    const auto found = next(key);
    return found && found->key == key ? std::optional{found->value} : std::nullopt;
  }

protected:
  ~entry_source() = default;
};

} // namespace understudy::detail
