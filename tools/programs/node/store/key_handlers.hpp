// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Handles the requests for keys: reads, lists, writes, transactions and the limits of the table.

#include <understudy/structures/key_range.hpp>

#include "../library.hpp"
#include "entity_tags.hpp"
#include "http_call.hpp"
#include "page_cursor.hpp"
#include "transaction_json.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace node_program::key_handlers {

using understudy::errc;
using understudy::receipt;

// -- reads ----------------------------------------------------------------------------------------

[[nodiscard]] inline http_answer with_tag(http_answer answer, understudy::log_index revision) {
  if (revision.value > 0)
    answer.headers.emplace_back("ETag", entity_tag(revision));
  return answer;
}

[[nodiscard]] inline http_answer value_answer(key_value::found got,
                                              const std::vector<key_test>& tests) {
  if (!got.entry)
    return error_answer("key_missing");
  auto& entry = *got.entry;
  // Before table version 4 a key has no tag, and only `*` matches it.
  const auto revision
      = entry.revision.value > 0 ? entry.revision : understudy::log_index{UINT64_MAX};
  const auto failed = std::ranges::find_if(tests, [&](auto& t) { return !t.accepts(revision); });
  auto answer
      = failed == tests.end()
            ? http_answer{.type = "application/octet-stream", .body = std::move(entry.value)}
        : failed->what == key_test::kind::revision_in ? error_answer("precondition_failed")
                                                      : http_answer{.status = 304, .type = {}};
  if (entry.ttl)
    answer.headers.emplace_back("Understudy-TTL", seconds_text(*entry.ttl));
  return with_tag(std::move(answer), entry.revision);
}

inline void get(http_call& c) {
  const auto key = c.key();
  const auto tests = c.parameters.take(preconditions_of(c.asked, key));
  const auto how = c.parameters.freshness();
  const auto limit = c.parameters.limit();
  if (!c.is_valid())
    return;
  const auto finish = [=, to = c.reply](auto got) {
    const auto make = [&](key_value::found one) { return value_answer(std::move(one), tests); };
    to(http_call::read_answer(std::move(got), how, make));
  };
  c.api.store.query(key_value::read{key}, how, limit, finish);
}

[[nodiscard]] inline understudy::structures::key_range<std::string>
range_of(call_parameters& from) {
  const auto prefix = from.text("prefix");
  understudy::structures::key_range<std::string> keys{from.text("start"), from.text("end")};
  if (prefix && (keys.from || keys.to))
    from.refuse("prefix cannot be used with start or end");
  if (prefix)
    keys = understudy::structures::with_prefix(*prefix);
  if (const auto after = page_start(from))
    keys.from = std::max(keys.from.value_or(""), *after + '\0');
  return keys;
}

[[nodiscard]] inline http_answer page_answer(const key_value::page& page, bool with_values) {
  auto text = R"({"index":)" + std::to_string(page.index.value) + R"(,"keys":[)";
  for (const auto& [key, entry] : page.items) {
    text += text.ends_with('[') ? "{" : ",{";
    add_bytes_field(text, "key", key);
    add_entry_fields(text, entry, with_values);
    text += '}';
  }
  text += page.next ? R"(],"more":true,"next":")" + escaped(page.items.back().first)
                          + R"(","cursor":")" + cursor_after(page.items.back().first) + '"'
                    : R"(],"more":false)";
  return {.body = std::move(text) + "}\n"};
}

