// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Callers that could delay the other callers of a node. Each runs until it is destroyed.

#include <nlohmann/json.hpp>

#include "http_load.hpp"
#include "socket_load.hpp"

#include <cstdint>
#include <future>
#include <stop_token>
#include <string>
#include <vector>

namespace benchmarks {

/// Lists a million keys again and again, in the largest pages.
class list_reader {
public:
  static void prepare(std::uint16_t door) {
    request_socket line{door};
    line.ask(http_request("PUT /limits", R"({"keys_max": 2000000, "bytes_max": 1000000000})"),
             http_response);
    for (int key = 0; key < 1'000'000;) {
      nlohmann::json steps;
      while (steps.size() < 125)
        steps.push_back({{"op", "put"}, {"key", "k" + std::to_string(key++)}, {"value", "v"}});
      line.ask(http_request("POST /transact", nlohmann::json{{"then", steps}}.dump()),
               http_response);
    }
  }

  explicit list_reader(std::uint16_t door)
      : reading_{std::async(std::launch::async, read, door, stop_.get_token())} {}
  list_reader(const list_reader&) = delete;
  list_reader& operator=(const list_reader&) = delete;
  ~list_reader() { stop_.request_stop(); }

private:
  /// Finds the next key without parsing the page, to leave the processors to the nodes.
  static void read(std::uint16_t door, const std::stop_token& stop) {
    const std::string field = R"("next":")";
    request_socket line{door};
    for (std::string after; !stop.stop_requested();) {
      const auto& page
          = line.ask(http_request("GET /kv?prefix=k&limit=10000&after=" + after), http_response);
      const auto at = page.find(field);
      after = at == page.npos ? "" : page.substr(at + field.size(), 8);
      after = after.substr(0, after.find('"'));
    }
  }

  std::stop_source stop_;
  std::future<void> reading_;
};

/// Connections that have each had one response.
class idle_connections {
public:
  static void prepare(std::uint16_t) {}

  explicit idle_connections(std::uint16_t door) {
    while (lines_.size() < 9'990) // a node takes 10,000
      lines_.emplace_back(door).ask(http_request("GET /livez"), http_response);
  }

private:
  std::vector<request_socket> lines_;
};

/// 20 readers each of a large value, of a list and of all changes, which take no response.
class stuck_readers {
public:
  static void prepare(std::uint16_t door) {
    request_socket{door}.ask(http_request("PUT /kv/large", std::string(250'000, 'v')),
                             http_response);
  }

  explicit stuck_readers(std::uint16_t door) {
    for (const auto* path : {"/kv/large", "/kv?prefix=large", "/watch"}) {
      std::string requests;
      for (int i = 0; i < 100; ++i)
        requests += http_request(std::string{"GET "} + path);
      for (int i = 0; i < 20; ++i)
        lines_.emplace_back(door).send(requests);
    }
  }

private:
  std::vector<request_socket> lines_;
};

} // namespace benchmarks
