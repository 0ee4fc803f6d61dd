// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Converts revisions to entity tags, and `If-Match` and `If-None-Match` to tests (RFC 9110, 13.1).
///
/// Both headers accept `*` or up to 128 tags. A weak tag never satisfies `If-Match`. A failed
/// `If-None-Match` gives status 304 for `GET`, and 412 for a write. `GET` and `DELETE` of a missing
/// key always give 404. `conditional=true` refuses a write without either header.

#include <understudy/core/errors.hpp>
#include <understudy/structures/revision.hpp>

#include "../library.hpp"
#include "table_transaction.hpp"

#include <charconv>
#include <format>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace node_program {

[[nodiscard]] inline std::string entity_tag(understudy::log_index revision) {
  return std::format("\"{}\"", revision.value);
}

namespace detail {

/// Returns the revision of a tag without its quotes, or nothing if no key can have this tag.
[[nodiscard]] inline std::optional<understudy::log_index> revision_in(std::string_view tag) {
  understudy::log_index revision;
  std::from_chars(tag.data(), tag.data() + tag.size(), revision.value);
  const bool is_exact = revision.value > 0 && std::to_string(revision.value) == tag;
  return is_exact ? std::optional{revision} : std::nullopt;
}

/// Returns the revisions that `*` or a list of tags matches, or nothing if `text` is malformed.
[[nodiscard]] inline std::optional<std::vector<understudy::structures::condition>>
revisions_in(std::string_view text, bool with_weak) {
  if (text == "*")
    return std::vector{understudy::structures::is_present};
  const auto tags = understudy::web::detail::entity_tags_in(text);
  if (!tags)
    return std::nullopt;
  std::vector<understudy::structures::condition> all;
  for (const auto& one : *tags)
    if (const auto revision = revision_in(one.text); revision && (with_weak || !one.is_weak))
      all.push_back(understudy::structures::has_revision(*revision));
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
    const auto text = understudy::web::detail::joined_header(asked, name);
    if (!text)
      continue;
    const auto revisions = detail::revisions_in(*text, is_negative);
    if (!revisions)
      return understudy::fail_publicly(
          understudy::errc::invalid_option,
          std::format("the header {} must be * or tags in quotes such as \"12\", but is '{}'", name,
                      understudy::detail::cut_text(*text, 80)));
    tests.push_back({what, key, *revisions});
  }
  return tests;
}

} // namespace node_program
