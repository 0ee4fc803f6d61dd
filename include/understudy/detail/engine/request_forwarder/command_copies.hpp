// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the copies of the commands that a leader has proposed and not applied yet.
///
/// A sender repeats a command whose reply is late. A second entry would make the log slower still,
/// so the copy waits for the outcome of the first entry. If that entry is applied between two
/// attempts, its reply waits for the copy.

#include <understudy/core/digest.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/detail/base/core/log/entry.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

namespace understudy::detail {

/// The proposed commands of other senders, in the order of the log.
class command_copies {
public:
  void proposed(ticket id, const command& c) {
    auto& of = sessions_[c.session];
    of = {std::max(of.highest, c.number), of.open + 1};
    open_.push_back({id, c, {}});
  }

  /// Returns the copies that wait for a command with the session, number and body of `c`. The
  /// caller adds its own. Null if no such command is proposed.
  [[nodiscard]] std::vector<ticket>* waiting_for(const command& c) {
    const auto of = sessions_.find(c.session);
    if (of == sessions_.end() || c.number > of->second.highest)
      return nullptr;
    const auto found = std::ranges::find_if(open_, [&](const original& one) {
      return one.what.number == c.number && one.what.session == c.session
             && one.what.body == c.body;
    });
    return found == open_.end() ? nullptr : &found->copies;
  }

  /// Ends the oldest call in the log, and returns its copies.
  [[nodiscard]] std::vector<ticket> take_oldest(ticket id) {
    return open_.empty() || open_.front().id != id ? std::vector<ticket>{} : take(open_.begin());
  }

  /// Ends a call that the raft core has refused, and returns its copies.
  [[nodiscard]] std::vector<ticket> take_refused(ticket id) {
    const auto found = std::ranges::find(open_.rbegin(), open_.rend(), id, &original::id);
    return found == open_.rend() ? std::vector<ticket>{} : take(std::prev(found.base()));
  }

  /// Keeps the reply to the oldest call in the log. A copy may be on its way, or in the line.
  void keep_reply(ticket id, const reply& what, instant now) {
    if (open_.empty() || open_.front().id != id)
      return;
    if (kept_bytes_ > kept_bytes_max)
      forget_replies(instant::max());
    kept_until_ = now + kept_time;
    const auto& c = open_.front().what;
    kept_.insert({{c.session, c.number}, {digest_of(c.body.view()), what}});
    kept_bytes_ += kept_overhead_bytes + what.body.size();
  }

  /// Returns the kept reply to an equal command.
  [[nodiscard]] std::optional<reply> kept_reply(const command& c) const {
    const auto found = kept_.find({c.session, c.number});
    if (found == kept_.end() || found->second.first != digest_of(c.body.view()))
      return std::nullopt;
    return found->second.second;
  }

  /// Drops the replies unless one is recent. A later copy then gets an entry, and its reply from
  /// the session table.
  void forget_replies(instant now) {
    if (now < kept_until_)
      return;
    kept_.clear();
    kept_bytes_ = 0;
  }

private:
  static constexpr interval kept_time = std::chrono::seconds{5};
  static constexpr std::size_t kept_bytes_max = std::size_t{4} << 20;
  static constexpr std::size_t kept_overhead_bytes = 256;

  struct original {
    ticket id;
    command what;
    std::vector<ticket> copies;
  };

  /// Spares the search for a new command.
  struct summary {
    request_number highest;
    std::size_t open = 0;
  };

  std::vector<ticket> take(const std::deque<original>::iterator& one) {
    if (const auto of = sessions_.find(one->what.session); --of->second.open == 0)
      sessions_.erase(of);
    auto copies = std::move(one->copies);
    open_.erase(one);
    return copies;
  }

  std::deque<original> open_;
  std::unordered_map<session_id, summary> sessions_;
  /// Each reply has the digest of its command.
  std::map<std::pair<session_id, request_number>, std::pair<std::uint64_t, reply>> kept_;
  std::size_t kept_bytes_ = 0;
  instant kept_until_ = {};
};

} // namespace understudy::detail
