// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decodes the bytes of a described value, and writes them as JSON.

#include <understudy/detail/service/http/json_bytes.hpp>
#include <understudy/detail/service/json/conversion.hpp>
#include <understudy/detail/service/json/dates.hpp>
#include <understudy/detail/service/json/hidden_fields.hpp>
#include <understudy/detail/service/json/json_tree.hpp>
#include <understudy/detail/service/json/numbers.hpp>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::web::detail {

/// Throws `wire::malformed` and `conversion_failure`.
///
/// A field's name precedes its texts, and depends on them. So one pass finds the fields that need
/// base64, and the next pass writes them.
class json_writer {
public:
  explicit json_writer(hidden_fields hidden = {}) : hidden_{hidden} {}

  /// Returns false if the bytes need another pass.
  bool pass(std::string_view name, const description& type, wire::input_archive& from) {
    const auto before = coded_.size();
    text.clear();
    versions_ = {};
    fields_ = 0;
    field(name, type, from);
    return coded_.size() == before;
  }

  std::string text;

private:
  struct open_field {
    std::size_t number = 0;
    bool is_coded = false;
  };

  void field(std::string_view name, const description& type, wire::input_archive& from) {
    ++fields_;
    const auto outer = std::exchange(field_, {fields_, coded_.contains(fields_)});
    add_json_string(text, std::string{name}.append(field_.is_coded ? coded_suffix : ""));
    text += ':';
    value(type, from);
    field_ = outer;
  }

  void value(const description& part, wire::input_archive& from) {
    if (++depth_ > json_depth_max)
      throw wire::malformed{"values are nested too deeply"};
    if (const auto& type = part.resolved(); type.codes)
      coded_enum(type, from);
    else
      content(type, from);
    check_converted_size(text.size());
    --depth_;
  }

  void content(const description& type, wire::input_archive& from) {
    switch (type.form) {
    case form::boolean:
      return add(read<bool>(from) ? "true" : "false");
    case form::real: {
      const auto unit = type.unit.value_or(time_unit{});
      return add(type.size == sizeof(float) ? real_text(read<float>(from), unit)
                                            : real_text(read<double>(from), unit));
    }
    case form::text:
      return string(read<bytes>(from).text());
    case form::date:
      return add_json_string(text, date_text(read<date_fields>(from)));
    case form::optional:
      if (read<bool>(from))
        return add("null");
      return wraps_value(type) ? items(type, 1, from) : value(type.parts.front(), from);
    case form::result:
      return alternative(type, read<bool>(from) ? 0 : 1, from);
    case form::variant:
      return alternative(type, read<std::uint32_t>(from), from);
    case form::tuple:
      return tuple(type, from);
    case form::array:
      return items(type, type.size, from);
    case form::list:
      return items(type, from.read_size(), from);
    case form::dictionary:
      return dictionary(type.parts.front(), from);
    case form::record:
      return record(type, from);
    case form::opaque:
      return opaque(type, from);
    default:
      return integer(type, from);
    }
  }

  void integer(const description& type, wire::input_archive& from) {
    wide_integer number = 0;
    for (int shift = 0; const auto byte : from.take(type.size))
      number |= wide_integer{std::to_integer<int>(byte)} << std::exchange(shift, shift + 8);
    if (number > largest_of(type))
      number += 2 * smallest_of(type);
    const auto digits = integer_text(number, type.unit.value_or(time_unit{}));
    if (type.form != form::id && type.values.empty())
      return add(digits);
    if (type.codes || !add_name(type, static_cast<std::size_t>(number)))
      add_json_string(text, digits);
  }

  /// Writes the name of the value, or else its stored code.
  void coded_enum(const description& type, wire::input_archive& from) {
    const auto value = type.codes->load(from);
    if (add_name(type, value))
      return;
    wire::output_archive to;
    type.codes->save(to, value);
    wire::input_archive code{to.flush()};
    content(type, code);
  }

  bool add_name(const description& type, std::size_t value) {
    const bool has_name = value < type.values.size() && !type.values[value].empty();
    if (has_name)
      add_json_string(text, type.values[value]);
    return has_name;
  }

  void string(std::string_view data) {
    check_converted_size(text.size() + data.size());
    if (field_.is_coded)
      add('"' + to_base64(data) + '"');
    else if (is_utf8(data))
      add_json_string(text, data);
    else
      coded_.insert(field_.number);
  }

  void alternative(const description& type, std::size_t index, wire::input_archive& from) {
    if (index >= type.parts.size())
      throw wire::malformed{"a variant has an unknown alternative"};
    const auto& chosen = *std::next(type.parts.begin(), static_cast<std::ptrdiff_t>(index));
    add("{");
    field(chosen.name, chosen, from);
    add("}");
  }

  void tuple(const description& type, wire::input_archive& from) {
    add("[");
    for (const auto& part : type.parts) {
      value(part, from);
      add(",");
    }
    close(']');
  }

  void items(const description& type, std::size_t count, wire::input_archive& from) {
    add("[");
    for (; count > 0; --count) {
      const auto before = from.left();
      value(type.parts.front(), from);
      if (type.form == form::list && from.left() == before && read<bool>(from))
        throw wire::malformed{"an element without data must be a zero byte"};
      add(",");
    }
    close(']');
  }

  void dictionary(const description& item, wire::input_archive& from) {
    add("{");
    for (auto count = from.read_size(); count > 0; --count) {
      if (const auto& key = item.parts.front(); key.form == form::date)
        content(key, from);
      else
        string(read<bytes>(from).text());
      add(":");
      value(item.parts.back(), from);
      add(",");
    }
    close('}');
  }

  void record(const description& type, wire::input_archive& from) {
    if (versions_.is_due(type, &from) && read<std::uint32_t>(from) != type.class_version)
      throw wire::malformed{"a value has another class version"};
    add("{");
    for (const auto& part : type.parts) {
      const auto start = text.size();
      auto* const source = from.archive_for(part.since);
      source ? field(part.name, part, *source) : initial_field(part);
      if ((!source && hidden_.if_absent) || (part.since > hidden_.after && is_initial(part, start)))
        text.resize(start);
      else
        add(",");
    }
    close('}');
  }

  void initial_field(const description& part) {
    wire::input_archive initial{part.initial.view()};
    auto outer = std::exchange(versions_, {});
    field(part.name, part, initial);
    versions_ = std::move(outer);
  }

  /// Returns true if the text from `start` on shows the initial value of `part`.
  [[nodiscard]] bool is_initial(const description& part, std::size_t start) const {
    for (json_writer other{hidden_};;)
      if (wire::input_archive from{part.initial.view()}; other.pass(part.name, part, from))
        return std::string_view{text}.substr(start) == other.text;
  }

  void opaque(const description& type, wire::input_archive& from) {
    wire::output_archive to;
    copy_opaque(type, from, to);
    add('"' + to_base64(to.take().text()) + '"');
  }

  template <class T> [[nodiscard]] static T read(wire::input_archive& from) {
    T got{};
    from(got);
    return got;
  }

  void add(std::string_view more) { text += more; }

  void close(char bracket) {
    if (text.back() == ',')
      text.pop_back();
    text += bracket;
  }

  hidden_fields hidden_;
  std::set<std::size_t> coded_; ///< by their numbers
  std::size_t fields_ = 0;
  open_field field_;
  std::size_t depth_ = 0;
  class_versions versions_;
};

} // namespace understudy::web::detail
