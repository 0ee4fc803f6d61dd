// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The version of the table, and the values that its requests and replies share.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/structures/lease.hpp>
#include <understudy/wire/added_in.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace node_program {

/// Version 2 added `clear`. Version 3 added times to live and locks. Version 4 added revisions,
/// transactions, lines of waiters, queues and rate limits. Version 5 hides expired keys before they
/// are deleted, and added `keep_ttl`, pushes in transactions, owners of locks, and version 2 of the
/// structures. Version 6 added version 3 of the queue.
inline constexpr std::uint32_t table_version = 6;

/// The result of a write. The numbers are part of the reply format and never change.
enum class verdict : std::uint8_t {
  done = 0,
  created = 1,           ///< done, and the key is new
  key_missing = 2,       ///< the key does not exist
  key_exists = 3,        ///< the key already exists
  value_differs = 4,     ///< the key does not have the expected value
  not_a_number = 5,      ///< the value is not a decimal 64-bit integer
  overflow = 6,          ///< the sum does not fit into 64 bits
  too_many_keys = 7,     ///< the table has reached its maximum number of keys
  too_many_bytes = 8,    ///< the table has reached its maximum size
  locked = 9,            ///< the key is a lock, which this write may not change
  too_many_waiters = 10, ///< the table has reached its maximum number of waiters
  reads_too_large = 11,  ///< the values that a transaction reads do not fit into its reply
  waiting = 12,          ///< the caller is in the line of a lock
};

[[nodiscard]] constexpr std::string_view to_string(verdict v) {
  constexpr std::array<std::string_view, 13> names{
      "done",           "created",      "key_missing",      "key_exists",
      "value_differs",  "not_a_number", "overflow",         "too_many_keys",
      "too_many_bytes", "locked",       "too_many_waiters", "reads_too_large",
      "waiting"};
  const auto place = static_cast<std::size_t>(v);
  return place < names.size() ? names[place] : "unlisted";
}

[[nodiscard]] constexpr bool is_done(verdict v) {
  return v <= verdict::created;
}

/// A key as a read reports it.
struct key_entry {
  std::string value = {};
  /// The index of the entry that wrote the value, or 1 if it was written before version 4. It is 0
  /// until the cluster uses version 4.
  understudy::log_index revision = {};
  std::optional<understudy::interval> ttl = {}; ///< the remaining time
  bool is_lock = false;

  template <class Archive> void serialize(Archive& archive) {
    archive(value, revision, ttl, is_lock);
  }
};

/// Identifies the open request that waits for a lock in place of its caller: see lock_lines.hpp.
using attendant_id = understudy::structures::holder_id;

/// Tells the users of one session apart, so that they exclude each other from a lock. 0 stands for
/// the session itself.
using owner_id = std::uint64_t;

/// Names a waiter of a lock, and the request that attends to it.
struct line_place {
  std::string key = {};
  understudy::session_id session = {};
  understudy::log_index ticket = {}; ///< the entry at which the session has asked to wait
  attendant_id attendant = {};
  owner_id owner = 0;

  template <class Archive> void serialize(Archive& archive) {
    archive(key, session, ticket, attendant);
    archive(understudy::added_in<5>(owner));
  }
};

/// A lock that has passed to its first waiter.
struct handover {
  std::string key = {};
  std::string value = {};
  attendant_id attendant = {};

  template <class Archive> void serialize(Archive& archive) { archive(key, value, attendant); }
};

/// The effect of a change on the waiters of locks.
struct line_moves {
  std::vector<handover> handed = {};
  std::vector<attendant_id> dismissed = {}; ///< their wait or their session has ended

  template <class Archive> void serialize(Archive& archive) { archive(handed, dismissed); }
};

} // namespace node_program
