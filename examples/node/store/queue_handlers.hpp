// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Handles the requests for job queues. Ids and tokens may be too large for a double, so they are
/// strings in JSON.

#include <understudy/structures/lease_request.hpp>

#include "http_call.hpp"
#include "json_bodies.hpp"
#include "json_bytes.hpp"
#include "waiting_room.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace node_program::queue_handlers {

using understudy::receipt;
using understudy::structures::job_request;

/// Returns the parameter `ttl`: the time after which a claim ends.
[[nodiscard]] inline understudy::interval claim_time(http_call& c) {
  const auto time = c.parameters.seconds("ttl", key_value::ttl_max, job_request<>{}.timeout);
  return std::max(time, job_queue::timeout_min);
}

[[nodiscard]] inline understudy::interval delay_of(http_call& c) {
  return c.parameters.pause("delay", key_value::ttl_max);
}

inline void push(http_call& c) {
  c.refuse_if(key_value::check_value("the job", c.asked.body, job_bytes_max),
              understudy::errc::too_large);
  const auto attempts = c.parameters.number("attempts", job_queue::push{}.attempts_max, UINT32_MAX);
  c.write(job_queue::push{c.key(), c.asked.body, delay_of(c), static_cast<std::uint32_t>(attempts)},
          [](const understudy::structures::pushed& done, const receipt& at) {
            return write_answer(verdict::created, at, {{"job", std::to_string(done.id.value)}});
          });
}

// -- claims ---------------------------------------------------------------------------------------

/// The wait of one request for a job.
class job_wait final : public awaited, public std::enable_shared_from_this<job_wait> {
public:
  job_wait(service& store, job_request<> request, understudy::interval limit)
      : store_{store}, request_{std::move(request)}, limit_{limit} {}

  void send(holder_id who, const lease_call& call, reply_taker then) override {
    const auto take = [self = shared_from_this(), then](auto got) {
      self->is_in_doubt_
          = !got && (self->is_in_doubt_ || got.error().code == understudy::errc::outcome_unknown);
      then(got.map([&](auto& done) { return self->note(done.value, done.receipt.index); }));
    };
    understudy::structures::detail::send_command<job_queue>(request_, who, call, [&](auto command) {
      store_.submit(std::move(command), {}, std::min(call.deadline, limit_), take);
    });
  }

  http_answer granted() override {
    return with_index({.type = "application/octet-stream",
                       .body = std::move(job_.payload),
                       .headers = {{"Understudy-Job", std::to_string(job_.id.value)},
                                   {"Understudy-Token", std::to_string(job_.token.value)},
                                   {"Understudy-Attempts", std::to_string(job_.attempts)}}},
                      index_);
  }

  http_answer missed() const override { return {.status = 204, .type = {}}; }
  http_answer failed(const understudy::failure& why) const override {
    return error_answer(why, is_in_doubt_);
  }
  bool can_move() const override { return false; }

private:
  template <class Reply> lease_reply note(Reply& reply, understudy::log_index index) {
    const auto result = understudy::structures::detail::as_lease_reply(reply, index);
    if constexpr (std::same_as<Reply, job_queue::claim_reply>)
      job_ = std::move(reply.claimed).value_or(job_queue::job{});
    index_ = index;
    return result;
  }

  service& store_;
  job_request<> request_;
  understudy::interval limit_; ///< of each command
  job_queue::job job_;         ///< of the newest reply
  understudy::log_index index_;
  bool is_in_doubt_ = false; ///< a command without a reply may have taken a job
};

inline void claim(http_call& c) {
  if (may_be_retry(c.asked))
    c.parameters.refuse("a claim takes no session; a job whose response is lost returns after ttl");
  const job_request<> request{c.key(), claim_time(c),
                              c.parameters.pause("wait", key_value::wait_max),
                              lock_lines::place_lease};
  if (const auto terms = c.begin_write())
    c.api.waits->add(c.api.waits->admit(c.asked),
                     request.wait.count() > 0 ? request.wait : terms->limit,
                     std::make_shared<job_wait>(c.api.store, request, terms->limit), c.reply);
}

