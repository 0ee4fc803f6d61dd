// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The fields that a push and a pushing step of a transaction have in common.

#include "../library.hpp"
#include "store_machine.hpp"

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

namespace node_program {

/// The names of the values of `job_state`.
inline constexpr std::array<std::string_view, 4> job_state_names{"delayed", "ready", "claimed",
                                                                 "failed"};

/// Returns the value of the field `unique_until`, or reports its `name` to `from`.
template <class Fields>
[[nodiscard]] understudy::structures::unique_until unique_until_named(const std::string& name,
                                                                      Fields& from) {
  using understudy::structures::unique_until;
  if (name == "failed")
    return unique_until::failed;
  if (name == "claimed")
    return unique_until::claimed;
  if (name != "done")
    from.refuse("unique_until must be done, failed or claimed, but is '"
                + understudy::detail::cut_text(name, 80) + "'");
  return unique_until::done;
}

/// Sets the times of a job from the `call_parameters` or the `json_fields` in `from`.
template <class Fields> void read_job_times(job_queue::enqueue& job, Fields& from) {
  const auto read = [&](const std::string& name, understudy::interval& time) {
    time = from.pause(name, key_value::ttl_max, time);
  };
  read("delay", job.delay);
  read("backoff", job.backoff.first);
  read("backoff_max", job.backoff.most);
  read("unique_for", job.unique_for);
}

/// Returns the field `result` of the response to a push.
[[nodiscard]] inline std::string_view result_of(const understudy::structures::enqueued& reply) {
  return reply.is_new ? "created" : "job_exists";
}

/// Returns the fields that follow `result` in the response to a push.
[[nodiscard]] inline nlohmann::ordered_json push_fields(const pushed_job& reply) {
  nlohmann::ordered_json fields{{"job", std::to_string(reply.job.id.value)}};
  if (!reply.job.is_new && reply.knows_state)
    fields["state"]
        = reply.state ? job_state_names.at(static_cast<std::size_t>(*reply.state)) : "done";
  return fields;
}

} // namespace node_program
