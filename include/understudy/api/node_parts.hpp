// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The type of `node_options::parts`.

#include <understudy/parts/node_part.hpp>

#include <concepts>
#include <initializer_list>
#include <utility>
#include <vector>

namespace understudy {

class part_spawner;

/// The parts of one node. To fill it, include <understudy/parts.hpp>.
///
/// The functions are templates so that only programs with parts compile the actors for parts.
class node_parts {
public:
  node_parts() = default;

  template <std::same_as<node_part> Part> node_parts(std::initializer_list<Part> parts) {
    for (const auto& one : parts)
      push_back(one);
  }

  template <std::same_as<node_part> Part> void push_back(Part one) {
    spawner_ = &spawner_of(one); // needs <understudy/parts.hpp>
    all_.push_back(std::move(one));
  }

  [[nodiscard]] const std::vector<node_part>& all() const { return all_; }

  /// Requires at least one part.
  [[nodiscard]] const part_spawner& spawner() const { return *spawner_; }

private:
  std::vector<node_part> all_;
  const part_spawner* spawner_ = nullptr;
};

} // namespace understudy
