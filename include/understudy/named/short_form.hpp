// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a kind whose handlers are its member functions. It stores the same bytes as any other kind.
///
/// \code
///   struct cart {
///     static constexpr std::string_view kind_name = "cart";
///     struct add { using reply = int; std::string article; };
///     using messages = understudy::commands<add>;
///     int handle(const add& what, const named<cart>& me) { return ++items[what.article]; }
///     std::map<std::string, int> items;
///   };
/// \endcode

#include <understudy/core/type_list.hpp>
#include <understudy/detail/named/mailboxes/derived_version.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/named/named_host.hpp>
#include <understudy/named/named_self.hpp>

#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::structures {

namespace detail {

/// True if the `handle` for `M` takes `named<K>&`, or if a shared object does. `kind` takes a
/// function of the long form with that mistake for a shared object.
template <class K, class M, class... Shared>
concept takes_mutable_me = requires(M& what, named<K>& me) {
  me.state().handle(what, me);
} || requires(M& what, named<K>& me, Shared&... shared) {
  me.state().handle(what, me, shared...);
} || (std::invocable<Shared&, caf::event_based_actor*, named<K>&> || ...);

/// Calls the `handle` for `M` with as many of the leading arguments as it takes.
template <class K, class M, class... Shared>
auto call_member(M& what, const named<K>& me, [[maybe_unused]] Shared&... shared) {
  if constexpr (understudy::detail::is_retired<M>)
    return;
  else if constexpr (requires { me.state().handle(what, me, shared...); })
    return me.state().handle(what, me, shared...);
  else if constexpr (requires { me.state().handle(what, me); })
    return me.state().handle(what, me);
  else if constexpr (requires { me.state().handle(what); })
    return me.state().handle(what);
  else {
    if constexpr (takes_mutable_me<K, M, Shared...>)
      static_assert(understudy::detail::never<M>,
                    "`me` must be const: declare it as `const named<Kind>& me`");
    else
      static_assert(
          understudy::detail::never<M>,
          "the message has no handle(message), handle(message, me) or handle(message, me, "
          "all shared objects)");
    return caf::error{};
  }
}

/// A plain parameter would also take the messages that derive from `M`.
template <class K, class M, class Shared> struct member_handler {
  named<K> me;
  std::shared_ptr<Shared> shared;

  template <std::same_as<M> Exact> auto operator()(Exact& what) const {
    return std::apply([&](auto&... all) { return call_member(what, me, all...); }, *shared);
  }
};

template <class M, class K, class Shared>
[[nodiscard]] auto handler_of(const named<K>& me, const std::shared_ptr<Shared>& shared) {
  const member_handler<K, M, Shared> handler{me, shared};
  if constexpr (requires {
                  requires understudy::detail::list_traits<typename K::blocking>::template count<M>
                               == 1;
                })
    return blocking(handler);
  else
    return handler;
}

template <class K, class Shared, class... Ms>
[[nodiscard]] caf::behavior member_behavior(const named<K>& me, const Shared& shared,
                                            commands<Ms...>) {
  return me.behavior(handler_of<Ms>(me, shared)...);
}

template <class K> [[nodiscard]] kind_options options_of() {
  static_assert(
      requires { K::hosting(); } || !requires(K state) { kind_options{state.hosting()}; },
      "hosting() must be static");
  if constexpr (requires { K::hosting(); })
    return K::hosting();
  else
    return {};
}

/// Returns the only member with `mailboxes`.
template <class Node, class Tag, class... Others>
[[nodiscard]] auto mailboxes_among(const Node& whole, type_list<Tag, Others...>) {
  constexpr bool is_here = std::same_as<typename Tag::machine, mailboxes>;
  constexpr bool is_later = (std::same_as<typename Others::machine, mailboxes> || ...);
  static_assert(is_here != is_later,
                "host needs exactly one member with mailboxes: otherwise call spawn_host");
  if constexpr (is_later)
    return mailboxes_among(whole, type_list<Others...>{});
  else
    return whole.template member<Tag>();
}

} // namespace detail

/// Describes a kind with a member function `handle` for each message. A handler takes the message,
/// and then optionally `me`, or `me` and all `shared` objects. Many threads use those at once.
///
/// `using blocking = commands<...>` in the kind lists the messages whose handlers may block.
/// `static kind_options hosting()` sets its options.
template <actor_kind K, class... Shared>
  requires(!std::invocable<Shared, caf::event_based_actor*, named<K>> && ...)
[[nodiscard]] hosted_kind kind([[maybe_unused]] Shared... shared) {
  if constexpr (!understudy::detail::is_known_kind<K>) {
    return {};
  } else {
    auto objects = std::make_tuple(std::move(shared)...);
    const auto serve = [all = std::make_shared<decltype(objects)>(std::move(objects))](
                           caf::event_based_actor*, const named<K>& me) {
      return detail::member_behavior(me, all, typename K::messages{});
    };
    return kind<K>(serve, detail::options_of<K>());
  }
}

/// Returns `kind<K>` for each kind, for the bench or `spawn_host`. All kinds refer to the same
/// `shared` objects, which must outlive the host.
template <class... Kinds, class... Shared>
[[nodiscard]] std::vector<hosted_kind> hosted_kinds(Shared&... shared) {
  const auto with_shared
      = [&]<class K>(type_list<K>) { return structures::kind<K>(std::ref(shared)...); };
  return [&]<class... All>(type_list<All...>) {
    return std::vector<hosted_kind>{with_shared(type_list<All>{})...};
  }(understudy::detail::unpacked<Kinds...>{});
}

} // namespace understudy::structures

/// Implements `service::host`.
template <class... Kinds> struct understudy::detail::kind_hosting<true, Kinds...> {
  using machine = structures::mailboxes;
  using options = structures::host_options;

  /// Returns the version of a service that has only these kinds. The node must be ready.
  template <class M> [[nodiscard]] static std::uint32_t derived_version(const node<M>& on) {
    using structures::mail::read_layouts;
    const auto got = on.query(read_layouts{}, {consistency::local}).get();
    return structures::detail::derived_version(
        {{std::string{Kinds::kind_name}, outline_of_kind<Kinds>}...},
        got.value_or(read_layouts::reply{}));
  }

  template <class M, class... Shared>
  [[nodiscard]] static auto spawn(const node<M>& on, const options& how, Shared&... shared) {
    auto kinds = structures::hosted_kinds<Kinds...>(shared...);
    auto& system = on.body().system;
    if constexpr (combined_machine<M>)
      return structures::spawn_host(
          system, structures::detail::mailboxes_among(on, typename M::combined_tags{}),
          std::move(kinds), how);
    else
      return structures::spawn_host(system, on, std::move(kinds), how);
  }
};
