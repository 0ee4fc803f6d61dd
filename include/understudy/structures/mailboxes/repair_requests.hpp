// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the requests of `mailboxes` with which an operator stops, finds and repairs actors.
///
/// Without a `kind`, a request's name or prefix is that of an address, such as "cart/42".

#include <understudy/core/digest.hpp>
#include <understudy/core/machine_version.hpp>
#include <understudy/structures/mailboxes/name_requests.hpp>

#include <cereal/cereal.hpp>

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace understudy::structures::mail {

// -- pauses ---------------------------------------------------------------------------------------

/// Maximum number of pauses beyond which `pause_names` is refused. Stored commands depend on it.
inline constexpr std::size_t pauses_max = 1'024;

/// The names of one pause.
struct pause_scope {
  address name = {};
  bool is_prefix = false;
  bool is_for_erasure = false; ///< an erasure has its own pause, beside that of an operator

  friend auto operator<=>(const pause_scope&, const pause_scope&) = default;
  template <class Archive> void serialize(Archive& archive) {
    archive(name, is_prefix, is_for_erasure);
  }
};

/// Lets no further handler of these names begin, once `list_pauses` shows no unaware host. Their
/// messages and timers wait, and a new request gets `overloaded`. An empty prefix covers a kind.
///
/// A pause also stops the names that are always on. Pausing and resuming take time in proportion to
/// the names with waiting messages.
struct pause_names {
  static constexpr structure_version since{5};
  using reply = bool; ///< false: this pause already exists, and keeps its age
  std::string kind = {};
  std::string name = {};
  bool is_prefix = false;
  std::string reason = {};
  bool is_for_erasure = false;
  template <class Archive> void serialize(Archive& archive) {
    archive(kind, name, is_prefix, reason, is_for_erasure);
  }
};

/// Ends the pauses of exactly this name or prefix. Another pause can still cover those names.
struct resume_names {
  static constexpr structure_version since{5};
  using reply = bool; ///< false: there is no such pause
  std::string kind = {};
  std::string name = {};
  bool is_prefix = false;
  bool is_for_erasure = false; ///< ends only the pause of an erasure
  template <class Archive> void serialize(Archive& archive) {
    archive(kind, name, is_prefix, is_for_erasure);
  }
};

struct list_pauses {
  static constexpr structure_version since{5};
  static constexpr bool idle_ticks = false;
  struct item : pause_scope {
    std::string reason = {};
    interval age{0};
    template <class Archive> void serialize(Archive& archive) {
      archive(static_cast<pause_scope&>(*this), CEREAL_NVP(reason), CEREAL_NVP(age));
    }
  };
  struct reply {
    std::vector<item> items = {};
    std::vector<std::string> unaware = {}; ///< the hosts that may not have seen all pauses yet
    template <class Archive> void serialize(Archive& archive) { archive(items, unaware); }
  };
  template <class Archive> void serialize(Archive&) {}
};

// -- repairs --------------------------------------------------------------------------------------

/// Sets aside a message that waits, runs or is delayed. Its caller gets `outcome_unknown`.
struct set_aside {
  static constexpr structure_version since{5};
  using reply = bool; ///< false: there is no such message, or it is already set aside
  message_number id = {};
  std::string reason = {};
  template <class Archive> void serialize(Archive& archive) { archive(id, reason); }
};

/// Returns the number that stands for a state without entries in `set_state`. It is 0 for a new
/// name. `inspect_name` has that number for any state.
[[nodiscard]] inline std::uint64_t digest_of_state(const payload* stored) {
  return stored ? digest_of(stored->data.view()) | 1 : 0;
}

/// Replaces a state with the result of `encode_state`. An open message of the name runs again.
struct set_state {
  static constexpr structure_version since{5};
  struct reply {
    bool is_set = false; ///< false: the stored state has another digest than `if_digest`
    std::optional<payload> state = {}; ///< before this command
    std::uint64_t digest = 0;          ///< of that state
    template <class Archive> void serialize(Archive& archive) { archive(is_set, state, digest); }
  };
  std::string kind = {};
  std::string name = {};
  payload state = {};
  std::optional<std::uint64_t> if_digest = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(kind, name, state, if_digest);
  }
};

/// Cancels the timer with this key, as `named::cancel_timer` does. One step passes at most
/// `batch_max` names. An empty prefix covers a kind.
struct cancel_timers {
  static constexpr structure_version since{6};
  struct reply {
    std::uint64_t timers = 0;
    std::optional<address> rest = {}; ///< the `from` of the next step; none: this was the last
    template <class Archive> void serialize(Archive& archive) { archive(timers, rest); }
  };
  std::string kind = {};
  std::string name = {};
  std::string key = {};
  bool is_prefix = false;
  address from = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(kind, name, key, is_prefix, from);
  }
};

// -- searches -------------------------------------------------------------------------------------

