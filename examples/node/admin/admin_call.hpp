// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The input of the function that serves an admin request.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/status/status.hpp>

#include "admin_service.hpp"
#include "admin_table.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace node_program {

/// The value of a parameter. Only the field for the parameter's kind is set.
struct admin_argument {
  std::string_view name = {};
  understudy::member_id member = {};
  std::uint32_t number = 0;
  bool flag = false;
};

/// A request whose parameters are valid.
struct admin_call {
  const admin_request& row;
  admin_service& node;
  const understudy::node_status& before;        ///< the node's status when the request arrived
  understudy::interval limit;                   ///< the parameter `timeout`
  const std::vector<admin_argument>& arguments; ///< in the order of the query
  const std::string& body;
  std::string accept = {}; ///< the header `Accept`

  /// Returns the value of a parameter. The value is empty if the parameter was omitted.
  [[nodiscard]] admin_argument operator[](std::string_view name) const {
    const auto found = std::ranges::find(arguments, name, &admin_argument::name);
    return found == arguments.end() ? admin_argument{} : *found;
  }
};

} // namespace node_program
