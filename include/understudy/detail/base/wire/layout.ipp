// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements `build_types`.

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/deep_stack.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/detail/base/wire/layout_comparison.hpp>
#include <understudy/detail/base/wire/layout_tracer.hpp>
#include <understudy/detail/base/wire/layout_tree.hpp>
#include <understudy/detail/base/wire/partial_types.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::wire::detail {

/// Each level of a layout is a struct and a vector.
inline constexpr int layout_depth_max = 2 * layout_tracer::levels_max + 8;

/// The `type` of the root tells the result of `record_in` from a layout of release 0.7.0.
inline constexpr std::string_view record_form = "2";

/// The result is empty if a constructor throws. New values of large types need a large stack.
inline void trace_types(const build_types& of, std::uint32_t version, layout_tracer& to) try {
  understudy::detail::deep_stack::run([&] { of.list(to, version); });
} catch (...) {
  to.result() = {};
}

[[nodiscard]] inline std::string first_lines(const std::set<std::string>& lines) {
  constexpr std::size_t shown_max = 5;
  std::string text;
  for (std::size_t count = 0; const auto& one : lines)
    if (++count <= shown_max)
      text += (text.empty() ? "" : "; ") + one;
  return lines.size() > shown_max ? formatted("{}; and {} more", text, lines.size() - shown_max)
                                  : text;
}

/// Cuts the deepest levels of `whole` until it fits a record.
[[nodiscard]] inline bytes encode_layout(layout_node& whole) {
  for (auto levels = layout_tracer::levels_max;; cut_layout(whole, --levels)) {
    output_archive to;
    to.allow_depth(layout_depth_max);
    to(whole);
    if (to.size() <= recorded_layout::bytes_max)
      return to.take();
  }
}

[[nodiscard]] inline layout_node decode_layout(const bytes& types) {
  layout_node all;
  const auto good = read_all(types.view(), "layout", [&](input_archive& from) {
    from.allow_depth(layout_depth_max);
    from(all);
  });
  return good ? all : layout_node{};
}

/// Traces the build in the form of the record. A renewed form counts as growth.
[[nodiscard]] inline layout_comparison
compare_with(const build_types& own, const recorded_layout& stored, std::uint32_t known) {
  auto before = decode_layout(stored.types);
  const bool is_released = before.type != record_form;
  layout_tracer traced{is_released ? trace_mode::as_released : trace_mode::stored};
  trace_types(own, stored.version, traced);
  auto& now = traced.result();
  now.type = before.type;
  static_cast<void>(encode_layout(now));
  for (auto* whole : {&before, &now}) {
    drop_fields_after(known, *whole);
    if (own.is_kind)
      drop_queries(*whole);
    if (own.ignores_state)
      whole->parts.resize(std::min(whole->parts.size(), state_position));
  }
  for (std::size_t i = 0; !own.is_kind && i < std::min(before.parts.size(), now.parts.size()); ++i)
    drop_appended_queries(before.parts[i], now.parts[i]);
  layout_comparison found{before, now};
  found.grows = found.grows || (is_released && found.doubts.empty());
  return found;
}

/// Returns a line for each mark above its limit. Released programs can have such a mark in a value
/// that they never fill, so `only_proofs` leaves that out.
[[nodiscard]] inline std::set<std::string> unknown_marks(layout_tracer& traced, bool only_proofs) {
  std::set<std::string> lines;
  for (const auto& [position, limit] : traced.limits()) {
    if (position >= traced.result().parts.size())
      break;
    const auto& triple = traced.result().parts[position];
    const auto owner = triple.name.empty() ? "the state machine" : "the type of " + triple.name;
    for (const auto& one : marks_of(triple))
      if (const auto mark = std::to_string(one.version);
          one.version > limit.newest && (one.is_certain || limit.is_of_service || !only_proofs))
        lines.insert(formatted(
            "`{}` has the mark {}, but the version is {}: write `{}", one.name, mark, limit.newest,
            limit.is_of_service
                ? "service_version<" + mark + ">`"
                : "static constexpr std::uint32_t machine_version = " + mark + ";` in " + owner));
  }
  return lines;
}

[[nodiscard]] inline std::string remedy_for(const layout_comparison& found) {
  if (found.changes_meaning)
    return ". Restore the type, and add a field with the new one. If the stored values keep their "
           "meaning, start each node once with --accept-types "
           + understudy::detail::build_digest();
  return (found.unmarked.empty() ? ". Restore the released order, types and marks, and only append"
                                 : ". Write `using added = understudy::added_fields<N, &"
                                       + found.unmarked + ">;`, where N is a new version")
         + understudy::detail::build_note();
}

