// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The layout of an application's types, as a cluster remembers it. wire/layout.hpp makes layouts.

#include <understudy/core/bytes.hpp>
#include <understudy/core/ids.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace understudy::detail {

struct recorded_layout {
  static constexpr std::size_t bytes_max = 256 << 10;

  std::uint32_t version = 0; ///< of the state machine, or of the kinds. 0: there is no layout
  std::uint64_t digest = 0;  ///< equal for builds that agree
  bytes types = {};

  friend bool operator==(const recorded_layout&, const recorded_layout&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(version, digest, types); }
};

/// The structs of the application in a record.
struct struct_marks {
  std::uint32_t version = 0;                        ///< of the record
  std::map<std::string, std::uint32_t> newest = {}; ///< the version of its newest field, by name
};

/// The number of commands of a combined machine itself, and then of each member in its version. A
/// single machine counts as an adopted member. Empty: the numbers are unknown.
using command_counts = std::vector<std::uint16_t>;

/// A *draft* is a digest of the types that a member has for a version before its switch. It begins
/// with a tag and a subject, so that a configuration can store it as a further `layout_vote`.
struct layout_draft {
  static constexpr std::uint64_t tag = 0xD4AF75;

  /// `subject` is 0 for the state machine, and otherwise stands for a kind.
  [[nodiscard]] static std::uint64_t of(std::uint16_t subject, std::uint64_t digest) {
    return tag << 40 | std::uint64_t{subject} << 24 | (digest & 0xFF'FFFF);
  }
  [[nodiscard]] static bool is_one(std::uint64_t digest) { return digest >> 40 == tag; }
  [[nodiscard]] static std::uint64_t subject_in(std::uint64_t draft) { return draft >> 24; }
};

/// The layout that a member has while it differs from the record, or a draft.
struct layout_vote {
  member_id who = {};
  std::uint64_t digest = 0;     ///< 0: the member proposes no new record
  command_counts commands = {}; ///< a configuration stores them from `command_counts_since` on

  [[nodiscard]] bool is_draft() const { return layout_draft::is_one(digest); }

  friend bool operator==(const layout_vote&, const layout_vote&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(who, digest); }
};

/// `mailboxes` keeps only a digest of each host's kind. So that digest has the number of messages,
/// behind a tag that the digests of release 0.7.0 lack.
struct kind_digest {
  static constexpr std::uint64_t tag = 0xC0DE;

  [[nodiscard]] static std::uint64_t of(std::uint64_t digest, std::uint64_t messages) {
    return tag << 48 | messages << 32 | (digest & UINT32_MAX);
  }
  /// An older host counts as having all messages.
  [[nodiscard]] static std::uint16_t messages_in(std::uint64_t digest) {
    return static_cast<std::uint16_t>(digest >> 48 == tag ? digest >> 32 : UINT16_MAX);
  }
};

} // namespace understudy::detail
