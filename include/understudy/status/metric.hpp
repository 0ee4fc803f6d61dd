// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A metric with its current values. The library and applications use the same type.

#include <understudy/core/tools/latency_histogram.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

namespace understudy {

enum class metric_kind : std::uint8_t { gauge, counter, histogram };

[[nodiscard]] constexpr std::string_view to_string(metric_kind kind) {
  return kind == metric_kind::gauge     ? "gauge"
         : kind == metric_kind::counter ? "counter"
                                        : "histogram";
}

/// A number, a `bool` or a histogram.
template <class T>
concept metric_value = std::is_arithmetic_v<T> || std::is_same_v<T, latency_histogram>;

/// One value of a metric, and the values of its labels.
struct metric_sample {
  template <metric_value T>
  metric_sample(std::initializer_list<std::string_view> label_values, const T& measured)
      : labels(label_values.begin(), label_values.end()) {
    if constexpr (std::is_arithmetic_v<T>)
      value = static_cast<double>(measured);
    else
      value = measured;
  }

  std::vector<std::string> labels; ///< in the order of the labels in `metric::name`
  std::variant<double, latency_histogram> value;
};

/// All values of a metric: `42` without labels, or `{{{"apple"}, 3}, {{"pear"}, 5}}` with a label.
struct metric_samples : std::vector<metric_sample> {
  metric_samples() = default;
  metric_samples(std::initializer_list<metric_sample> all) : vector(all) {}
  template <metric_value T> metric_samples(const T& only) { push_back({{}, only}); }
};

struct metric {
  std::string name; ///< with the names of its labels, if any: `shop_stock{store,sku}`
  metric_kind kind = metric_kind::gauge;
  std::string unit = {}; ///< appears only in `markdown_table`
  std::string help = {};
  metric_samples samples = {};
};

/// Returns the name of a metric without its labels.
[[nodiscard]] constexpr std::string_view without_labels(std::string_view name) {
  return name.substr(0, name.find('{'));
}

/// Returns the names of the labels of a metric.
[[nodiscard]] inline std::vector<std::string_view> labels_of(const metric& m) {
  std::vector<std::string_view> found;
  auto rest = std::string_view{m.name}.substr(without_labels(m.name).size());
  if (rest.ends_with('}'))
    rest.remove_suffix(1);
  while (!rest.empty()) {
    rest.remove_prefix(1); // the brace or a comma
    found.push_back(rest.substr(0, rest.find(',')));
    rest.remove_prefix(found.back().size());
  }
  return found;
}

} // namespace understudy
