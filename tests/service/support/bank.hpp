// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A state machine that keeps values of many types, and the ports through which tests call it.

#include <understudy/service.hpp>

#include <doctest/doctest.h>

#include "coordination/support/small_cluster.hpp"
#include "support/child_process.hpp"

#include <array>
#include <atomic>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <unordered_set>
#include <variant>
#include <vector>

namespace bank_support {

using namespace coordination_support;

/// Any value can be encoded, but only those up to 100 can be decoded.
struct percent {
  int value = 0;
  template <class Archive> void serialize(Archive& archive) {
    archive(value);
    if (Archive::is_loading::value && value > 100)
      throw std::range_error{"more than 100 percent"};
  }
};

struct opaque_percent : percent {
  static constexpr bool is_opaque = true;
};

/// Each branch takes two levels of an archive.
struct branch {
  std::vector<branch> below;
  template <class Archive> void serialize(Archive& archive) { archive(below); }
};

enum class grade : std::uint8_t { plain, gold };

struct customer {
  std::set<std::string> tags;
  std::unordered_set<std::int8_t> days;
  std::map<float, grade> grades;
  std::map<std::string, std::optional<interval>> terms;
  std::variant<std::uint64_t, std::pair<char, log_index>> number;
  std::array<bool, 2> flags = {};
  percent share;
  opaque_percent secret;
  branch home;
  template <class Archive> void serialize(Archive& archive) {
    archive(tags, days, grades, terms, number, flags, share, secret, home);
  }
};

struct bank {
  struct withdraw {
    using reply = int;
    int cents = 1;
    percent fee = {};
    template <class Archive> void serialize(Archive& archive) { archive(cents, fee); }
  };
  /// Its reply and the state are nested deeper than the command.
  struct enroll {
    using reply = std::vector<std::vector<std::vector<branch>>>;
    customer who;
    template <class Archive> void serialize(Archive& archive) { archive(who); }
  };
  using commands = understudy::commands<withdraw, enroll>;

  static constexpr int unlucky = 13; ///< `check` throws for these cents

  static inline std::atomic<int> checks = 0;
  static inline std::atomic<std::thread::id> checker;

  static std::optional<std::string> check(const withdraw& what) {
    ++checks;
    checker = std::this_thread::get_id();
    if (what.cents == unlucky)
      throw std::runtime_error{"unlucky"};
    if (what.cents < 1 || what.cents > 1'000)
      return "cents must be from 1 to 1000";
    return std::nullopt;
  }

  int apply(const withdraw& what) { return paid += what.cents; }

  enroll::reply apply(const enroll& what) {
    customers[enrolled++ % 64] = what.who;
    return {{{what.who.home}}};
  }

  int paid = 0;
  int enrolled = 0;
  std::map<int, customer> customers = {};
  template <class Archive> void serialize(Archive& archive) { archive(paid, enrolled, customers); }
};

} // namespace bank_support

UNDERSTUDY_MESSAGES_OF(bank_messages, bank_support::bank)

namespace bank_support {

inline admin_port ports_of(const node<bank>& served) {
  auto ports = admin_port::open({.listen = "127.0.0.1:0",
                                 .insecure = true,
                                 .probes = "127.0.0.1:0",
                                 .log = web::event_log{web::level::error},
                                 .api = describe<bank>(),
                                 .offers = {"withdraw", "enroll"}})
                   .value();
  ports.serve(served);
  return ports;
}

/// Starts nodectl for the node behind `ports`.
inline test_support::child_process nodectl(const admin_port& ports,
                                           std::vector<std::string> words) {
  words.insert(words.begin(), {UNDERSTUDY_NODECTL, "--admin", ports.address(), "--timeout", "60"});
  return test_support::child_process{std::move(words)};
}

} // namespace bank_support
