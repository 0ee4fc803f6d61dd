// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The commands and queries of the table, and their replies.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/key_range.hpp>

#include "table_transaction.hpp"
#include "table_values.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

namespace node_program {

struct table_requests {
  /// The reply to most writes. It is small, because sessions store it for retries.
  struct written {
    verdict what = verdict::done;
    /// `add`: the sum. `clear`: the deleted keys. `lock`: the token. `put`, from version 4 on: the
    /// revision.
    std::int64_t number = 0;

    template <class Archive> void serialize(Archive& archive) { archive(what, number); }
  };

  /// The reply to a write that may release a lock.
  struct freed : written {
    line_moves moves = {};

    template <class Archive> void serialize(Archive& archive) {
      archive(what, number);
      // Clients of table versions 1 and 2 refuse a reply with added fields.
      if (Archive::is_loading::value || !moves.handed.empty() || !moves.dismissed.empty())
        archive(understudy::added_in<4>(moves));
      else
        archive(understudy::not_stored(moves));
    }
  };

  /// The result of a deadline, for watchers.
  struct deadline_passed {
    std::string key = {}; ///< the deleted key; empty if the deadline was a waiter's
    line_moves moves = {};

    template <class Archive> void serialize(Archive& archive) {
      archive(key);
      archive(understudy::added_in<4>(moves));
    }
  };

  /// The result of the end of a session, for watchers.
  struct session_ended {
    std::vector<std::string> keys = {}; ///< the deleted locks
    line_moves moves = {};

    template <class Archive> void serialize(Archive& archive) {
      archive(keys);
      archive(understudy::added_in<4>(moves));
    }
  };

