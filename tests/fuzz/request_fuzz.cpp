// SPDX-License-Identifier: BSL-1.0

// Fuzzes the readers of the HTTP API. Each input serves as a target, a body, a tag and a key.

#include <node/store/entity_tags.hpp>
#include <node/store/page_cursor.hpp>
#include <node/store/transaction_json.hpp>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <tuple>

namespace {

using namespace node_program;

void read_parameters(const std::string& text) {
  const auto target = parse_target(text);
  if (!target)
    return;
  const http_request asked{.query = target->query};
  call_parameters given{asked};
  std::ignore = std::tuple{page_start(given),
                           given.number("limit", 1),
                           given.flag("values", true),
                           given.pause("wait", key_value::wait_max),
                           given.seconds("ttl", key_value::ttl_max),
                           given.limit(),
                           given.freshness()};
  if (const auto good = given.finish(); !good)
    std::ignore = error_answer(good.error());
}

void read_bodies(const std::string& text) {
  first_failure failure;
  transact_and_push what;
  std::ignore = read_transaction(text, failure, what);
  auto body = json_fields::read(text, failure, {"expected", "tokens", "queues"});
  std::ignore
      = std::tuple{body.text_or_null("expected"), body.items("tokens", 8, &json_fields::decimal),
                   body.items("queues", 8, &json_fields::text)};
  if (!failure.status())
    std::ignore = error_answer(failure.status().error());
}

/// A key must survive its cursor, and its event must be ASCII.
void write_key(const std::string& key) {
  const http_request asked{.query = {{"cursor", escaped(cursor_after(key))}}};
  call_parameters given{asked};
  if (page_start(given) != key || !given.finish())
    std::abort();
  for (const char c : as_json(key_effect{.key = key}))
    if (c < ' ' || c > '~')
      std::abort();
}

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text{data, data + size};
  read_parameters(text);
  read_bodies(text);
  write_key(text);
  std::ignore = preconditions_of({.headers = {{"If-Match", text}}}, "key");
  return 0;
}
