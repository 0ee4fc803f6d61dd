// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Compares the states of all members at one entry, for `nodectl compare`.

#include "data_client.hpp"
#include "member_reports.hpp"

#include <ostream>
#include <set>
#include <string>
#include <vector>

namespace nodectl {

/// The members in the status, after a comparison at the entry `index`.
struct state_comparison {
  state_comparison(const options& told, data_client& service)
      : index{service
                  .ask({.method = "POST", .path = "/admin/compare", .is_repeatable = true})["index"]
                  .text},
        members{await_reports(told, service, [this](const json_tree& one) {
          return has_digest(one) || one["report"]["has_stopped"].text == "true";
        })} {}

  [[nodiscard]] bool has_digest(const json_tree& member) const {
    return member["report"]["compared_at"].text == index;
  }

  std::string index;
  std::vector<json_tree> members;
};

/// Throws `command_end` if the states differ, or if a member has no digest.
inline void compare_states(const options& told, data_client& service, std::ostream& out) {
  const state_comparison done{told, service};
  std::set<std::string> digests;
  std::string missing;
  for (const auto& one : done.members)
    if (done.has_digest(one))
      out << printable(member_name(one)) << " has the digest "
          << printable(*digests.insert(one["report"]["state_digest"].text).first) << '\n';
    else
      missing += (missing.empty() ? "" : ", ") + member_name(one);
  if (digests.size() > 1)
    service.refuse("the states differ at entry " + done.index, exit_code::weakened);
  if (!missing.empty())
    service.refuse("the comparison is incomplete, because it has no digest from " + missing,
                   exit_code::unknown);
  out << "the states are equal at entry " << printable(done.index) << '\n';
}

} // namespace nodectl
