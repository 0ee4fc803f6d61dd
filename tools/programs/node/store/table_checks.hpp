// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The fixed limits of the table, and the checks that keep invalid writes out of the log.

#include <understudy/core/time.hpp>

#include "table_requests.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <format>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace node_program {

/// The limits decide what a stored command does, so they never change.
struct table_checks : table_requests {
  static constexpr std::size_t key_bytes_max = 256;
  static constexpr std::size_t value_bytes_max = 1 << 20;
  static constexpr std::chrono::seconds ttl_max = std::chrono::days{3'650};
  /// Size of the largest command, `compare_and_set_for`, with a key, two values and their framing.
  static constexpr std::size_t command_bytes_max = 2 * value_bytes_max + key_bytes_max + 64;

  /// Maximum number of tests, of steps in each branch, and of revisions in a test.
  static constexpr std::size_t parts_max = 128;
  /// Maximum size of the values that a transaction reads. A session stores them for retries.
  static constexpr std::size_t read_bytes_max = 64 << 10;

  static constexpr std::size_t waiters_max = 100'000;            ///< of all locks
  static constexpr std::size_t waiter_value_bytes_max = 1 << 10; ///< replies repeat the value
  static constexpr std::chrono::seconds wait_max = std::chrono::minutes{10};

  using complaint = std::optional<std::string>;

  [[nodiscard]] static complaint check_key(std::string_view key) {
    if (key.empty())
      return "the key is empty";
    if (key.size() > key_bytes_max)
      return std::format("the key has {} bytes; the maximum is {}", key.size(), key_bytes_max);
    return std::nullopt;
  }
  [[nodiscard]] static complaint check_value(std::string_view name, std::string_view value,
                                             std::size_t most = value_bytes_max) {
    if (value.size() <= most)
      return std::nullopt;
    return std::format("{} has {} bytes; the maximum is {}", name, value.size(), most);
  }

  [[nodiscard]] static complaint check_entry(std::string_view key, std::string_view value,
                                             understudy::interval ttl = {}) {
    if (ttl < understudy::interval{0} || ttl > ttl_max)
      return std::format("ttl must be from 0 to {} seconds", ttl_max.count());
    const auto bad_key = check_key(key);
    return bad_key ? bad_key : check_value("the value", value);
  }

  [[nodiscard]] static complaint check(const put& c) { return check_entry(c.key, c.value); }
  [[nodiscard]] static complaint check(const put_for& c) { return check_expiring(c, c.value); }
  [[nodiscard]] static complaint check(const add& c) { return check_key(c.key); }
  [[nodiscard]] static complaint check(const add_for& c) { return check_expiring(c, {}); }
  [[nodiscard]] static complaint check(const touch& c) { return check_entry(c.key, {}, c.ttl); }
  [[nodiscard]] static complaint check(const lock& c) { return check_entry(c.key, c.value, c.ttl); }
  [[nodiscard]] static complaint check(const unlock& c) { return check_key(c.key); }
  [[nodiscard]] static complaint check(const erase& c) { return check_key(c.key); }

  [[nodiscard]] static complaint check(const compare_and_set& c) {
    const auto bad = check_entry(c.key, c.value);
    return bad ? bad : check_expected(c.expected);
  }

  [[nodiscard]] static complaint check(const compare_and_set_for& c) {
    const auto bad = check_expiring(c, c.value);
    return bad ? bad : check_expected(c.expected);
  }

  [[nodiscard]] static complaint check(const enter_line& c) {
    if (c.wait <= understudy::interval{0} || c.wait > wait_max)
      return std::format("wait must be above 0 and at most {} seconds", wait_max.count());
    const auto bad = check_entry(c.key, {}, c.ttl);
    return bad ? bad : check_value("the value of a waiter", c.value, waiter_value_bytes_max);
  }

  [[nodiscard]] static complaint check(const attend& c) {
    return c.place.session && c.place.attendant ? complaint{} : "the session or the attendant is 0";
  }

  [[nodiscard]] static complaint check(const transact& c) {
    if (auto bad = check_list("if", c.tests))
      return bad;
    if (auto bad = check_branch("then", c.then))
      return bad;
    return check_branch("else", c.otherwise);
  }

  /// Returns an upper bound for the size of the encoded reply.
  [[nodiscard]] static std::size_t reply_bytes_max(const transact& c) {
    constexpr std::size_t framing = 48;
    const auto of = [](const std::vector<key_step>& steps) {
      const auto count = [&](key_step::kind what) {
        return static_cast<std::size_t>(std::ranges::count(steps, what, &key_step::what));
      };
      return framing * (steps.size() + 1) + (count(key_step::kind::get) > 0 ? read_bytes_max : 0)
             + count(key_step::kind::erase) * (key_bytes_max + waiter_value_bytes_max);
    };
    return std::max(of(c.then), of(c.otherwise));
  }

private:
  [[nodiscard]] static complaint check_expiring(const auto& command, std::string_view value) {
    return command.ttl == understudy::interval{0} ? "ttl must be above 0"
                                                  : check_entry(command.key, value, command.ttl);
  }

  [[nodiscard]] static complaint check_expected(const std::optional<std::string>& value) {
    return value ? check_value("the expected value", *value) : std::nullopt;
  }

  [[nodiscard]] static complaint check_count(std::string_view what, std::size_t count) {
    if (count <= parts_max)
      return std::nullopt;
    return std::format("there are {} {}; the maximum is {}", count, what, parts_max);
  }

  [[nodiscard]] static complaint check_part(const key_test& test) {
    if (test.what > key_test::kind::token_is)
      return "the kind of the test is unknown";
    const auto bad = check_count("revisions", test.revisions.size());
    return bad ? bad : check_entry(test.key, test.value);
  }

  [[nodiscard]] static complaint check_part(const key_step& step) {
    return step.what > key_step::kind::add ? "the kind of the step is unknown"
                                           : check_entry(step.key, step.value, step.ttl);
  }

  template <class Part>
  [[nodiscard]] static complaint check_list(const std::string& name, const std::vector<Part>& all) {
    for (std::size_t i = 0; i < all.size(); ++i)
      if (const auto bad = check_part(all[i]))
        return std::format("{}[{}]: {}", name, i, *bad);
    return check_count("items in '" + name + "'", all.size());
  }

  /// Two writes of a key would give two values one revision.
  [[nodiscard]] static complaint check_branch(const std::string& name,
                                              const std::vector<key_step>& steps) {
    if (auto bad = check_list(name, steps))
      return bad;
    std::set<std::string_view> changed;
    for (std::size_t i = 0; i < steps.size(); ++i)
      if (steps[i].writes() && !changed.insert(steps[i].key).second)
        return std::format("{}[{}]: an earlier step already writes this key", name, i);
    return std::nullopt;
  }
};

} // namespace node_program
