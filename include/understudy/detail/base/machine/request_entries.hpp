// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes a list of commands, queries or messages as constant data.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/machine/reply_type.hpp>
#include <understudy/detail/base/wire/any_value.hpp>
#include <understudy/detail/base/wire/layout_node.hpp>
#include <understudy/machine.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <type_traits>
#include <typeinfo>

namespace understudy::detail {

/// Returns the `message_name` of a request, or an empty text if it has the name of its type.
template <class R> consteval std::string_view declared_name_of() {
  if constexpr (requires { requires std::is_pointer_v<decltype(&R::message_name)>; }) {
    constexpr std::string_view name = R::message_name;
    static_assert(!name.empty() && name.find_first_of("/.:") == name.npos,
                  "`message_name` must not be empty, and has no slash, dot or colon");
    return name;
  } else {
    return {};
  }
}

struct request_entry {
  const std::type_info* type = nullptr;
  std::uint32_t since = 1;
  const wire::detail::codec* fields = nullptr; ///< null: the message is retired
  const wire::detail::codec* reply = nullptr;  ///< null: the message has no reply
  std::string_view name = {};                  ///< see `declared_name_of`
};

template <class Owner, class R> consteval request_entry request_entry_of() {
  request_entry made{.type = &typeid(R), .since = since_of<R>, .name = declared_name_of<R>()};
  if constexpr (!is_retired<R>)
    made.fields = &wire::detail::codec_of<R>;
  if constexpr (!std::is_void_v<reply_of<Owner, R>>)
    made.reply = &wire::detail::codec_of<reply_of<Owner, R>>;
  return made;
}

/// `Owner` is the state machine or the kind that has the `List`.
template <class Owner, class List> inline constexpr std::array<request_entry, 0> request_entries{};
template <class Owner, template <class...> class List, class... Rs>
inline constexpr std::array<request_entry, sizeof...(Rs)> request_entries<Owner, List<Rs...>>{
    request_entry_of<Owner, Rs>()...};

/// Lists the initial value of a type, if it has one.
UNDERSTUDY_SEAM void list_initial(const wire::detail::codec* type, wire::detail::layout_writer& to);

/// Lists the requests that exist in `version`, with their replies.
UNDERSTUDY_SEAM void list_requests(std::span<const request_entry> all,
                                   wire::detail::layout_writer& to, std::uint32_t version);

struct decoded_request {
  std::size_t tag;
  wire::detail::any_value fields;
};

/// Acts as `dispatch` with `any_fields`. Only a retired message fails with `rejected`.
[[nodiscard]] UNDERSTUDY_SEAM expected<decoded_request>
decode_request(std::span<const request_entry> all, const bytes& encoded, std::string_view what);

} // namespace understudy::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/machine/request_entries.ipp>
#endif
