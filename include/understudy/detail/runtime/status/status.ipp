// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/status/status.hpp>

#include <ostream>

namespace understudy {

UNDERSTUDY_SEAM std::ostream& operator<<(std::ostream& out, const node_status& s) {
  const auto name_of = [&](member_id id) { return name_among(s.members, id); };
  out << name_among(s.members, s.id, s.name) << ' ' << s.role << ", rank " << s.rank << " of "
      << s.members.size() << ", term " << s.term << ", leader "
      << (s.leader ? name_of(s.leader) : "none") << ", log " << s.last << '/' << s.commit << '/'
      << s.applied << ", lag " << s.lag << ", voters";
  for (const auto v : s.voters)
    out << ' ' << name_of(v);
  if (!s.awaited_voters.empty())
    out << ", waits for a majority of " << s.awaited_voters;
  if (s.copies != 0)
    out << ", copies " << s.copies;
  if (const auto progress = progress_of(s); !progress.empty())
    out << ", catching up: " << progress;
  if (!s.why_not_voter.empty())
    out << ", not a voter: " << s.why_not_voter;
  if (s.zones && !s.zones->survives)
    out << ", " << s.zones->text();
  for (const auto& wish : s.unmet_wishes)
    out << ", " << wish;
  for (const auto& one : s.remarks)
    out << ", " << one;
  if (s.disk_full)
    out << ", its disk is full";
  if (s.has_lost_files())
    out << ", " << s.obstacle.detail;
  if (s.stopped)
    out << ", stopped";
  if (s.trouble.code != errc::none)
    out << ", trouble: " << s.trouble;
  return out;
}

} // namespace understudy