/// A `describe_name` with the facts that version 5 has added. It works in each version.
struct inspect_name {
  static constexpr structure_version since{5};
  static constexpr bool idle_ticks = false;
  struct timer_detail {
    interval period{0}; ///< 0: the timer fires once
    bool is_set_aside = false;
    template <class Archive> void serialize(Archive& archive) { archive(period, is_set_aside); }
  };
  struct reply : describe_name::reply {
    std::uint64_t digest = 0;                     ///< of the state
    std::vector<timer_detail> timer_details = {}; ///< in the order of `timers`
    std::optional<list_pauses::item> pause = {};  ///< one of those that cover the name
    bool is_on_trial = false; ///< it has a message that was set aside for two deaths
    template <class Archive> void serialize(Archive& archive) {
      archive(static_cast<describe_name::reply&>(*this), CEREAL_NVP(digest),
              CEREAL_NVP(timer_details), CEREAL_NVP(pause), CEREAL_NVP(is_on_trial));
    }
  };
  std::string kind = {};
  std::string name = {};
  template <class Archive> void serialize(Archive& archive) { archive(kind, name); }
};

/// Returns the delayed messages and the timers of a name, by their ids. An empty page is the last.
struct list_delayed {
  static constexpr structure_version since{6};
  static constexpr bool idle_ticks = false;
  struct item {
    message_number id = {};
    address to = {};
    std::string timer = {}; ///< the key; empty for any other message
    interval left{0};
    payload body = {};
    template <class Archive> void serialize(Archive& archive) {
      archive(id, to, timer, left, body);
    }
  };
  struct reply {
    std::vector<item> items = {};
    template <class Archive> void serialize(Archive& archive) { archive(items); }
  };
  std::string kind = {};
  std::string name = {};
  message_number after = {};
  template <class Archive> void serialize(Archive& archive) { archive(kind, name, after); }
};

/// Returns the callers and the dates of messages that have any. They are set aside, or wait for
/// `name`.
struct list_callers {
  static constexpr structure_version since{7};
  struct item {
    message_number id = {};
    std::string caller = {};
    std::int64_t date_ms = 0; ///< since 1970; 0: it has no date
    template <class Archive> void serialize(Archive& archive) { archive(id, caller, date_ms); }
  };
  struct reply {
    std::vector<item> items = {};
    template <class Archive> void serialize(Archive& archive) { archive(items); }
  };
  std::vector<message_number> ids = {}; ///< 1 to `batch_max`
  address name = {};
  template <class Archive> void serialize(Archive& archive) { archive(ids, name); }
};

/// Returns the sizes of each kind.
struct count_kinds {
  static constexpr structure_version since{7};
  struct item {
    std::string kind = {};
    std::uint64_t names = 0; ///< with a stored state
    std::uint64_t waiting = 0;
    std::uint64_t set_aside = 0;
    std::uint64_t pauses = 0;
    template <class Archive> void serialize(Archive& archive) {
      archive(kind, names, waiting, set_aside, pauses);
    }
  };
  struct reply {
    std::vector<item> items = {};
    bool is_partial = false; ///< it has counted only 100,000 mailboxes, or messages that are aside
    template <class Archive> void serialize(Archive& archive) { archive(items, is_partial); }
  };
  template <class Archive> void serialize(Archive&) {}
};

/// Returns a batch of the stored states, in the order of their addresses.
struct list_states {
  static constexpr structure_version since{5};
  struct item {
    address name = {};
    payload state = {};
    std::uint64_t digest = 0;
    template <class Archive> void serialize(Archive& archive) { archive(name, state, digest); }
  };
  struct reply {
    std::vector<item> items = {};
    bool has_more = false;
    template <class Archive> void serialize(Archive& archive) { archive(items, has_more); }
  };
  std::string kind = {};
  std::string prefix = {};
  address after = {}; ///< the last item of the previous page
  std::uint64_t count = batch_max;
  template <class Archive> void serialize(Archive& archive) { archive(kind, prefix, after, count); }
};

/// Returns the names that count most towards `bytes_max`, largest first. It reads all names and
/// messages, so repeat it rarely.
struct list_largest {
  static constexpr structure_version since{5};
  struct item {
    address name = {};
    std::uint64_t state_bytes = 0;
    std::uint64_t waiting_bytes = 0; ///< including the delayed messages
    std::uint64_t aside_bytes = 0;

    [[nodiscard]] std::uint64_t total() const { return state_bytes + waiting_bytes + aside_bytes; }
    template <class Archive> void serialize(Archive& archive) {
      archive(name, state_bytes, waiting_bytes, aside_bytes);
    }
  };
  struct reply {
    std::vector<item> items = {};
    template <class Archive> void serialize(Archive& archive) { archive(items); }
  };
  std::string kind = {};
  std::string prefix = {};
  std::uint64_t count = 20; ///< at most `batch_max`
  template <class Archive> void serialize(Archive& archive) { archive(kind, prefix, count); }
};

/// Internal: returns the results in the entries after `after` that have had no effect, although
/// their handlers succeeded. A replica knows the newest that it has applied since its last start
/// or installed snapshot, so the replies of two replicas can differ.
///
/// An item without a turn concerns an operator's command in that entry.
struct list_void_results {
  static constexpr structure_version since{5};
  struct item {
    log_index index = {};
    turn_number turn = {};
    std::string reason = {}; ///< empty: the command had its effect
    address name = {};       ///< of the message of a `set_aside`, which has only its id
    template <class Archive> void serialize(Archive& archive) {
      archive(index, turn, reason, name);
    }
  };
  struct reply {
    std::vector<item> items = {};
    template <class Archive> void serialize(Archive& archive) { archive(items); }
  };
  log_index after = {};
  template <class Archive> void serialize(Archive& archive) { archive(after); }
};

} // namespace understudy::structures::mail
