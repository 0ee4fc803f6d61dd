// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the surroundings of a `host`: its actors, its driver and its terms.

#include <understudy/structures/mailboxes/channel.hpp>
#include <understudy/structures/mailboxes/failure_policy.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace understudy::structures::mail {

/// One run of a named actor. Its destructor kills the actor, whose `is_held` is then false.
class activation {
public:
  virtual ~activation() = default;

  /// Leads to `host::on_handled`. `version` is the version of the kinds that is in use. A suspect
  /// message also leads to `host::on_returned`.
  virtual void handle(const timed_work& what, std::uint32_t version) = 0;
  /// Returns false while the actor has run neither its start nor a handler for that message.
  [[nodiscard]] virtual bool has_begun() const = 0;
  /// Sends the actor an exit message that it may handle.
  virtual void stop() = 0;
};

struct activation_start {
  address name = {};
  generation number = {}; ///< unique in its host
  fencing_token token = {};
  std::optional<payload> state = {};
  std::uint32_t version = 1;
};

class host_driver : public call_driver {
public:
  /// Calls `host::on_ended` when the actor ends, even if its start has failed.
  virtual std::unique_ptr<activation> start(const activation_start& what) = 0;
  virtual void warn(const std::string& text) = 0;
  /// Counts an error that has consumed a message without a caller.
  virtual void count_error(const address& name) = 0;
  /// Reports that this process cannot serve names, so the host ends. `timed_out`: no actor has got
  /// a thread. `machine_stopped`: the node applies no entries.
  virtual void on_unfit(errc why) = 0;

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
};

} // namespace understudy::structures::mail
