// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Validates metrics, because Prometheus discards a whole scrape that has one malformed line.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/status/metric.hpp>

#include <algorithm>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace understudy {

namespace detail::metric_check {

[[nodiscard]] inline bool is_name(std::string_view text) {
  return !text.empty() && is_ascii_letter(text.front()) && std::ranges::all_of(text, [](char c) {
    return is_ascii_letter_or_digit(c) || c == '_';
  });
}

/// Returns the first error in a metric; empty if the metric is valid.
[[nodiscard]] inline std::string complaint(const metric& m) {
  const auto labels = labels_of(m);
  if (!is_name(without_labels(m.name)) || !std::ranges::all_of(labels, is_name)
      || (!labels.empty() && !m.name.ends_with('}')))
    return "must be named NAME or NAME{LABEL,...}, each a letter followed by letters, digits or _";
  const bool is_histogram = m.kind == metric_kind::histogram;
  for (const auto label : labels)
    if (std::ranges::count(labels, label) > 1 || (is_histogram && label == "le"))
      return "already has the label " + std::string{label};
  std::set<std::vector<std::string>> seen;
  for (const auto& sample : m.samples) {
    if (sample.labels.size() != labels.size())
      return formatted("needs one value for each label, but a sample has {}", sample.labels.size());
    if (std::holds_alternative<latency_histogram>(sample.value) != is_histogram)
      return "is a " + std::string{to_string(m.kind)} + ", but has a sample of another kind";
    if (!seen.insert(sample.labels).second)
      return "has two samples with the same labels";
  }
  return {};
}

/// Returns all names that a metric uses in Prometheus's text.
[[nodiscard]] inline std::vector<std::string> names_used_by(const metric& m) {
  const std::string name{without_labels(m.name)};
  if (m.kind == metric_kind::histogram)
    return {name, name + "_bucket", name + "_sum", name + "_count"};
  return {name};
}

/// Adds the names of a valid metric to `used`.
[[nodiscard]] inline expected<void> admit(const metric& m, std::set<std::string>& used) {
  auto why = complaint(m);
  for (const auto& name : names_used_by(m))
    if (why.empty() && !used.insert(name).second)
      why = "needs another name, because " + name + " is already in use";
  if (!why.empty())
    return fail(errc::invalid_option, formatted("the metric '{}' {}", m.name, why));
  return {};
}

} // namespace detail::metric_check

/// Fails with `invalid_option` and the name of the first metric that is malformed or a duplicate.
[[nodiscard]] inline expected<void> check_metrics(std::span<const metric> all) {
  std::set<std::string> used;
  for (const auto& m : all)
    if (auto good = detail::metric_check::admit(m, used); !good)
      return good;
  return {};
}

} // namespace understudy
