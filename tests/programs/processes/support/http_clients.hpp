// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Clients that continuously write to and read from nodes over HTTP.

#include <understudy/core/errors.hpp>
#include <understudy/detail/testing/simulator/random.hpp>

#include <nlohmann/json.hpp>

#include "programs/processes/support/life_book.hpp"
#include "support/http_caller.hpp"

#include <array>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lives {

using namespace std::chrono_literals;
using understudy::errc;
using understudy::testing::random_stream;

/// Maximum time that a client has a node work on a request.
inline constexpr std::string_view call_limit = "timeout=2";
/// A node that is stopped sends no reply. Its clients give up after this time.
inline constexpr auto reply_limit = 3s;

/// Waits for `limit`, or until `over` is requested.
inline void pause(const std::stop_token& over, std::chrono::milliseconds limit) {
  std::mutex own;
  std::condition_variable_any never_notified;
  std::unique_lock lock{own};
  never_notified.wait_for(lock, over, limit, [] { return false; });
}

/// A write as the HTTP API takes it.
struct http_write {
  std::string method = {};
  std::string path = {};
  std::string body = {};

  explicit http_write(const machine::put& c) : method{"PUT"}, path{"/kv/" + c.key}, body{c.value} {}
  explicit http_write(const machine::add& c)
      : method{"POST"}, path{"/add"}, body{nlohmann::json{{"key", c.key}, {"by", c.by}}.dump()} {}
  explicit http_write(const machine::compare_and_set& c) : method{"POST"}, path{"/cas"} {
    nlohmann::json what{{"key", c.key}, {"expected", nullptr}, {"value", c.value}};
    if (c.expected)
      what["expected"] = *c.expected;
    body = what.dump();
  }
};

/// Returns the error of a reply that is not a success.
[[nodiscard]] inline errc error_of(const test_support::http_reply& got) {
  const bool certain = got.unsent || got.text("certainty") == "not_applied";
  return certain ? errc::not_applied : errc::outcome_unknown;
}

/// Returns the reply as one human-readable line.
[[nodiscard]] inline std::string shown(const test_support::http_reply& got) {
  if (got.unsent)
    return "refused";
  if (got.status == 0)
    return "no reply";
  if (got.status >= 400)
    return got.text("error");
  const auto number = nlohmann::json::parse(got.body, nullptr, false);
  const bool sum = number.is_object() && number.contains("value");
  return (sum                  ? number["value"].dump()
          : number.is_object() ? "done"
                               : got.body)
         + " @" + std::to_string(got.index);
}

[[nodiscard]] inline understudy::expected<machine::written>
read_written(const test_support::http_reply& got) {
  const auto result = got.text(got.status < 400 ? "result" : "error");
  for (auto v = node_program::verdict::done; v <= node_program::verdict::too_many_bytes;
       v = static_cast<node_program::verdict>(static_cast<int>(v) + 1))
    if (got.status != 0 && result == to_string(v)) {
      const auto body = nlohmann::json::parse(got.body, nullptr, false);
      return machine::written{v, body.value("value", std::int64_t{0})};
    }
  return understudy::fail(error_of(got), result);
}

[[nodiscard]] inline understudy::expected<machine::lookup>
read_lookup(const test_support::http_reply& got) {
  if (got.status == 200)
    return machine::lookup{got.body};
  if (got.status == 404 && got.text("error") == "key_missing")
    return machine::lookup{};
  return understudy::fail(error_of(got), shown(got));
}

/// Reads `key` for client `who`. `index` receives the entry that the value reflects.
inline understudy::expected<machine::lookup> look_up(life_book& book, std::uint64_t who,
                                                     test_support::http_caller& at,
                                                     const std::string& key,
                                                     std::uint64_t* index = nullptr) {
  const machine::get what{key};
  const auto id = book.ask(who, key, model::query(what), "get " + key);
  const auto got = at.ask("GET", "/kv/" + key + "?" + std::string{call_limit});
  const auto seen = read_lookup(got);
  book.end<machine::get>(id, seen, shown(got));
  if (index != nullptr)
    *index = got.index;
  return seen;
}

