// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes the lines that record kinds of named actors in the files of releases.
///
/// Kinds count their own versions. So a key names that version, as in `kinds 2: state of cart`,
/// and its line may be in any file. Samples and choices are equal in all versions.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/wire/description.hpp>
#include <understudy/detail/base/wire/layout.hpp>
#include <understudy/detail/named/mailboxes/kind_types.hpp>
#include <understudy/detail/testing/releases/for_each_request.hpp>
#include <understudy/detail/testing/releases/hex.hpp>
#include <understudy/detail/testing/releases/layout.hpp>
#include <understudy/detail/testing/releases/release_file.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <vector>

namespace understudy::testing::releases {

inline constexpr std::string_view kinds_prefix = "kinds ";
inline constexpr std::string_view position_prefix = "position of ";

[[nodiscard]] inline bool records_kind(const release_line& line) {
  return line.key.starts_with(kinds_prefix);
}

[[nodiscard]] inline bool records_position(const release_line& line) {
  return line.key.starts_with(position_prefix);
}

/// Takes the layout of a kind. No query is stored, so a released version can get further queries.
[[nodiscard]] inline bool records_query(const release_line& line) {
  return std::string_view{line.key}.substr(line.key.find(':')).starts_with(": query ");
}

/// The kinds of a build, without their types.
struct kinds_build {
  std::uint32_t version = 1;
  std::function<void(std::uint32_t version, release_lines& to)> add_layouts = {};
  release_lines samples = {}; ///< and choices. A line is compared only if a file has its key
  std::vector<structures::detail::kind_types> types = {};
};

/// A name that a key cannot hold appears in hexadecimal.
[[nodiscard]] inline std::string key_part(std::string_view name) {
  const bool is_plain
      = !name.empty() && single_spaced(name) == name && name.find('=') == std::string_view::npos;
  return is_plain ? std::string{name} : to_hex(bytes{std::string{name}});
}

[[nodiscard]] inline std::string kind_key(const std::string& group, const std::string& what,
                                          std::string_view kind) {
  return std::string{kinds_prefix} + group + ": " + key_part(what) + " of " + key_part(kind);
}

/// Adds a line for the state of `K`, and for each message or query that exists in `version`.
template <class K> void add_kind_layouts(std::uint32_t version, release_lines& to) {
  if constexpr (understudy::detail::has_previous<K>)
    if (version < since_of<K>)
      add_kind_layouts<typename K::previous>(version, to);
  if (version < since_of<K>)
    return;
  const layout_archive layout{wire::field_versions{version}};
  const auto group = std::to_string(version);
  to.push_back({kind_key(group, "state", K::kind_name), layout.describe(K{})});
  for_each_request<K>([&]<class R>(const R& request, const request_place& at) {
    if (version < since_of<R>)
      return;
    auto text = wire::detail::plain_name(typeid(R)) + " " + layout.describe(request);
    if constexpr (!std::is_void_v<structures::reply_of<K, R>>)
      text += " -> " + layout.describe(structures::reply_of<K, R>{});
    to.push_back({kind_key(group, at.text(), K::kind_name), text});
  });
}

/// Adds the stored number of each value of an enum, and of each named alternative of a variant.
/// A layout shows neither. Skips the library's enums, which an application cannot change.
inline void add_choices(const wire::detail::description& type, const std::string& path,
                        std::string_view kind, release_lines& to) {
  if (type.is_indirect) // released files have no lines for it
    return;
  const auto add = [&](const std::string& name, std::size_t number) {
    if (const auto key = kind_key("choice", name, kind);
        !find_line(to, key) && !name.starts_with("understudy::"))
      to.push_back({key, std::to_string(number)});
  };
  for (std::size_t number = 0; number < type.values.size(); ++number)
    if (!type.values[number].empty())
      add(understudy::detail::readable_name(*type.type) + "::" + type.values[number], number);
  std::size_t place = 0;
  for (const auto& part : type.parts) {
    const auto inner = path + '.' + (part.name.empty() ? std::to_string(place) : part.name);
    if (type.form == wire::detail::form::variant && part.name != std::to_string(place))
      add(inner, place);
    add_choices(part, inner, kind, to);
    ++place;
  }
}

/// Adds the positions of the fields of plain structs. The ranks in a layout follow the declaration,
/// so they cannot show that two such fields are swapped.
inline void add_positions(const wire::detail::build_types& of, release_lines& to,
                          const std::string& suffix = {}) {
  for (const auto& [field, position] : of.field_positions())
    if (const auto key = std::string{position_prefix} + key_part(field + suffix);
        !find_line(to, key))
      to.push_back({key, std::to_string(position)});
}

/// Returns the label for the samples and choices of one struct, such as `cart` or `cart since 2`.
template <class K> [[nodiscard]] std::string struct_label() {
  return std::string{K::kind_name}
         + (understudy::detail::replaces_struct<K> ? formatted(" since {}", since_of<K>) : "");
}

/// Adds the choices of `K`, and its initial state. An actor in that state may have stored nothing.
template <class K> void add_kind_constants(release_lines& to) {
  const auto description_of = [](const auto& value) {
    return wire::detail::description_of(value, {}, wire::detail::naming::recorded);
  };
  if constexpr (understudy::detail::has_previous<K>)
    add_kind_constants<typename K::previous>(to);
  const auto label = struct_label<K>();
  to.push_back({kind_key("sample", "initial state", label),
                to_hex(structures::mail::encode_state(K{}).data)});
  add_positions(
      {std::bind_front(understudy::detail::list_kind, understudy::detail::outline_of_kind<K>)}, to,
      label.substr(std::string_view{K::kind_name}.size()));
  add_choices(*description_of(K{}), "state", label, to);
  for_each_request<K>([&]<class R>(const R& request, const request_place& at) {
    add_choices(*description_of(request), at.text(), label, to);
    if constexpr (!std::is_void_v<structures::reply_of<K, R>>) {
      const request_place reply{at.list == "query" ? "query reply" : "reply", at.number};
      add_choices(*description_of(structures::reply_of<K, R>{}), reply.text(), label, to);
    }
  });
}

template <class T, class K>
concept previous_of = understudy::detail::has_previous<K> && std::same_as<T, typename K::previous>;

/// A state, a previous state, a message or a query of one of `Kinds`.
template <class T, class... Kinds>
concept kind_sample = ((std::same_as<T, Kinds> || previous_of<T, Kinds>
                        || structures::message_of<T, Kinds> || query_of<T, Kinds>)
                       || ...);

/// Adds a line if `sample` is a state, a message or a query of `K`.
template <class K, class T>
void add_kind_sample([[maybe_unused]] const T& sample, release_lines& to) {
  [[maybe_unused]] const auto add
      = [&to](const std::string& type, const bytes& data, std::string_view of = K::kind_name) {
          std::string key;
          for (std::size_t rank = 1; key.empty() || find_line(to, key); ++rank)
            key = kind_key("sample", formatted("{} {}", type, rank), of);
          to.push_back({key, to_hex(data)});
        };
  if constexpr (previous_of<T, K>) {
    add_kind_sample<T>(sample, to);
    add("converted state", structures::mail::encode_state(K::from(sample)).data, struct_label<K>());
  }
  if constexpr (std::same_as<T, K>)
    add("state", structures::mail::encode_state(sample).data, struct_label<K>());
  else if constexpr (structures::message_of<T, K>)
    add(wire::detail::plain_name(typeid(T)), structures::letter_to<K>("", sample).body.data);
  else if constexpr (query_of<T, K>)
    add("query " + wire::detail::plain_name(typeid(T)),
        structures::detail::encode_kind_query(structures::detail::query_for<K>(sample)));
}

template <class... Kinds, class... Samples>
[[nodiscard]] kinds_build kinds_of(const Samples&... samples) {
  using structures::detail::kind_types;
  kinds_build all{.types = {kind_types{std::string{Kinds::kind_name},
                                       understudy::detail::outline_of_kind<Kinds>}...}};
  for (const auto& one : all.types)
    all.version = std::max(all.version, one.known);
  all.add_layouts = [](std::uint32_t version, release_lines& to) {
    (add_kind_layouts<Kinds>(version, to), ...);
  };
  [[maybe_unused]] const auto add
      = [&](const auto& one) { (add_kind_sample<Kinds>(one, all.samples), ...); };
  (add_kind_constants<Kinds>(all.samples), ...);
  (add(samples), ...);
  return all;
}

} // namespace understudy::testing::releases
