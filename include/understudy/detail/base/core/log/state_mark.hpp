// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The digest of a state, against which a later replay of the log is checked.

#include <understudy/core/divergence.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>

#include <string>

namespace understudy::detail {

struct state_mark {
  digest_sum at = {};       ///< index 0: there is no mark
  bool was_queried = false; ///< so a query may have filled a cache that `serialize` writes
  std::string build = {};   ///< of the writer, if `was_queried`; empty until the mark is stored

  friend bool operator==(const state_mark&, const state_mark&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(at, was_queried, build); }
};

/// Returns the mark as it is stored. The first call reads the executable file.
[[nodiscard]] inline state_mark with_build(state_mark own) {
  if (own.was_queried && own.build.empty())
    own.build = build_digest();
  return own;
}

} // namespace understudy::detail
