// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts revisions to entity tags, and `If-Match` and `If-None-Match` to tests (RFC 9110, 13.1).

#include <understudy/core/errors.hpp>
#include <understudy/structures/revision.hpp>

#include "../library.hpp"
#include "table_transaction.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace node_program {

[[nodiscard]] inline std::string entity_tag(understudy::log_index revision) {
  return '"' + std::to_string(revision.value) + '"';
}

namespace detail {

/// Returns the revision of a tag with its quotes, or nothing if no key can have this tag.
[[nodiscard]] inline std::optional<understudy::log_index> revision_in(std::string_view tag) {
  understudy::log_index revision;
  std::from_chars(tag.data() + 1, tag.data() + tag.size(), revision.value);
  return revision.value > 0 && entity_tag(revision) == tag ? std::optional{revision} : std::nullopt;
}

/// Returns the revisions that `*` or a list of tags matches, or nothing if `text` is malformed.
[[nodiscard]] inline std::optional<std::vector<understudy::structures::condition>>
revisions_in(std::string_view text, bool with_weak) {
  if (text == "*")
    return std::vector{understudy::structures::is_present};
  std::vector<understudy::structures::condition> all;
  const auto skip = [&](std::string_view some) {
    text.remove_prefix(std::min(text.find_first_not_of(some), text.size()));
  };
  for (skip(" \t,"); !text.empty(); skip(" \t,")) {
    const bool is_weak = text.starts_with("W/");
    text.remove_prefix(is_weak ? 2 : 0);
    const auto end = text.find('"', 1);
    if (!text.starts_with('"') || end == std::string_view::npos)
      return std::nullopt;
    if (const auto revision = revision_in(text.substr(0, end + 1));
        revision && (with_weak || !is_weak))
      all.push_back(understudy::structures::has_revision(*revision));
    text.remove_prefix(end + 1);
    skip(" \t");
    if (!text.empty() && !text.starts_with(','))
      return std::nullopt;
  }
  return all;
}

/// Returns all lines of a header as one list.
[[nodiscard]] inline std::optional<std::string> joined(const http_request& asked,
                                                       std::string_view name) {
  std::optional<std::string> all;
  for (const auto& [one, value] : asked.headers)
    if (same_header(one, name))
      all = all ? *all + ',' + value : value;
  return all;
}

} // namespace detail

/// Returns the tests of `If-Match` and then `If-None-Match`. Fails with `invalid_option`.
[[nodiscard]] inline understudy::expected<std::vector<key_test>>
preconditions_of(const http_request& asked, const std::string& key) {
  std::vector<key_test> tests;
  for (const auto what : {key_test::kind::revision_in, key_test::kind::revision_not_in}) {
    const bool is_negative = what == key_test::kind::revision_not_in;
    const auto* name = is_negative ? "If-None-Match" : "If-Match";
    const auto text = detail::joined(asked, name);
    if (!text)
      continue;
    const auto revisions = detail::revisions_in(*text, is_negative);
    if (!revisions)
      return understudy::fail(understudy::errc::invalid_option,
                              std::string{"the header "} + name
                                  + " must be * or tags in quotes such as \"12\", but is '"
                                  + text->substr(0, 80) + "'");
    tests.push_back({what, key, *revisions});
  }
  return tests;
}

} // namespace node_program
