// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the stored commands of `mailboxes`, whose bytes never change.
///
/// service.hpp must not include the structures, because their names would collide with a program's
/// own names. Each type here has the encoding of its namesake in `structures::mail`, and skips the
/// fields that the history does not show.

#include <understudy/core/bytes.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/wire/codec.hpp>
#include <understudy/wire/members.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace understudy::web::detail::logged_mail {

struct payload {
  bytes data = {};
  template <class Archive> void serialize(Archive& archive) { archive(data, std::uint32_t{}); }
};

struct letter {
  std::string to = {};
  payload body = {};
  template <class Archive> void serialize(Archive& archive) { archive(to, body, interval{}); }
};

struct send {
  struct item {
    letter what = {};
    template <class Archive> void serialize(Archive& archive) { archive(what, ticket{}, bool{}); }
  };
  std::vector<item> items = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(std::uint64_t{}, std::uint64_t{}, interval{}, items);
  }
};

struct send_keyed {
  send batch = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(batch, std::vector<std::string>{});
  }
};

struct erase_names {
  std::string kind = {};
  std::string name = {};
  bool is_prefix = false;
  template <class Archive> void serialize(Archive& archive) {
    archive(kind, name, is_prefix, bool{}, std::string{});
  }
};

enum class ending : std::uint8_t { handled, refused };

struct result {
  std::string actor = {};
  ending how = ending::handled; ///< each other value is a failure
  bytes reply = {};
  std::optional<payload> state = {};
  bool erases = false;
  std::vector<letter> letters = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(actor, std::uint64_t{}, std::uint64_t{}, how, reply, state, erases, letters);
  }
};

struct timer_change {
  std::optional<payload> body = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(std::string{}, body, interval{});
  }
};

struct timed_result {
  result plain = {};
  std::vector<timer_change> timers = {};
  template <class Archive> void serialize(Archive& archive) {
    archive(plain, timers, interval{}, std::uint32_t{}, bool{});
  }
};

struct submitting_result {
  timed_result timed = {};
  bytes command = {};

  /// Takes a `command_group` apart.
  [[nodiscard]] std::vector<bytes> carried() const {
    const auto part = wire::split_address(command);
    if (part.member == wire::whole_machine - 1)
      return wire::decode<std::vector<bytes>>(part.body.view()).value_or(std::vector{command});
    return command.empty() ? std::vector<bytes>{} : std::vector{command};
  }
  template <class Archive> void serialize(Archive& archive) { archive(timed, command); }
};

} // namespace understudy::web::detail::logged_mail
