// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the interface of a state machine: the deterministic type that an application replicates.
///
/// Every node, voter or listener, keeps a copy of it and applies the same commands in the same
/// order. Nothing else is replicated.
///
/// \code
/// struct inventory {
///   struct restock { // a command and its reply
///     using reply = int;
///     std::string sku;
///     int by;
///     template <class Archive> void serialize(Archive& archive) { archive(sku, by); }
///   };
///   struct in_stock { // a query and its reply
///     using reply = int;
///     std::string sku;
///     template <class Archive> void serialize(Archive& archive) { archive(sku); }
///   };
///   using commands = understudy::commands<restock>;
///   using queries = understudy::queries<in_stock>;
///
///   int apply(const restock& c) { return stock[c.sku] += c.by; }
///   int query(const in_stock& q) const { return stock.contains(q.sku) ? stock.at(q.sku) : 0; }
///
///   std::map<std::string, int> stock;
///   template <class Archive> void serialize(Archive& archive) { archive(stock); } // snapshots
/// };
/// \endcode
///
/// The contract, which no compiler can check:
///
/// - `apply` depends only on the state, the command and `applied_at`. It must not depend on a
///   clock, a random source, an address or the order of an unordered container. Two state machines
///   that have applied the same prefix of the log are equal.
/// - `apply` refuses a command with `refuse("reason")`, which undoes its changes: see
///   core/refusal.hpp. Any other exception stops the state machine on every node, before that
///   command, until a build that can apply it is started.
/// - `serialize` covers all state that `apply` and `query` read. The node loads a snapshot into a
///   copy of the initial state machine, so omitted members keep their initial values. With ordered
///   containers, equal states have equal bytes and can be compared by digest.
/// - With `static constexpr bool quick_checks = true`, the node calls `check` in the thread that
///   sends heartbeats. It must then never block, and take about as long as decoding the command.
/// - The position in its list identifies a command or query. Append, and never reorder or remove.
/// - Nodes and clients accept only peers of the same service. The service is named after the state
///   machine's type, unless that declares a name: see versions/service_name.hpp.
/// - A state machine can have deadlines, and follow sessions: see core/machine_time.hpp.
/// - Old and new builds can run in one cluster: see core/machine_version.hpp for the rules.
/// - Several state machines can share one log: see structures/combined.hpp.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/machine_time.hpp>
#include <understudy/core/machine_version.hpp>
#include <understudy/core/refusal.hpp>
#include <understudy/core/type_list.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>
#include <understudy/detail/base/wire/request.hpp>
#include <understudy/wire/added_in.hpp>
#include <understudy/wire/codec.hpp>
#include <understudy/wire/not_stored.hpp>
#include <understudy/wire/versioned.hpp>

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <variant>

