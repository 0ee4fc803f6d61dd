// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Has the forms in which two replies carry their later fields to a reader of release 0.11.0.

#include <understudy/detail/named/mailboxes/kind_census.hpp>
#include <understudy/wire/codec.hpp>

#include <cstdint>

namespace understudy::structures::detail::old_replies {

/// Marks `replaced_through` in the reply to `take_guarded`, if `callers` and `followers` follow.
inline constexpr std::uint64_t more_follows = std::uint64_t{1} << 63;

void mark_work(auto& reply) {
  if (!reply.callers.empty() || !reply.followers.empty())
    reply.replaced_through |= more_follows;
}

/// Writes or reads the fields that the mark announces. Returns false without the mark.
template <class Archive> bool serialize_work(Archive& archive, auto& reply) {
  if ((reply.replaced_through & more_follows) == 0)
    return false;
  archive(reply.callers, reply.followers);
  if constexpr (Archive::is_loading::value)
    reply.replaced_through &= ~more_follows;
  return true;
}

/// The reply to `read_layouts` has the census in a row whose name no kind has.
inline constexpr const char* census_row = "/";

void add_census_row(auto& reply) {
  reply.recorded[census_row].types = wire::encode(reply.census);
}

/// Fills the census from its row, unless it has arrived in its field.
void take_census_row(auto& reply) {
  if (const auto row = reply.recorded.extract(census_row); row && reply.census == kind_census{})
    reply.census = wire::decode<kind_census>(row.mapped().types.view()).value_or(kind_census{});
}

} // namespace understudy::structures::detail::old_replies