  struct put {
    using reply = written;
    std::string key = {};
    std::string value = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, value); }
  };
  struct erase {
    using reply = freed;
    std::string key = {};
    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };
  /// Sets the key to `value` if it has the value `expected`. Without `expected`, the key must not
  /// exist.
  struct compare_and_set {
    using reply = written;
    std::string key = {};
    std::optional<std::string> expected = {};
    std::string value = {};
    template <class Archive> void serialize(Archive& archive) { archive(key, expected, value); }
  };
  /// Adds to a decimal integer. A missing key counts as 0.
  struct add {
    using reply = written;
    std::string key = {};
    std::int64_t by = 0;
    template <class Archive> void serialize(Archive& archive) { archive(key, by); }
  };
  /// Sets the limits of the table. They are replicated, so that all nodes have the same limits.
  /// Existing keys stay, even above the limits.
  struct limit {
    using reply = written;
    std::uint64_t keys_max = 0;
    std::uint64_t bytes_max = 0;
    template <class Archive> void serialize(Archive& archive) { archive(keys_max, bytes_max); }
  };

  /// Deletes all keys that begin with `prefix`. The reply has their number.
  struct clear {
    using reply = written;
    static constexpr std::uint32_t since = 2;
    std::string prefix = {};
    template <class Archive> void serialize(Archive& archive) { archive(prefix); }
  };

  /// Sets a key that is deleted after `ttl`. `add` and `compare_and_set` keep the deadline, and
  /// `put` removes it.
  struct put_for {
    using reply = written;
    static constexpr std::uint32_t since = 3;
    std::string key = {};
    std::string value = {};
    understudy::interval ttl{0};
    template <class Archive> void serialize(Archive& archive) { archive(key, value, ttl); }
  };

  /// Restarts the time to live of a key. A lock is renewed by another `lock`.
  struct touch {
    using reply = written;
    static constexpr std::uint32_t since = 3;
    std::string key = {};
    understudy::interval ttl{0}; ///< 0: unchanged
    template <class Archive> void serialize(Archive& archive) { archive(key, ttl); }
  };

  /// Creates a key that is deleted when the caller's session ends. Each new holder receives a
  /// higher token. `erase` and `clear` break a lock, and `clear` also dismisses its waiters.
  struct lock {
    using reply = written;
    static constexpr std::uint32_t since = 3;
    std::string key = {};
    std::string value = {};
    understudy::interval ttl{0}; ///< 0: no time limit
    owner_id owner = 0;
    template <class Archive> void serialize(Archive& archive) {
      archive(key, value, ttl);
      archive(understudy::added_in<5>(owner));
    }
  };

  /// Deletes a lock if the caller's session holds it for this owner.
  struct unlock {
    using reply = freed;
    static constexpr std::uint32_t since = 3;
    std::string key = {};
    owner_id owner = 0;
    template <class Archive> void serialize(Archive& archive) {
      archive(key);
      archive(understudy::added_in<5>(owner));
    }
  };

  /// `compare_and_set` for a key that is deleted after `ttl`.
  struct compare_and_set_for {
    using reply = written;
    static constexpr std::uint32_t since = 4;
    std::string key = {};
    std::optional<std::string> expected = {};
    std::string value = {};
    understudy::interval ttl{0};
    template <class Archive> void serialize(Archive& archive) {
      archive(key, expected, value, ttl);
    }
  };

  /// `add` for a key that is deleted after `ttl`.
  struct add_for {
    using reply = written;
    static constexpr std::uint32_t since = 4;
    std::string key = {};
    std::int64_t by = 0;
    understudy::interval ttl{0};
    bool keep_ttl = false; ///< a key that has a deadline keeps it
    template <class Archive> void serialize(Archive& archive) { archive(key, by, ttl, keep_ttl); }
  };

  /// Runs the steps of `then` if all tests hold, and else those of `otherwise`. A step sees the
  /// earlier steps. If a step fails or the table outgrows a limit, nothing changes.
  struct transact {
    using reply = transacted;
    static constexpr std::uint32_t since = 4;
    std::vector<key_test> tests = {};
    std::vector<key_step> then = {};
    std::vector<key_step> otherwise = {};
    template <class Archive> void serialize(Archive& archive) { archive(tests, then, otherwise); }
  };

  /// Acts as `lock`, but enters the line if another session or owner holds the lock. The reply is
  /// then `waiting`, with a ticket. An owner that is already in line keeps its place.
  struct enter_line {
    using reply = written;
    static constexpr std::uint32_t since = 4;
    std::string key = {};
    std::string value = {};
    understudy::interval ttl{0};
    understudy::interval wait{0};
    owner_id owner = 0;
    template <class Archive> void serialize(Archive& archive) {
      archive(key, value, ttl, wait);
      archive(understudy::added_in<5>(owner));
    }
  };

  /// Renews a place in line, or confirms the lock that it was granted. The reply is `waiting`,
  /// `created` with the token, or `locked` if the wait has ended.
  struct attend {
    using reply = written;
    static constexpr std::uint32_t since = 4;
    line_place place = {};
    template <class Archive> void serialize(Archive& archive) { archive(place); }
  };

  /// Gives up a place in line, or the lock that it was granted. The reply is `done` for the lock.
  struct leave_line {
    using reply = freed;
    static constexpr std::uint32_t since = 4;
    line_place place = {};
    template <class Archive> void serialize(Archive& archive) { archive(place); }
  };

  /// The value of a key, or nothing if the key does not exist.
  struct lookup {
    std::optional<std::string> value = {};
    template <class Archive> void serialize(Archive& archive) { archive(value); }
  };
  struct get {
    using reply = lookup;
    std::string key = {};
    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };
  struct totals {
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0; ///< of all keys and values
    std::uint64_t keys_max = 0;
    std::uint64_t bytes_max = 0;
    template <class Archive> void serialize(Archive& archive) {
      archive(keys, bytes, keys_max, bytes_max);
    }
  };
  struct size {
    using reply = totals;
    template <class Archive> void serialize(Archive&) {}
  };

  /// A key with its revision and its remaining time, or nothing if the key does not exist.
  struct found {
    std::optional<key_entry> entry = {};
    std::uint64_t waiters = 0; ///< of a lock
    template <class Archive> void serialize(Archive& archive) { archive(entry, waiters); }
  };
  struct read {
    using reply = found;
    std::string key = {};
    template <class Archive> void serialize(Archive& archive) { archive(key); }
  };

  using page = understudy::structures::key_page<std::string, key_entry>;
  /// Returns the first keys of a range, in the order of their bytes.
  struct list {
    using reply = page;
    understudy::structures::key_range<std::string> keys = {};
    std::uint32_t limit = 1'000;
    bool with_values = true;
    template <class Archive> void serialize(Archive& archive) { archive(keys, limit, with_values); }
  };

  using commands = understudy::commands<put, erase, compare_and_set, add, limit, clear, put_for,
                                        touch, lock, unlock, compare_and_set_for, add_for, transact,
                                        enter_line, attend, leave_line>;
  using queries = understudy::queries<get, size, read, list>;
};

} // namespace node_program
