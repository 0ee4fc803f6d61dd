// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides a cluster of one node, on which the examples of the guides run.

#include <understudy/node.hpp>

template <class Machine> struct lone_node {
  understudy::config config;
  caf::actor_system system{config};
  understudy::node<Machine> node = understudy::spawn_node<Machine>(system, {.found = true}).value();
};
