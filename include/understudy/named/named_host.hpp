// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a node or a client run its share of the named actors.

#include <understudy/api/caller.hpp>
#include <understudy/coordination/singleton.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/named/hosted_kind.hpp>
#include <understudy/named/named_self.hpp>
#include <understudy/status/events.hpp>
#include <understudy/status/metric.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures {

namespace detail {

class kind_counts;
using counts_by_kind = std::map<std::string, std::shared_ptr<const kind_counts>>;

/// Stands for 5 s, or for the `stop_limit` of a service. It differs from an explicit 5 s.
inline constexpr interval stop_limit_default = std::chrono::seconds{5} + interval{1};

} // namespace detail

struct host_options {
  /// Maximum time for which a dead host blocks its names. At least 100 ms. While it has lapsed, no
  /// handler begins. The actors are killed if the cluster does not confirm it within 30 s.
  ///
  /// A pause of the whole process counts against neither those 30 s nor `handle_limit`. Names move
  /// before the lease expires if their node refuses connections, unless that has already been a
  /// false alarm since the node's start. With a lease of 2 s, an outage of 1.1 s can restart the
  /// actors that are always on.
  interval lease = std::chrono::seconds{10};
  /// Time from the start of a handler, after which its actor is killed and the attempt counts.
  interval handle_limit = std::chrono::seconds{30};
  interval idle_limit = std::chrono::minutes{2}; ///< time without a message until an actor stops
  /// Time for the current message of a host that stops. Then the message runs again elsewhere. The
  /// default is 5 s, and in a service its `stop_limit`.
  interval stop_limit = detail::stop_limit_default;
  /// Number of actors beyond which idle actors stop. While so many are busy, other names wait.
  std::size_t active_max = 10'000;
  /// Takes warnings, such as a failed attempt; may be empty. In a service, the default stands for
  /// the service's log.
  log_sink log = log_to_stderr;
  /// The names of this host wait for its lease even if its process is silent, or seems to have
  /// ended. So no handler overlaps its new attempt during that lease.
  bool keeps_lease = false;
  /// The version of all kinds, with the effects of `understudy::service_version`. 0: that of the
  /// combined machine, if it declares one.
  std::uint32_t service_version = 0;
};

/// One process's part in the named actors. It stops like a `singleton`: with `stop`, with its last
/// handle, and before its node leaves. Its actors first finish their current messages.
class named_host : public singleton {
public:
  /// Made by `spawn_host`.
  named_host(singleton part, detail::counts_by_kind counts, std::shared_ptr<const void> kept)
      : singleton{std::move(part)}, counts_{std::move(counts)}, kept_{std::move(kept)} {}

  /// Returns the number of actors that run here.
  [[nodiscard]] std::size_t actors() const;

  /// `service::keep` adds these metrics to those of the node.
  [[nodiscard]] std::vector<metric> metrics() const;

private:
  detail::counts_by_kind counts_;
  std::shared_ptr<const void> kept_;
};

/// Runs a share of the named actors in this process. The messages of a kind that the host lacks
/// wait. A service is not ready while the cluster refuses its host. With
/// `service_options::no_host`, the host stays idle, and gets no names.
///
/// `from` is a node or a client of `mailboxes`, or such a member of a combined state machine. Fails
/// with `invalid_option`.
[[nodiscard]] UNDERSTUDY_SEAM expected<named_host> spawn_host(caf::actor_system& system,
                                                              const caller<mailboxes>& from,
                                                              std::vector<hosted_kind> kinds,
                                                              const host_options& options = {});

namespace detail {

/// `spawn_host` for the kinds of a service, which all have the objects at `shared`.
[[nodiscard]] UNDERSTUDY_SEAM expected<named_host>
spawn_tables(const caller<mailboxes>& from, std::span<const kind_table* const> kinds,
             std::span<void* const> shared, const host_options& options);

/// See `derived_version`.
[[nodiscard]] UNDERSTUDY_SEAM std::uint32_t
version_of_tables(const caller<mailboxes>& at, std::span<const kind_table* const> kinds);

} // namespace detail

} // namespace understudy::structures

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/named/actors/named_host.ipp>
#endif