namespace understudy {

/// The commands of a state machine, in the order in which they were added.
template <class... Cs> struct commands {};

/// The queries of a state machine, in the order in which they were added.
template <class... Qs> struct queries {};

namespace detail {

/// A string literal as the argument of a template.
template <std::size_t Size> struct literal {
  consteval explicit(false) literal(const char (&from)[Size]) { std::ranges::copy(from, text); }
  char text[Size] = {};
};

} // namespace detail

/// Keeps the place of a former message in the `messages` of a kind. It needs no handler. Hosts
/// refuse such a message, and its route replies with status 410. `Since` is its former `since`.
template <detail::literal Name, std::uint32_t Since = 1> struct retired {
  static constexpr std::string_view message_name = Name.text;
  static constexpr std::uint32_t since = Since;
  template <class Archive> void serialize(Archive&) {}
};

// -- requirements on a state machine --------------------------------------------------------------

/// The request `R` and its reply can both be default-constructed and encoded.
template <class R>
concept asked_and_answered
    = std::default_initializable<R> && wire::codable<R> && wire::codable<typename R::reply>
      && std::default_initializable<typename R::reply>;

/// `apply(c)` or `apply(c, applied_at)` returns the command's reply.
template <class M, class C>
concept applies_command = requires(M machine, const C& c, applied_at at) {
  { machine.apply(c, at) } -> std::convertible_to<typename C::reply>;
} || requires(M machine, const C& c) {
  { machine.apply(c) } -> std::convertible_to<typename C::reply>;
};

/// `query(q, read_at)` returns the query's reply.
template <class M, class Q>
concept answers_with_time = requires(const M machine, const Q& q, read_at at) {
  { machine.query(q, at) } -> std::convertible_to<typename Q::reply>;
};

/// `query(q)` or `query(q, read_at)` returns the query's reply, and changes nothing.
template <class M, class Q>
concept answers_query = answers_with_time<M, Q> || requires(const M machine, const Q& q) {
  { machine.query(q) } -> std::convertible_to<typename Q::reply>;
};

/// `check(c)`, if it exists, is static and returns an optional reason to refuse the command.
///
/// It receives only the command, because it runs on whichever node takes the command. Use it for
/// malformed input, not for conditions that depend on the state.
template <class M, class C>
concept checks_command
    = !requires(M machine, const C& c) { machine.check(c); } || requires(const C& c) {
        { M::check(c) } -> std::convertible_to<std::optional<std::string>>;
      };

/// True if nodes may accept commands without a leader, to be applied once there is a leader.
///
/// A state machine enables this with `static constexpr bool accept_offline = true;`. It suits
/// commands whose meaning is independent of when they are applied ("add three"). It does not suit
/// commands based on data that may have changed since.
template <class M>
inline constexpr bool allows_offline = [] {
  if constexpr (requires { M::accept_offline; })
    return static_cast<bool>(M::accept_offline);
  else
    return false;
}();

namespace detail {

template <class R> inline constexpr bool is_retired = false;
template <literal Name, std::uint32_t Since>
inline constexpr bool is_retired<retired<Name, Since>> = true;

template <class M> struct queries_of {
  using type = queries<>;
};
template <class M>
  requires requires { typename M::queries; }
struct queries_of<M> {
  using type = typename M::queries;
};

/// The properties of a list of commands or queries.
template <class... Rs> struct listed {
  /// The number of times that `R` is listed.
  template <class R>
  static constexpr std::size_t count = (std::size_t{0} + ... + std::size_t{std::same_as<R, Rs>});

  /// The position of `R`, or the size of the list if `R` is missing.
  template <class R>
  static constexpr std::size_t position = [] {
    std::size_t at = 0;
    static_cast<void>(((std::same_as<R, Rs> || (++at, false)) || ...));
    return at;
  }();

  static constexpr std::size_t size = sizeof...(Rs);
  static constexpr bool sendable = ((asked_and_answered<Rs> && count<Rs> == 1) && ...);
  template <class M> static constexpr bool applied_by = (applies_command<M, Rs> && ...);
  template <class M> static constexpr bool answered_by = (answers_query<M, Rs> && ...);
  template <class M>
  static constexpr bool timed_by = ((answers_with_time<M, Rs> && ticks_when_idle<Rs>) || ...);
  template <class M> static constexpr bool checked_by = (checks_command<M, Rs> && ...);

  /// Returns true if the versions that added the items are from 1 to `newest`, and never decrease.
  /// The items that a structure has added count that structure's versions.
  static constexpr bool grows_up_to(std::uint32_t newest) {
    std::uint32_t last = 1;
    return ((added_to_structure<Rs> || since_of<Rs> >= std::exchange(last, since_of<Rs>)) && ...)
           && last <= newest;
  }

  static constexpr std::array<std::uint32_t, size> versions() { return {since_of<Rs>...}; }

  /// Returns true if a structure has added the item at `position`, in `version` or before.
  static constexpr bool is_added_until(std::size_t position, std::uint32_t version) {
    constexpr std::array<bool, size> is_added{added_to_structure<Rs>...};
    return position < size && is_added[position] && versions()[position] <= version;
  }

  static constexpr std::uint32_t newest() { return std::max({std::uint32_t{1}, since_of<Rs>...}); }

  /// Returns the length of the list in `version`.
  static constexpr std::uint16_t size_in(std::uint32_t version) {
    auto length = static_cast<std::uint16_t>(size);
    while (length > 0 && versions()[length - 1U] > version)
      --length;
    return length;
  }

  static std::string name_at(std::size_t position) {
    const std::array<const std::type_info*, size> types{&typeid(Rs)...};
    return position < size ? readable_name(*types[position]) : "an unknown command";
  }
};

template <class List> struct list_traits;
template <class... Cs> struct list_traits<commands<Cs...>> : listed<Cs...> {};
template <class... Qs> struct list_traits<queries<Qs...>> : listed<Qs...> {};

template <class... Cs> std::variant<Cs...> one_of(commands<Cs...>);

template <class M> using commands_traits = list_traits<typename M::commands>;
template <class M> using queries_traits = list_traits<typename queries_of<M>::type>;

/// A tag takes one byte or two.
inline constexpr std::size_t tags_max = wire::protocol_tag;

/// A state machine declares that its copies are cheap with `M freeze() const`.
template <class M>
concept copied_cheaply = requires(const M& machine) {
  { machine.freeze() } -> std::same_as<M>;
};

/// Routes the requests of a combined machine to its members: see structures/combined.hpp.
template <class M> struct combination;

/// True if `R` is a command or a query that `to_member` has addressed to a member of `M`.
template <class R, class M> inline constexpr bool is_member_command = false;
template <class R, class M> inline constexpr bool is_member_query = false;

/// True if the engine has the code of `M`: see `UNDERSTUDY_COMPILED_MACHINE`. The engine also
/// checks its requirements, which would take a tenth of the time of each file with named actors.
template <class M> inline constexpr bool is_compiled = false;

} // namespace detail

/// `M::commands` lists different types, each with a `reply`, that can be sent.
template <class M>
concept lists_commands
    = detail::commands_traits<M>::sendable && (detail::commands_traits<M>::size > 0)
      && (detail::commands_traits<M>::size <= detail::tags_max);

/// `apply` takes each command.
template <class M>
concept applies_commands = detail::commands_traits<M>::template applied_by<M>;

/// Each `check` for a command is static and returns an optional reason to refuse it.
template <class M>
concept checks_commands = detail::commands_traits<M>::template checked_by<M>;

/// `M::queries`, if it exists, lists different types that can be sent.
template <class M>
concept lists_queries
    = detail::queries_traits<M>::sendable && (detail::queries_traits<M>::size <= detail::tags_max);

/// `query`, which is const, takes each query.
template <class M>
concept answers_queries = detail::queries_traits<M>::template answered_by<M>;

/// `machine_version` is at least 1. The commands are listed in the order of their versions, and
/// none is newer than `machine_version`.
template <class M>
concept counts_versions
    = version_of<M> > 0 && detail::commands_traits<M>::grows_up_to(detail::newest_since<M>);

/// The state machine can be copied, encoded and decoded.
template <class M>
concept writes_snapshots = std::copyable<M> && wire::codable<M>;

/// A type that derives from `combined`, which checks its requirements: see structures/combined.hpp.
template <class M>
concept combined_machine = requires { typename M::combined_tags; };

/// A state machine that has no members. It can be a member of a combined machine.
template <class M>
concept single_machine
    = lists_commands<M> && applies_commands<M> && checks_commands<M> && counts_versions<M>
      && lists_queries<M> && answers_queries<M> && writes_snapshots<M> && names_service<M>;

/// An application that a cluster can replicate.
template <class M>
concept state_machine = combined_machine<M> || detail::is_compiled<M> || single_machine<M>;

/// `Tag` names a member of the combined machine `M`.
template <class Tag, class M>
concept member_tag_of = is_listed<Tag, typename M::combined_tags>;

/// A state machine with a cheap `freeze() const`. The result encodes to the same bytes as the state
/// machine at that moment, regardless of later changes. Another thread then writes the snapshot
/// while the state machine continues. Without `freeze`, the state machine pauses during the
/// encoding. If copies are cheap, as with persistent or shared data structures, return `*this`.
template <class M>
concept freezable = state_machine<M> && requires(const M& m) {
  m.freeze();
} && wire::codable<std::remove_cvref_t<decltype(std::declval<const M&>().freeze())>>;

/// `C` is a command of the state machine `M`.
template <class C, class M>
concept command_of
    = detail::commands_traits<M>::template count<C> == 1 || detail::is_member_command<C, M>;

/// `Q` is a query of the state machine `M`.
template <class Q, class M>
concept query_of
    = detail::queries_traits<M>::template count<Q> == 1 || detail::is_member_query<Q, M>;

// -- encoding ------------------------------------------------------------------------------------

/// Encodes a command for the log, as its position in the list and its bytes. Equal commands get
/// equal bytes, because a session compares them in a retry.
template <state_machine M, command_of<M> C>
[[nodiscard]] bytes encode_command(const C& what, bytes_pool* pool = nullptr) {
  constexpr std::size_t tag = detail::commands_traits<M>::template position<C>;
  if constexpr (combined_machine<M>)
    return detail::combination<M>::encode(what);
  else
    return wire::encode_request(tag, what, detail::newest_fields<M>, pool,
                                wire::item_order::sorted);
}

/// Encodes a query, as its position in the list and its bytes.
template <state_machine M, query_of<M> Q> [[nodiscard]] bytes encode_query(const Q& what) {
  constexpr std::size_t tag = detail::queries_traits<M>::template position<Q>;
  if constexpr (combined_machine<M>)
    return detail::combination<M>::encode(what);
  else
    return wire::encode_request(tag, what, detail::newest_fields<M>, nullptr,
                                wire::item_order::sorted);
}

/// Decodes a reply. All commands and queries with this type of reply share the function.
template <class Reply> [[nodiscard]] expected<Reply> decode_reply_as(const bytes& encoded) {
  return wire::decode_layered<Reply>(encoded.view(), "reply");
}

/// Decodes the reply to a command or query `R`.
template <asked_and_answered R>
[[nodiscard]] expected<typename R::reply> decode_reply(const bytes& encoded) {
  return decode_reply_as<typename R::reply>(encoded);
}

namespace detail {

/// Decodes the `expected<reply>` of a command or query `R`, or passes on its failure.
template <asked_and_answered R>
[[nodiscard]] expected<typename R::reply> decode_result(const auto& got) {
  if (!got)
    return std::unexpected{got.error()};
  return decode_reply<R>(got->body);
}

/// With `any_fields`, only `R` can show whether this build knows the version of the request.
template <class Result, class R, class Use>
[[nodiscard]] expected<Result> read_and_use(const wire::request_parts& parts, std::string_view what,
                                            Use& use, std::uint32_t version = 1) {
  R asked{};
  if (auto read = wire::detail::read_fields(parts, what,
                                            wire::detail::value_reader{__builtin_addressof(asked)},
                                            version == any_fields);
      !read)
    return std::unexpected{std::move(read.error())};
  return use(std::as_const(asked));
}

/// Decodes `encoded` as one of `Rs`, and returns the result of `use` for it. Refuses a request with
/// fields that are newer than `version`.
template <class Result, template <class...> class List, class... Rs, class Use>
[[nodiscard]] expected<Result> dispatch(List<Rs...>, std::span<const std::byte> encoded,
                                        std::string_view what, std::uint32_t version, Use use) {
  auto parts = wire::detail::split_listed(encoded, what, version, sizeof...(Rs));
  if (!parts)
    return std::unexpected{std::move(parts.error())};
  static constexpr std::array<expected<Result> (*)(const wire::request_parts&, std::string_view,
                                                   Use&, std::uint32_t),
                              sizeof...(Rs)>
      readers{read_and_use<Result, Rs, Use>...};
  if constexpr (readers.empty())
    std::unreachable();
  else
    return readers[parts->tag](*parts, what, use, version);
}

template <class M, class C>
[[nodiscard]] typename C::reply apply_to(M& machine, const C& what, const applied_at& at) {
  if constexpr (requires { machine.apply(what, at); })
    return machine.apply(what, at);
  else
    return machine.apply(what);
}

template <class M, class Q>
[[nodiscard]] typename Q::reply ask_of(const M& machine, const Q& what, const read_at& at) {
  if constexpr (is_member_query<Q, M>)
    return ask_of(machine.template member<typename Q::tag>(), what.request, at);
  else if constexpr (answers_with_time<M, Q>)
    return machine.query(what, at);
  else
    return machine.query(what);
}

// A function `..._in_list` takes a request of `M` itself, and not of its members.

/// The versions that a request needs for its type, and for the added fields that it sets.
struct needed_versions {
  std::uint32_t type = 1;
  std::uint32_t fields = 1;
};

/// A command that `protocol` gives to a structure needs no version of the program.
template <class M>
[[nodiscard]] needed_versions needs_in_list(const bytes& encoded, std::uint32_t protocol) {
  constexpr auto all = commands_traits<M>::versions();
  const auto parts = wire::split_request(encoded.view());
  if (!parts)
    return {}; // not a command
  if (parts->protocol > protocol)
    return {std::numeric_limits<std::uint32_t>::max(), parts->version};
  if constexpr (follows_protocol<M>)
    if (commands_traits<M>::is_added_until(parts->tag, version_by_protocol<M>(protocol)))
      return {.fields = parts->version};
  return {parts->tag < all.size() ? all[parts->tag] : std::numeric_limits<std::uint32_t>::max(),
          parts->version};
}

template <class M>
[[nodiscard]] std::uint32_t since_in_list(const bytes& encoded, std::uint32_t protocol) {
  const auto needs = needs_in_list<M>(encoded, protocol);
  return std::max(needs.type, needs.fields);
}

/// Calls the `check` of `M` for a command, if it has one.
template <class M> struct command_checker {
  template <class C> expected<void> operator()([[maybe_unused]] const C& what) const {
    if constexpr (requires { M::check(what); }) {
      try {
        if (std::optional<std::string> why = M::check(what))
          return fail_publicly(errc::rejected, std::move(*why));
      } catch (const std::exception& e) {
        return std::unexpected{
            partly_public(errc::rejected, "check threw", std::string{": "} + e.what())};
      } catch (...) {
        return fail_publicly(errc::rejected, "check threw");
      }
    }
    return {};
  }
};

/// A caller that has encoded the command names its type `C`, and compiles no other command.
template <class M, class C = void>
[[nodiscard]] expected<void> check_in_list(const bytes& encoded) {
  if (const auto needs = needs_in_list<M>(encoded, protocol_newest);
      needs.type > newest_since<M> || needs.fields > newest_fields<M>)
    return fail_publicly(errc::version_not_in_use,
                         "the command needs a newer build than this node runs");
  command_checker<M> check;
  if constexpr (std::is_void_v<C>)
    return dispatch<void>(typename M::commands{}, encoded.view(), "command", newest_fields<M>,
                          check);
  else
    return read_and_use<void, C>(*wire::split_request(encoded.view()), "command", check);
}

/// `check_command` for the result of `encode_command<M, C>`.
template <class M, class C> [[nodiscard]] expected<void> check_as(const bytes& encoded) {
  if constexpr (combined_machine<M>)
    return combination<M>::template check_as<C>(encoded);
  else
    return check_in_list<M, C>(encoded);
}

template <class M> [[nodiscard]] std::string name_in_list(const bytes& encoded) {
  const auto parts = wire::split_request(encoded.view());
  return commands_traits<M>::name_at(parts ? parts->tag : tags_max);
}

template <class M>
[[nodiscard]] expected<bytes> answer_in_list(const M& machine, const bytes& encoded,
                                             const query_terms& how, std::uint32_t version,
                                             wire::item_order order = {}) {
  const auto answer = [&](const auto& what) -> expected<bytes> {
    try {
      const auto& found = ask_of(machine, what, how.at);
      if constexpr (requires { what.lacks_news(found); })
        if (how.wants_news && what.lacks_news(found))
          return fail(errc::busy);
      return wire::encode_layered(found, {version, any_fields, order});
    } catch (const refusal& refused) {
      return std::unexpected{refused.why()};
    }
  };
  const typename queries_of<M>::type list{};
  return dispatch<bytes>(list, encoded.view(), "query", version, answer);
}

template <class M> auto variant_for() {
  if constexpr (combined_machine<M>)
    return combination<M>::command_variant(typename M::commands{}, typename M::combined_tags{});
  else
    return std::type_identity<decltype(one_of(typename M::commands{}))>{};
}

} // namespace detail

/// A `std::variant` of the commands of `M`. For a combined machine, its own commands precede an
/// `addressed<Tag, C>` for each command of each member.
template <state_machine M> using any_command = typename decltype(detail::variant_for<M>())::type;

/// Returns the command that `encode_command` has encoded.
template <state_machine M>
[[nodiscard]] expected<any_command<M>> decode_command(const bytes& encoded) {
  if constexpr (combined_machine<M>)
    return detail::combination<M>::template decode<any_command<M>>(encoded);
  else
    return detail::dispatch<any_command<M>>(typename M::commands{}, encoded.view(), "command",
                                            detail::newest_fields<M>,
                                            [](const auto& what) { return any_command<M>{what}; });
}

/// Returns the version that an encoded command and its fields need in a cluster that uses
/// `protocol`. The result is beyond all versions if no version has the command there.
template <state_machine M>
[[nodiscard]] std::uint32_t since_in(const bytes& encoded,
                                     std::uint32_t protocol = protocol_newest) {
  if constexpr (combined_machine<M>)
    return detail::combination<M>::since_in(encoded, protocol);
  else
    return detail::since_in_list<M>(encoded, protocol);
}

/// Succeeds if this build can decode the command and the state machine's `check` accepts it. Nodes
/// call this before they propose a command, because an undecodable entry would stop every state
/// machine. Fails with `version_not_in_use` for a command that only newer builds know.
template <state_machine M> [[nodiscard]] expected<void> check_command(const bytes& encoded) {
  if constexpr (combined_machine<M>)
    return detail::combination<M>::check(encoded);
  else
    return detail::check_in_list<M>(encoded);
}

/// Returns the human-readable name of an encoded command's type.
template <state_machine M> [[nodiscard]] std::string command_name(const bytes& encoded) {
  if constexpr (combined_machine<M>)
    return detail::combination<M>::name_of(encoded);
  else
    return detail::name_in_list<M>(encoded);
}

/// Applies an encoded command and returns its encoded reply, or `rejected` if the state machine
/// refuses it. Other exceptions propagate. Unlike a node, it does not undo a refused command.
/// Sessions store the reply, so it has only the fields of `version`, which the cluster uses.
template <single_machine M>
[[nodiscard]] expected<bytes> apply_command(M& machine, const bytes& encoded, const applied_at& at,
                                            std::uint32_t version = version_of<M>,
                                            bytes_pool* pool = nullptr) {
  const auto apply = [&](const auto& what) -> expected<bytes> {
    try {
      return wire::detail::encode_result(detail::apply_to(machine, what, at), {version}, pool);
    } catch (const refusal& refused) {
      return std::unexpected{refused.why()};
    }
  };
  const typename M::commands list{};
  return detail::dispatch<bytes>(list, encoded.view(), "command", version, apply);
}

/// Returns the reply to an encoded query, or `rejected` if the state machine refuses it. Other
/// exceptions propagate.
template <state_machine M>
[[nodiscard]] expected<bytes> answer_query(const M& machine, const bytes& encoded,
                                           const read_at& at = {},
                                           std::uint32_t version = version_of<M>) {
  if constexpr (combined_machine<M>)
    return detail::combination<M>::answer(machine, encoded, {at}, version);
  else
    return detail::answer_in_list(machine, encoded, {at}, version);
}

} // namespace understudy
