// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Handles the requests for job queues. Ids and tokens may be too large for a double, so they are
/// strings in JSON.

#include "../library.hpp"
#include "claim_handlers.hpp"
#include "http_call.hpp"
#include "job_options.hpp"
#include "page_cursor.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace node_program::queue_handlers {

using understudy::receipt;
using understudy::structures::jobs_changed;

/// Maximum time for which the response `job_exists` waits for the state of its job.
inline constexpr understudy::interval state_read_limit = std::chrono::seconds{1};

[[nodiscard]] inline understudy::interval delay_of(http_call& c) {
  return c.parameters.pause("delay", key_value::ttl_max);
}

[[nodiscard]] inline http_answer push_answer(const pushed_job& done, const receipt& at) {
  return write_answer(done.job.is_new ? verdict::created : verdict::done, at, push_fields(done),
                      result_of(done.job));
}

/// Submits an `enqueue`, and then reads the state of an earlier job with its unique id. If that
/// read fails, the response lacks the state.
inline void enqueue(http_call& c, job_queue::enqueue job) {
  const auto terms = c.begin_write();
  if (!terms)
    return;
  const auto finish = [&store = c.api.store, to = c.reply, key = job.key,
                       terms](const answer_of<understudy::structures::enqueued>& done) {
    if (!done)
      return to(error_answer(done.error(), terms->name.has_value()));
    const auto answer = [to, at = done->receipt](const pushed_job& result) {
      to(or_internal_error([&] { return with_index(push_answer(result, at), at.index); }));
    };
    if (done->value.is_new)
      return answer({done->value});
    const understudy::read_options after_push{.consistency = understudy::consistency::session,
                                              .at_least = done->receipt.index};
    store.query(job_queue::describe_job{key, done->value.id}, after_push,
                std::min(terms->limit, state_read_limit),
                [answer, earlier = done->value](const auto& got) {
                  answer({earlier, got.has_value(), got ? got->value.state : std::nullopt});
                });
  };
  c.api.store.submit(std::move(job), terms->name, terms->limit, finish, c.asked.left_after);
}

/// Uses the command of the oldest table version that suffices. The choice depends only on the
/// request, because a retry in a session must have the same command at every node and release.
inline void push(http_call& c) {
  c.refuse_if(key_value::check_value("the job", c.asked.body, job_bytes_max),
              understudy::errc::too_large);
  const auto attempts = c.parameters.number("attempts", job_queue::push{}.attempts_max, UINT32_MAX);
  job_queue::enqueue job{.key = c.key(),
                         .payload = c.asked.body,
                         .attempts_max = static_cast<std::uint32_t>(attempts),
                         .unique_id = c.parameters.text("unique_id").value_or("")};
  read_job_times(job, c.parameters);
  c.refuse_if(job_queue::check(job), understudy::errc::too_large);
  const auto until
      = unique_until_named(c.parameters.text("unique_until").value_or("done"), c.parameters);
  if (until != understudy::structures::unique_until::done)
    return c.write(
        job_queue::enqueue_unique{std::move(job), until},
        [](const auto& done, const receipt& at) { return push_answer(with_state(done), at); });
  if (job.backoff.first.count() > 0 || !job.unique_id.empty())
    return enqueue(c, std::move(job));
  c.write(job_queue::push{std::move(job.key), std::move(job.payload), job.delay, job.attempts_max},
          [](const auto& done, const receipt& at) { return push_answer({{done.id, true}}, at); });
}

// -- claims ---------------------------------------------------------------------------------------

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
  change_job(
      c, job_queue::extend{c.key(), {c.parameters.number("token")}, claim_handlers::claim_time(c)},
      "claim_ended");
}

inline void retry(http_call& c) {
  change_job(c, job_queue::retry{c.key(), {c.parameters.number("token")}, delay_of(c)},
             "claim_ended");
}

inline void put_back(http_call& c) {
  change_job(c, job_queue::put_back{c.key(), {c.parameters.number("token")}, delay_of(c)},
             "claim_ended");
}

inline void fail(http_call& c) {
  const auto reason = understudy::detail::cut_text(c.asked.body, job_queue::reason_bytes_max);
  change_job(c, job_queue::fail{c.key(), {c.parameters.number("token")}, reason}, "claim_ended");
}

inline void acknowledge_many(http_call& c) {
  auto body = json_fields::read(c.asked.body, c.parameters, {"queue", "tokens"});
  job_queue::acknowledge_many what{c.key(body.text("queue"))};
  for (const auto token : body.items("tokens", job_queue::batch_jobs_max, &json_fields::decimal))
    what.tokens.push_back({token});
  c.write(std::move(what), [](const jobs_changed& done, const receipt& at) {
    return write_answer(verdict::done, at, {{"jobs", done.count}});
  });
}

