// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the requests that write and read the journals of messages: docs/internals/hosts.md.
///
/// The *journal* of a message has the requests of its handler, and the results of the queries that
/// precede them. A request *counts* if it has had an effect, or still can.

#include <understudy/core/machine_version.hpp>
#include <understudy/detail/named/mailboxes/caller_requests.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/mailboxes/name_requests.hpp>

#include <cereal/cereal.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::mail {

// -- handlers -------------------------------------------------------------------------------------

/// The result of a handler's query, with the fields of its `outcome`.
struct observation {
  static constexpr char mark = '?'; ///< begins each key

  std::string key = {}; ///< equal in all attempts
  errc error = errc::none;
  bytes body = {};
  bytes reason = {};

  [[nodiscard]] static observation of(std::string key, outcome end) {
    return {std::move(key), end.error, std::move(end.body), std::move(end.reason)};
  }
  [[nodiscard]] outcome end() const { return {error, body, reason}; }
  [[nodiscard]] std::uint64_t size() const { return key.size() + end().size(); }

  template <class Archive> void serialize(Archive& archive) {
    archive(key, error, body);
    understudy::detail::added_in_protocol<13>(archive, reason);
  }
};

struct request_terms {
  std::uint32_t run = 0; ///< as in `run_terms`
  bool may_stay = false;
  interval limit = duration_max;
  std::vector<observation> seen = {}; ///< since the attempt's previous request
  std::uint32_t version = 0;          ///< that the handler sees, from version 7 on

  [[nodiscard]] std::uint64_t size() const {
    std::uint64_t sum = 0;
    for (const auto& one : seen)
      sum += one.size();
    return sum;
  }
  template <class Archive> void serialize(Archive& archive) {
    archive(run, may_stay, limit, seen);
    understudy::detail::added_in_protocol<13>(archive, version);
  }
};

/// A `send_inner` with the terms of its requests. A paused name accepts such a request, but its
/// handler gets `overloaded` until the pause ends.
struct send_journaled {
  static constexpr structure_version since{6};
  using reply = send::reply;
  send_inner inner = {};
  std::vector<std::optional<request_terms>> terms = {}; ///< of the first items

  template <class Archive> void serialize(Archive& archive) { archive(inner, terms); }
};

/// Returns the result that a query had in an earlier attempt.
struct read_observation {
  static constexpr structure_version since{6};
  struct reply {
    std::optional<observation> found = {};
    bool has_any = false; ///< the journal has the result of some query
    template <class Archive> void serialize(Archive& archive) { archive(found, has_any); }
  };
  message_number of = {};
  std::string key = {};
  template <class Archive> void serialize(Archive& archive) { archive(of, key); }
};

// -- operators ------------------------------------------------------------------------------------

/// A request that counts.
struct counted_request {
  address asker = {};
  message_number asker_id = {};
  message_number id = {};
  address to = {};
  payload body = {};       ///< empty beyond the bytes of a batch
  bool is_open = false;    ///< false: it has taken effect, or may have before its erasure
  bool is_awaited = false; ///< it is open, and the asking message is the first of its mailbox
  bool is_paused = false;
  bool may_stay = false;
  template <class Archive> void serialize(Archive& archive) {
    archive(asker, asker_id, id, to, body, is_open, is_awaited, is_paused, may_stay);
  }
};

/// Returns the requests that count, of all unfinished messages to the names with this prefix.
struct list_requests {
  static constexpr structure_version since{6};
  struct reply {
    std::vector<counted_request> items = {};
    std::string next = {};   ///< the `from` of the next page; empty: this is the last
    bool is_recorded = true; ///< false: version 6 is not in use yet
    template <class Archive> void serialize(Archive& archive) { archive(items, next, is_recorded); }
  };
  std::string prefix = {};
  std::string from = {};
  template <class Archive> void serialize(Archive& archive) { archive(prefix, from); }
};

/// An `erase` that also returns the requests which nothing will complete or undo any more.
struct erase_aside {
  static constexpr structure_version since{6};
  struct reply {
    bool is_erased = false;
    std::vector<counted_request> abandoned = {};
    template <class Archive> void serialize(Archive& archive) { archive(is_erased, abandoned); }
  };
  message_number id = {};
  template <class Archive> void serialize(Archive& archive) { archive(id); }
};

/// Works like one `revive` for each id, up to `batch_max`.
struct revive_many {
  static constexpr structure_version since{6};
  struct reply {
    std::vector<message_number> skipped = {}; ///< for which `revive` returns false
    template <class Archive> void serialize(Archive& archive) { archive(skipped); }
  };
  std::vector<message_number> ids = {};
  template <class Archive> void serialize(Archive& archive) { archive(ids); }
};

/// Works like one `erase_aside` for each id, up to `batch_max`.
struct erase_many {
  static constexpr structure_version since{6};
  struct reply {
    std::vector<message_number> skipped = {}; ///< that are not set aside
    std::vector<counted_request> abandoned = {};
    /// The command stops once `abandoned` fills a page. It has not looked at so many of the last
    /// ids.
    std::uint64_t rest = 0;
    template <class Archive> void serialize(Archive& archive) { archive(skipped, abandoned, rest); }
  };
  std::vector<message_number> ids = {};
  template <class Archive> void serialize(Archive& archive) { archive(ids); }
};

/// An `erase_names` that also returns such requests.
struct erase_actors : erase_names {
  static constexpr structure_version since{6};
  struct reply : erase_names::reply {
    std::vector<counted_request> abandoned = {};
    template <class Archive> void serialize(Archive& archive) {
      archive(static_cast<erase_names::reply&>(*this), CEREAL_NVP(abandoned));
    }
  };
  template <class Archive> void serialize(Archive& archive) {
    archive(static_cast<erase_names&>(*this));
  }
};

} // namespace understudy::structures::mail
