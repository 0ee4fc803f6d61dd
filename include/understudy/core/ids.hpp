// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Gives each number of the protocol its own type.
///
/// Terms and indexes are both 64-bit counters, and confusing them can lose data. With distinct
/// types, passing a term as an index is a compile error.

#include <compare>
#include <cstddef>
#include <cstdint>
#include <format>
#include <functional>
#include <ostream>

namespace understudy {

/// Minimum index at which a recovered cluster begins. No cluster reaches it without a recovery.
inline constexpr std::int64_t recovery_jump_min = std::int64_t{1} << 40;

/// A counter that can be compared, counted up and subtracted, but only within its own kind.
template <class Tag> struct counter {
  std::uint64_t value = 0;

  [[nodiscard]] constexpr counter next() const { return {value + 1}; }
  /// Returns the preceding value, or 0 for 0.
  [[nodiscard]] constexpr counter previous() const { return {value - std::uint64_t{value != 0}}; }
  constexpr counter& operator++() {
    ++value;
    return *this;
  }

  friend constexpr auto operator<=>(counter, counter) = default;
  friend constexpr counter operator+(counter a, std::uint64_t n) { return {a.value + n}; }
  /// Returns the distance from `a` up to `b`, or 0 if `a` is larger.
  friend constexpr std::uint64_t operator-(counter b, counter a) {
    return b.value > a.value ? b.value - a.value : 0;
  }
  friend std::ostream& operator<<(std::ostream& out, counter c) { return out << c.value; }

  template <class Archive> void serialize(Archive& archive) { archive(value); }
};

/// An id whose order has no meaning. 0 stands for "none".
template <class Tag> struct identifier {
  std::uint64_t value = 0;

  [[nodiscard]] constexpr explicit operator bool() const { return value != 0; }
  friend constexpr auto operator<=>(identifier, identifier) = default;
  friend std::ostream& operator<<(std::ostream& out, identifier i) { return out << i.value; }

  template <class Archive> void serialize(Archive& archive) { archive(value); }
};

namespace detail {
template <class T> inline constexpr bool is_id = false;
template <class Tag> inline constexpr bool is_id<counter<Tag>> = true;
template <class Tag> inline constexpr bool is_id<identifier<Tag>> = true;
} // namespace detail

/// Raft's term (§5.1): at most one leader in each. The first election is for term 1.
using term_number = counter<struct term_tag>;

/// A position in the log. The first entry has index 1; 0 is "before the log".
using log_index = counter<struct index_tag>;

/// Numbers a session's requests from 1. Session and number identify a request permanently.
using request_number = counter<struct request_tag>;

/// Numbers a component's writes or requests, so that a late reply cannot match a newer request.
using generation = counter<struct generation_tag>;

/// Identifies one incarnation of a node or client. It is random and never reused. A node that lost
/// its log restarts under another id, so it can never vote twice (B4, B6).
using member_id = identifier<struct member_tag>;

/// Identifies a cluster, and is drawn at its founding. Clusters never mix (I10).
using cluster_id = identifier<struct cluster_tag>;

/// One exactly-once session: the index of the entry that opened it.
using session_id = identifier<struct session_tag>;

/// Matches a reply to its request. It has a meaning only to the process that issued it.
using ticket = identifier<struct ticket_tag>;

} // namespace understudy

/// Formats a counter or an id as its number. An application's own formatter takes precedence.
template <class Id>
  requires understudy::detail::is_id<Id>
struct std::formatter<Id> : formatter<std::uint64_t> {
  auto format(Id id, auto& context) const {
    return formatter<std::uint64_t>::format(id.value, context);
  }
};

template <class Tag> struct std::hash<understudy::counter<Tag>> {
  std::size_t operator()(understudy::counter<Tag> c) const noexcept {
    return std::hash<std::uint64_t>{}(c.value);
  }
};

template <class Tag> struct std::hash<understudy::identifier<Tag>> {
  std::size_t operator()(understudy::identifier<Tag> i) const noexcept {
    return std::hash<std::uint64_t>{}(i.value);
  }
};
