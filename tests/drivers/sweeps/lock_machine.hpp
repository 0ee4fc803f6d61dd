// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A `tally` with locks, in three builds. It has deadlines, `end_session`, a query with `read_at`
/// and added fields.

#include <understudy/detail/testing/simulator/workload.hpp>
#include <understudy/machine.hpp>

#include "drivers/sweeps/change_book.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace understudy::testing {

/// The part of `lock_machine` that is the same in all builds.
struct lock_table : tally {
  static constexpr interval time_step = std::chrono::milliseconds{500};
  static constexpr bool refuses_first = false;

  struct lock {
    std::uint64_t request = 0;
    session_id session = {};
    std::optional<log_time> until = {}; ///< none: the lock lasts as long as its session

    template <class Archive> void serialize(Archive& archive) { archive(request, session, until); }
  };

  struct reading {
    log_index index = {};
    log_time stamp = {};

    template <class Archive> void serialize(Archive& archive) { archive(index, stamp); }
  };

  /// Returns the `read_at` of the query.
  struct read_clock {
    using reply = reading;

    template <class Archive> void serialize(Archive&) {}
  };

  using queries = understudy::queries<count, read_clock>;
  using tally::query;

  [[nodiscard]] reading query(const read_clock&, read_at at) const { return {at.index, at.stamp}; }

  /// A ballast that begins with `e` makes it change the counter before a refusal. With `o` it
  /// changes a counter that no caller reads, so that an older protocol may keep the change.
  std::uint64_t apply(const bump& c, applied_at at) {
    if (c.ballast.ends_with('r') && query(count{c.who}) % 2 == 1
        && (c.ballast.starts_with('e') || c.ballast.starts_with('o')))
      counts[c.ballast.starts_with('e') ? c.who : noted_versions - 4] += 2;
    return reported(at, made_change::kind::bump, tally::apply(c));
  }

  [[nodiscard]] std::optional<log_time> due() const {
    const auto next = earliest();
    return next == locks.end() ? std::nullopt : next->second.until;
  }

  std::uint64_t expire(applied_at at) {
    return reported(at, made_change::kind::expiry, locks.extract(earliest()).mapped().request);
  }

  void end_session(session_id id, applied_at at) {
    reported(at, made_change::kind::session_end, id.value);
    std::erase_if(locks, [&](const auto& one) { return one.second.session == id; });
  }

  std::map<std::uint64_t, lock> locks = {}; ///< by key
  change_book* book = nullptr;              ///< receives every change, unless it is null

protected:
  std::uint64_t reported(const applied_at& at, made_change::kind what, std::uint64_t result) {
    if (book)
      book->add(at, what, result);
    return result;
  }

private:
  [[nodiscard]] std::map<std::uint64_t, lock>::const_iterator earliest() const {
    auto found = locks.end();
    for (auto one = locks.begin(); one != locks.end(); ++one)
      if (one->second.until && (found == locks.end() || *one->second.until < *found->second.until))
        found = one;
    return found;
  }
};

/// The state machine as `Build` declares it. Version 2 adds labels, and version 3 counts grants.
template <std::uint32_t Build> struct lock_machine : lock_table {
  static constexpr std::uint32_t machine_version = Build;

  struct grant {
    log_index token = {}; ///< the entry that applied the command
    session_id session = {};
    std::uint64_t label = 0;
    std::uint64_t number = 0; ///< of the grants since version 3 began

    template <class Archive> void serialize(Archive& archive) {
      archive(token, session);
      add<2>(archive, label);
      add<3>(archive, number);
    }
  };

  /// Locks a key for the command's session. Refused if the key is locked.
  struct take {
    using reply = grant;
    std::uint64_t request = 0; ///< the caller's number of this command
    std::uint64_t key = 0;
    interval ttl{0}; ///< 0: no deadline
    std::string ballast = {};
    std::uint64_t label = 0; ///< the reply repeats it

    template <class Archive> void serialize(Archive& archive) {
      archive(request, key, ttl, ballast);
      add<2>(archive, label);
    }
  };

  using commands = understudy::commands<bump, take>;
  using lock_table::apply;

  grant apply(const take& c, applied_at at) {
    const auto until = c.ttl > interval{0} ? std::optional{at.stamp + c.ttl} : std::nullopt;
    if (!locks.try_emplace(c.key, lock{c.request, at.session, until}).second)
      refuse("the key is locked");
    reported(at, made_change::kind::grant, c.request);
    return {at.index, at.session, c.label, ++grants};
  }

  std::uint64_t grants = 0; ///< written before version 3 is in use, so it differs until then

  template <class Archive> void serialize(Archive& archive) {
    archive(counts, locks);
    add<3>(archive, grants);
  }

private:
  template <std::uint32_t Version, class Archive>
  static void add([[maybe_unused]] Archive& archive, [[maybe_unused]] std::uint64_t& field) {
    if constexpr (Build >= Version)
      archive(added_in<Version>(field));
  }
};

using newest_lock_machine = lock_machine<3>;

/// Returns the result of `use` for a new state machine of `build`.
template <class Use> [[nodiscard]] decltype(auto) with_build(std::uint32_t build, Use use) {
  if (build == 1)
    return use(lock_machine<1>{});
  if (build == 2)
    return use(lock_machine<2>{});
  return use(newest_lock_machine{});
}

} // namespace understudy::testing
