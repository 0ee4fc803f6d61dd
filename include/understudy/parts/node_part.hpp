// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes a part: code of the application that runs inside a node (docs/reference/parts.md).

#include <understudy/detail/base/core/text/enum_text.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace understudy {

class part_port;
struct part_context;
struct part_lists;

/// The built-in component that a part belongs to. An added part belongs to none.
enum class part_place : std::uint8_t { added, puller, monitor, forwarder };

[[nodiscard]] constexpr const char* enumerators(part_place) {
  return "added puller monitor forwarder";
}

/// The recipe from which each node makes its own instance of a part. `in_front_of`, `in_place_of`
/// and `added` return it (parts/make_part.hpp).
struct node_part {
  std::string name = {}; ///< appears in errors; unique in the node
  part_place place = part_place::added;
  bool replaces = false; ///< the built-in component receives no messages
  const part_lists* lists = nullptr;
  std::function<std::unique_ptr<part_port>(const part_context&)> make = {};

  /// Maximum number of messages that wait for the part; at least 256. Beyond it the node stops.
  /// From half of it on, the node drops the messages of other nodes for the part.
  std::size_t backlog_max = 65'536;
};

} // namespace understudy
