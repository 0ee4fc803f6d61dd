// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <cstdint>

namespace understudy::protocol {

/// The oldest and the newest version of the protocol that this release supports.
///
/// Version 2 adds `members_request` and `members_reply`, by which clients learn the members.
/// Version 3 adds `service`, by which both peers compare their services.
/// Version 4 adds `start_report`, by which nodes detect copied and outdated directories, and
/// `founding_report`, by which nodes found a cluster together. Version 5 adds `survey_request`
/// and `survey_reply`, by which nodes report their state and the URLs of their pages.
inline constexpr std::uint32_t version_min = 1;
inline constexpr std::uint32_t version_max = 5;

} // namespace understudy::protocol
