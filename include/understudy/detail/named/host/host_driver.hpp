// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the surroundings of a `host`: its actors, its driver and its terms.

#include <understudy/detail/named/host/failure_policy.hpp>
#include <understudy/detail/named/host/fitness.hpp>
#include <understudy/detail/named/host/protocol.hpp>
#include <understudy/detail/named/mailboxes/kind_types.hpp>
#include <understudy/detail/named/sender/channel.hpp>

#include <bitset>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace understudy::structures::detail {

/// Time for which a host waits for the cluster to confirm a lease that has lapsed.
inline constexpr interval host_lapse_limit = std::chrono::seconds{30};

/// Time for which one round of handlers, or one run, may occupy a thread of CAF.
inline constexpr interval thread_slice = std::chrono::milliseconds{10};

/// The progress of an actor with its open message. The start of a new actor counts too.
struct handler_times {
  std::optional<instant> began = {};
  interval on_thread{0}; ///< time for which it has held a thread of CAF
};

/// A report of an actor whose message stays open.
enum class handler_step : std::uint8_t {
  returned,     ///< with a promise, or in a trial
  needs_thread, ///< the handler is marked as blocking
  waits,        ///< a trial has sent a request
};

struct lease_state {
  interval left{0};         ///< 0: the lease has lapsed
  std::uint64_t lapses = 0; ///< changes whenever a lapse ends
};

} // namespace understudy::structures::detail

namespace understudy::structures::mail {

/// One run of a named actor. Its destructor kills the actor, whose `is_held` is then false.
class activation {
public:
  virtual ~activation() = default;

  /// Leads to `host::on_handled`, perhaps after `host::on_step`. `version` is the version of the
  /// kinds that is in use. The actor ends instead if the lease has lapsed.
  ///
  /// The actor may continue with the followers in their order. Each result but the last then goes
  /// to `host::on_followed`. It must be a reply or a refusal, from a handler that saw no doubt.
  ///
  /// If its state has an earlier struct, or the message has no body, the result is `converted`.
  virtual void handle(const timed_work& what, std::uint32_t version) = 0;
  /// Begins the blocking handler. Returns false if the pool of its kind has no thread for it.
  [[nodiscard]] virtual bool take_thread() = 0;
  /// Returns true if handlers whose results are discarded hold all threads of that pool.
  [[nodiscard]] virtual bool waits_in_vain() const { return false; }
  [[nodiscard]] virtual detail::handler_times times(instant now) const = 0;
  /// Returns true if `is_held` was false since the start of the message, because of a doubt.
  [[nodiscard]] virtual bool has_doubted() const { return false; }
  /// Reports that no silent host can still run this name.
  virtual void end_doubt() {}
  /// Returns the name whose reply the handler waits for, if there is one.
  [[nodiscard]] virtual address awaited() const { return {}; }
  /// Sends the actor an exit message that it may handle.
  virtual void stop() = 0;
};

struct activation_start {
  address name = {};
  generation number = {}; ///< unique in its host
  fencing_token token = {};
  std::optional<payload> state = {};
  std::uint32_t version = 1; ///< chooses the struct of its kind
  bool is_doubted = false;   ///< `is_held` is false until `end_doubt`
  detail::entry_store entries = {};
};

class host_driver : public call_driver {
public:
  /// Calls `host::on_ended` when the actor ends, even if its start has failed.
  virtual std::unique_ptr<activation> start(const activation_start& what) = 0;
  /// Queues a task behind the actors that wait for a thread. It calls `host::on_probe`.
  virtual void probe_threads() = 0;
  [[nodiscard]] virtual detail::lease_state lease() const = 0;

  virtual void warn(const std::string& text) = 0;
  /// Returns the name of a message's type for the log, or an empty text.
  [[nodiscard]] virtual std::string type_of(const timed_work& /*message*/) const { return {}; }
  /// Replaces the host's remarks in the status of its node.
  virtual void show(const std::vector<std::string>& /*remarks*/) {}
  /// Reports which slots the host has.
  virtual void show_slots(const std::bitset<slot_count>& /*owned*/) {}
  /// Returns the version of the service, at least as of the newest reply. 0: the host has to ask.
  [[nodiscard]] virtual std::uint32_t cluster_version() const { return 0; }
  virtual void record(const timed_work& of, const detail::attempt_record& what) = 0;
  /// Reports that the host gives up its names, and ends.
  virtual void on_unfit(detail::unfitness why) = 0;

protected:
  ~host_driver() = default;
};

/// See `host_options`.
struct host_terms {
  interval lease{0};
  interval handle_limit{0};
  interval idle_limit{0};
  interval stop_limit{0};
  std::size_t active_max = 0;
  std::vector<address> always_on = {};
  std::map<std::string, detail::failure_policy, std::less<>> kinds = {};
  host_origin origin = {};
  std::size_t threads = 4;            ///< an estimate of the threads of CAF
  std::size_t queued_max = batch_max; ///< messages of one lane that wait in the host
  std::size_t window_min = 16;        ///< see `host_claims::window`
  std::uint32_t version = 1;          ///< of the service, or the highest of its kinds
  std::vector<detail::kind_types> types = {};
  bool has_one_version = false;                            ///< `version` is that of the service
  std::uint32_t common_from = 0;                           ///< as in `machine_kind`
  expected<void> (*check)(const bytes& command) = nullptr; ///< as in `machine_kind`
  interval contact_limit{0}; ///< see `host_contact`. 0: no leader reports a silence
};

} // namespace understudy::structures::mail