/// Sends everything to one node, and each write once.
class local_client {
public:
  local_client(std::uint64_t number, std::uint16_t port, life_book& book, random_stream random)
      : number_{number}, at_{port, reply_limit}, book_{&book}, random_{random} {}

  void operator()(const std::stop_token& over) {
    for (std::uint64_t i = 0; !over.stop_requested(); ++i) {
      constexpr std::array names{"blue", "green", "red"};
      const std::string name = random_.pick(names);
      const auto key = book_->key(name);
      const auto value = std::to_string(number_) + "-" + std::to_string(i);
      switch (random_.below(5)) {
      case 0:
        good_ = submit(machine::add{book_->key("sum"), 1}, "add to ");
        break;
      case 1:
        good_ = submit(machine::put{key, value}, "put " + value + " to ");
        break;
      case 2:
        good_ = submit(machine::compare_and_set{key, last_, value},
                       "replace " + last_.value_or("nothing") + " by " + value + " in ");
        break;
      default:
        const bool old = random_.chance(0.2);
        const auto from = old ? random_.below(book_->chapter() + 1) : book_->chapter();
        const auto seen = look_up(*book_, number_, at_, life_book::key(name, from));
        good_ = seen.has_value();
        if (seen)
          last_ = seen->value;
      }
      pause(over, good_ ? 8ms : 25ms);
    }
  }

private:
  template <class Command> bool submit(const Command& what, const std::string& text) {
    const auto id = book_->ask(number_, what.key, model::command(what), text + what.key);
    const http_write sent{what};
    const auto got = at_.ask(sent.method, sent.path + "?" + std::string{call_limit}, sent.body);
    const auto result = read_written(got);
    book_->end<Command>(id, result, shown(got));
    return result.has_value();
  }

  std::uint64_t number_;
  test_support::http_caller at_;
  life_book* book_;
  random_stream random_;
  std::optional<std::string> last_;
  bool good_ = true;
};

/// Sends each write to one node after the other under one number, until it knows the outcome.
class session_client {
public:
  session_client(std::uint64_t number, const std::vector<std::uint16_t>& ports, life_book& book,
                 random_stream random)
      : number_{number}, book_{&book}, random_{random} {
    for (const auto port : ports)
      at_.push_back(std::make_unique<test_support::http_caller>(port, reply_limit));
  }

  void operator()(const std::stop_token& over) {
    while (!over.stop_requested()) {
      if (session_.empty())
        open();
      else if (random_.chance(0.7))
        submit(machine::add{book_->key("sum"), 1}, "add to ", over);
      else
        submit(machine::put{book_->key("blue"), name()}, "put " + name() + " to ", over);
      pause(over, 8ms);
    }
  }

private:
  [[nodiscard]] std::string name() const {
    return std::to_string(number_) + "+" + std::to_string(next_);
  }

  void open() {
    session_
        = random_.pick(at_)->ask("POST", "/sessions?" + std::string{call_limit}).text("session");
    next_ = 1;
  }

  template <class Command>
  void submit(const Command& what, const std::string& text, const std::stop_token& over) {
    const auto id = book_->ask(number_, what.key, model::command(what), text + what.key);
    const http_write sent{what};
    const httplib::Headers name{{"Understudy-Session", session_},
                                {"Understudy-Number", std::to_string(next_++)}};
    bool doubtful = false;
    for (;;) {
      const auto got = random_.pick(at_)->ask(
          sent.method, sent.path + "?" + std::string{call_limit}, sent.body, name);
      auto result = read_written(got);
      const auto why = got.text("error");
      const bool used_up = why == "not_applied";
      const bool lost = why == "session_unknown" || why == "already_answered";
      if (!result && !used_up && !lost && !over.stop_requested()) {
        doubtful = doubtful || result.error().code == errc::outcome_unknown;
        pause(over, 25ms);
        continue;
      }
      if (!result && !used_up && doubtful)
        result = understudy::fail(errc::outcome_unknown);
      if (!result)
        session_.clear();
      return book_->end<Command>(id, result, shown(got));
    }
  }

  std::uint64_t number_;
  std::vector<std::unique_ptr<test_support::http_caller>> at_;
  life_book* book_;
  random_stream random_;
  std::string session_;
  std::uint64_t next_ = 1;
};

} // namespace lives