inline void list(http_call& c) {
  const key_value::list asked{range_of(c.parameters),
                              static_cast<std::uint32_t>(c.parameters.number(
                                  "limit", 1'000, understudy::structures::page_keys_max)),
                              c.parameters.flag("values", true)};
  c.read(asked,
         [values = asked.with_values](const auto& page) { return page_answer(page, values); });
}

inline void watch(http_call& c) {
  c.api.watches.answer(c.asked, c.reply);
}

// -- writes ---------------------------------------------------------------------------------------

[[nodiscard]] inline http_answer plain_answer(const key_value::written& done, const receipt& at) {
  return write_answer(done.what, at);
}

/// Submits a command that the table's `check` can only find too large.
template <class Command, class Make> void write_value(http_call& c, Command what, Make make) {
  c.refuse_if(key_value::check(what), errc::too_large);
  c.write(std::move(what), make);
}

[[nodiscard]] inline http_answer conditional_answer(const transacted& done, const receipt& at,
                                                    bool is_put) {
  if (!is_done(done.what))
    return write_answer(done.what, at);
  const auto& only = done.results.at(0);
  if (done.succeeded)
    return with_tag(write_answer(only.what, at), is_put ? done.revision : understudy::log_index{});
  if (!only.found)
    return error_answer(is_put ? "precondition_failed" : "key_missing");
  return with_tag(error_answer("precondition_failed"), only.found->revision);
}

/// A write with preconditions or `keep_ttl` is a transaction of one step.
inline void write_if(http_call& c, std::vector<key_test> tests, key_step step) {
  const bool is_put = step.what == key_step::kind::put;
  key_value::transact what{std::move(tests), {}, {{key_step::kind::describe, step.key}}};
  c.refuse_if(key_value::check_value("the value", step.value), errc::too_large);
  what.then.push_back(std::move(step));
  write_value(c, std::move(what), [is_put](const transacted& done, const receipt& at) {
    return conditional_answer(done, at, is_put);
  });
}

/// Older releases ignore the headers, but refuse the parameter `conditional`.
[[nodiscard]] inline std::vector<key_test> write_conditions(http_call& c, const std::string& key) {
  auto tests = c.parameters.take(preconditions_of(c.asked, key));
  if (c.parameters.flag("conditional", false) && tests.empty())
    c.parameters.refuse("conditional=true needs the header If-Match or If-None-Match");
  return tests;
}

inline void put(http_call& c) {
  auto key = c.key();
  const auto ttl = c.ttl();
  const bool keeps = c.parameters.flag("keep_ttl", false);
  const auto make = [](const key_value::written& done, const receipt& at) {
    return with_tag(write_answer(done.what, at), {static_cast<std::uint64_t>(done.number)});
  };
  if (auto tests = write_conditions(c, key); keeps || !tests.empty())
    write_if(c, std::move(tests),
             {key_step::kind::put, std::move(key), c.asked.body, ttl, 0, keeps});
  else if (ttl > understudy::interval{0})
    write_value(c, key_value::put_for{std::move(key), c.asked.body, ttl}, make);
  else
    write_value(c, key_value::put{std::move(key), c.asked.body}, make);
}

inline void erase(http_call& c) {
  auto key = c.key();
  if (auto tests = write_conditions(c, key); !tests.empty())
    write_if(c, std::move(tests), {key_step::kind::erase, std::move(key)});
  else
    c.write(key_value::erase{std::move(key)}, plain_answer);
}

inline void compare_and_set(http_call& c) {
  auto body = json_fields::read(c.asked.body, c.parameters, {"key", "expected", "value"});
  key_value::compare_and_set what{c.key(body.text("key")), body.text_or_null("expected"),
                                  body.text("value")};
  if (const auto ttl = c.ttl(); ttl > understudy::interval{0})
    write_value(c,
                key_value::compare_and_set_for{std::move(what.key), std::move(what.expected),
                                               std::move(what.value), ttl},
                plain_answer);
  else
    write_value(c, std::move(what), plain_answer);
}

inline void add(http_call& c) {
  auto body = json_fields::read(c.asked.body, c.parameters, {"key", "by"});
  key_value::add_for what{c.key(body.text("key")), body.number<std::int64_t>("by"), c.ttl(),
                          c.parameters.flag("keep_ttl", false)};
  const auto make = [](const key_value::written& done, const receipt& at) {
    return write_answer(done.what, at, {{"value", done.number}});
  };
  if (what.ttl > understudy::interval{0})
    c.write(std::move(what), make);
  else
    c.write(key_value::add{std::move(what.key), what.by}, make);
}

inline void clear(http_call& c) {
  auto body = json_fields::read(c.asked.body, c.parameters, {"prefix"});
  c.write(key_value::clear{body.text("prefix")}, [](const auto& done, const receipt& at) {
    return write_answer(done.what, at, {{"erased", done.number}});
  });
}

inline void touch(http_call& c) {
  auto body = json_fields::read(c.asked.body, c.parameters, {"key"});
  c.write(key_value::touch{c.key(body.text("key")), c.ttl()}, plain_answer);
}

inline void transact(http_call& c) {
  transact_and_push what;
  const auto outline = read_transaction(c.asked.body, c.parameters, what);
  c.refuse_if(key_value::check(what.keys), errc::rejected);
  if (what.then.empty() && what.otherwise.empty())
    return c.write(std::move(what.keys), [outline](const transacted& done, const receipt& at) {
      return transaction_answer(outline, done, {}, at);
    });
  c.write(std::move(what), [outline](const transacted_and_pushed& done, const receipt& at) {
    return transaction_answer(outline, done.keys, done.jobs, at);
  });
}

// -- limits ---------------------------------------------------------------------------------------

inline void get_limits(http_call& c) {
  c.read(key_value::size{}, [](const key_value::totals& now) {
    return http_answer{.body = dump({{"keys", now.keys},
                                     {"bytes", now.bytes},
                                     {"keys_max", now.keys_max},
                                     {"bytes_max", now.bytes_max}})};
  });
}

inline void put_limits(http_call& c) {
  auto body = json_fields::read(c.asked.body, c.parameters, {"keys_max", "bytes_max"});
  c.write(key_value::limit{body.number<std::uint64_t>("keys_max"),
                           body.number<std::uint64_t>("bytes_max")},
          plain_answer);
}

} // namespace node_program::key_handlers
