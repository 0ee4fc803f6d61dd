// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the requests of a state machine and its kinds, so that its ports can take JSON.
///
/// \code
///   options.admin.api = understudy::describe<shop, order, invoice>();
/// \endcode
///
/// docs/developing/json.md is the manual.

#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/machine/kind_outline.hpp>
#include <understudy/detail/base/machine/machine_check.hpp>
#include <understudy/detail/base/wire/describe.hpp>
#include <understudy/detail/base/wire/members.hpp>
#include <understudy/detail/named/mailboxes/command_part.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/machine.hpp>
#include <understudy/wire/json_form.hpp>

#include <array>
#include <concepts>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>

namespace understudy {

// All these tables are constants. So the compiler generates only the walks through the types.
namespace detail {

using type_describer = wire::detail::shared_description (*)();

template <class T> [[nodiscard]] wire::detail::shared_description describe_initial() {
  return wire::detail::description_of(T{});
}

struct request_row {
  const std::type_info* type = nullptr;
  std::uint32_t since = 1;
  type_describer fields = nullptr;
  type_describer reply = nullptr; ///< null: a message without a reply
  command_opener open = nullptr;  ///< null: the history shows the request as a whole
  std::string_view name = {};     ///< empty: that of the type
  bool is_retired = false;
};

template <class C> [[nodiscard]] command_parts open_command(const bytes& encoded) {
  command_parts found;
  if (const auto request = wire::split_request(encoded.view()))
    if (C what{}; wire::decode_in(request->version, request->body, "command", what, nullptr,
                                  request->protocol))
      add_parts(found, what);
  return found;
}

template <class Owner, class R> consteval request_row request_row_of() {
  request_row row{&typeid(R), since_of<R>, describe_initial<R>};
  if constexpr (!std::is_void_v<reply_of<Owner, R>>)
    row.reply = describe_initial<reply_of<Owner, R>>;
  if constexpr (requires(command_parts& to, const R& what) { add_parts(to, what); })
    row.open = open_command<R>;
  row.name = declared_name_of<R>();
  row.is_retired = is_retired<R>;
  return row;
}

template <class Owner, class List> inline constexpr std::array<request_row, 0> request_rows{};
template <class Owner, template <class...> class List, class... Rs>
inline constexpr std::array<request_row, sizeof...(Rs)> request_rows<Owner, List<Rs...>>{
    request_row_of<Owner, Rs>()...};

struct request_table {
  std::span<const request_row> commands = {};
  std::span<const request_row> queries = {};
};

/// A state machine, or one member of it.
struct member_row {
  const std::type_info* tag = nullptr; ///< null: the requests of the state machine itself
  std::uint16_t number = wire::adopted_member;
  request_table (*requests)() = nullptr; ///< null: they are not described
  bool lacks_payload = false; ///< `requests` is for strings, but the member has another payload
};

template <class M> [[nodiscard]] request_table requests_of() {
  return {request_rows<M, typename M::commands>, request_rows<M, typename queries_of<M>::type>};
}

/// `requests_of` for a `structure_for_strings`, from the engine.
template <class Structure> [[nodiscard]] request_table requests_of_structure();

template <class M, class Other>
concept has_requests_of = std::same_as<typename M::commands, typename Other::commands>
                          && std::same_as<typename M::queries, typename Other::queries>;

template <class M>
concept described_structure = has_requests_of<M, typename M::structure_for_strings>;

/// A queue with strings as keys, and any payload.
template <class M>
concept named_queues = has_requests_of<M, typename M::own_queue_requests>
                       && std::same_as<decltype(M::own_queue_requests::count::key), std::string>;

/// Topics with any payload.
template <class M>
concept any_topics = has_requests_of<M, typename M::own_topic_requests>;

template <class M, bool Described>
consteval member_row member_row_of(const std::type_info* tag = nullptr, std::uint16_t number = 0) {
  if constexpr (described_structure<M> || (!Described && (named_queues<M> || any_topics<M>)))
    return {tag, number, requests_of_structure<typename M::structure_for_strings>,
            !described_structure<M>};
  else if constexpr (Described)
    return {tag, number, requests_of<M>};
  else
    return {tag, number};
}

template <class M, bool Described, class... Tags> consteval auto combined_rows(type_list<Tags...>) {
  return std::array{
      member_row_of<M, Described>(nullptr, wire::whole_machine),
      member_row_of<typename Tags::machine, Described>(&typeid(Tags), Tags::number)...};
}

template <class M, bool Described>
inline constexpr auto member_rows = std::array{member_row_of<M, Described>()};
template <combined_machine M, bool Described>
inline constexpr auto member_rows<M, Described>
    = combined_rows<M, Described>(typename M::combined_tags{});

struct kind_row {
  std::string_view name = {};
  const kind_outline* types = nullptr;
  type_describer state = nullptr;
  std::span<const request_row> messages = {};
  std::span<const request_row> queries = {};
  state_answerer answer = nullptr;    ///< null: the kind has no queries
  const kind_row* previous = nullptr; ///< it has only the state
};

template <class Kind> consteval kind_row state_row_of();
template <class Kind> inline constexpr kind_row state_row = state_row_of<Kind>();

template <class Kind> consteval kind_row state_row_of() {
  kind_row row{Kind::kind_name, &outline_of_kind<Kind>, describe_initial<Kind>};
  if constexpr (has_previous<Kind>)
    row.previous = &state_row<typename Kind::previous>;
  return row;
}

template <class Kind> consteval kind_row kind_row_of() {
  kind_row row;
  if constexpr (explain_kind<Kind>()) {
    row = state_row_of<Kind>();
    row.messages = request_rows<Kind, typename Kind::messages>;
    row.queries = request_rows<Kind, typename queries_of<Kind>::type>;
    if constexpr (queries_traits<Kind>::size > 0)
      row.answer = open_state<Kind>;
  }
  return row;
}

template <class... Kinds>
inline constexpr std::array<kind_row, sizeof...(Kinds)> kind_rows{kind_row_of<Kinds>()...};

} // namespace detail

/// The result of `describe`.
struct service_description {
  const std::type_info* machine = nullptr;
  std::span<const detail::member_row> members = {};
  std::span<const detail::kind_row> kinds = {};
  detail::letter_port_opener open_letter_port = nullptr; ///< null: the program lacks named.hpp
  detail::kind_checker check_of_kinds = nullptr;         ///< null: the program lacks named.hpp
};

/// Describes the commands and queries of `M`, and the states, messages and queries of its kinds of
/// named actors, for `admin_options::api`.
template <state_machine M, class... Kinds>
[[nodiscard]] service_description describe(json_form = {}) {
  return []<class... All>(type_list<All...>) -> service_description {
    static_assert((requires { All::kind_name; } && ...),
                  "describe takes the state machine, and then only kinds of named actors");
    return {&typeid(M), detail::member_rows<M, true>, detail::kind_rows<All...>,
            detail::letter_port_for<M, (sizeof...(All) > 0)>,
            detail::kind_checker_for<M, (sizeof...(All) > 0)>};
  }(detail::unpacked<Kinds...>{});
}

namespace detail {

/// Names the members of `M`, and instantiates nothing for their requests.
template <class M> [[nodiscard]] service_description outline_of() {
  return {&typeid(M), member_rows<M, false>};
}

} // namespace detail

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/service/json/structure_requests.ipp>
#endif
