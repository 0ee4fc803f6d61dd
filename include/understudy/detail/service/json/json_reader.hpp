// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks a JSON tree against a description, and encodes it.

#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/service/http/json_bytes.hpp>
#include <understudy/detail/service/json/conversion.hpp>
#include <understudy/detail/service/json/dates.hpp>
#include <understudy/detail/service/json/initial_values.hpp>
#include <understudy/detail/service/json/item_order.hpp>
#include <understudy/detail/service/json/json_tree.hpp>
#include <understudy/detail/service/json/numbers.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// Encodes one value in one version. Throws `conversion_failure`.
class json_reader {
public:
  /// `values_max` includes the initial values, and bounds the time for one request.
  json_reader(std::uint32_t version, std::size_t values_max)
      : version_{version}, values_max_{values_max} {
    to_.select({.used = version});
  }

  /// The result is complete only if `needed` is not above the reader's version.
  [[nodiscard]] bytes read(const description& type, const json_tree& given) {
    const bool is_bytes = type.form == form::record && given.is == kind::string;
    is_bytes ? opaque(type, given) : value(type, given);
    return to_.take();
  }

  std::uint32_t needed = 1;
  std::string newest;  ///< the path of a field that needs that version
  std::string varying; ///< the path of a missing field whose initial value is not constant

private:
  using kind = json_tree::kind;

  void value(const description& part, const json_tree& given) {
    check_converted_size(to_.size());
    if (++values_ > values_max_)
      throw conversion_failure{public_failure(
          errc::too_large,
          formatted(
              "with the initial values of its missing fields, the body has more than {} values",
              values_max_))};
    const auto& type = part.resolved();
    type.codes ? coded_enum(type, given) : content(type, given);
  }

  [[nodiscard]] static std::optional<std::size_t> value_named(const description& type,
                                                              const json_tree& given) {
    const auto found = std::ranges::find(type.values, given.text);
    if (found == type.values.end() || found->empty())
      return std::nullopt;
    return static_cast<std::size_t>(found - type.values.begin());
  }

  /// Takes a name or a stored code. `load_minimal` often turns an unknown code into a default.
  void coded_enum(const description& type, const json_tree& given) {
    const auto named = value_named(type, given);
    json_reader code{version_, values_max_};
    code.path_ = path_;
    code.is_coded_ = is_coded_;
    try {
      named ? type.codes->save(code.to_, *named) : code.content(type, given);
      const auto data = code.to_.flush();
      wire::input_archive from{data};
      const auto loaded = type.codes->load(from);
      wire::output_archive again;
      type.codes->save(again, loaded);
      if (loaded == named.value_or(loaded) && std::ranges::equal(data, again.flush()))
        return to_.write(data.data(), data.size());
    } catch (const std::exception& e) {
      refuse(std::string{"is not a value of its enum: "} + e.what());
    }
    refuse_value(given, named || type.values.empty() ? "a value that its enum can store"
                                                     : range_text(type, {}));
  }

  void content(const description& type, const json_tree& given) {
    switch (type.form) {
    case form::boolean:
      require(given, given.is == kind::boolean, "true or false");
      return write(given.text == "true");
    case form::real:
      return type.size == sizeof(float) ? real<float>(type, given) : real<double>(type, given);
    case form::text:
      require(given, given.is == kind::string, "a string");
      return string(given.text);
    case form::date:
      return date(given);
    case form::optional:
      write(given.is == kind::null);
      if (given.is != kind::null)
        wraps_value(type) ? items(type, given) : value(type.parts.front(), given);
      return;
    case form::result:
    case form::variant:
      return alternative(type, given);
    case form::tuple:
    case form::array:
    case form::list:
      return items(type, given);
    case form::dictionary:
      return dictionary(type, given);
    case form::record:
      return record(type, given);
    case form::opaque:
      return opaque(type, given);
    default:
      return integer(type, given);
    }
  }

  void integer(const description& type, const json_tree& given) {
    const auto unit = type.unit.value_or(time_unit{});
    auto number = parse_integer(given.text, unit);
    if (const auto named = value_named(type, given))
      number = *named;
    if (!number || *number < smallest_of(type) || *number > largest_of(type))
      refuse_value(given, range_text(type, unit));
    for (std::size_t i = 0; i < type.size; ++i)
      write(static_cast<std::uint8_t>(*number >> (8 * i)));
  }

