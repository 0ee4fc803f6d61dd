// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reports to `mailboxes` on which node a host runs, and which other nodes have ended.
///
/// The leader's verdict counts. That of another node counts only if the leader has no host. From
/// version 5 of `mailboxes` on, the leader's monitor reports each end too. Only the first report
/// has an effect.

#include <understudy/core/node_event.hpp>
#include <understudy/named/calls/channel.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <utility>

namespace understudy::structures::detail {

class end_reporter {
public:
  end_reporter(mail::call_driver& driver, mail::introduce own)
      : calls_{driver}, own_{std::move(own)} {}

  [[nodiscard]] bool is_introduced() const { return introduced_on_.has_value(); }
  [[nodiscard]] instant wake_time(instant now) const { return calls_.wake_time(now); }

  /// `seen` is an entry that was committed before now.
  void on_event(const node_event& what, log_index seen, instant now) {
    drop_old_reports(now);
    if (what.what == node_event::kind::entered) // under a new id, after an eviction
      own_.origin.node = what.who;
    if (what.what != node_event::kind::process_ended)
      return;
    const bool decides = what.leader == own_.origin.node || what.leader == what.who;
    const auto leader = decides ? member_id{} : what.leader;
    open_[what.who]
        = {{what.who, std::max(what.index, seen), leader, what.risks_data}, now + limit};
  }

  /// Needs version 2 of `mailboxes`.
  void step(instant now) {
    drop_old_reports(now);
    if (!calls_.is_free(now))
      return;
    if (introduced_on_ != own_.origin.node) {
      calls_.submit(own_, limit, [this, node = own_.origin.node](const auto& got, instant) {
        if (got)
          introduced_on_ = node;
      });
    } else if (!open_.empty()) {
      const auto one = open_.extract(open_.begin()).mapped();
      calls_.submit(one.what, one.until - now, [this, one](const auto& got, instant) {
        if (!got)
          open_.try_emplace(one.what.node, one);
      });
    }
  }

private:
  /// Time for a report. A node that cannot commit for longer may itself be cut off.
  static constexpr interval limit = std::chrono::seconds{2};

  struct report {
    mail::report_end what = {};
    instant until = {};
  };

  void drop_old_reports(instant now) {
    std::erase_if(open_, [&](const auto& one) { return one.second.until <= now; });
  }

  mail::channel calls_;
  mail::introduce own_;
  std::optional<member_id> introduced_on_;
  std::map<member_id, report> open_;
};

} // namespace understudy::structures::detail
