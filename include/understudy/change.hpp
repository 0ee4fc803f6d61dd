// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The changes of a state machine with their types, for watchers and `on_applied`.

#include <understudy/core/applied_command.hpp>
#include <understudy/core/machine_time.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/machine.hpp>

#include <concepts>
#include <cstdio>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// Deadlines have passed. `results` has one value for each call of `expire`, unless it is `void`.
template <has_deadlines M> struct expired {
  std::vector<detail::value_or_empty<decltype(std::declval<M&>().expire(applied_at{}))>> results
      = {};
};

/// A command that was applied, and its reply.
template <class C> struct applied {
  C command = {};
  typename C::reply reply = {};
};

/// Sessions have ended. `results` has one value for each call of `end_session`, unless it is
/// `void`.
template <follows_sessions M> struct sessions_ended {
  std::vector<session_id> sessions = {};
  std::vector<
      detail::value_or_empty<decltype(std::declval<M&>().end_session(session_id{}, applied_at{}))>>
      results = {};
};

namespace detail {

template <class M, class... Cs> auto change_kinds(commands<Cs...>) {
  if constexpr (has_deadlines<M> && follows_sessions<M>)
    return std::variant<applied<Cs>..., expired<M>, sessions_ended<M>>{};
  else if constexpr (has_deadlines<M>)
    return std::variant<applied<Cs>..., expired<M>>{};
  else if constexpr (follows_sessions<M>)
    return std::variant<applied<Cs>..., sessions_ended<M>>{};
  else
    return std::variant<applied<Cs>...>{};
}

inline void log_gap(log_index through) {
  std::fprintf(stderr,
               "understudy: on_change misses the changes up to entry %s, because the node has "
               "loaded a snapshot\n",
               std::to_string(through.value).c_str());
}

} // namespace detail

/// The effect of one log entry on the state machine. structures/combined/change.hpp has the
/// specialization for combined machines.
template <state_machine M> struct change {
  log_index index = {};
  log_time stamp = {};
  session_id session = {}; ///< of the command
  /// A variant of `applied<C>` for each command. It includes `expired<M>` and `sessions_ended<M>`
  /// if `M` has their functions.
  decltype(detail::change_kinds<M>(typename M::commands{})) what = {};

  /// Returns the command and its reply if the command is a `C`, and null otherwise.
  template <command_of<M> C> [[nodiscard]] const applied<C>* as() const {
    return std::get_if<applied<C>>(&what);
  }
};

/// Fails with `undecodable` or `version_not_in_use` if this build does not know the change.
template <combined_machine M>
[[nodiscard]] expected<change<M>> decode_change(const applied_command& from) {
  return change<M>::decode(from);
}
template <single_machine M>
[[nodiscard]] expected<change<M>> decode_change(const applied_command& from) {
  change<M> to{.index = from.index, .stamp = from.stamp, .session = from.session};
  const auto finish = [&]<class Reply>(Reply& reply) -> expected<change<M>> {
    if (from.reply.empty()) // a reply that is nested too deep has no bytes
      return std::move(to);
    return wire::decode_layered<Reply>(from.reply.view(), "reply").transform([&](Reply&& read) {
      reply = std::move(read);
      return std::move(to);
    });
  };
  if (from.cause == change_cause::command)
    return detail::dispatch<change<M>>(
        typename M::commands{}, from.body.view(), "command", detail::newest_fields<M>,
        [&]<class C>(const C& what) {
          return finish(to.what.template emplace<applied<C>>(applied<C>{what}).reply);
        });
  if constexpr (has_deadlines<M>) {
    if (from.cause == change_cause::deadline)
      return finish(to.what.template emplace<expired<M>>().results);
  }
  if constexpr (follows_sessions<M>) {
    if (from.cause == change_cause::session_end) {
      auto& ended = to.what.template emplace<sessions_ended<M>>();
      return wire::decode_into(from.body.view(), "sessions", ended.sessions).and_then([&] {
        return finish(ended.results);
      });
    }
  }
  return fail(errc::undecodable, "the change needs a build with `expire` or `end_session`");
}

/// Returns a hook for `node_options::on_applied` that calls `use(change<M>)`. If the node loads a
/// snapshot, `on_gap` gets the index up to which `use` misses the changes.
template <state_machine M, std::invocable<change<M>> Use>
[[nodiscard]] applied_hook on_change(Use use,
                                     std::function<void(log_index)> on_gap = detail::log_gap) {
  return
      [use = std::move(use), on_gap = std::move(on_gap)](const applied_command& encoded) mutable {
        if (encoded.cause == change_cause::gap)
          return on_gap(encoded.index);
        auto typed = decode_change<M>(encoded);
        UNDERSTUDY_ASSERT(typed, "on_change has the type of the node's state machine");
        use(std::move(*typed));
      };
}

} // namespace understudy
