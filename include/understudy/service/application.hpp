// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The part of a service that belongs to the application, independent of its state machine's type.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/node_body.hpp>
#include <understudy/api/start.hpp>

#include <functional>
#include <memory>
#include <vector>

namespace understudy::detail {

/// The actors and objects of an application, for one node.
struct application_run {
  std::shared_ptr<const node_body> body = nullptr;
  std::function<void()> stop = {};
  std::vector<caf::actor> actors = {};
  std::vector<std::shared_ptr<void>> kept = {};
};

struct application {
  std::function<hosted_machine()> machine = {};
  std::function<void(application_run&)> start = {};
};

} // namespace understudy::detail
