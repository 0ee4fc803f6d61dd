// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/machine.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <stdexcept>
#include <utility>
#include <vector>

namespace test_support {

/// A state machine with deadlines. It records when they expire, and which sessions end.
struct alarms {
  enum class fault : std::uint8_t { none, stays_due, due_throws, expire_throws, end_throws };

  /// Sets `count` alarms. The reply is their deadline.
  struct set {
    using reply = understudy::log_time;
    understudy::interval after{0};
    std::uint32_t count = 1;
    fault then = fault::none;
    template <class Archive> void serialize(Archive& archive) { archive(after, count, then); }
  };
  struct own_session {
    using reply = understudy::session_id;
    template <class Archive> void serialize(Archive&) {}
  };
  using commands = understudy::commands<set, own_session>;

  understudy::log_time apply(const set& what, understudy::applied_at at) {
    if (what.count == 0)
      understudy::refuse("count must be above 0");
    pending[at.stamp + what.after] += what.count;
    broken = what.then;
    return at.stamp + what.after;
  }
  understudy::session_id apply(const own_session&, understudy::applied_at at) { return at.session; }

  [[nodiscard]] std::optional<understudy::log_time> due() const {
    throw_if(fault::due_throws);
    return pending.empty() ? std::nullopt : std::optional{pending.begin()->first};
  }

  /// Returns the deadline.
  understudy::log_time expire(understudy::applied_at at) {
    const auto deadline = pending.begin()->first;
    ++rung[at.stamp];
    throw_if(fault::expire_throws);
    if (broken != fault::stays_due && --pending.begin()->second == 0)
      pending.erase(deadline);
    return deadline;
  }

  void end_session(understudy::session_id which, understudy::applied_at) {
    ended.push_back(which);
    throw_if(fault::end_throws);
  }

  void throw_if(fault which) const {
    if (broken == which)
      throw std::runtime_error{"broken spring"};
  }

  std::map<understudy::log_time, std::uint32_t> pending;
  std::map<understudy::log_time, std::uint32_t> rung;
  std::vector<understudy::session_id> ended;
  fault broken = fault::none;
  template <class Archive> void serialize(Archive& archive) {
    archive(pending, rung, ended, broken);
  }
};

} // namespace test_support
