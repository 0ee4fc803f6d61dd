// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The layout of an application's types, as a cluster remembers it. wire/layout.hpp makes layouts.

#include <understudy/core/bytes.hpp>
#include <understudy/core/ids.hpp>

#include <cstddef>
#include <cstdint>

namespace understudy::wire::detail {
class layout_writer;
} // namespace understudy::wire::detail

namespace understudy::detail {

struct recorded_layout {
  static constexpr std::size_t bytes_max = 256 << 10;

  std::uint32_t version = 0; ///< of the state machine, or of the kinds. 0: there is no layout
  std::uint64_t digest = 0;  ///< of the other two fields
  bytes types = {};

  friend bool operator==(const recorded_layout&, const recorded_layout&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(version, digest, types); }
};

/// The layout that a member has, while the cluster waits for all members to agree.
struct layout_vote {
  member_id who = {};
  std::uint64_t digest = 0;

  friend bool operator==(const layout_vote&, const layout_vote&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(who, digest); }
};

/// The types of a kind of named actors, as constant data.
struct kind_outline {
  void (*list)(wire::detail::layout_writer& to, std::uint32_t version) = nullptr;
  std::uint32_t since = 1;
  std::uint32_t version = 1;
};

} // namespace understudy::detail