/// Returns true for a record of a library that has only one part, of this `Sort`.
template <shape_sort Sort> [[nodiscard]] bool wraps_only(const layout_node& one) {
  return one.sort == shape_sort::record && one.type.empty() && one.parts.size() == 1
         && one.parts[0].sort == Sort;
}

/// A type that only fields with a record may have.
struct harmful_type {
  bool layout_node::* flag;
  bool (*may_be)(const layout_node& recorded); ///< a record lacks the flag
  const char* why;
};

inline constexpr harmful_type harmful_types[]{
    {&layout_node::is_steady, wraps_only<shape_sort::record>,
     ": a time of steady_clock counts from the boot of one computer, so it is wrong on any other. "
     "Use understudy::log_time, or system_clock"},
    {&layout_node::is_unstorable, wraps_only<shape_sort::integer>,
     ": a std::unique_ptr to a polymorphic base cannot be stored. Use a std::variant of the "
     "derived types"}};

UNDERSTUDY_SEAM recorded_layout build_types::record_in(std::uint32_t version) const {
  layout_tracer traced{trace_mode::stored};
  trace_types(*this, version, traced);
  auto& whole = traced.result();
  whole.type = record_form;
  if (is_kind)
    drop_queries(whole);
  const auto types = encode_layout(whole);
  if (!is_kind)
    std::ranges::for_each(whole.parts, drop_queries);
  const auto digest = digest_of(encode_layout(whole).view(), version);
  if (!is_kind || whole.parts.empty())
    return {version, digest, types};
  return {version, understudy::detail::kind_digest::of(digest, whole.parts[0].parts.size()), types};
}

UNDERSTUDY_SEAM std::uint64_t build_types::digest_in(std::uint32_t version) const {
  layout_tracer traced{trace_mode::stored};
  trace_types(*this, version, traced);
  auto& whole = traced.result();
  if (is_kind)
    drop_queries(whole);
  else
    std::ranges::for_each(whole.parts, drop_queries);
  drop_scopes(whole);
  return digest_of(encode_layout(whole).view(), version);
}

UNDERSTUDY_SEAM recorded_layout build_types::layout_in(std::uint32_t version,
                                                       std::size_t lists_max) const {
  layout_tracer traced{trace_mode::as_released};
  trace_types(*this, version, traced);
  if (auto& lists = traced.result().parts; lists.size() > lists_max)
    lists.resize(lists_max);
  const auto types = encode_layout(traced.result());
  return {version, digest_of(types.view(), version), types};
}

UNDERSTUDY_SEAM command_counts commands_in(const recorded_layout& of) {
  const auto whole = of.types.empty() ? layout_node{} : decode_layout(of.types);
  command_counts all;
  for (const auto& triple : whole.parts) {
    if (whole.type != record_form || triple.parts.empty()
        || triple.parts[0].sort != shape_sort::choice)
      return {};
    all.push_back(static_cast<std::uint16_t>(triple.parts[0].parts.size()));
  }
  return all;
}

UNDERSTUDY_SEAM understudy::detail::struct_marks struct_marks_in(const recorded_layout& of) {
  understudy::detail::struct_marks all;
  if (of.version < 2 || of.types.empty())
    return all;
  all.version = of.version;
  find_struct_marks(decode_layout(of.types), all.newest);
  return all;
}

UNDERSTUDY_SEAM void note_struct_marks(const understudy::detail::struct_marks& recorded) {
  read_in_part.learn(recorded);
}

UNDERSTUDY_SEAM expected<std::string> build_types::check(const recorded_layout& stored,
                                                         std::uint32_t known) const {
  if (stored.version == 0 || !list)
    return {};
  auto found = compare_with(*this, stored, known);
  const auto version = formatted("version {}", stored.version);
  if (!found.proofs.empty() && !overrides)
    return fail(errc::version_unsupported,
                formatted("this build would misread the data of {}: {}{}", version,
                          first_lines(found.proofs), remedy_for(found)));
  const auto clocks = is_kind ? expected<std::string>{} : check_new_fields(&stored);
  found.doubts.merge(found.proofs);
  if (!clocks || found.doubts.empty())
    return clocks;
  return formatted(
      "the types differ from those of {}: {}{}{}{}", version, first_lines(found.doubts),
      found.has_new_request ? ". Write `static constexpr std::uint32_t since = N;` in a new "
                              "request, and `adds_member<N, TAG>` for a new member"
                            : "",
      clocks->empty() ? "" : ". ", *clocks);
}

