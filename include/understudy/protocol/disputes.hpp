// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/protocol/start_report.hpp>
#include <understudy/protocol/switchboard_outbox.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// There are two starts of one node, and a process with the older one is connected. The node asks
/// that process for a sign of life.
struct dispute {
  member_id who = {};
  line_id older = 0;       ///< the connection to the process with the older start
  std::uint64_t reply = 0; ///< see `connection::ask`
  line_id newer = 0;       ///< the connection to the newer process; 0: another member knows it
  peer_record told = {};   ///< the record of that member
};

/// All open disputes of a switchboard.
class disputes {
public:
  /// Keeps one dispute for each newer connection, and one for each member's record.
  void add(dispute one) {
    const auto is_same = [&](const dispute& d) { return d.who == one.who && d.newer == one.newer; };
    if (std::ranges::none_of(open_, is_same))
      open_.push_back(std::move(one));
  }

  /// Removes and returns the disputes that a reply on the connection `older` has decided. `answers`
  /// is the number of replies so far.
  [[nodiscard]] std::vector<dispute> answered(line_id older, std::uint64_t answers) {
    return take([&](const dispute& d) { return d.older == older && answers >= d.reply; });
  }

  /// Removes the disputes of a connection that has ended. Returns those in which it was the older.
  [[nodiscard]] std::vector<dispute> ended(line_id which) {
    std::erase_if(open_, [&](const dispute& d) { return d.newer == which && d.newer != 0; });
    return take([&](const dispute& d) { return d.older == which; });
  }

private:
  template <class Wanted> std::vector<dispute> take(Wanted is_wanted) {
    const auto rest = std::ranges::stable_partition(open_, std::not_fn(is_wanted));
    std::vector<dispute> taken{std::make_move_iterator(rest.begin()),
                               std::make_move_iterator(rest.end())};
    open_.erase(rest.begin(), rest.end());
    return taken;
  }

  std::vector<dispute> open_;
};

} // namespace understudy::protocol