  [[nodiscard]] static std::string range_text(const description& type, time_unit unit) {
    std::string names;
    for (const auto& name : type.values)
      names += name.empty() ? "" : (names.empty() ? "one of " : ", ") + name;
    const auto range = " from " + integer_text(smallest_of(type), unit) + " to "
                       + integer_text(largest_of(type), unit);
    if (type.unit)
      return formatted("a number of seconds, in steps of {}{}", integer_text(1, unit), range);
    return names.empty() ? "an integer" + range : names;
  }

  template <class Real> void real(const description& type, const json_tree& given) {
    const auto number = parse_real<Real>(given.text, type.unit.value_or(time_unit{}));
    if (!number)
      refuse_value(given, formatted("a number that fits {} bits", 8 * sizeof(Real)));
    write(*number);
  }

  void string(const std::string& text) { is_coded_ ? write(decoded(text)) : write(text); }

  void date(const json_tree& given) {
    const auto found = parse_date(given.text);
    require(given, found.has_value(), R"(a date that exists, in the form "2027-01-10")");
    write(*found);
  }

  void alternative(const description& type, const json_tree& given) {
    require(given, given.is == kind::object && given.items.size() == 1, "an object with one field");
    const auto chosen = part_for(type, given.items.front());
    const auto index = static_cast<std::uint32_t>(std::distance(type.parts.begin(), chosen));
    type.form == form::result ? write(index == 0) : write(index);
    field(*chosen, given.items.front());
  }

  void items(const description& type, const json_tree& given) {
    require(given, given.is == kind::array, "an array");
    const auto count = type.form == form::array ? type.size : type.parts.size();
    if (type.form == form::list)
      to_.write_size(given.items.size());
    else if (given.items.size() != count)
      refuse(formatted("must have {} items, but has {}", count, given.items.size()));
    auto part = type.parts.begin();
    for (const auto i : order_of_items(type, given, is_coded_)) {
      const auto before = to_.size();
      value_at(formatted("[{}]", i), type.form == form::tuple ? *part++ : *part, given.items[i]);
      if (type.form == form::list && to_.size() == before) // each element takes a byte
        write(false);
    }
  }

  void dictionary(const description& type, const json_tree& given) {
    require(given, given.is == kind::object, "an object");
    to_.write_size(given.items.size());
    for (const auto i : order_of_items(type, given, is_coded_)) {
      const auto& item = given.items[i];
      if (const auto& key = type.parts.front().parts.front(); key.form == form::date)
        value_at(step_to(item), key, {.is = kind::string, .text = item.name});
      else
        string(item.name);
      value_at(step_to(item), type.parts.front().parts.back(), item);
    }
  }

  void record(const description& type, const json_tree& given) {
    require(given, given.is == kind::object, "an object");
    std::vector<const json_tree*> values(type.parts.size());
    for (const auto& item : given.items) {
      const auto part = part_for(type, item);
      if (part == type.parts.end())
        continue;
      if (item.is == kind::null && (part->form != form::optional || part->name != item.name))
        continue;
      if (std::exchange(values[static_cast<std::size_t>(std::distance(type.parts.begin(), part))],
                        &item))
        refuse("has the field '" + part->name + "' twice");
    }
    if (versions_.is_due(type, &to_))
      write(*type.class_version);
    initial_values own{type, type.extent > 0 ? initials_ : nullptr};
    auto* const outer = std::exchange(initials_, &own);
    for (auto next = values.begin(); const auto& part : type.parts) {
      if (const auto* found = *next++; part.since <= version_)
        found ? field(part, *found) : initial(part, own.fresh_field());
      else if (found && part.since > needed && !is_initial(part, *found, own.fresh_field()))
        need(part.since, step_to(*found));
      own.next_field();
    }
    initials_ = outer;
  }

  /// Returns true if a field has a constant initial value, and `given` repeats it.
  [[nodiscard]] bool is_initial(const description& part, const json_tree& given,
                                const json_tree* fresh) {
    if (fresh && fresh->dump() != tree_of(part, part.initial.view()).dump())
      return false;
    json_reader alone{UINT32_MAX, values_max_};
    alone.path_ = path_;
    alone.values_ = values_;
    alone.field(part, given);
    values_ = alone.values_;
    return alone.to_.take() == part.initial;
  }

