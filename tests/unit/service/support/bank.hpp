// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A state machine that keeps values of many types, and the ports through which tests call it.

#include <understudy/service.hpp>

#include <doctest/doctest.h>

#include "support/child_process.hpp"
#include "support/scratch.hpp"
#include "unit/structures/leases/support/small_cluster.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <unordered_set>
#include <utility>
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

enum side : std::uint8_t { buy, sell };
template <class Archive> char save_minimal(const Archive&, const side& value) {
  return value == buy ? 'B' : 'S';
}
template <class Archive> void load_minimal(const Archive&, side& value, const char& code) {
  value = code == 'B' ? buy : sell;
}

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
  std::multiset<side> orders;
  std::set<double> rates;
  std::deque<bytes> letters;
  std::int16_t pin[2] = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(tags, days, grades, terms, number, flags, share, secret, home, orders, rates, letters,
            pin);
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
  struct totals {
    using reply = std::pair<int, int>; ///< `paid` and `enrolled`
    template <class Archive> void serialize(Archive&) {}
  };
  using commands = understudy::commands<withdraw, enroll>;
  using queries = understudy::queries<totals>;

  static constexpr int unlucky = 13; ///< `check` throws for these cents
  static constexpr int fatal = 666;  ///< `apply` throws for these cents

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

  int apply(const withdraw& what) {
    paid += what.cents;
    if (what.cents == fatal && !is_mended)
      throw std::runtime_error{"fatal"};
    return paid;
  }

  enroll::reply apply(const enroll& what) {
    customers[enrolled++ % 64] = what.who;
    return {{{what.who.home}}};
  }

  [[nodiscard]] totals::reply query(const totals&) const { return {paid, enrolled}; }

  // These two stand for the build of a node.
  bool is_mended = false;
  bool is_writable = true;

  int paid = 0;
  int enrolled = 0;
  std::map<int, customer> customers = {};
  template <class Archive> void serialize(Archive& archive) {
    if (Archive::is_saving::value && !is_writable)
      throw std::runtime_error{"no ink"};
    archive(paid, enrolled, customers, understudy::not_stored(is_mended, is_writable));
  }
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

/// Nodes with directories, which a test can restart.
struct durable_banks {
  durable_banks() = default;
  durable_banks(const durable_banks&) = delete;
  durable_banks& operator=(const durable_banks&) = delete;
  ~durable_banks() { stop_all(); }

  /// The first node founds the cluster, unless it resumes or recovers one.
  node<bank> start(node_options options, bank build = {}) {
    options.directory = files.make(options.name);
    options.found = running.empty() && !options.recover;
    if (!running.empty())
      options.seeds = {running.front()};
    options.log = [](std::string_view) {};
    return running.emplace_back(spawn_node(system, std::move(options), std::move(build)).value());
  }

  void stop_all() {
    for (const auto& one : running)
      one.stop();
    for (const auto& one : std::exchange(running, {}))
      one.ended().wait();
  }

  test_support::scratch files;
  understudy::config prepared;
  caf::actor_system system{prepared};
  std::vector<node<bank>> running;
};

inline void await(const node<bank>& at, const std::function<bool(const node_status&)>& condition) {
  const auto reached = at.wait_until(condition, patience);
  REQUIRE_MESSAGE(reached, at.status());
}

inline void await_ready(const node<bank>& at) {
  await(at, [](const node_status& is) { return is.ready; });
}

/// Starts nodectl. `says` finds its output as well as its errors.
inline test_support::child_process nodectl(std::vector<std::string> words) {
  words.insert(words.begin(), {"/bin/sh", "-c", R"(exec "$0" "$@" >&2)", UNDERSTUDY_NODECTL});
  return test_support::child_process{std::move(words)};
}

/// Starts nodectl for the node behind `ports`.
inline test_support::child_process nodectl(const admin_port& ports,
                                           std::vector<std::string> words) {
  words.insert(words.begin(), {"--admin", ports.address(), "--timeout", "60"});
  return nodectl(std::move(words));
}

} // namespace bank_support
