// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The state and the helpers that all tasks of the membership monitor share.

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/membership_monitor/journal.hpp>
#include <understudy/detail/engine/membership_monitor/signs.hpp>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace understudy {

/// Issues the numbers that match replies to requests.
///
/// Numbers that leave the process start at a random value. A node that restarts under its id must
/// not accept replies meant for its previous process.
class ticket_sequence {
public:
  /// The first number is `drawn` + 1.
  explicit ticket_sequence(std::uint64_t drawn = 0) : drawn_{drawn} {}

  [[nodiscard]] ticket next() { return {++drawn_}; }

private:
  std::uint64_t drawn_;
};

/// The current state and the outputs that the monitor passes to each of its tasks.
struct monitor_context {
  member_id self;
  const core_view& view;
  const signs_of_life& signs;
  instant now;
  ticket_sequence& tickets;
  journal& notes;
  outbox& out;

  /// Returns true if this node leads and may act on the newest configuration. That configuration
  /// must be committed and not joint, and an entry of the leader's term must be committed (M1).
  [[nodiscard]] bool is_firm() const {
    return view.leads && view.term_committed && view.newest.index == view.committed.index
           && !view.newest.content->joint();
  }

  /// Returns the newest configuration. It is empty until the node has received one.
  [[nodiscard]] const configuration& roster() const {
    static const configuration none{};
    return view.newest.content ? *view.newest.content : none;
  }

  /// Returns the present log time; only on the leader.
  [[nodiscard]] log_time log_now() const { return {now - view.founded_at}; }

  /// Returns this node's record in the committed roster, or null.
  [[nodiscard]] const member* own_entry() const {
    return view.committed.content ? find(*view.committed.content, self) : nullptr;
  }

  [[nodiscard]] std::string label(member_id id) const { return label_of(roster(), id); }

  void note(decision what, member_id who, std::string text, std::string summary = {}) {
    notes.note({now, view.term, view.newest.index, what, who, std::move(text), std::move(summary)},
               out);
  }
};

/// Returns a duration as a text such as `250 ms`.
[[nodiscard]] inline std::string in_ms(interval time) {
  return formatted("{} ms", time / std::chrono::milliseconds{1});
}

namespace detail {

/// Returns the leader's view of the peer `id`, or null.
[[nodiscard]] inline const peer_progress* peer_of(const core_view& view, member_id id) {
  const auto found = std::ranges::find(view.peers, id, &peer_progress::id);
  return found == view.peers.end() ? nullptr : &*found;
}

[[nodiscard]] inline bool is_caught_up(const core_view& view, member_id id) {
  const auto* peer = peer_of(view, id);
  return peer && peer->caught_up;
}

[[nodiscard]] inline bool is_in_contact(const core_view& view, member_id id) {
  const auto* peer = peer_of(view, id);
  return peer && peer->in_contact;
}

} // namespace detail

/// Returns true if `id` has depended on a relay for an election timeout, and still does. A healthy
/// member sends single relayed messages after a pause.
[[nodiscard]] inline bool needs_relay(member_id id, interval election_timeout,
                                      const monitor_context& s) {
  return s.signs.was_relayed(id, s.now - 2 * election_timeout, election_timeout)
         && !detail::is_in_contact(s.view, id);
}

} // namespace understudy