// -- for operators --------------------------------------------------------------------------------

inline void revive(http_call& c) {
  change_job(c, job_queue::revive{c.key(), {c.parameters.number("job")}}, "job_missing");
}

inline void erase(http_call& c) {
  change_job(c, job_queue::erase{c.key(), {c.parameters.number("job")}}, "job_missing");
}

template <bool Paused> void set_paused(http_call& c) {
  c.write(job_queue::set_paused{c.key(), Paused},
          [](const auto&, const receipt& at) { return write_answer(verdict::done, at); });
}

[[nodiscard]] inline nlohmann::ordered_json
fields_of(const understudy::structures::queue_counts& now) {
  return {{"delayed", now.delayed},
          {"ready", now.ready},
          {"claimed", now.claimed},
          {"failed", now.failed},
          {"waiters", now.waiters}};
}

[[nodiscard]] inline nlohmann::ordered_json fields_of(const job_queue::queue_description& now) {
  auto fields = fields_of(now.counts);
  fields["paused"] = now.paused;
  return fields;
}

inline void count(http_call& c) {
  const auto answer = [](const auto& now) { return http_answer{.body = dump(fields_of(now))}; };
  c.read(job_queue::describe_queue{c.key()}, answer);
}

[[nodiscard]] inline std::uint32_t page_limit(http_call& c) {
  return static_cast<std::uint32_t>(
      c.parameters.number("limit", job_queue::list{}.limit, job_queue::page_jobs_max));
}

/// The last page has an empty `cursor`.
[[nodiscard]] inline http_answer page_answer(const std::string& name, const std::string& items,
                                             const std::string& cursor) {
  const auto more = cursor.empty() ? "false" : R"(true,"cursor":")" + cursor + '"';
  return {.body = "{\"" + name + "\":[" + items + R"(],"more":)" + more + "}\n"};
}

inline void list_queues(http_call& c) {
  c.read(job_queue::describe_queues{page_start(c.parameters), page_limit(c)}, [](const auto& page) {
    std::string items;
    for (const auto& one : page.queues)
      add_to_list(items, '{' + bytes_field("queue", one.key) + R"(,"ready_age":)"
                             + seconds_text(one.ready_age) + ',' + fields_of(one).dump().substr(1));
    return page_answer("queues", items, page.more ? cursor_after(page.queues.back().key) : "");
  });
}

[[nodiscard]] inline understudy::structures::job_state state_of(call_parameters& from) {
  const auto name = from.text("state").value_or("failed");
  const auto found = std::ranges::find(job_state_names, name);
  if (found == job_state_names.end())
    from.refuse("state must be delayed, ready, claimed or failed, but is '"
                + understudy::detail::cut_text(name, 80) + "'");
  return static_cast<understudy::structures::job_state>(found - job_state_names.begin());
}

inline void list(http_call& c) {
  const auto after = c.parameters.number("cursor", c.parameters.number("after", 0));
  const job_queue::list_details asked{c.key(), state_of(c.parameters), {after}, page_limit(c)};
  c.read(asked, [](const job_queue::list_details::reply& page) {
    std::string items;
    for (const auto& job : page.jobs) {
      auto fields = claim_handlers::job_fields(job);
      fields += job.unique_id.empty() ? "" : ',' + bytes_field("unique_id", job.unique_id);
      fields += job.reason.empty() ? "" : ',' + bytes_field("reason", job.reason);
      add_to_list(items, '{' + fields + '}');
    }
    return page_answer("jobs", items, page.more ? std::to_string(page.jobs.back().id.value) : "");
  });
}

/// Returns the response to one step of a purge or of a revival.
[[nodiscard]] inline http_answer step_answer(const jobs_changed& done, const receipt& at) {
  nlohmann::ordered_json fields{{"jobs", done.count}, {"more", done.cursor.value != 0}};
  if (done.cursor.value != 0)
    fields["cursor"] = std::to_string(done.cursor.value);
  return write_answer(verdict::done, at, fields);
}

inline void purge(http_call& c) {
  job_queue::purge what{.key = c.key(), .cursor = {c.parameters.number("cursor", 0)}};
  if (c.asked.parameter("state") == "")
    c.parameters.refuse("state is empty; omit it to remove the jobs of all states");
  if (c.parameters.text("state"))
    what.state = state_of(c.parameters);
  c.write(std::move(what), step_answer);
}

inline void revive_all(http_call& c) {
  c.write(job_queue::revive_all{c.key(), {c.parameters.number("cursor", 0)}}, step_answer);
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
