// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Handles the requests that wait for jobs.

#include <understudy/structures/lease_request.hpp>

#include "../library.hpp"
#include "http_call.hpp"
#include "waiting_room.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace node_program::claim_handlers {

using claim_request = understudy::structures::claim_request<>;
using claimed_jobs = std::vector<job_queue::claimed_job>;
using answer_maker = http_answer (*)(claimed_jobs&);

/// Returns the parameter `ttl`: the time after which a claim ends.
[[nodiscard]] inline understudy::interval claim_time(http_call& c) {
  const auto usual = understudy::structures::job_request<>{}.timeout;
  return std::max(c.parameters.seconds("ttl", key_value::ttl_max, usual), job_queue::timeout_min);
}

/// Returns the fields that a job has in each list.
template <class Job> [[nodiscard]] std::string job_fields(const Job& job) {
  return R"("job":")" + std::to_string(job.id.value) + R"(","attempts":)"
         + std::to_string(job.attempts) + ',' + bytes_field("value", job.payload);
}

/// The wait of one request for jobs.
class job_wait final : public awaited, public std::enable_shared_from_this<job_wait> {
public:
  job_wait(service& store, claim_request request, understudy::interval limit, answer_maker make)
      : store_{store}, request_{std::move(request)}, limit_{limit}, make_{make} {}

  void send(const lease_call& call, reply_taker then) override {
    const auto take = [self = shared_from_this(), call, then](auto got) {
      self->is_in_doubt_
          = !got && (self->is_in_doubt_ || got.error().code == understudy::errc::outcome_unknown);
      then(got.transform(
          [&](auto& done) { return self->note(done.value, call, done.receipt.index); }));
    };
    understudy::structures::send_command<job_queue>(request_, call, [&](auto command) {
      store_.submit(std::move(command), {}, std::min(call.deadline, limit_), take);
    });
  }

  http_answer granted() override { return with_index(make_(jobs_), index_); }
  http_answer missed(bool has_hung_up) const override {
    return has_hung_up ? error_answer("rejected", closed_connection)
                       : http_answer{.status = 204, .type = {}};
  }
  http_answer failed(const understudy::failure& why) const override {
    return error_answer(why, is_in_doubt_);
  }
  bool can_move() const override { return false; }

private:
  template <class Reply>
  lease_reply note(Reply& reply, const lease_call& call, understudy::log_index index) {
    const auto result = understudy::structures::as_lease_reply(reply, index);
    jobs_ = understudy::structures::jobs_in<job_queue>(std::move(reply), request_, call);
    index_ = index;
    return result;
  }

  service& store_;
  claim_request request_;
  understudy::interval limit_; ///< of each command
  answer_maker make_;
  claimed_jobs jobs_; ///< of the newest reply
  understudy::log_index index_;
  bool is_in_doubt_ = false; ///< a command without a reply may have taken a job
};

inline void wait_for_jobs(http_call& c, std::vector<std::string> keys, std::uint32_t count,
                          answer_maker make) {
  if (may_be_retry(c.asked))
    c.parameters.refuse("a claim takes no session; a job whose response is lost returns after ttl");
  const claim_request request{
      std::move(keys),         claim_time(c), c.parameters.pause("wait", key_value::wait_max),
      lock_lines::place_lease, count,         job_bytes_max};
  c.refuse_if(
      job_queue::check(job_queue::claim_many{request.keys, {1}, request.timeout, {}, count}),
      understudy::errc::invalid_option);
  if (const auto terms = c.begin_write())
    c.api.waits->add(c.api.waits->admit(c.asked), {request.lease, request.wait, terms->limit},
                     std::make_shared<job_wait>(c.api.store, request, terms->limit, make), c.reply);
}

inline void claim(http_call& c) {
  wait_for_jobs(c, {c.key()}, 1, [](claimed_jobs& all) -> http_answer {
    auto& job = all.front().what;
    return {.type = "application/octet-stream",
            .body = std::move(job.payload),
            .headers = {{"Understudy-Job", std::to_string(job.id.value)},
                        {"Understudy-Token", std::to_string(job.token.value)},
                        {"Understudy-Attempts", std::to_string(job.attempts)}}};
  });
}

inline void claim_many(http_call& c) {
  auto body = json_fields::read(c.asked.body, c.parameters, {"queues", "count"});
  auto keys = body.items("queues", job_queue::claim_queues_max, &json_fields::text);
  for (auto& key : keys)
    key = c.key(key);
  const auto count = body.has("count") ? body.number<std::uint32_t>("count") : 1;
  wait_for_jobs(c, std::move(keys), count, [](claimed_jobs& all) -> http_answer {
    std::string items;
    for (const auto& one : all)
      add_to_list(items, '{' + bytes_field("queue", one.key) + R"(,"token":")"
                             + std::to_string(one.what.token.value) + "\"," + job_fields(one.what)
                             + '}');
    return {.body = R"({"jobs":[)" + items + "]}\n"};
  });
}

} // namespace node_program::claim_handlers