UNDERSTUDY_SEAM std::vector<std::string> build_types::members_in(std::uint32_t version) const {
  layout_tracer traced{trace_mode::stored};
  trace_types(*this, version, traced);
  std::vector<std::string> all;
  all.reserve(traced.result().parts.size());
  for (const auto& one : traced.result().parts)
    all.push_back(one.name);
  return all;
}

UNDERSTUDY_SEAM bool build_types::extends(const recorded_layout& stored) const {
  const auto found = compare_with(*this, stored, UINT32_MAX);
  return found.grows && !found.shrinks && found.proofs.empty();
}

UNDERSTUDY_SEAM expected<void> build_types::check_own() const {
  layout_tracer traced{trace_mode::all_fields};
  trace_types(*this, UINT32_MAX, traced);
  if (const auto lines = unknown_marks(traced, true); !lines.empty() && !overrides)
    return fail(errc::version_unsupported,
                formatted("this build cannot encode its own types: {}{}", first_lines(lines),
                          understudy::detail::build_note()));
  if (!traced.omitted().empty() && !overrides)
    return fail(errc::version_unsupported,
                formatted("this build would lose data: {}{}", first_lines(traced.omitted()),
                          understudy::detail::build_note()));
  return {};
}

UNDERSTUDY_SEAM expected<std::string>
build_types::check_new_fields(const recorded_layout* stored) const {
  if (!list)
    return {};
  layout_tracer traced{trace_mode::all_fields};
  trace_types(*this, UINT32_MAX, traced);
  if (is_kind)
    drop_queries(traced.result());
  else
    std::ranges::for_each(traced.result().parts, drop_queries);
  std::string warnings;
  for (const auto& one : harmful_types) {
    std::set<std::string> own, recorded;
    find_fields(traced.result(), std::mem_fn(one.flag), own);
    if (own.empty())
      continue;
    if (stored && !stored->types.empty())
      find_fields(decode_layout(stored->types), one.may_be, recorded);
    if (stored && !overrides && !std::ranges::includes(recorded, own)) {
      std::erase_if(own, [&](const std::string& name) { return recorded.contains(name); });
      return fail(errc::version_unsupported,
                  first_lines(own) + one.why
                      + (recorded.empty()
                             ? understudy::detail::build_note()
                             : ". If you have renamed a field, start once with --accept-types "
                                   + understudy::detail::build_digest()));
    }
    warnings += formatted("{}{}{}, in a new field", warnings.empty() ? "" : ". ", first_lines(own),
                          one.why);
  }
  return warnings;
}

UNDERSTUDY_SEAM std::multimap<std::uint32_t, std::string>
build_types::marks(std::initializer_list<early_value> rules) const {
  layout_tracer traced{trace_mode::all_fields};
  trace_types(*this, UINT32_MAX, traced);
  if (is_kind)
    drop_queries(traced.result());
  std::vector<marked_field> found;
  find_marks(traced.result(), true, found);
  std::multimap<std::uint32_t, std::string> all;
  for (std::set<std::string> seen; const auto& one : found)
    if (std::ranges::contains(rules, one.rule)
        && seen.insert(std::to_string(one.version) + one.name).second)
      all.emplace(one.version, one.name);
  return all;
}

UNDERSTUDY_SEAM std::vector<std::string> build_types::omitted_fields() const {
  layout_tracer traced{trace_mode::all_fields};
  trace_types(*this, UINT32_MAX, traced);
  auto lines = traced.omitted();
  lines.merge(unknown_marks(traced, false));
  return {lines.begin(), lines.end()};
}

UNDERSTUDY_SEAM std::vector<std::string> build_types::marked_keys(std::uint32_t version) const {
  layout_tracer all{trace_mode::all_fields};
  trace_types(*this, version, all);
  layout_tracer stored{trace_mode::stored};
  if (!all.marked_keys().empty())
    trace_types(*this, version, stored);
  std::vector<std::string> lines;
  for (const auto& one : all.marked_keys())
    if (!stored.marked_keys().contains(one))
      lines.push_back('`' + one
                      + "` is an added field in the key of a map or set. Set it only after the "
                        "switch, because two keys that merge before it stop a state machine or set "
                        "a message aside");
  return lines;
}

UNDERSTUDY_SEAM std::map<std::string, std::size_t> build_types::field_positions() const {
  layout_tracer traced{trace_mode::all_fields};
  trace_types(*this, UINT32_MAX, traced);
  return traced.positions();
}

} // namespace understudy::wire::detail
