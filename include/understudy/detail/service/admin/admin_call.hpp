// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The input of the function that serves an admin request.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/service/admin/admin_service.hpp>
#include <understudy/detail/service/admin/admin_table.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/status/status.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::web {

/// The value of a parameter. Only the field for the parameter's kind is set.
struct admin_argument {
  std::string_view name = {};
  member_id member = {};
  std::uint32_t number = 0;
  bool flag = false;
  std::string text = {};
};

/// A request whose parameters are valid. A copy stays valid until its reply.
struct admin_call {
  const admin_request& row;
  admin_service& node;
  const http_request& asked;
  node_status before;                               ///< the node's status when the request arrived
  interval limit;                                   ///< the parameter `timeout`
  std::vector<admin_argument> arguments;            ///< in the order of the query
  std::function<void(expected<http_answer>)> reply; ///< call it once

  /// Returns the value of a parameter. The value is empty if the parameter was omitted.
  [[nodiscard]] admin_argument operator[](std::string_view name) const {
    const auto found = std::ranges::find(arguments, name, &admin_argument::name);
    return found == arguments.end() ? admin_argument{} : *found;
  }

  /// Returns a callback that replies with a failure, and passes a value to `next(call, value)`.
  template <class Next> [[nodiscard]] auto on_success(Next next) const {
    return [call = *this, next](auto result) {
      if (result)
        next(call, std::move(*result));
      else
        call.reply(std::unexpected{std::move(result.error())});
    };
  }

  /// Returns a callback that replies with a failure, or with `make(call, value)`.
  template <class Make> [[nodiscard]] auto reply_with(Make make) const {
    return on_success([make](const admin_call& call, const auto& value) {
      call.reply(or_internal_error([&] { return make(call, value); }));
    });
  }
};

} // namespace understudy::web
