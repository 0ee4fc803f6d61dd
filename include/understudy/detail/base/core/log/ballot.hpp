// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>

namespace understudy {

/// The newest term that this node has seen, and its vote in that term (§5.1). Both must be durable
/// before the node sends a message that depends on them.
struct ballot {
  term_number term = {};
  member_id vote = {}; ///< none: the node has not voted in this term

  friend bool operator==(const ballot&, const ballot&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(term, vote); }
};

} // namespace understudy
