// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the requests by which callers use later versions of `mailboxes`: keys, and changes.

#include <understudy/core/digest.hpp>
#include <understudy/core/machine_version.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures::mail {

// -- idempotency keys -----------------------------------------------------------------------------

// Stored commands depend on these constants, so they never change.
inline constexpr std::size_t key_bytes_max = 256;
inline constexpr std::size_t repetitions_max = 256; ///< that wait for one message
inline constexpr std::size_t caller_bytes_max = 256;

/// A `send` whose items can have keys. An item with a known key gets the first message's answer.
struct send_keyed {
  static constexpr structure_version since{3};
  using reply = send::reply;
  send batch = {};
  std::vector<std::string> keys = {}; ///< of the first items; empty: the item has no key

  template <class Archive> void serialize(Archive& archive) { archive(batch, keys); }
};

/// The handler that sends a request, or the caller that sends a message.
/// The repetitions of a request have the same target and count.
struct asker {
  attempt of = {};         ///< without a token: the request does not come from a handler
  std::uint32_t count = 0; ///< of the attempt's earlier requests to this target
  std::optional<std::string> caller = {}; ///< from version 6 on: see `named::caller`
  bool has_token = false; ///< from version 7 on: that caller has a token of the port

  /// Version 6 has stored a caller as the name of an attempt with a token that no slot has.
  template <class Archive> void serialize(Archive& archive) {
    constexpr fencing_token of_caller{UINT64_MAX};
    if (attempt named{caller.value_or(""), of_caller}; caller && !Archive::is_loading::value)
      archive(named, count);
    else
      archive(of, count);
    if constexpr (Archive::is_loading::value)
      if (of.token == of_caller)
        caller = of.name;
    understudy::detail::added_in_protocol<13>(archive, has_token);
  }
};

/// A `send_keyed` with the requests of handlers. Such a request is accepted only while its attempt
/// is open. A later attempt of that message gets the same reply, but repeats a refused request.
struct send_inner {
  static constexpr structure_version since{5};
  using reply = send::reply;
  send_keyed keyed = {};
  std::vector<asker> askers = {}; ///< of the first items

  template <class Archive> void serialize(Archive& archive) { archive(keyed, askers); }
};

struct key_limits {
  interval keep = std::chrono::hours{1}; ///< time for which a key outlasts its message
  std::uint64_t bytes_max = 1 << 30;     ///< of all keys and their replies
  template <class Archive> void serialize(Archive& archive) { archive(keep, bytes_max); }
};

struct key_usage {
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  key_limits limits = {};
  template <class Archive> void serialize(Archive& archive) { archive(keys, bytes, limits); }
};

/// A new `keep` also applies to the stored keys.
struct set_key_limits {
  static constexpr structure_version since{3};
  using reply = key_usage;
  key_limits limits = {};
  template <class Archive> void serialize(Archive& archive) { archive(limits); }
};

struct get_key_usage {
  static constexpr structure_version since{3};
  using reply = key_usage;
  template <class Archive> void serialize(Archive&) {}
};

/// Deletes stored replies, for `nodectl purge`. Their keys stay, so a repetition never runs.
struct drop_replies {
  static constexpr structure_version since{6};
  struct reply {
    std::uint64_t rest = 0;          ///< `from` of the next command; 0: no reply of a key is left
    std::uint64_t newest_answer = 0; ///< for `answers_through`
    template <class Archive> void serialize(Archive& archive) { archive(rest, newest_answer); }
  };

  std::uint64_t from = 0; ///< a position among the keys. One command covers a batch of them
  /// Also deletes the answers up to this number. Their callers need a moment to read them first.
  std::uint64_t answers_through = 0;
  template <class Archive> void serialize(Archive& archive) { archive(from, answers_through); }
};

/// A `drop_replies` for the keys of one caller, and for those at names without a state.
struct drop_replies_of {
  static constexpr structure_version since{7};
  struct reply {
    std::uint64_t rest = 0;
    std::uint64_t kept = 0; ///< replies in this batch
    template <class Archive> void serialize(Archive& archive) { archive(rest, kept); }
  };

  std::string caller = {};
  std::uint64_t from = 0;
  template <class Archive> void serialize(Archive& archive) { archive(caller, from); }
};

// -- changes --------------------------------------------------------------------------------------

/// Stands for a name in `read_changes`. Several names can have the same hash.
using name_hash = std::uint32_t;

[[nodiscard]] inline name_hash hash_of(std::string_view name) {
  return static_cast<name_hash>(digest_of(std::as_bytes(std::span{name})));
}

/// Returns the names whose states have changed in the entries after `after`.
struct read_changes {
  static constexpr structure_version since{3};
  struct reply {
    std::vector<name_hash> names = {};
    bool is_complete = false; ///< false: any name may have changed
    template <class Archive> void serialize(Archive& archive) { archive(names, is_complete); }
  };
  log_index after = {};
  template <class Archive> void serialize(Archive& archive) { archive(after); }
};

} // namespace understudy::structures::mail
