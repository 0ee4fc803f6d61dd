// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the values of the fields that a body omits. They may come from a clock, or be random.

#include <understudy/detail/service/json/json_tree.hpp>
#include <understudy/detail/service/json/json_writer.hpp>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <utility>

namespace understudy::web::detail {

/// Returns a value under the name that it has in its record.
[[nodiscard]] inline json_tree tree_of(const description& type, std::span<const std::byte> data) {
  json_writer writer;
  for (;;)
    if (wire::input_archive from{data}; writer.pass(type.name, type, from))
      return parse_json_tree('{' + writer.text + '}').value().items.front();
}

/// The initial values for one object of a body. It constructs at most one value, on demand.
class initial_values {
public:
  /// `outer` is set if the record is the current field of another record.
  initial_values(const description& record, initial_values* outer)
      : record_{record}, outer_{outer} {}

  void next_field() { ++position_; }

  /// Returns the fresh value of the current field. Null stands for `description::initial`.
  [[nodiscard]] const json_tree* fresh_field() {
    const auto* whole = outer_ ? outer_->fresh_field() : fresh_record();
    return whole ? &whole->items.at(position_) : nullptr;
  }

private:
  [[nodiscard]] const json_tree* fresh_record() {
    if (!std::exchange(is_constructed_, true) && record_.write_fresh) {
      wire::output_archive to;
      record_.write_fresh(to);
      if (const auto data = to.flush(); !std::ranges::equal(data, record_.initial.view()))
        fresh_ = tree_of(record_, data);
    }
    return fresh_ ? &*fresh_ : nullptr;
  }

  const description& record_;
  initial_values* outer_;
  std::size_t position_ = 0;
  bool is_constructed_ = false;
  std::optional<json_tree> fresh_;
};

} // namespace understudy::web::detail
