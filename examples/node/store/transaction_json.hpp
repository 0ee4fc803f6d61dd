// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the body of `POST /transact`, and writes its response.

#include <understudy/structures/revision.hpp>

#include "http_call.hpp"
#include "json_bodies.hpp"
#include "json_bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace node_program {

namespace detail {

[[nodiscard]] inline key_test read_test(json_fields from) {
  using namespace understudy::structures;
  from.only({"key", "key_base64", "revision", "exists", "value", "value_base64", "token"});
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
  if (op == "put") {
    from.only({"op", "key", "key_base64", "value", "value_base64", "ttl"});
    return {put, from.bytes("key"), from.bytes("value"), ttl()};
  }
  if (op == "add") {
    from.only({"op", "key", "key_base64", "by", "ttl"});
    return {add, from.bytes("key"), {}, ttl(), from.number<std::int64_t>("by")};
  }
  if (op != "get" && op != "head" && op != "delete")
    from.refuse("'op' must be get, head, put, add or delete, but is '" + op.substr(0, 80) + "'");
  from.only({"op", "key", "key_base64"});
  return {op == "get" ? get : op == "head" ? describe : erase, from.bytes("key")};
}

template <class Part>
[[nodiscard]] std::vector<Part> read_parts(json_fields& from, const std::string& name,
                                           Part (*read)(json_fields)) {
  std::vector<Part> all;
  for (auto& one : from.objects(name, key_value::parts_max))
    all.push_back(read(std::move(one)));
  return all;
}

} // namespace detail

/// Parses `{"if": [...], "then": [...], "else": [...]}`. Each list is optional.
[[nodiscard]] inline key_value::transact read_transaction(const std::string& body,
                                                          first_failure& failure) {
  auto fields = json_fields::read(body, failure, {"if", "then", "else"});
  return {detail::read_parts(fields, "if", detail::read_test),
          detail::read_parts(fields, "then", detail::read_step),
          detail::read_parts(fields, "else", detail::read_step)};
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

/// The kinds of the steps of a transaction, which its response needs.
struct transaction_outline {
  std::vector<key_step::kind> then = {};
  std::vector<key_step::kind> otherwise = {};
};

[[nodiscard]] inline transaction_outline outline_of(const key_value::transact& what) {
  transaction_outline outline;
  for (const auto& step : what.then)
    outline.then.push_back(step.what);
  for (const auto& step : what.otherwise)
    outline.otherwise.push_back(step.what);
  return outline;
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
                                                    const understudy::receipt& at) {
  if (done.failed) {
    const auto step = (done.succeeded ? "then[" : "else[") + std::to_string(*done.failed) + ']';
    const auto error = http_error_named(to_string(done.what));
    return error_with(error.name, step + ": " + std::string{error.meaning}, {{"step", step}});
  }
  if (!is_done(done.what))
    return error_answer(to_string(done.what));
  const auto& kinds = done.succeeded ? outline.then : outline.otherwise;
  std::string results;
  for (std::size_t i = 0; i < kinds.size(); ++i)
    add_to_list(results, step_json(kinds[i], done.results.at(i), done.revision));
  return {.body = R"({"succeeded":)" + std::string{done.succeeded ? "true" : "false"}
                  + R"(,"index":)" + std::to_string(at.index.value) + R"(,"copies":)"
                  + std::to_string(at.copies) + R"(,"results":[)" + results + "]}\n"};
}

} // namespace node_program
