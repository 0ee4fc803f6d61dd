// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A handle for the calls of a node that do not depend on its state machine.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/json/service_description.hpp>
#include <understudy/node.hpp>

namespace understudy::web {

/// Stands for the unknown state machine of a node. No node runs it.
struct unknown_machine {
  struct nothing {
    using reply = bool;
  };
  using commands = understudy::commands<nothing>;
  static bool apply(const nothing&) { return false; }
};

using any_node = node<unknown_machine>;

namespace detail {

/// Fails if `api` describes another state machine than `outline`.
[[nodiscard]] inline expected<void> check_description(const service_description& api,
                                                      const service_description& outline) {
  if (!outline.machine || *outline.machine == typeid(unknown_machine)
      || *outline.machine == *api.machine)
    return {};
  using understudy::detail::readable_name;
  return fail(errc::invalid_option,
              formatted("admin.api describes {}, but the node runs {}", readable_name(*api.machine),
                        readable_name(*outline.machine)));
}

} // namespace detail

} // namespace understudy::web
