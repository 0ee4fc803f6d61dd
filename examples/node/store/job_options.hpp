// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The fields that a push and a pushing step of a transaction have in common.

#include "store_machine.hpp"

#include <string>
#include <string_view>

namespace node_program {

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

} // namespace node_program