/// Submits a command for one job. It fails with the error `otherwise` unless it is done.
template <class Command> void change_job(http_call& c, Command what, std::string_view otherwise) {
  c.write(std::move(what), [=](const understudy::structures::job_reply& reply, const receipt& at) {
    return reply.done ? write_answer(verdict::done, at) : error_answer(otherwise);
  });
}

inline void acknowledge(http_call& c) {
  change_job(c, job_queue::acknowledge{c.key(), {c.parameters.number("token")}}, "claim_ended");
}

inline void extend(http_call& c) {
  change_job(c, job_queue::extend{c.key(), {c.parameters.number("token")}, claim_time(c)},
             "claim_ended");
}

inline void retry(http_call& c) {
  change_job(c, job_queue::retry{c.key(), {c.parameters.number("token")}, delay_of(c)},
             "claim_ended");
}

// -- for operators --------------------------------------------------------------------------------

inline void revive(http_call& c) {
  change_job(c, job_queue::revive{c.key(), {c.parameters.number("job")}}, "job_missing");
}

inline void erase(http_call& c) {
  change_job(c, job_queue::erase{c.key(), {c.parameters.number("job")}}, "job_missing");
}

inline void count(http_call& c) {
  c.read(job_queue::count{c.key()}, [](const understudy::structures::queue_counts& now) {
    return http_answer{.body = dump({{"delayed", now.delayed},
                                     {"ready", now.ready},
                                     {"claimed", now.claimed},
                                     {"failed", now.failed},
                                     {"waiters", now.waiters}})};
  });
}

[[nodiscard]] inline understudy::structures::job_state state_of(call_parameters& from) {
  constexpr std::array<std::string_view, 4> names{"delayed", "ready", "claimed", "failed"};
  const auto name = from.text("state").value_or("failed");
  const auto found = std::ranges::find(names, name);
  if (found == names.end())
    from.refuse("state must be delayed, ready, claimed or failed, but is '" + name.substr(0, 80)
                + "'");
  return static_cast<understudy::structures::job_state>(found - names.begin());
}

inline void list(http_call& c) {
  const auto limit
      = c.parameters.number("limit", job_queue::list{}.limit, job_queue::page_jobs_max);
  const job_queue::list asked{c.key(),
                              state_of(c.parameters),
                              {c.parameters.number("after", 0)},
                              static_cast<std::uint32_t>(limit)};
  c.read(asked, [](const job_queue::page& page) {
    std::string jobs;
    for (const auto& job : page.jobs)
      add_to_list(jobs, R"({"job":")" + std::to_string(job.id.value) + R"(","attempts":)"
                            + std::to_string(job.attempts) + ',' + bytes_field("value", job.payload)
                            + '}');
    return http_answer{.body = R"({"jobs":[)" + jobs + R"(],"more":)"
                               + (page.more ? "true" : "false") + "}\n"};
  });
}

inline void get_limits(http_call& c) {
  c.read(job_queue::get_usage{}, [](const understudy::structures::queue_usage& now) {
    return http_answer{.body = dump({{"jobs", now.jobs},
                                     {"bytes", now.bytes},
                                     {"jobs_max", now.limits.jobs_max},
                                     {"bytes_max", now.limits.bytes_max}})};
  });
}

inline void put_limits(http_call& c) {
  auto body = json_fields::read(c.asked.body, c.parameters, {"jobs_max", "bytes_max"});
  c.write(job_queue::set_limits{{body.number<std::uint64_t>("jobs_max"),
                                 body.number<std::uint64_t>("bytes_max")}},
          [](const auto&, const receipt& at) { return write_answer(verdict::done, at); });
}

} // namespace node_program::queue_handlers
