// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the requests that all versions of `mailboxes` have. Replicas never decode a `payload`.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/containers/entry_source.hpp>
#include <understudy/detail/base/core/versions/protocol_fields.hpp>
#include <understudy/detail/named/mailboxes/outcome.hpp>
#include <understudy/structures/lease.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::mail {

/// The kind and the name of an actor, as in "cart/42".
using address = std::string;

/// Returns true for an address such as "cart/", which version 6 refuses.
[[nodiscard]] inline bool lacks_name(const address& to) {
  return !to.empty() && to.find('/') == to.size() - 1;
}

[[nodiscard]] inline std::string empty_name_text(const address& to) {
  return "the name after '" + to + "' is empty";
}

/// Identifies an accepted message in all its attempts. No id repeats, even after a restore.
using message_number = counter<struct message_tag>;

/// Identifies one attempt of the first message of a mailbox. Later attempts have higher numbers.
using turn_number = counter<struct turn_tag>;

// Stored commands depend on these constants, so they never change.
inline constexpr std::size_t slot_count = 256;
inline constexpr std::size_t address_bytes_max = 1'024;
inline constexpr std::size_t reason_bytes_max = 512; ///< a longer reason is cut
inline constexpr std::uint32_t attempts_max = 3;
inline constexpr std::uint64_t item_bytes = 128; ///< counted for each state, message and reply

/// A batch or a page ends with the item that reaches one of these sizes.
inline constexpr std::size_t batch_max = 1'024;
inline constexpr std::size_t batch_bytes_max = 256 << 10;

/// An encoded state or message.
struct payload {
  bytes data = {};
  std::uint32_t version = 1; ///< the oldest version of the kinds that reads all of `data`
  template <class Archive> void serialize(Archive& archive) { archive(data, version); }
};

/// The replicated limits. Stored data stays if a limit is lowered.
struct limits {
  std::uint64_t state_bytes_max = 64 << 10;
  std::uint64_t message_bytes_max = 64 << 10; ///< also of a reply
  std::uint64_t letters_max = 100;            ///< messages that one handler sends
  std::uint64_t mailbox_max = 10'000;         ///< messages of one name. Handlers may exceed it
  std::uint64_t bytes_max = 1 << 30;          ///< of all data. Handlers may use twice as much
  template <class Archive> void serialize(Archive& archive) {
    archive(state_bytes_max, message_bytes_max, letters_max, mailbox_max, bytes_max);
  }
};

/// The limits of one name that its kind can change, from version 7 on. Stored commands depend on
/// these defaults, so they never change.
struct name_limits {
  std::uint32_t entries_max = 1'000'000;
  std::uint32_t timers_max = 10'000;

  friend bool operator==(const name_limits&, const name_limits&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(entries_max, timers_max); }
};

struct usage {
  std::uint64_t hosts = 0;
  std::uint64_t states = 0;
  std::uint64_t waiting = 0; ///< messages in mailboxes
  std::uint64_t delayed = 0;
  std::uint64_t set_aside = 0;
  std::uint64_t bytes = 0;
  std::uint32_t version = 1; ///< of the kinds
  mail::limits limits = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(hosts, states, waiting, delayed, set_aside, bytes, version, limits);
  }
};

// -- senders --------------------------------------------------------------------------------------

/// A message on its way to a mailbox. As a command, it is accepted or refused, and gets no answer.
struct letter {
  using reply = message_number;
  address to = {};
  payload body = {};
  interval delay{0};
  interval date{0}; ///< as in `delay_or_date`, from version 7 on. It replaces the delay

  /// Returns true if the message only lets a host convert the state of its name.
  [[nodiscard]] bool only_converts() const { return body.data.empty(); }
  [[nodiscard]] bool has_date() const { return date != interval{0}; }
  [[nodiscard]] std::uint64_t size() const { return item_bytes + to.size() + body.data.size(); }
  template <class Archive> void serialize(Archive& archive) {
    archive(to, body, delay);
    understudy::detail::added_in_protocol<13>(archive, date);
  }
};

/// The end of a request, with the fields of its `outcome`.
struct answer {
  ticket request = {};
  errc error = errc::none;
  bytes body = {};
  bytes reason = {};

  [[nodiscard]] static answer to(ticket request, outcome end) {
    return {request, end.error, std::move(end.body), std::move(end.reason)};
  }
  [[nodiscard]] outcome end() const { return {error, body, reason}; }

  template <class Archive> void serialize(Archive& archive) {
    archive(request, error, body);
    understudy::detail::added_in_protocol<13>(archive, reason);
  }
};

/// Appends the messages of one caller. Each is accepted or refused by itself.
struct send {
  struct item {
    letter what = {};
    ticket request = {};
    bool wants_answer = false;

    /// Marks the `request` of a plain `send` of CAF. Nobody waits for its answer, so a pause lets
    /// it wait.
    static constexpr std::uint64_t patient = std::uint64_t{1} << 63;

