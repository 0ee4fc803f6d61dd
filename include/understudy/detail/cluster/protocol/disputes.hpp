// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/ids.hpp>
#include <understudy/detail/cluster/protocol/line_table.hpp>
#include <understudy/detail/cluster/protocol/start_report.hpp>
#include <understudy/detail/cluster/protocol/switchboard_outbox.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// A conflict between two starts of one node. The process with the older start is connected, and a
/// ping checks whether it still runs.
struct dispute {
  member_id who = {};
  line_id older = 0;       ///< the connection to the process with the older start
  std::uint64_t reply = 0; ///< see `connection::ask`
  line_id newer = 0;       ///< the connection to the newer process; 0: another member knows it
  peer_record told = {};   ///< the record that another member sent, if `newer` is 0
};

/// All open disputes of a switchboard.
class disputes {
public:
  /// Pings the peer of the connection `id` and returns true if it has fewer starts than `newer`.
  /// Keeps one dispute for each newer connection, and one for each member's record.
  bool open(line_table& lines, line_id id, const start_list& newer, dispute one) {
    auto& older = lines.at(id);
    if (!has_fewer_starts(older, newer))
      return false;
    one.older = id;
    one.reply = older.end.ask();
    lines.touch(id);
    const auto is_same = [&](const dispute& d) { return d.who == one.who && d.newer == one.newer; };
    const auto known = std::ranges::find_if(open_, is_same);
    if (known == open_.end())
      open_.push_back(std::move(one));
    else if (known->told.starts.count() <= one.told.starts.count())
      known->told = std::move(one.told);
    return true;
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
