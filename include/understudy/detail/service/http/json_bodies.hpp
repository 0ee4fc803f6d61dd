// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Parses JSON request bodies. An unknown field is an error that names the field.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/service/http/call_parameters.hpp>
#include <understudy/detail/service/http/json_bytes.hpp>
#include <understudy/detail/service/http/json_check.hpp>

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

/// The fields of a JSON object. A function that fails returns an empty value, and notes the failure
/// `undecodable`. A field with null counts as absent, except for `text_or_null`.
class json_fields {
public:
  /// Parses a body with the fields `known`. A syntax error has its line and column.
  [[nodiscard]] static json_fields read(const std::string& text, first_failure& failure,
                                        const std::vector<std::string>& known) {
    json_fields fields{failure};
    if (auto good = check_json(text); !good)
      failure.note(std::move(good.error()));
    else
      fields.adopt(nlohmann::json::parse(text), "the body ");
    fields.only(known);
    return fields;
  }

  void refuse(const std::string& why) {
    failure_->note(public_failure(errc::undecodable, place_ + why));
  }

  /// Fails if a field is not among `known`.
  void only(const std::vector<std::string>& known) {
    for (const auto& item : object_.items())
      if (!std::ranges::contains(known, item.key()))
        return refuse(formatted("unknown field '{}'{}",
                                understudy::detail::cut_text(item.key(), 80),
                                understudy::hint_at(item.key(), known)));
  }

  /// Removes the fields with null, so that `size` and `only` skip them.
  void drop_nulls() {
    std::erase_if(object_.get_ref<nlohmann::json::object_t&>(),
                  [](const auto& field) { return field.second.is_null(); });
  }

  [[nodiscard]] std::size_t size() const { return object_.size(); }

  [[nodiscard]] bool has(std::string_view name) const {
    return object_.contains(name) && !object_.at(name).is_null();
  }

  [[nodiscard]] std::string text(std::string_view name) {
    const auto* found = find(name, "a string", &nlohmann::json::is_string);
    return found ? found->get<std::string>() : "";
  }

  /// Returns a string, or nothing if the value is null. The field must exist.
  [[nodiscard]] std::optional<std::string> text_or_null(std::string_view name) {
    if (object_.contains(name) && !has(name))
      return std::nullopt;
    const auto* found = find(name, "a string or null", &nlohmann::json::is_string);
    return found ? found->get<std::string>() : "";
  }

  /// Returns the field `name`, or the decoded field `NAME_base64`.
  [[nodiscard]] std::string bytes(const std::string& name) {
    const auto encoded = name + "_base64";
    if (!has(encoded))
      return text(name);
    auto data = from_base64(text(encoded));
    if (has(name))
      refuse(formatted("'{}' and '{}' exclude each other", name, encoded));
    if (!data)
      refuse("'" + encoded + "' must be base64 with padding");
    return std::move(data).value_or("");
  }

  [[nodiscard]] bool flag(std::string_view name) {
    const auto* found = find(name, "true or false", &nlohmann::json::is_boolean);
    return found && found->get<bool>();
  }

  template <class Number> [[nodiscard]] Number number(std::string_view name) {
    auto* found = find(name, "an integer", &nlohmann::json::is_number);
    if (!found)
      return 0;
    if (found->is_number_float()) {
      if (!is_exact_integer(found->get<double>())) {
        refuse(
            formatted("'{}' must be an integer of 64 bits, in plain digits from 2^53 on, but is {}",
                      name, found->dump()));
        return 0;
      }
      *found = found->get<std::int64_t>();
    }
    const bool fits = found->is_number_unsigned()
                          ? std::in_range<Number>(found->get<std::uint64_t>())
                          : std::in_range<Number>(found->get<std::int64_t>());
    if (!fits)
      refuse(formatted("'{}' must be from {} to {}, but is {}", name,
                       std::numeric_limits<Number>::min(), std::numeric_limits<Number>::max(),
                       found->dump()));
    return found->get<Number>();
  }

