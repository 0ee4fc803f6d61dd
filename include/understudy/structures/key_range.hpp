// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists a range of keys, in pages or as a whole.

#include <understudy/core/ids.hpp>
#include <understudy/wire/codec.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures {

/// Maximum number of keys in a page. A larger `limit` counts as this number.
inline constexpr std::uint32_t page_keys_max = 10'000;

/// A page ends with the key at which its keys and values reach this size.
inline constexpr std::uint64_t page_bytes_max = 1 << 20;

/// Maximum encoded size of the items in a reply to `list_all`. It is below the default
/// `body_bytes_max`, so that the reply can travel between processes.
inline constexpr std::uint64_t list_all_bytes_max = 7 << 20;

/// The keys from `from` up to `to`, without `to`. An absent end is open.
template <class Key> struct key_range {
  std::optional<Key> from = {};
  std::optional<Key> to = {};

  template <class Archive> void serialize(Archive& archive) { archive(from, to); }
};

/// Returns the range of the strings that begin with `prefix`.
[[nodiscard]] inline key_range<std::string> with_prefix(std::string prefix) {
  const auto last = prefix.find_last_not_of('\xff');
  if (last == std::string::npos)
    return {std::move(prefix), std::nullopt};
  auto end = prefix.substr(0, last + 1);
  end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return {std::move(prefix), std::move(end)};
}

/// A part of a range, in the order of its keys. It can be short or empty although `next` is set.
template <class Key, class Item> struct key_page {
  std::vector<std::pair<Key, Item>> items = {};
  std::optional<Key> next = {}; ///< `from` of the next page; absent: the range is complete
  log_index index = {};         ///< the last entry that the page reflects

  template <class Archive> void serialize(Archive& archive) { archive(items, next, index); }
};

} // namespace understudy::structures
