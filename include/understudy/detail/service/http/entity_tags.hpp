// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the lists of tags in `If-Match` and `If-None-Match` (RFC 9110, 13.1), as proxies send
/// them.

#include <understudy/http/http_message.hpp>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::web::detail {

struct entity_tag {
  std::string_view text = {}; ///< without the quotes
  bool is_weak = false;
};

/// Returns all lines of a header as one list.
[[nodiscard]] inline std::optional<std::string> joined_header(const http_request& asked,
                                                              std::string_view name) {
  std::optional<std::string> all;
  for (const auto& [one, value] : asked.headers)
    if (same_header(one, name))
      all = all ? *all + ',' + value : value;
  return all;
}

/// Removes the suffix that Apache or Caddy gives to the tag of a compressed response.
[[nodiscard]] inline std::string_view without_coding(std::string_view tag) {
  for (const std::string_view suffix : {"-gzip", "-br", "-zstd", "-deflate"})
    if (tag.ends_with(suffix))
      return tag.substr(0, tag.size() - suffix.size());
  return tag;
}

/// Returns none if the list is malformed. The result refers to `list`.
[[nodiscard]] inline std::optional<std::vector<entity_tag>> entity_tags_in(std::string_view list) {
  std::vector<entity_tag> all;
  const auto skip = [&](std::string_view some) {
    list.remove_prefix(std::min(list.find_first_not_of(some), list.size()));
  };
  for (skip(" \t,"); !list.empty(); skip(" \t,")) {
    const bool is_weak = list.starts_with("W/");
    list.remove_prefix(is_weak ? 2 : 0);
    const auto end = list.find('"', 1);
    if (!list.starts_with('"') || end == std::string_view::npos)
      return std::nullopt;
    all.push_back({without_coding(list.substr(1, end - 1)), is_weak});
    list.remove_prefix(end + 1);
    skip(" \t");
    if (!list.empty() && !list.starts_with(','))
      return std::nullopt;
  }
  return all;
}

} // namespace understudy::web::detail
