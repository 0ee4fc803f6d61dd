// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the stored bytes of a named actor's state from an operator's JSON.
///
/// It is stricter than a request, because an unknown or a missing field would silently lose data.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/base/machine/entry_fields.hpp>
#include <understudy/detail/service/http/json_bytes.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/service/json/conversion.hpp>
#include <understudy/detail/service/json/converter.hpp>
#include <understudy/detail/service/json/json_tree.hpp>

#include <algorithm>
#include <cstdint>
#include <exception>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// Compares the fields of JSON with those of its type. Throws `conversion_failure`.
class field_checker {
public:
  explicit field_checker(bool allows_gaps) : allows_gaps_{allows_gaps} {}

  /// `bytes_from_json` must have accepted `given`.
  void check(const description& part, const json_tree& given, const std::string& path = {}) const {
    const auto& type = part.resolved();
    if (type.form == form::optional && !wraps_value(type))
      return check(type.parts.front(), given, path);
    if (given.is == json_tree::kind::object && type.form != form::dictionary)
      return check_named(type, given, path.empty() ? path : path + '.');
    auto next = type.parts.begin();
    for (int position = 0; const auto& item : given.items)
      if (type.form == form::dictionary)
        check(next->parts.back(), item, path + '.' + item.name);
      else
        check(type.form == form::tuple ? *next++ : *next, item,
              formatted("{}[{}]", path, position++));
  }

private:
  [[nodiscard]] static bool is_field(const description& part, const json_tree& item) {
    return item.name == part.name
           || (item.name == part.name + std::string{coded_suffix} && has_own_texts(part));
  }

  void check_named(const description& type, const json_tree& given, const std::string& path) const {
    std::vector<std::string> known;
    for (const auto& part : type.parts)
      known.push_back(part.name);
    for (const auto& item : given.items)
      if (std::ranges::none_of(type.parts, [&](const auto& part) { return is_field(part, item); }))
        refuse(path + understudy::detail::cut_text(item.name, 80),
               "is an unknown field" + hint_at(item.name, known));
    for (const auto& part : type.parts) {
      const auto item
          = std::ranges::find_if(given.items, [&](const auto& one) { return is_field(part, one); });
      if (item != given.items.end()
          && (item->is != json_tree::kind::null || part.form == form::optional))
        check(part, *item, path + part.name);
      else if (type.form == form::record && !allows_gaps_)
        refuse(path + part.name, "is missing, and would lose its stored value: set it");
    }
  }

  [[noreturn]] static void refuse(const std::string& path, const std::string& why) {
    throw conversion_failure{public_failure(errc::undecodable, "'" + path + "' " + why)};
  }

  bool allows_gaps_;
};

struct given_state : converted_value {
  understudy::detail::entry_changes entries = {};
  std::vector<std::uint8_t> kept = {}; ///< as in `set_entries`

  /// Returns the fields of `set_state`, or those of `set_entries`.
  [[nodiscard]] std::string as_json(bool has_entries) const {
    const auto state = "\"state\":{" + bytes_field("data", data.text())
                       + ",\"version\":" + std::to_string(version) + '}';
    if (!has_entries)
      return state;
    const auto list_of = [](const std::vector<std::uint8_t>& numbers) {
      std::string all;
      for (const auto number : numbers)
        add_to_list(all, std::to_string(number));
      return '[' + all + ']';
    };
    std::string items;
    for (const auto& [key, value] : entries.items)
      add_to_list(items, '{' + bytes_field("key", key)
                             + (value ? ',' + bytes_field("value", *value) : "") + '}');
    return state + ",\"kept\":" + list_of(kept)
           + ",\"entries\":{\"cleared\":" + list_of(entries.cleared) + ",\"items\":[" + items
           + "],\"version\":" + std::to_string(entries.version) + '}';
  }
};

/// Returns the state of the actor KIND/NAME as a host would store it. Missing fields get their
/// initial values if the actor `is_new`. The JSON has the struct of `version`.
[[nodiscard]] inline expected<given_state> read_state(const catalog& all,
                                                      const std::string& address,
                                                      const std::string& json, bool is_new,
                                                      std::uint32_t version) {
  const auto* kind = all.kind_of(address);
  if (!kind || address == kind->name + '/')
    return fail_publicly(errc::invalid_option,
                         "'" + understudy::detail::cut_text(address, 80)
                             + "' must be KIND/NAME, with a kind that admin.api describes");
  kind = &kind->in(version);
  auto made = bytes_from_json(*kind->state, json, true);
  if (!made)
    return std::unexpected{std::move(made.error())};
  try {
    field_checker{is_new}.check(*kind->state, parse_json_tree(json).value());
    const wire::detail::any_value state{*kind->types->state};
    return wire::detail::decode_value_in(made->version, made->data.view(), "the state",
                                         state.reader())
        .transform([&] {
          const understudy::detail::entry_fields fields{state.view()};
          given_state own{*made,
                          fields.take_changes(nullptr, 0, understudy::detail::encode_kind_state),
                          fields.by_entry()};
          std::tie(own.data, own.version) = understudy::detail::encode_kind_state(state.view());
          own.version = std::max(own.version, kind->types->struct_since);
          return own;
        });
  } catch (const conversion_failure& failed) {
    return std::unexpected{failed.why};
  } catch (const std::exception& e) {
    return fail(errc::undecodable, std::string{"the kind cannot encode the state: "} + e.what());
  } catch (...) {
    return fail_publicly(errc::undecodable, "the kind cannot encode the state");
  }
}

} // namespace understudy::web::detail
