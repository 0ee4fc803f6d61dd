// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Handles the requests for rate limits.

#include <understudy/structures/token_bucket.hpp>

#include <nlohmann/json.hpp>

#include "../library.hpp"
#include "http_call.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace node_program::rate_handlers {

using understudy::receipt;
using understudy::structures::allowance;

[[nodiscard]] inline rate_table::take request_of(http_call& c) {
  auto& given = c.parameters;
  rate_table::take what{c.key(),
                        {given.number("rate"),
                         given.seconds("per", key_value::ttl_max, std::chrono::seconds{1}),
                         given.number("burst", 0)},
                        given.number("permits", 1)};
  c.refuse_if(rate_table::check(what), understudy::errc::invalid_option);
  return what;
}

[[nodiscard]] inline nlohmann::ordered_json fields_of(const allowance& bucket) {
  const auto seconds = [](understudy::interval time) {
    return static_cast<double>(std::chrono::ceil<std::chrono::milliseconds>(time).count()) / 1'000;
  };
  return {{"remaining", bucket.remaining},
          {"retry_after", seconds(bucket.retry_after)},
          {"full_after", seconds(bucket.full_after)}};
}

inline void take(http_call& c) {
  c.write(request_of(c), [](const allowance& bucket, const receipt& at) {
    if (bucket.granted)
      return write_answer(verdict::done, at, fields_of(bucket));
    auto refused = error_with("rate_limited", {}, fields_of(bucket));
    const auto wait = std::chrono::ceil<std::chrono::seconds>(bucket.retry_after);
    refused.headers = {{"Retry-After", std::to_string(wait.count())}};
    return refused;
  });
}

inline void peek(http_call& c) {
  const auto what = request_of(c);
  c.read(rate_table::peek{what.key, what.rate, what.permits},
         [](const allowance& bucket) { return http_answer{.body = dump(fields_of(bucket))}; });
}

inline void refill(http_call& c) {
  c.write(rate_table::refill{c.key()},
          [](bool, const receipt& at) { return write_answer(verdict::done, at); });
}

inline void get_limits(http_call& c) {
  c.read(rate_table::get_usage{}, [](const understudy::structures::key_usage& now) {
    return http_answer{.body = dump({{"keys", now.keys},
                                     {"bytes", now.bytes},
                                     {"keys_max", now.limits.keys_max},
                                     {"bytes_max", now.limits.bytes_max}})};
  });
}

inline void put_limits(http_call& c) {
  auto body = json_fields::read(c.asked.body, c.parameters, {"keys_max", "bytes_max"});
  c.write(rate_table::set_limits{{body.number<std::uint64_t>("keys_max"),
                                  body.number<std::uint64_t>("bytes_max")}},
          [](const auto&, const receipt& at) { return write_answer(verdict::done, at); });
}

} // namespace node_program::rate_handlers
