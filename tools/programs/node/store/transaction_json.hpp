// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the body of `POST /transact`, and writes its response.

#include <understudy/structures/revision.hpp>

#include "../library.hpp"
#include "http_call.hpp"
#include "job_options.hpp"

#include <cstddef>
#include <cstdint>
#include <format>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace node_program {

/// The steps of a branch, as its response needs them. A push has no kind.
using branch_outline = std::vector<std::optional<key_step::kind>>;

struct transaction_outline {
  branch_outline then = {};
  branch_outline otherwise = {};
};

namespace detail {

[[nodiscard]] inline key_test read_test(json_fields from) {
  using namespace understudy::structures;
  from.only({"key", "key_base64", "revision", "exists", "value", "value_base64", "token"});
  from.drop_nulls();
  key_test test{.key = from.bytes("key")};
  if (from.size() != 2)
    from.refuse("needs exactly one of 'revision', 'exists', 'value' and 'token'");
  if (from.has("revision")) {
    test.revisions = {has_revision({from.decimal("revision")})};
  } else if (from.has("exists")) {
    test.revisions = {from.flag("exists") ? is_present : is_absent};
  } else if (from.has("token")) {
    test.what = key_test::kind::token_is;
    test.token = {from.decimal("token")};
  } else {
    test.what = key_test::kind::value_is;
    test.value = from.bytes("value");
  }
  return test;
}

[[nodiscard]] inline key_step read_step(json_fields from) {
  using enum key_step::kind;
  const auto op = from.text("op");
  const auto ttl = [&] { return from.seconds("ttl", key_value::ttl_max); };
  const auto keeps = [&] { return from.has("keep_ttl") && from.flag("keep_ttl"); };
  if (op == "put") {
    from.only({"op", "key", "key_base64", "value", "value_base64", "ttl", "keep_ttl"});
    return {put, from.bytes("key"), from.bytes("value"), ttl(), 0, keeps()};
  }
  if (op == "add") {
    from.only({"op", "key", "key_base64", "by", "ttl", "keep_ttl"});
    return {add, from.bytes("key"), {}, ttl(), from.number<std::int64_t>("by"), keeps()};
  }
  if (op != "get" && op != "head" && op != "delete")
    from.refuse("'op' must be get, head, put, add, delete or push, but is '"
                + understudy::detail::cut_text(op, 80) + "'");
  from.only({"op", "key", "key_base64"});
  return {op == "get" ? get : op == "head" ? describe : erase, from.bytes("key")};
}

[[nodiscard]] inline push_step read_push(json_fields from) {
  from.only({"op", "queue", "queue_base64", "value", "value_base64", "attempts", "delay", "backoff",
             "backoff_max", "unique_id", "unique_for", "unique_until"});
  job_queue::enqueue job{from.bytes("queue"), from.bytes("value")};
  if (from.has("attempts"))
    job.attempts_max = from.number<std::uint32_t>("attempts");
  if (from.has("unique_id"))
    job.unique_id = from.text("unique_id");
  read_job_times(job, from);
  for (const auto& bad :
       {key_value::check_key(job.key),
        key_value::check_value("the job", job.payload, job_bytes_max), job_queue::check(job)})
    if (bad)
      from.refuse(*bad);
  const auto until = from.has("unique_until") ? from.text("unique_until") : "done";
  return {std::move(job), unique_until_named(until, from)};
}

/// A push leaves a step without effect in `steps`, so that errors name the caller's positions.
[[nodiscard]] inline branch_outline read_branch(std::vector<json_fields> from,
                                                std::vector<key_step>& steps,
                                                std::vector<push_step>& jobs) {
  branch_outline outline;
  for (auto& one : from) {
    // An encoder may write the fields of all other kinds of steps as null.
    one.only({"op", "key", "key_base64", "value", "value_base64", "ttl", "keep_ttl", "by", "queue",
              "queue_base64", "attempts", "delay", "backoff", "backoff_max", "unique_id",
              "unique_for", "unique_until"});
    one.drop_nulls();
    if (one.text("op") == "push") {
      steps.push_back(
          {key_step::kind::describe, jobs.emplace_back(read_push(std::move(one))).job.key});
      outline.emplace_back();
    } else {
      outline.emplace_back(steps.emplace_back(read_step(std::move(one))).what);
    }
  }
  return outline;
}

} // namespace detail

/// Parses `{"if": [...], "then": [...], "else": [...]}` into `to`. Each list is optional.
[[nodiscard]] inline transaction_outline
read_transaction(const std::string& body, first_failure& failure, transact_and_push& to) {
  auto fields = json_fields::read(body, failure, {"if", "then", "else"});
  const auto list = [&](const char* name) { return fields.objects(name, key_value::parts_max); };
  for (auto& one : list("if"))
    to.keys.tests.push_back(detail::read_test(std::move(one)));
  return {detail::read_branch(list("then"), to.keys.then, to.then),
          detail::read_branch(list("else"), to.keys.otherwise, to.otherwise)};
}

/// Appends the fields of a key for a list or a transaction, each after a comma. A revision may be
/// too large for a double, so it is a string.
inline void add_entry_fields(std::string& text, const key_entry& entry, bool with_value) {
  if (with_value)
    add_bytes_field(text += ',', "value", entry.value);
  if (entry.revision.value > 0)
    text.append(R"(,"revision":")").append(std::to_string(entry.revision.value)).append("\"");
  if (entry.ttl)
    text.append(R"(,"ttl":)").append(seconds_text(*entry.ttl));
  if (entry.is_lock)
    text.append(R"(,"lock":true)");
}

[[nodiscard]] inline std::string step_json(const pushed_job& reply) {
  return R"({"result":")" + std::string{result_of(reply.job)} + "\","
         + push_fields(reply).dump().substr(1);
}

[[nodiscard]] inline std::string step_json(key_step::kind what, const step_result& result,
                                           understudy::log_index revision) {
  auto text = R"({"result":")" + std::string{to_string(result.what)} + '"';
  if (result.found)
    add_entry_fields(text, *result.found, what == key_step::kind::get);
  if (what == key_step::kind::add)
    text += R"(,"value":)" + std::to_string(result.sum);
  if (what == key_step::kind::add || what == key_step::kind::put)
    add_entry_fields(text, {.revision = revision}, false);
  return text + '}';
}

[[nodiscard]] inline http_answer transaction_answer(const transaction_outline& outline,
                                                    const transacted& done,
                                                    const std::vector<pushed_job>& jobs,
                                                    const understudy::receipt& at) {
  if (done.failed) {
    const auto step = std::format("{}{}]", done.succeeded ? "then[" : "else[", *done.failed);
    const auto error = http_error_named(to_string(done.what));
    return error_with(error.name, step + ": " + std::string{error.meaning}, {{"step", step}});
  }
  if (!is_done(done.what))
    return error_answer(to_string(done.what));
  const auto& kinds = done.succeeded ? outline.then : outline.otherwise;
  std::string results;
  for (std::size_t i = 0, pushes = 0; i < kinds.size(); ++i)
    add_to_list(results, kinds[i] ? step_json(*kinds[i], done.results.at(i), done.revision)
                                  : step_json(jobs.at(pushes++)));
  return {.body = R"({"succeeded":)" + std::string{done.succeeded ? "true" : "false"}
                  + R"(,"index":)" + std::to_string(at.index.value) + R"(,"copies":)"
                  + std::to_string(at.copies) + R"(,"results":[)" + results + "]}\n"};
}

} // namespace node_program
