// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes metrics as text for Prometheus, and as a table for a manual.

#include <understudy/core/text_file.hpp>
#include <understudy/core/tools/latency_histogram.hpp>
#include <understudy/status/metric.hpp>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <variant>

namespace understudy {

/// Returns the shortest text for a number.
[[nodiscard]] inline std::string short_number(double value) {
  if (!std::isfinite(value))
    return std::isnan(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
  std::array<char, 32> text{};
  return {text.data(), std::to_chars(text.data(), text.data() + text.size(), value).ptr};
}

namespace detail::metric_text {

/// Escapes line ends and the `special` characters, and replaces invalid UTF-8.
[[nodiscard]] inline std::string escaped(std::string_view text, std::string_view special) {
  std::string result;
  while (!text.empty()) {
    const auto length = utf8_length(text);
    if (special.find(text.front()) != special.npos)
      result += '\\';
    if (length == 0 || text.front() == '\0')
      result += "\xef\xbf\xbd"; // U+FFFD
    else if (text.front() == '\n')
      result += "\\n";
    else
      result += text.substr(0, length);
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return result;
}

[[nodiscard]] inline std::string with_label(const std::string& labels, std::string_view name,
                                            std::string_view value) {
  return labels + (labels.empty() ? "" : ",") + std::string{name} + "=\"" + escaped(value, "\\\"")
         + '"';
}

[[nodiscard]] inline std::string lines(const std::string& name, const std::string& labels,
                                       double value) {
  return name + (labels.empty() ? "" : '{' + labels + '}') + ' ' + short_number(value) + '\n';
}

[[nodiscard]] inline std::string lines(const std::string& name, const std::string& labels,
                                       const latency_histogram& value) {
  const auto& bounds = latency_histogram::bounds;
  std::string text;
  double count = 0;
  for (std::size_t i = 0; i < value.buckets.size(); ++i) {
    count += static_cast<double>(value.buckets[i]);
    const auto bound = i < bounds.size() ? short_number(bounds[i]) : "+Inf";
    text += lines(name + "_bucket", with_label(labels, "le", bound), count);
  }
  return text + lines(name + "_sum", labels, value.sum_seconds)
         + lines(name + "_count", labels, count);
}

} // namespace detail::metric_text

/// Returns metrics in Prometheus's text format, version 0.0.4. The text is valid if the metrics
/// pass `check_metrics`.
[[nodiscard]] inline std::string prometheus_lines(std::span<const metric> all) {
  using namespace detail::metric_text;
  std::string text;
  for (const auto& m : all) {
    const std::string name{without_labels(m.name)};
    const auto names = labels_of(m);
    text += "# HELP " + name + ' ' + escaped(m.help, "\\") + '\n';
    text += "# TYPE " + name + ' ' + std::string{to_string(m.kind)} + '\n';
    for (const auto& sample : m.samples) {
      std::string labels;
      for (std::size_t i = 0; i < std::min(names.size(), sample.labels.size()); ++i)
        labels = with_label(labels, names[i], sample.labels[i]);
      std::visit([&](const auto& value) { text += lines(name, labels, value); }, sample.value);
    }
  }
  return text;
}

/// Returns a Markdown table with the name, kind, unit and help of each metric.
[[nodiscard]] inline std::string markdown_table(std::span<const metric> all) {
  std::string text = "| metric | kind | unit | meaning |\n| --- | --- | --- | --- |\n";
  for (const auto& m : all)
    text += "| `" + m.name + "` | " + std::string{to_string(m.kind)} + " | " + m.unit + " | "
            + detail::metric_text::escaped(m.help, "|") + " |\n";
  return text;
}

} // namespace understudy
