// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The replicated limits of a map, of counters and of a rate limiter.

#include <cstdint>

namespace understudy::structures {

/// A command that would exceed a limit is refused. The defaults never change, because stored
/// commands depend on them.
struct key_limits {
  std::uint64_t keys_max = 10'000'000;
  std::uint64_t bytes_max = std::uint64_t{4} << 30; ///< of all encoded keys and values

  friend bool operator==(const key_limits&, const key_limits&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(keys_max, bytes_max); }
};

/// The size of a structure. An expired key counts until a tick has removed it.
struct key_usage {
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  key_limits limits = {};

  friend bool operator==(const key_usage&, const key_usage&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(keys, bytes, limits); }
};

/// Replaces both limits. Existing keys stay, even above the limits.
struct set_key_limits {
  using reply = key_usage;
  key_limits limits = {};

  template <class Archive> void serialize(Archive& archive) { archive(limits); }
};

struct get_key_usage {
  using reply = key_usage;

  template <class Archive> void serialize(Archive&) {}
};

} // namespace understudy::structures
