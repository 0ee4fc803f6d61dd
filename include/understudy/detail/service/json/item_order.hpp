// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sorts the items of a map or a set in JSON, so that a retry in another order gets equal bytes.

#include <understudy/detail/base/wire/description.hpp>
#include <understudy/detail/service/http/json_bytes.hpp>
#include <understudy/detail/service/json/json_tree.hpp>
#include <understudy/detail/service/json/numbers.hpp>

#include <algorithm>
#include <cstddef>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// Returns a text for a value that does not depend on the order of the fields in its objects.
[[nodiscard]] inline std::string spelling_of(const json_tree& value) {
  if (value.is < json_tree::kind::array)
    return value.dump();
  std::vector<std::string> parts;
  parts.reserve(value.items.size());
  for (const auto& item : value.items)
    parts.push_back(item.name + ':' + spelling_of(item) + ',');
  if (value.is == json_tree::kind::object)
    std::ranges::sort(parts);
  std::string all = "[";
  for (const auto& one : parts)
    all += one;
  return all + ']';
}

/// Returns the positions of the items of a list or a dictionary, in the order of their encoding.
/// Integers and texts get the order of `std::map`. With `is_coded`, the texts are in base64.
[[nodiscard]] inline std::vector<std::size_t>
order_of_items(const description& type, const json_tree& given, bool is_coded) {
  std::vector<std::size_t> order(given.items.size());
  std::iota(order.begin(), order.end(), 0);
  if (!type.ignores_order)
    return order;
  const auto plain = [is_coded](const std::string& text) {
    return is_coded ? from_base64(text).value_or(text) : text;
  };
  std::vector<std::pair<wide_integer, std::string>> ranks;
  for (const auto& item : given.items) {
    const auto& key = type.is_map && !item.items.empty() ? item.items.front() : item;
    if (given.is == json_tree::kind::object)
      ranks.emplace_back(0, plain(item.name));
    else if (key.is == json_tree::kind::string)
      ranks.emplace_back(0, plain(key.text));
    else
      ranks.emplace_back(parse_integer(key.text, {}).value_or(0), spelling_of(key));
  }
  std::ranges::stable_sort(order,
                           [&](std::size_t a, std::size_t b) { return ranks[a] < ranks[b]; });
  return order;
}

} // namespace understudy::web::detail
