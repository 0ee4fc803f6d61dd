// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sets the times of each component for a `timing`. A time that differs from its default stays.
///
/// Members with different profiles must work together, for example during a rolling change. So the
/// times on which other members depend fit every profile:
///
/// - No leader sends heartbeats, and no next in line pulls, less often than a fast node expects.
/// - No node pings less often than a standard node or a client expects.
/// - No candidate and no leader gives up before the replies of a slow network can arrive. Otherwise
///   a fast node there would raise the term again and again.

#include <understudy/core/time.hpp>
#include <understudy/core/timing.hpp>
#include <understudy/detail/cluster/protocol/connection_options.hpp>
#include <understudy/options/core_options.hpp>
#include <understudy/options/forwarder_options.hpp>
#include <understudy/options/monitor_options.hpp>
#include <understudy/options/puller_options.hpp>

#include <chrono>
#include <cstdint>

namespace understudy::detail {

/// The new profile, and the profile whose times the options have so far.
struct profile_change {
  profile_change(timing next, timing previous = timing::standard) : to{next}, from{previous} {}

  timing to;
  timing from;
};

/// Sets the times of `Options`.
template <class Options> class time_setter {
public:
  time_setter(Options& options, profile_change profile) : options_{options}, profile_{profile} {}

  /// Sets `field` to the milliseconds of the profile.
  void operator()(interval Options::* field, std::int64_t fast, std::int64_t slow) {
    const auto time_in = [&](timing profile) -> interval {
      if (profile == timing::standard)
        return Options{}.*field;
      return std::chrono::milliseconds{profile == timing::fast ? fast : slow};
    };
    if (options_.*field == time_in(profile_.from))
      options_.*field = time_in(profile_.to);
  }

private:
  Options& options_;
  profile_change profile_;
};

inline void adapt(core_options& o, profile_change to) {
  time_setter set{o, to};
  set(&core_options::heartbeat, 10, 50);
  set(&core_options::suspect_after, 75, 1'200);
  set(&core_options::election_timeout_min, 150, 1'200);
  set(&core_options::election_timeout_max, 600, 2'400);
  set(&core_options::campaign_step, 2, 150);
  set(&core_options::transfer_limit, 50, 600);
}

inline void adapt(puller_options& o, profile_change to) {
  time_setter set{o, to};
  set(&puller_options::wait, 10, 50);
  set(&puller_options::source_timeout, 200, 3'000);
  set(&puller_options::backoff_min, 20, 200);
  set(&puller_options::leaderless_after, 75, 1'200);
}

inline void adapt(forwarder_options& o, profile_change to) {
  time_setter{o, to}(&forwarder_options::suspect_after, 150, 1'200);
  time_setter{o.calls, to}(&call_options::answer_grace, 50, 250);
}

inline void adapt(monitor_options& o, profile_change to) {
  time_setter set{o, to};
  set(&monitor_options::retry, 50, 400);
  set(&monitor_options::seat_retry, 25, 400);
}

/// A fast node waits as long for a silent connection as a standard node. Heartbeats detect a lost
/// leader earlier, and closing a healthy connection would only lose messages.
inline void adapt(protocol::connection_options& o, profile_change to) {
  time_setter set{o, to};
  set(&protocol::connection_options::hello_patience, 2'000, 8'000);
  set(&protocol::connection_options::silence_max, 1'000, 4'000);
}

inline void adapt(protocol::dialing_options& o, profile_change to) {
  time_setter set{o, to};
  set(&protocol::dialing_options::retry, 5, 80);
  set(&protocol::dialing_options::retry_max, 125, 1'000);
  set(&protocol::dialing_options::start_patience, 300, 1'200);
}

/// Sets the times of a node's components. `monitor` is a separate argument, because the options of
/// nodes and of simulations name it differently.
template <class Options> void adapt_node(Options& o, monitor_options& monitor, profile_change to) {
  adapt(o.core, to);
  adapt(o.puller, to);
  adapt(o.forwarder, to);
  adapt(monitor, to);
}

} // namespace understudy::detail
