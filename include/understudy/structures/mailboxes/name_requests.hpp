// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the requests of `mailboxes` that list, describe and erase names without their handlers.
///
/// A name exists while it has a state, a message or an idempotency key. Without a `kind`, a
/// request's name or prefix is that of an address, such as "cart/42". Ages are in log time, and are
/// 0 in version 1.

#include <understudy/core/machine_version.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <cereal/cereal.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace understudy::structures::mail {

struct name_summary {
  address name = {};
  bool has_state = false;
  std::uint64_t waiting = 0; ///< messages in its mailbox
  interval age{0};           ///< time since its first message has entered the mailbox
  std::uint64_t retries = 0; ///< failed attempts of that message, and calls of `retry_later`
  template <class Archive> void serialize(Archive& archive) {
    archive(name, has_state, waiting, age, retries);
  }
};

/// Ends after `count` names, or with a full batch.
struct name_page {
  std::vector<name_summary> items = {};
  bool has_more = false;
  template <class Archive> void serialize(Archive& archive) { archive(items, has_more); }
};

/// Returns names in the order of their addresses.
struct list_names {
  static constexpr structure_version since{2};
  static constexpr bool idle_ticks = false;
  using reply = name_page;
  std::string kind = {};
  std::string prefix = {};
  address after = {}; ///< the last item of the previous page
  std::uint64_t count = batch_max;
  template <class Archive> void serialize(Archive& archive) { archive(kind, prefix, after, count); }
};

/// Returns the mailboxes with the oldest first messages, oldest first.
struct list_oldest {
  static constexpr structure_version since{2};
  static constexpr bool idle_ticks = false;
  using reply = name_page;
  std::uint64_t count = 100;
  template <class Archive> void serialize(Archive& archive) { archive(count); }
};

struct describe_name {
  static constexpr structure_version since{2};
  static constexpr bool idle_ticks = false;
  struct timer {
    std::string key = {};
    message_number id = {};
    interval left{0}; ///< 0: it waits in the mailbox, or is set aside
    template <class Archive> void serialize(Archive& archive) { archive(key, id, left); }
  };
  struct message {
    message_number id = {};
    payload body = {};
    template <class Archive> void serialize(Archive& archive) { archive(id, body); }
  };
  struct reply : name_summary {
    fencing_token host = {};        ///< of the lease of the name's host; 0: there is no host
    std::string host_name = {};     ///< of that host's node or client; empty: unknown
    std::vector<timer> timers = {}; ///< the first `batch_max`, by their keys
    std::optional<payload> state = {};
    std::vector<message> messages = {}; ///< the first of its mailbox, as many as fit a batch
    std::uint64_t delayed = 0;          ///< including timers
    std::uint64_t set_aside = 0;        ///< both counts stop at a sum of 100,000
    template <class Archive> void serialize(Archive& archive) {
      archive(static_cast<name_summary&>(*this), CEREAL_NVP(host), CEREAL_NVP(host_name),
              CEREAL_NVP(timers), CEREAL_NVP(state), CEREAL_NVP(messages), CEREAL_NVP(delayed),
              CEREAL_NVP(set_aside));
    }
  };
  std::string kind = {};
  std::string name = {};
  template <class Archive> void serialize(Archive& archive) { archive(kind, name); }
};

/// Erases names with their states, messages and keys, at most `batch_max` of each in one step.
/// A state goes in the same step as its name's last message. Open callers get `rejected`.
struct erase_names {
  static constexpr structure_version since{2};
  struct reply {
    std::uint64_t states = 0;
    std::uint64_t messages = 0;
    std::optional<address> rest = {}; ///< the `from` of the next step; none: all is erased
    template <class Archive> void serialize(Archive& archive) { archive(states, messages, rest); }
  };
  std::string kind = {};
  std::string name = {};
  bool is_prefix = false;
  bool allows_all = false; ///< allows a prefix that covers a whole kind
  address from = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(kind, name, is_prefix, allows_all, from);
  }
};

} // namespace understudy::structures::mail
