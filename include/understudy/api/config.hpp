// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/caf_errors.hpp>
#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>

#if UNDERSTUDY_CAF_1
#include <caf/io/middleman.hpp>
#endif

namespace understudy {

namespace detail {

/// Registers CAF's message types, which CAF 1.x requires before any of its objects is constructed.
/// The types of understudy and of `UNDERSTUDY_MESSAGES_OF` are registered before `main`.
struct caf_prepared {
  caf_prepared() {
    fill_standard_streams(); // before CAF opens its pipes
#if UNDERSTUDY_CAF_1
    caf::core::init_global_meta_objects();
    caf::io::middleman::init_global_meta_objects();
#endif
  }
};

} // namespace detail

/// A `caf::actor_system_config` that is ready for nodes, on every version of CAF. An application
/// derives its own configuration from this class.
class config : private detail::caf_prepared, public caf::actor_system_config {
public:
  /// Makes CAF's threads share one work queue, and sleep while it is empty. By default each thread
  /// has its own queue and polls the other queues. Then a message may wait for milliseconds, and an
  /// idle process never sleeps. This affects all actors, so only the application calls it.
  void share_work() {
#if UNDERSTUDY_CAF_1
    set("caf.scheduler.policy", "sharing");
#else
    set("scheduler.policy", caf::atom("sharing"));
#endif
  }

protected:
  /// Makes CAF's own brokers read each socket once a round, as nodes do.
  void read_once() {
#if UNDERSTUDY_CAF_1
    set("caf.middleman.max-consecutive-reads", 1);
#else
    set("middleman.max-consecutive-reads", 1);
#endif
  }
};

} // namespace understudy
