// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares to CAF the messages between applications and nodes, other than commands and queries.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/calls.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/node_event.hpp>
#include <understudy/detail/runtime/api/caf_type_ids.hpp>
#include <understudy/detail/runtime/api/call_slot.hpp>
#include <understudy/status/events.hpp>

#include <concepts>
#include <cstdint>
#include <functional>
#include <sstream>
#include <string>
#include <utility>

namespace understudy {

/// To `node.actor()`: send `to` each `node_event` from now on.
struct subscribe {
  caf::actor to = {};      ///< none: the sender
  bool with_state = false; ///< begins with an event of the kind `current_state`
};

/// A callback for an actor, from `run_in`. The actor's handler calls `run()`.
struct actor_task {
  std::function<void()> run = {};
};

/// A request to the actors of `node::before_leave`: the node leaves or shuts down after the reply.
struct node_leaves {};

namespace detail {

/// Decodes a reply and sends it to the caller.
using reply_deliverer = void (*)(caf::response_promise& to, expected<reply>&& answer);

/// An actor's command or query for a member of a combined machine, on its way to `node.actor()`.
struct member_request {
  expected<request_body> what = {};
  bool changes_data = false;
  reply_deliverer deliver = nullptr;
};

} // namespace detail

/// Returns the text of `operator<<`. CAF prints an event with it. An application's own function
/// takes precedence.
[[nodiscard]] std::string to_string(const std::same_as<node_event> auto& event) {
  std::ostringstream text;
  text << event;
  return std::move(text).str();
}

} // namespace understudy

UNDERSTUDY_LIBRARY_MESSAGES(understudy::node_event, understudy::subscribe, understudy::read_options,
                            understudy::call_from_outside, understudy::actor_task,
                            understudy::node_leaves, understudy::detail::member_request)

#if UNDERSTUDY_CAF_1

CAF_ERROR_CODE_ENUM(understudy::errc)

/// This id is a constant, because errors travel between processes.
template <> struct caf::type_id<understudy::errc> {
  static constexpr type_id_t value = 19'000;
};

template <>
struct caf::type_name<understudy::errc> : understudy::detail::local_type_name<understudy::errc> {};

/// Represents a code by its name in texts, and by its number in binary formats.
template <>
struct caf::inspector_access<understudy::errc> : inspector_access_base<understudy::errc> {
  template <class Inspector> static bool apply(Inspector& f, understudy::errc& code) {
    if (!f.has_human_readable_format())
      return f.apply([&] { return std::to_underlying(code); },
                     [&](std::uint8_t number) { code = understudy::errc{number}; });
    const auto read = [&](const std::string& text) {
      for (const auto& [known, name] : understudy::detail::errc_names)
        if (name == text) {
          code = known;
          return true;
        }
      return false;
    };
    return f.apply([&] { return std::string{to_string(code)}; }, read);
  }
};

namespace understudy::detail {

inline const bool is_errc_registered = []() noexcept {
  const auto meta = local_meta_object<errc>();
  caf::detail::set_global_meta_objects(caf::type_id_v<errc>, {&meta, 1});
  return true;
}();

} // namespace understudy::detail

#else

UNDERSTUDY_LIBRARY_MESSAGES(understudy::errc)

#endif
