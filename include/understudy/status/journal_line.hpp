// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/core/node_state.hpp>
#include <understudy/core/time.hpp>

#include <ostream>
#include <string>
#include <string_view>

namespace understudy {

[[nodiscard]] constexpr std::string_view to_string(decision what) {
  switch (what) {
  case decision::plan:
    return "plan";
  case decision::eviction:
    return "eviction";
  case decision::drop:
    return "drop";
  case decision::passed_over:
    return "passed_over";
  case decision::hand_back:
    return "hand_back";
  case decision::instruction:
    return "instruction";
  case decision::leave:
    return "leave";
  case decision::reinstatement:
    return "reinstatement";
  case decision::move:
    return "move";
  }
  return "unlisted";
}

inline std::ostream& operator<<(std::ostream& out, decision d) {
  return out << to_string(d);
}

/// One decision.
struct journal_line {
  instant when = {};
  term_number term = {};
  log_index base = {}; ///< index of the newest configuration at that time
  decision what = decision::plan;
  member_id who = {};       ///< the member it is about; none: the voters as a whole
  std::string text = {};    ///< the reason and its inputs
  std::string summary = {}; ///< a plan as a plain sentence
};

} // namespace understudy