    [[nodiscard]] bool is_request() const {
      return wants_answer && what.delay == interval{0} && (request.value & patient) == 0;
    }
    template <class Archive> void serialize(Archive& archive) {
      archive(what, request, wants_answer);
    }
  };
  struct reply {
    std::vector<answer> refused = {};
    template <class Archive> void serialize(Archive& archive) { archive(refused); }
  };
  holder_id caller = {};
  std::uint64_t seen = 0; ///< drops the answers that `read_answers` has returned with this number
  interval keep{0};       ///< minimum time for which the caller's answers are stored
  std::vector<item> items = {};
  template <class Archive> void serialize(Archive& archive) { archive(caller, seen, keep, items); }
};

struct read_answers {
  struct reply {
    std::vector<answer> answers = {};
    std::uint64_t seen = 0; ///< for the next query
    bool has_more = false;
    template <class Archive> void serialize(Archive& archive) { archive(answers, seen, has_more); }
  };
  holder_id caller = {};
  std::uint64_t seen = 0;
  template <class Archive> void serialize(Archive& archive) { archive(caller, seen); }
  [[nodiscard]] static bool lacks_news(const reply& got) { return got.answers.empty(); }
};

/// Returns the states of the first names, as many as fit a batch.
struct read_states {
  struct reply {
    std::vector<std::optional<payload>> states = {};
    /// Of the states that have entries, by their positions.
    std::map<std::uint64_t, understudy::detail::entry_summary> entries = {};
    /// The versions of the structs that have replaced another, by the positions of their states.
    std::map<std::uint64_t, std::uint32_t> structs = {};

    /// A reader of release 0.11.0 would misread the states of those structs, so it gets no bytes.
    template <class Archive> void serialize(Archive& archive) {
      std::map<std::uint64_t, bytes> hidden;
      if (Archive::is_loading::value || structs.empty()) {
        archive(states);
      } else {
        auto shown = states;
        for (const auto& one : structs)
          std::swap(hidden[one.first], shown.at(one.first).value().data);
        archive(shown);
      }
      understudy::detail::added_in_protocol<13>(archive, entries, structs, hidden);
      if constexpr (Archive::is_loading::value)
        for (auto& [position, data] : hidden)
          states.at(position).value().data = std::move(data);
    }
  };
  std::vector<address> names = {};
  template <class Archive> void serialize(Archive& archive) { archive(names); }
};

// -- hosts ----------------------------------------------------------------------------------------

/// Begins the lease of a host, or renews it. The token names the host in `take` and `hand_over`.
struct join {
  using reply = fencing_token;
  holder_id host = {};
  interval lease{0};
  std::uint32_t version = 1; ///< the newest version of the kinds that the host knows
  template <class Archive> void serialize(Archive& archive) { archive(host, lease, version); }
};

struct renew {
  using reply = fencing_token; ///< 0: the lease has ended
  holder_id host = {};
  interval lease{0};
  template <class Archive> void serialize(Archive& archive) { archive(host, lease); }
};

struct leave {
  using reply = fencing_token; ///< always 0
  holder_id host = {};
  template <class Archive> void serialize(Archive& archive) { archive(host); }
};

/// Returns slots in which the host runs no actor.
struct hand_over {
  using reply = bool; ///< false: the lease has ended
  fencing_token host = {};
  std::vector<fencing_token> slots = {};
  bool leaves = false; ///< the host takes no further slots
  template <class Archive> void serialize(Archive& archive) { archive(host, slots, leaves); }
};

/// One attempt. It counts only while the token holds the slot, and the message is the first.
struct attempt {
  address name = {};
  fencing_token token = {};
  turn_number turn = {};

  /// Returns the attempt of a message behind this one. Such a follower has no turn while it runs,
  /// so its id takes that place. No id equals a turn.
  [[nodiscard]] attempt for_follower(message_number id) const { return {name, token, {id.value}}; }
  [[nodiscard]] bool is_of_follower(message_number id) const { return turn.value == id.value; }

  template <class Archive> void serialize(Archive& archive) { archive(name, token, turn); }
};

/// The first message of a mailbox, for its host.
struct work {
  attempt of = {};
  message_number id = {};
  bytes body = {};
  bool has_caller = false;
  bool is_suspect = false; ///< it may have ended a host, so it needs `begin`
  template <class Archive> void serialize(Archive& archive) {
    archive(of, id, body, has_caller, is_suspect);
  }
};

/// The part of one host in one slot.
struct share {
  fencing_token token = {}; ///< 0: the host does not have the slot
  bool is_surplus = false;
  template <class Archive> void serialize(Archive& archive) { archive(token, is_surplus); }
};

