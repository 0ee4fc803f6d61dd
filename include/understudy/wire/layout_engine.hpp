// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements `build_types`.

#include <understudy/core/digest.hpp>
#include <understudy/core/seam.hpp>
#include <understudy/core/tools/deep_stack.hpp>
#include <understudy/wire/codec.hpp>
#include <understudy/wire/layout.hpp>
#include <understudy/wire/layout_comparison.hpp>
#include <understudy/wire/layout_tracer.hpp>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace understudy::wire::detail {

/// Each level of a layout is a struct and a vector.
inline constexpr int layout_depth_max = 2 * layout_tracer::levels_max + 8;

/// The result is empty if a constructor throws. New values of large types need a large stack.
inline void trace_types(const build_types& of, std::uint32_t version, layout_tracer& to) try {
  understudy::detail::deep_stack::run([&] { of.list(to, version); });
} catch (...) {
  to.result() = {};
}

/// Makes all types below `levels` opaque.
inline void cut_layout(layout_node& whole, std::size_t levels) {
  if (levels == 0 && !whole.parts.empty())
    whole = {.name = whole.name, .since = whole.since};
  for (auto& one : whole.parts)
    cut_layout(one, levels - 1);
}

inline void drop_fields_after(std::uint32_t version, layout_node& whole) {
  std::erase_if(whole.parts, [&](const layout_node& one) { return one.since > version; });
  for (auto& one : whole.parts)
    drop_fields_after(version, one);
}

[[nodiscard]] inline std::string first_lines(const std::set<std::string>& lines) {
  constexpr std::size_t shown_max = 5;
  std::string text;
  for (std::size_t count = 0; const auto& one : lines)
    if (++count <= shown_max)
      text += (text.empty() ? "" : "; ") + one;
  return lines.size() > shown_max
             ? text + "; and " + std::to_string(lines.size() - shown_max) + " more"
             : text;
}

UNDERSTUDY_SEAM recorded_layout build_types::layout_in(std::uint32_t version,
                                                       std::size_t lists_max) const {
  layout_tracer traced{false};
  trace_types(*this, version, traced);
  if (auto& lists = traced.result().parts; lists.size() > lists_max)
    lists.resize(lists_max);
  for (auto levels = layout_tracer::levels_max;; cut_layout(traced.result(), --levels)) {
    output_archive to;
    to.allow_depth(layout_depth_max);
    to(traced.result());
    if (const auto types = to.take(); types.size() <= recorded_layout::bytes_max)
      return {version, digest_of(types.view(), version), types};
  }
}

UNDERSTUDY_SEAM expected<std::string> build_types::check(const recorded_layout& stored,
                                                         std::uint32_t known) const {
  if (stored.version == 0 || !list)
    return {};
  const auto own = layout_in(stored.version);
  if (own == stored)
    return {};
  const auto decoded = [known](const bytes& types) {
    layout_node all;
    const auto good = read_all(types.view(), "layout", [&](input_archive& from) {
      from.allow_depth(layout_depth_max);
      from(all);
    });
    drop_fields_after(known, all);
    return good ? all : layout_node{};
  };
  layout_comparison found{decoded(stored.types), decoded(own.types)};
  const auto version = "version " + std::to_string(stored.version);
  if (!found.proofs.empty() && !overrides)
    return fail(
        errc::version_unsupported,
        "this build would misread the data of " + version + ": " + first_lines(found.proofs)
            + ". Keep the released order and types, and mark a new field with a new version. "
              "To run this build anyway, set --accept-types");
  found.doubts.merge(found.proofs);
  return found.doubts.empty()
             ? ""
             : "the types differ from those of " + version + ": " + first_lines(found.doubts);
}

UNDERSTUDY_SEAM std::vector<std::string> build_types::omitted_fields() const {
  layout_tracer traced{true};
  trace_types(*this, UINT32_MAX, traced);
  std::vector<std::string> lines;
  for (const auto& one : traced.omitted())
    lines.push_back(
        one + ", so its value gets lost. Pass it to the archive, or mark it with not_stored");
  return lines;
}

UNDERSTUDY_SEAM std::map<std::string, std::size_t> build_types::field_positions() const {
  layout_tracer traced{true};
  trace_types(*this, UINT32_MAX, traced);
  return traced.positions();
}

} // namespace understudy::wire::detail