  void field(const description& part, const json_tree& given) {
    const bool outer = std::exchange(is_coded_, part.name != given.name);
    value_at(step_to(given), part, given);
    is_coded_ = outer;
  }

  void initial(const description& part, const json_tree* fresh) {
    if (!fresh && has_one_encoding(part))
      return to_.write(part.initial.view().data(), part.initial.size());
    const auto first = tree_of(part, part.initial.view());
    if (fresh && fresh->dump() != first.dump())
      varying = path_ + step_to(first);
    const auto before = std::pair{needed, newest};
    field(part, fresh ? *fresh : first);
    std::tie(needed, newest) = before;
  }

  /// Returns true if the bytes of a value depend neither on the version nor on earlier values.
  [[nodiscard]] static bool has_one_encoding(const description& type) {
    return type.form != form::opaque && !type.enclosing && !type.class_version
           && std::ranges::all_of(type.parts, [](const description& part) {
                return part.since == 1 && has_one_encoding(part);
              });
  }

  void opaque(const description& type, const json_tree& given) {
    require(given, given.is == kind::string, "a string in base64");
    const bytes data{decoded(given.text)};
    const auto copy = [&](const bytes& source, std::uint32_t version, wire::output_archive& to) {
      const auto done
          = wire::read_all(source.view(), "has invalid bytes", [&](wire::input_archive& from) {
              from.select({.used = version});
              copy_opaque(type, from, to);
            });
      if (!done)
        refuse(done.error().detail);
    };
    copy(data, UINT32_MAX, to_);
    // Only a copy can show whether the value has lost added fields.
    wire::output_archive older, restored;
    older.select({.used = version_});
    copy(data, UINT32_MAX, older);
    if (!older.skipped_fields())
      return;
    copy(older.take(), version_, restored);
    if (restored.take() != data)
      need(version_ + 1, "");
  }

  /// Returns the field or the alternative that `item` names, or the end for an ignored field.
  [[nodiscard]] std::list<description>::const_iterator part_for(const description& type,
                                                                const json_tree& item) {
    const std::string_view name = item.name;
    auto found = std::ranges::find(type.parts, item.name, &description::name);
    if (found == type.parts.end() && name.ends_with(coded_suffix))
      found = std::ranges::find_if(type.parts, [&](const description& part) {
        return has_own_texts(part)
               && part.name == name.substr(0, name.size() - coded_suffix.size());
      });
    if (found != type.parts.end() || type.ignores_unknown_fields)
      return found;
    std::vector<std::string> known;
    for (const auto& part : type.parts)
      known.push_back(part.name);
    path_ += step_to(item);
    refuse("is an unknown field" + hint_at(item.name, known));
  }

  [[nodiscard]] std::string step_to(const json_tree& item) const {
    return (path_.empty() ? "" : ".") + understudy::detail::cut_text(item.name, 80);
  }

  void value_at(const std::string& step, const description& type, const json_tree& given) {
    path_ += step;
    value(type, given);
    path_.resize(path_.size() - step.size());
  }

  void need(std::uint32_t version, const std::string& step) {
    if (version > needed)
      std::tie(needed, newest) = std::pair{version, path_ + step};
  }

  [[nodiscard]] std::string decoded(const std::string& text) const {
    auto data = from_base64(text);
    if (!data)
      refuse("must be base64 with padding");
    return std::move(*data);
  }

  template <class T> void write(const T& what) { to_(what); }

  void require(const json_tree& given, bool holds, const char* wanted) const {
    if (!holds)
      refuse_value(given, wanted);
  }

  [[noreturn]] void refuse_value(const json_tree& given, const std::string& wanted) const {
    refuse(
        formatted("must be {}, but is {}", wanted, understudy::detail::cut_text(given.dump(), 80)));
  }

  [[noreturn]] void refuse(const std::string& why) const {
    throw conversion_failure{public_failure(
        errc::undecodable, (path_.empty() ? "the body " : "'" + path_ + "' ") + why)};
  }

  const std::uint32_t version_;
  const std::size_t values_max_;
  wire::output_archive to_;
  std::string path_;
  std::size_t values_ = 0;
  bool is_coded_ = false; ///< the texts of the current field are in base64
  class_versions versions_;
  initial_values* initials_ = nullptr; ///< of the innermost record
};

} // namespace understudy::web::detail
