// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The state machine of `tools/programs/node.cpp`: the table, job queues and rate limits.

#include <understudy/structures/combined.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/queue.hpp>

#include "key_value.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace node_program {

using job_queue = understudy::structures::queue<>;

/// Maximum size of a job over HTTP. The node's session stores the replies to all open claims.
inline constexpr std::size_t job_bytes_max = 64 << 10;

/// The library's rate limiter with the ticks of the table, so that an idle cluster writes nothing.
struct rate_table : understudy::structures::limiter<> {
  static constexpr understudy::interval time_step = key_value::time_step;
  static constexpr bool idle_ticks = false;
  static constexpr bool refuses_first = true;
};

/// The table was released by itself up to version 3.
struct table_member : understudy::adopted<key_value, 3> {};
struct queue_member : understudy::as_member<1, job_queue> {};
struct rate_member : understudy::as_member<2, rate_table> {};

/// The result of a push, with the state of its job if that is known.
struct pushed_job {
  understudy::structures::enqueued job = {};
  bool knows_state = false;
  std::optional<understudy::structures::job_state> state = {}; ///< absent: the job is done
  template <class Archive> void serialize(Archive& archive) {
    archive(job, understudy::added_in<6>(knows_state, state));
  }
};

[[nodiscard]] inline pushed_job with_state(job_queue::enqueued_unique reply) {
  return {{reply.id, reply.is_new, std::move(reply.next)}, true, reply.state};
}

struct push_step {
  job_queue::enqueue job = {};
  understudy::structures::unique_until until = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(job, understudy::added_in<6>(until));
  }
};

struct transacted_and_pushed {
  transacted keys = {};
  std::vector<pushed_job> jobs = {}; ///< of the branch that has run
  template <class Archive> void serialize(Archive& archive) { archive(keys, jobs); }
};

/// A transaction whose branches also push jobs. If a queue refuses a job, nothing changes.
struct transact_and_push {
  using reply = transacted_and_pushed;
  static constexpr std::uint32_t since = 5;
  key_value::transact keys = {};
  std::vector<push_step> then = {};
  std::vector<push_step> otherwise = {};
  template <class Archive> void serialize(Archive& archive) { archive(keys, then, otherwise); }
};

struct store_machine
    : understudy::combined<store_machine, table_member, queue_member, rate_member> {
  static constexpr std::uint32_t machine_version = table_version;
  using versions = understudy::version_table<
      understudy::raises_member<4, table_member, 4>, understudy::adds_member<4, queue_member>,
      understudy::adds_member<4, rate_member>, understudy::raises_member<5, table_member, 5>,
      understudy::raises_member<5, queue_member, 2>, understudy::raises_member<5, rate_member, 2>,
      understudy::raises_member<6, table_member, 6>, understudy::raises_member<6, queue_member, 3>>;
  using commands = understudy::commands<transact_and_push>;

  static transacted_and_pushed apply(const transact_and_push& what, transaction& all) {
    transacted_and_pushed reply{all.apply<table_member>(what.keys)};
    if (is_done(reply.keys.what))
      for (const auto& step : reply.keys.succeeded ? what.then : what.otherwise)
        reply.jobs.push_back(apply_step(step, all));
    return reply;
  }

private:
  static pushed_job apply_step(const push_step& what, transaction& all) {
    if (all.version() < 6 || what.job.unique_id.empty())
      return {all.apply<queue_member>(what.job)};
    return with_state(all.apply<queue_member>(job_queue::enqueue_unique{what.job, what.until}));
  }
};

} // namespace node_program