  /// Returns an unsigned integer, which may be in a string.
  [[nodiscard]] std::uint64_t decimal(const std::string& name) {
    if (!has(name) || !object_.at(name).is_string())
      return number<std::uint64_t>(name);
    const auto parsed = number_of("'" + name + "'", text(name));
    if (!parsed)
      refuse(parsed.error().detail);
    return parsed.value_or(0);
  }

  /// Returns a time above 0 and up to `most`, or 0 if the field is missing.
  [[nodiscard]] interval seconds(const std::string& name, std::chrono::seconds most) {
    const auto* found = has(name) ? find(name, "a number", &nlohmann::json::is_number) : nullptr;
    if (!found)
      return {};
    const std::chrono::duration<double> time{found->get<double>()};
    if (time.count() > 0 && time <= most)
      return std::max(std::chrono::round<interval>(time), interval{1});
    refuse(formatted("'{}' must be above 0 and at most {} seconds, but is {}", name, most.count(),
                     found->dump()));
    return {};
  }

  /// Returns a time from 0 up to `most`.
  [[nodiscard]] interval pause(const std::string& name, std::chrono::seconds most,
                               interval otherwise) {
    if (!has(name))
      return otherwise;
    return object_.at(name) == 0 ? interval{0} : seconds(name, most);
  }

  /// Moves up to `most` objects out of an array. A missing array is empty.
  [[nodiscard]] std::vector<json_fields> objects(const std::string& name, std::size_t most) {
    std::vector<json_fields> all;
    for (auto& item : take_array(name, most)) {
      all.push_back(json_fields{*failure_, formatted("{}[{}]: ", name, all.size())});
      all.back().adopt(std::move(item), "");
    }
    return all;
  }

  /// Returns up to `most` items of an array, each read by a function such as `text`.
  template <class Item, class Name>
  [[nodiscard]] std::vector<Item> items(const std::string& name, std::size_t most,
                                        Item (json_fields::*read_item)(Name)) {
    std::vector<Item> all;
    if (!has(name))
      refuse("'" + name + "' is missing");
    for (auto& item : take_array(name, most)) {
      const auto place = formatted("{}[{}]", name, all.size());
      json_fields one{*failure_, place_};
      one.object_[place] = std::move(item);
      all.push_back((one.*read_item)(place));
    }
    return all;
  }

private:
  [[nodiscard]] nlohmann::json take_array(const std::string& name, std::size_t most) {
    auto* found = has(name) ? find(name, "an array", &nlohmann::json::is_array) : nullptr;
    if (found && found->size() <= most)
      return std::move(*found);
    if (found)
      failure_->note(
          public_failure(errc::too_large, formatted("'{}' has {} items; the maximum is {}", name,
                                                    found->size(), most)));
    return nlohmann::json::array();
  }

  explicit json_fields(first_failure& failure, std::string place = {})
      : failure_{&failure}, place_{std::move(place)} {}

  void adopt(nlohmann::json&& value, const std::string& subject) {
    if (value.is_object())
      object_ = std::move(value);
    else
      refuse(formatted("{}must be a JSON object, but is of type {}", subject, value.type_name()));
  }

  /// Returns null, and fails, unless the field exists and has the wanted type.
  nlohmann::json* find(std::string_view name, std::string_view wanted,
                       bool (nlohmann::json::*is_wanted)() const noexcept) {
    const auto found = object_.find(name);
    if (found != object_.end() && ((*found).*is_wanted)())
      return &*found;
    refuse("'" + std::string{name}
           + (found == object_.end()
                  ? "' is missing"
                  : formatted("' must be {}, but is of type {}", wanted, found->type_name())));
    return nullptr;
  }

  first_failure* failure_;
  std::string place_; ///< begins each error text, such as `then[2]: `
  nlohmann::json object_ = nlohmann::json::object();
};

} // namespace understudy::web
