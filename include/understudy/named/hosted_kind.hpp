// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes a kind for a host. It needs no CAF.
///
/// \code
///   struct cart {
///     static constexpr std::string_view kind_name = "cart";
///     struct add { std::string article; };
///     using messages = understudy::commands<add>;
///     int handle(const add& what, const named<cart>& me) { return ++items[what.article]; }
///     std::map<std::string, int> items;
///   };
/// \endcode

#include <understudy/core/entry_map.hpp>
#include <understudy/core/type_list.hpp>
#include <understudy/detail/named/actors/member_handlers.hpp>
#include <understudy/detail/named/mailboxes/kind_hosting.hpp>
#include <understudy/named/named_handle.hpp>

#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::structures {

class mailboxes;

struct kind_options {
  /// Names whose actors run without a message, and never stop for idleness.
  std::vector<std::string> always_on = {};
  /// Number of failed attempts after which a message is set aside.
  ///
  /// From 1 to 1,000,000.
  std::uint32_t attempts = 3;
  /// Pauses after the first failed attempt, the second, and so on. The last pause repeats.
  std::vector<interval> pauses = {std::chrono::seconds{1}, std::chrono::seconds{5}};
  /// Counts a handler's error as a failed attempt if no caller waits for it.
  bool retries_errors = false;
  /// Maximum number of blocking handlers that run in one host. See
  /// `docs/reference/named-actors.md#blocking-handlers`.
  ///
  /// From 1 to 10,000. A thread exits after 10 idle seconds. Near the process's limit of threads,
  /// the pools leave 12 threads free, but each kind gets one. The host finds that limit by briefly
  /// starting idle threads, and the application can fail to start a thread meanwhile.
  std::size_t threads_max = 256;
  /// Begins a name's next message before the last result has committed. Use it only for handlers
  /// without outside effects.
  ///
  /// If that result fails, the later messages run again. Tasks and blocking handlers still wait,
  /// and so do those that can return a promise. A message can run although it is then canceled. A
  /// message that runs again loses no attempt.
  bool runs_ahead = false;
  /// Maximum number of entries of one name, up to 10^9. See docs/developing/large-actors.md.
  ///
  /// It counts all fields that are stored by entry.
  std::uint32_t entries_max = 1'000'000;
  /// Maximum number of timers of one name, up to 100,000.
  ///
  /// `named::erase` cancels all in one step.
  std::uint32_t timers_max = 10'000;
};

} // namespace understudy::structures

/// All that a host needs of a kind.
struct understudy::detail::kind_table {
  std::string_view name = {};
  const kind_outline* types = nullptr;
  const structures::detail::handler_row* handlers = nullptr; ///< one for each message
  structures::kind_options (*options)() = nullptr;           ///< null: the defaults
  const kind_table* previous = nullptr;
};

namespace understudy::structures {

namespace detail {

using understudy::detail::kind_table;
using understudy::detail::shared_address;
using understudy::detail::shared_type;

template <class K> kind_options options_of() {
  return K::hosting();
}

template <class K, class Messages, class... Shared> struct member_rows;
template <class K, class... Ms, class... Shared> struct member_rows<K, commands<Ms...>, Shared...> {
  static constexpr handler_row all[]{member_row<K, Ms, Shared...>()..., {}};
};

template <class K, class... Shared> consteval kind_table make_table();

/// The table of a kind whose handlers are its member functions.
template <class K, class... Shared>
inline constexpr kind_table table_of = make_table<K, Shared...>();

template <class K, class... Shared> consteval kind_table make_table() {
  static_assert(
      requires { K::hosting(); } || !requires(K state) { kind_options{state.hosting()}; },
      "hosting() must be static");
  kind_table made;
  if constexpr (understudy::detail::explain_kind<K>())
    made = {K::kind_name, &understudy::detail::outline_of_kind<K>,
            member_rows<K, typename K::messages, Shared...>::all};
  if constexpr (requires { K::hosting(); })
    made.options = options_of<K>;
  if constexpr (understudy::detail::has_previous<K>)
    made.previous = &table_of<typename K::previous, Shared...>;
  return made;
}

/// Makes the behavior of an actor in the long form: see named/named_self.hpp.
struct behavior_maker;

} // namespace detail

/// The result of `kind`.
struct hosted_kind {
  hosted_kind() = default;

  /// Internal. `objects` has the addresses of the shared objects.
  hosted_kind(const detail::kind_table& of, std::vector<void*> objects)
      : name{of.name}, options{of.options ? of.options() : kind_options{}}, types{of.types},
        table{&of}, shared{std::move(objects)} {
    if (of.previous)
      previous = std::make_shared<const hosted_kind>(*of.previous, shared);
  }

  std::string name = {};
  kind_options options = {};

  // Internal.
  const detail::kind_outline* types = nullptr; ///< as the host records them
  const detail::kind_table* table = nullptr;
  std::vector<void*> shared = {};
  std::shared_ptr<const void> kept = nullptr; ///< owns the shared objects, unless it is null
  std::shared_ptr<const detail::behavior_maker> long_form = nullptr;
  std::shared_ptr<const hosted_kind> previous = nullptr; ///< has the earlier struct
};

/// Returns `kind<K>` for each kind, for the bench or `spawn_host`. All kinds refer to the same
/// `shared` objects, which must outlive the host.
template <class... Kinds, class... Shared>
[[nodiscard]] std::vector<hosted_kind> hosted_kinds(Shared&... shared) {
  const std::vector<void*> objects{detail::shared_address<detail::shared_type<Shared>>(shared)...};
  return [&]<class... All>(type_list<All...>) {
    return std::vector<hosted_kind>{
        hosted_kind{detail::table_of<All, detail::shared_type<Shared>...>, objects}...};
  }(understudy::detail::unpacked<Kinds...>{});
}

namespace detail {

/// Acts as `hosted_kinds`, but the kinds own the objects together.
template <class... Kinds, class... Shared>
[[nodiscard]] std::vector<hosted_kind> kinds_with(Shared... shared) {
  const auto kept = std::make_shared<std::tuple<Shared...>>(std::move(shared)...);
  auto all
      = std::apply([](Shared&... objects) { return hosted_kinds<Kinds...>(objects...); }, *kept);
  for (auto& one : all)
    one.kept = kept;
  return all;
}

} // namespace detail

/// Describes a kind with a member function `handle` for each message. A handler takes the message,
/// and then optionally `me`, or `me` and all `shared` objects. Many threads use those at once.
///
/// `using blocking = commands<...>` in the kind lists the messages whose handlers may block.
/// `static kind_options hosting()` sets its options.
///
/// A message needs a `using reply` if its handler takes over eight shared objects, or is a template
/// over their types. A message is set aside if its handler returns a number that does not fit the
/// `reply`.
template <actor_kind K, class... Shared>
  requires(!std::invocable<Shared, caf::event_based_actor*, named<K>> && ...)
[[nodiscard]] hosted_kind kind(Shared... shared) {
  return std::move(detail::kinds_with<K>(std::move(shared)...).front());
}

} // namespace understudy::structures

template <class... Kinds> struct understudy::detail::kind_hosting<true, Kinds...> {
  using machine = structures::mailboxes;

  template <class... Shared>
  static constexpr const kind_table* tables[]{&structures::detail::table_of<Kinds, Shared...>...};
};