/// Returns the first messages in a host's slots that it has not seen. After a change of the
/// placement, it returns all of them again.
struct take {
  struct position {
    std::uint64_t placement = 0;
    turn_number turn = {};
    template <class Archive> void serialize(Archive& archive) { archive(placement, turn); }
  };
  struct reply {
    std::vector<share> slots = {}; ///< empty if the placement is unchanged
    std::vector<work> first = {};
    position seen = {}; ///< for the next query
    bool has_more = false;
    std::uint32_t version = 1; ///< of the kinds
    template <class Archive> void serialize(Archive& archive) {
      archive(slots, first, seen, has_more, version);
    }
  };
  fencing_token host = {};
  position seen = {};
  std::uint64_t count = batch_max;
  template <class Archive> void serialize(Archive& archive) { archive(host, seen, count); }
};

/// Records a suspect message that a host runs. It is set aside if that host dies.
struct begin {
  using reply = bool; ///< false: the attempt is outdated
  attempt of = {};
  template <class Archive> void serialize(Archive& archive) { archive(of); }
};

enum class ending : std::uint8_t {
  handled,
  refused,   ///< the handler returned an error, which consumes the message
  crashed,   ///< counts an attempt
  too_large, ///< the message is set aside, unless `result::reason` has an error for its caller
  converted, ///< from version 7 on: no handler has run, see conversion_rules.hpp
};

/// The effects of an attempt.
struct result {
  attempt of = {};
  ending how = ending::handled;
  bytes reply = {};                  ///< or the reason for any other ending than `handled`
  std::optional<payload> state = {}; ///< none: unchanged
  bool erases = false;
  std::vector<letter> letters = {};
  bytes reason = {}; ///< the `wire::reason` for its caller, from version 7 on

  /// Returns true if the result commits with an error in place of its reply.
  [[nodiscard]] bool declines() const { return how == ending::handled && !reason.empty(); }

  [[nodiscard]] std::uint64_t size() const {
    auto sum = item_bytes + of.name.size() + reply.size() + reason.size()
               + (state ? state->data.size() : 0);
    for (const auto& one : letters)
      sum += one.size();
    return sum;
  }
  template <class Archive> void serialize(Archive& archive) {
    archive(of, how, reply, state, erases, letters);
    understudy::detail::added_in_protocol<13>(archive, reason);
  }
};

enum class verdict : std::uint8_t { done, outdated, repeated, set_aside };

// -- operators ------------------------------------------------------------------------------------

/// Returns the messages that are set aside, by their ids. An empty page is the last.
struct list_aside {
  struct item {
    message_number id = {};
    address to = {};
    payload body = {};
    std::string reason = {};
    bool has_ended_hosts = false; ///< it is set aside for two deaths
    template <class Archive> void serialize(Archive& archive) {
      archive(id, to, body, reason);
      understudy::detail::added_in_protocol<13>(archive, has_ended_hosts);
    }
  };
  struct reply {
    std::vector<item> items = {};
    template <class Archive> void serialize(Archive& archive) { archive(items); }
  };
  message_number after = {};
  template <class Archive> void serialize(Archive& archive) { archive(after); }
};

/// Appends a message that is set aside to its mailbox, with new attempts.
struct revive {
  using reply = bool; ///< false: the message is not set aside, or its timer was canceled
  message_number id = {};
  template <class Archive> void serialize(Archive& archive) { archive(id); }
};

/// Deletes a message that is set aside.
struct erase {
  using reply = bool; ///< false: the message is not set aside
  message_number id = {};
  template <class Archive> void serialize(Archive& archive) { archive(id); }
};

/// Allows the messages and fields of a version of the kinds. All hosts must know it.
struct raise_version {
  using reply = usage;
  std::uint32_t version = 1;
  template <class Archive> void serialize(Archive& archive) { archive(version); }
};

struct set_limits {
  using reply = usage;
  mail::limits limits = {};
  template <class Archive> void serialize(Archive& archive) { archive(limits); }
};

struct get_usage {
  using reply = usage;
  template <class Archive> void serialize(Archive&) {}
};

/// Counts the items of a batch or a page.
class batch_space {
public:
  explicit batch_space(std::uint64_t bytes_max = batch_bytes_max) : bytes_max_{bytes_max} {}

  void add(std::uint64_t size) {
    ++items_;
    bytes_ += size;
  }

  [[nodiscard]] bool is_full() const { return items_ >= batch_max || bytes_ > bytes_max_; }

  /// Returns true if an item may join a command. A large item goes alone, so only it can fail.
  [[nodiscard]] bool admits(std::uint64_t size) const {
    return items_ == 0 || (!is_full() && size <= batch_bytes_max);
  }

private:
  std::uint64_t bytes_max_;
  std::uint64_t items_ = 0;
  std::uint64_t bytes_ = 0;
};

} // namespace understudy::structures::mail

namespace understudy::structures::detail {

using understudy::detail::cause;
using understudy::detail::caused_by;
using understudy::detail::entry_changes;

} // namespace understudy::structures::detail
