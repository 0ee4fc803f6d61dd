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
  /// Maximum time for which a dead host blocks its names. See
  /// `docs/reference/named-actors.md#leases`.
  ///
  /// At least 100 ms. While the lease has lapsed, no handler begins. The actors are killed if the
  /// cluster does not confirm it within 30 s.
  ///
  /// A pause of the whole process counts against neither those 30 s nor `handle_limit`. Names move
  /// before the lease expires if their node refuses connections, unless that has already been a
  /// false alarm since the node's start. With a lease of 2 s, an outage of 1.1 s can restart the
  /// actors that are always on.
  interval lease = std::chrono::seconds{10};
  /// Time after which a running handler is killed, which counts as a failed attempt.
  interval handle_limit = std::chrono::seconds{30};
  /// Time without a message after which an actor stops.
  interval idle_limit = std::chrono::minutes{2};
  /// Time for a running handler when its host stops. A service defaults to `--stop-limit`.
  ///
  /// After that time, the message runs again elsewhere. The default outside a service is 5 s.
  interval stop_limit = detail::stop_limit_default;
  /// Number of actors beyond which idle actors stop. If all are busy, other names wait.
  std::size_t active_max = 10'000;
  /// Receives warnings, such as a failed attempt. A service defaults to its own log.
  ///
  /// It may be empty.
  log_sink log = log_to_stderr;
  /// Other hosts wait for this host's lease to expire even if its process seems dead.
  ///
  /// This also holds if the process is silent, so no handler overlaps its new attempt during that
  /// lease.
  bool keeps_lease = false;
  /// The version of a service that has no combined state machine. See
  /// `docs/reference/versions.md#the-version-of-a-service`.
  ///
  /// It is the version of all kinds, with the effects of `understudy::service_version`. 0: that of
  /// the combined machine, if it declares one.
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
