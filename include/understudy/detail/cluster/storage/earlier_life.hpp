// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides at startup whether a node resumes from its store or starts under a new id.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/storage/any_store.hpp>

#include <utility>

namespace understudy {

/// An opened store, and the identity with which its node starts.
struct earlier_life {
  any_store store;
  node_identity self = {};
  recovered_state found = {};
};

/// Opens a node's store. If its log shows the node as a member, the node resumes under its id. This
/// includes a member with a mark, because the other voters may need its vote to elect a leader.
/// Otherwise the store moves its files aside, and the node is a newcomer with a new id. Without the
/// log it must not vote under an id that may have voted (B4).
[[nodiscard]] inline expected<earlier_life> open_incarnation(const store_opener& opener,
                                                             store_wish wish) {
  auto opened = opener(wish);
  if (!opened)
    return std::unexpected<failure>{std::move(opened.error())};
  auto found = opened->recover();
  if (!found)
    return std::unexpected<failure>{std::move(found.error())};
  const auto self = opened->identity();
  if (self == wish.newcomer || find_own_record(*found, self.id))
    return earlier_life{std::move(*opened), self, std::move(*found)};
  UNDERSTUDY_ASSERT(!wish.anew, "a new store has the identity of the newcomer");
  if (auto done = opened->close(); !done)
    return std::unexpected<failure>{std::move(done.error())};
  wish.anew = true;
  return open_incarnation(opener, wish);
}

} // namespace understudy
