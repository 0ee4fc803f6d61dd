// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Counts the requests of an HTTP port, and reports them as metrics.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/service/http/http_limits.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/status/metric.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web {

/// Counts a request as open. Returns a reply that counts the response, and then calls `reply`.
[[nodiscard]] inline http_reply counted_reply(http_counters& in, http_reply reply) {
  using clock = std::chrono::steady_clock;
  ++in.open;
  return [&in, begun = clock::now(), reply = std::move(reply)](http_answer result) {
    --in.open;
    in.microseconds
        += static_cast<std::uint64_t>((clock::now() - begun) / std::chrono::microseconds{1});
    ++in.answers[static_cast<std::size_t>(result.status / 100) % in.answers.size()];
    reply(std::move(result));
  };
}

namespace detail {

using counters_by_route = std::map<std::string, http_counters, std::less<>>;

} // namespace detail

/// With `routes`, the metrics of requests have the label `route`, which is `other` for `port`.
[[nodiscard]] inline std::vector<metric>
http_metrics(const http_counters& port, const detail::counters_by_route* routes = nullptr) {
  using enum metric_kind;
  metric_samples answers, seconds, open;
  const auto add_route = [&](const std::string& route, const http_counters& of) {
    const auto add = [&](metric_samples& to, metric_sample one) {
      if (routes)
        one.labels.push_back(route);
      to.push_back(std::move(one));
    };
    for (std::size_t digit = 2; digit < of.answers.size(); ++digit)
      add(answers, {{formatted("{}xx", digit)}, of.answers[digit].load()});
    add(seconds, {{}, static_cast<double>(of.microseconds) / 1e6});
    add(open, {{}, of.open.load()});
  };
  if (routes)
    for (const auto& [route, of] : *routes)
      add_route(route, of);
  add_route("other", port);
  const std::string by_route = routes ? "{route}" : "";
  const std::string by_class = routes ? "{class,route}" : "{class}";
  return {
      {"understudy_http_answers_total" + by_class, counter, "responses",
       "HTTP responses, by status class", answers},
      {"understudy_http_refused_total{limit}",
       counter,
       "requests",
       "HTTP requests refused with 503, by the limit of the port that was reached",
       {{{"connections"}, port.refused_for(http_shortage::connections)},
        {{"streams"}, port.refused_for(http_shortage::streams)},
        {{"memory"}, port.refused_for(http_shortage::memory)}}},
      {"understudy_http_seconds_total" + by_route, counter, "seconds",
       "total time from request to response", seconds},
      {"understudy_http_open_requests" + by_route, gauge, "requests", "HTTP requests in progress",
       open},
      {"understudy_http_connections", gauge, "connections",
       "open HTTP connections, including streams", port.connections.load()},
  };
}

} // namespace understudy::web
