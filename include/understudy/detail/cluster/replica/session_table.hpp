// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records applied requests and their replies, so that a retried command is applied once (C6).
///
/// The table is replicated, and is part of every snapshot. Only applied entries change it, using
/// their own timestamps. So it is equal on all nodes at the same index (C9).
///
/// A session's id is the index of the entry that opened it. The configuration that admits a node
/// opens that node's session, and the configuration that removes the node closes it. A client opens
/// and closes a portable session. An `expire_sessions` entry closes idle portable sessions. A
/// session with its own expiry ends at a tick instead. A closed session applies no commands, but
/// still serves `settle` for a while.
///
/// A node that restarts does not know which numbers it has used. So it opens a portable session,
/// and makes that its own with `resume_session`. A member always has exactly one open session.
/// The limit `sessions_max` binds only callers, because leaked sessions must not stop a node.

#include <understudy/core/configuration.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_time.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/cluster/replica/reply_window.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace understudy {

/// The replicated state of one session.
struct session_record {
  enum class kind : std::uint8_t { portable = 0, node = 1 };
  kind what = kind::portable;
  bool open = true;
  log_time touched = {}; ///< time of the latest request, or of closing
  reply_window replies = {};
  interval expiry{0}; ///< of an open portable session. 0: the setting `session_expiry_ms`

  /// Leaves out `expiry`, which older snapshots lack.
  template <class Archive> void serialize(Archive& archive) {
    archive(what, open, touched, replies);
  }
};

/// All sessions of the cluster.
class session_table {
public:
  /// The decision on a command. If `answer` is empty, apply the command and `record` its reply.
  struct decision {
    session_record* of = nullptr;
    std::uint64_t digest = 0;
    std::optional<expected<bytes>> answer = {};
  };

  /// Looks up a command without changing the table. So the table stays as it was before the entry
  /// if the state machine fails to apply the command.
  [[nodiscard]] decision decide(const command& c) {
    const auto found = sessions_.find(c.session);
    if (found == sessions_.end() || !found->second.open)
      return {.answer = fail(errc::session_unknown)};
    auto& s = found->second;
    const auto below = std::max(s.replies.below(), c.answered_below);
    if (c.number < below)
      return {.of = &s, .answer = fail(errc::already_answered)};
    if (!in_window(c.number, below))
      return {.of = &s, .answer = fail_publicly(errc::overloaded, "beyond the session's window")};
    const auto digest = digest_of(c.body.view());
    const auto* stored = s.replies.find(c.number);
    if (!stored)
      return {.of = &s, .digest = digest};
    if ((stored->what != stored_reply::kind::burnt || stored->refused())
        && stored->command != digest)
      return {.of = &s, .answer = fail(errc::sequence_reused)};
    return {.of = &s, .answer = stored->result()};
  }

  /// Completes a command that is not applied, and returns its result.
  [[nodiscard]] expected<bytes> conclude(decision d, const command& c, log_time stamp) {
    UNDERSTUDY_ASSERT(d.answer, "a command that is not applied has a result");
    if (d.of)
      touch(*d.of, c, stamp);
    return std::move(*d.answer);
  }

  /// Completes an applied command: stores its reply, and the index `at` of its entry. The result is
  /// valid until the next change.
  const stored_reply& record(const decision& d, const command& c, log_time stamp, bytes&& reply,
                             log_index at = {}) {
    return store(d, c, stamp, std::move(reply), stored_reply::kind::applied,
                 stored_reply::kind::too_large,
                 protocol_ >= reply_indexes_since ? at : log_index{});
  }

  /// Completes a command that the state machine refused, and returns the result for the caller.
  /// Stores the reason if the session has space for it.
  [[nodiscard]] expected<bytes> record_refusal(const decision& d, const command& c, log_time stamp,
                                               const failure& why) {
    using enum stored_reply::kind;
    if (protocol_ >= detail::reasons_since)
      return store(d, c, stamp, wire::encode_reason(why), refused, refused).result();
    return store(d, c, stamp, bytes{detail::old_texts::write_result(why)}, burnt, burnt).result();
  }

  /// Returns the result of a request. Without a result, it uses up the number, so the request is
  /// never applied. A refused command is `not_applied`, so that its sender can resend it under
  /// another number.
  [[nodiscard]] expected<bytes> settle(const understudy::settle& asked, log_time stamp) {
    const auto found = sessions_.find(asked.session);
    if (found == sessions_.end())
      return fail(errc::session_unknown);
    auto& s = found->second;
    if (s.open)
      renew(asked.session, s, stamp);
    if (asked.number < s.replies.below())
      return fail(errc::already_answered);
    if (const auto* stored = s.replies.find(asked.number))
      return stored->refused() ? fail(errc::not_applied) : stored->result();
    if (!s.open)
      return fail(errc::not_applied);
    if (!in_window(asked.number, s.replies.below()))
      return fail_publicly(errc::overloaded, "beyond the session's window");
    s.replies.store(asked.number, {.what = stored_reply::kind::burnt});
    return fail(errc::not_applied);
  }

  /// Deletes the stored replies up to an index. A retry then fails, and `is_reply_lost`.
  void purge(log_index through) {
    using enum stored_reply::kind;
    for (auto& one : sessions_)
      one.second.replies.purge(through, protocol_ >= detail::reasons_since ? purged : too_large);
  }

  /// Opens the portable session `id`.
  [[nodiscard]] expected<bytes> open(session_id id, log_time stamp) {
    if (open_count() >= rules_.sessions_max)
      return fail_publicly(
          errc::too_many_sessions,
          formatted(
              "the cluster has reached sessions_max ({}): close sessions, or raise that setting",
              rules_.sessions_max));
    return open_anyhow(id, stamp);
  }

  /// Applies the entry `resume_session` whose index is `at`.
  [[nodiscard]] expected<bytes> open_or_resume(const resume_session& asked, log_index at,
                                               log_time stamp) {
    if (asked.successor || protocol_ < detail::member_sessions_since)
      return resume(asked, stamp);
    const session_id id{at.value};
    return members_.contains(asked.session) ? open_anyhow(id, stamp) : open(id, stamp);
  }

  /// Restarts the idle time of a portable session, and sets its own expiry. Idempotent.
  [[nodiscard]] expected<bytes> keep(const keep_session& asked, log_time stamp) {
    if (protocol_ < kept_sessions_since)
      return fail_publicly(errc::version_not_in_use,
                           "the cluster does not use protocol version 6 yet");
    if (asked.expiry < interval{0} || asked.expiry > keep_session::expiry_max)
      return fail_publicly(errc::rejected, "the expiry of a session must be from 0 to one day");
    const auto found = sessions_.find(asked.session);
    if (found == sessions_.end() || !found->second.open)
      return fail(errc::session_unknown);
    auto& s = found->second;
    if (s.what == session_record::kind::node)
      return fail_publicly(errc::rejected, "a node's own session does not expire");
    renew(asked.session, s, stamp);
    if (asked.expiry > interval{0})
      set_expiry(asked.session, s, asked.expiry);
    return bytes{};
  }

  /// Closes a portable session. Idempotent.
  [[nodiscard]] expected<bytes> close(session_id id, log_time stamp) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end())
      return fail(errc::session_unknown);
    if (found->second.what == session_record::kind::node)
      return fail_publicly(errc::rejected,
                           "a node's own session ends when the node leaves the roster");
    if (found->second.open)
      shut(found->first, found->second, stamp);
    return bytes{};
  }

  /// Replaces the session of a member with a later portable session. Idempotent. A late request of
  /// the member's previous process names an earlier session, and is refused.
  [[nodiscard]] expected<bytes> resume(const resume_session& asked, log_time stamp) {
    const auto member = members_.find(asked.session);
    if (protocol_ < resumed_sessions_since || member == members_.end()
        || asked.successor < member->second)
      return fail_publicly(errc::rejected, "the node has left the roster, or has a later session");
    if (asked.successor == member->second)
      return bytes{};
    const auto found = sessions_.find(asked.successor);
    if (found == sessions_.end() || !found->second.open)
      return fail(errc::session_unknown);
    if (found->second.what == session_record::kind::node)
      return fail_publicly(errc::rejected, "the session belongs to another node");
    found->second.what = session_record::kind::node;
    set_expiry(found->first, found->second, {});
    const auto previous = std::exchange(member->second, asked.successor);
    shut(previous, sessions_.at(previous), stamp);
    return bytes{};
  }

  /// Returns the earliest time at which a session with its own expiry ends.
  [[nodiscard]] std::optional<log_time> due() const {
    return deadlines_.empty() ? std::nullopt : std::optional{deadlines_.begin()->first};
  }

  /// Closes the sessions whose own expiry has passed, at most `expiries_per_entry`.
  void expire_due(log_time now) {
    for (auto left = expiries_per_entry; left > 0 && due() && *due() <= now; --left) {
      const auto id = deadlines_.begin()->second;
      shut(id, sessions_.at(id), now);
    }
  }

  /// Closes every other portable session without a request for `session_expiry_ms`, and forgets
  /// those that were closed that long ago.
  void expire(log_time now) {
    std::vector<session_id> idle;
    for (const auto& [id, s] : sessions_)
      if (s.open && s.what == session_record::kind::portable && s.expiry == interval{0}
          && now - s.touched >= rules_.session_expiry())
        idle.push_back(id);
    // The order of closing is replicated state, so it must not depend on the hash table.
    std::sort(idle.begin(), idle.end());
    for (const auto id : idle)
      shut(id, sessions_.at(id), now);
    while (!closed_.empty()
           && now - sessions_.at(closed_.front()).touched >= rules_.session_expiry())
      forget_oldest_closed();
  }

  /// Applies a configuration: uses its settings, opens the sessions of new nodes, and closes those
  /// of removed nodes.
  void follow(const configuration& next, log_time stamp) {
    rules_ = next.rules;
    protocol_ = next.protocol_version;
    std::map<session_id, session_id> present;
    for (const auto& m : next.members) {
      const session_id own{m.entered.value};
      if (!own)
        continue;
      const auto known = members_.find(own);
      const bool is_new = known == members_.end();
      UNDERSTUDY_ASSERT(present.emplace(own, is_new ? own : known->second).second,
                        "each member has its own enter entry");
      if (is_new)
        insert(own, session_record::kind::node, stamp);
    }
    for (const auto& [first, current] : members_)
      if (!present.contains(first))
        shut(current, sessions_.at(current), stamp);
    members_ = std::move(present);
  }

  /// Returns the sessions that were closed since the last call, in that order.
  [[nodiscard]] std::vector<session_id> take_ended() { return std::exchange(ended_, {}); }

  /// Returns the session, or null.
  [[nodiscard]] const session_record* find(session_id id) const {
    const auto found = sessions_.find(id);
    return found == sessions_.end() ? nullptr : &found->second;
  }

  /// Returns the index of the entry that applied a command; 0 if the table does not have it.
  [[nodiscard]] log_index index_of(session_id id, request_number number) const {
    const auto* s = find(id);
    const auto* stored = s ? s->replies.find(number) : nullptr;
    return stored ? stored->index : log_index{};
  }

  /// Returns the open session of each member, by its first session.
  [[nodiscard]] const std::map<session_id, session_id>& of_members() const { return members_; }

  /// Returns the open portable sessions, oldest first.
  [[nodiscard]] std::vector<session_id> open_portable() const {
    std::vector<session_id> ids;
    for (const auto& [id, s] : sessions_)
      if (s.open && s.what == session_record::kind::portable)
        ids.push_back(id);
    std::sort(ids.begin(), ids.end());
    return ids;
  }

  [[nodiscard]] std::size_t open_count() const { return sessions_.size() - closed_.size(); }
  [[nodiscard]] bool any_portable() const { return open_count() > members_.size(); }
  [[nodiscard]] std::size_t closed_count() const { return closed_.size(); }

  /// Returns the settings of the newest applied configuration.
  [[nodiscard]] const settings& rules() const { return rules_; }

  /// Returns the protocol version of the newest applied configuration.
  [[nodiscard]] std::uint32_t protocol() const { return protocol_; }

  template <class Archive> void save(Archive& archive) const {
    auto ids = sessions_ | std::views::keys | std::ranges::to<std::vector>();
    std::sort(ids.begin(), ids.end());
    rules_.write(archive, {.protocol = protocol_});
    archive(closed_, ids);
    for (const auto id : ids)
      serialize_session(archive, sessions_.at(id));
    if (protocol_ >= resumed_sessions_since)
      archive(members_);
  }

  template <class Archive> void load(Archive& archive) {
    *this = {};
    std::vector<session_id> ids;
    protocol_ = rules_.read(archive).protocol;
    archive(closed_, ids);
    std::set<session_id> of_nodes;
    for (const auto id : ids) {
      auto& s = sessions_[id];
      serialize_session(archive, s);
      if (s.open && s.what == session_record::kind::node)
        of_nodes.insert(id);
      if (s.expiry != interval{0} && !can_have_expiry(s))
        throw wire::malformed{"a session has an impossible expiry"};
      set_expiry(id, s, s.expiry);
    }
    if (protocol_ >= resumed_sessions_since)
      archive(members_);
    else
      for (const auto id : of_nodes)
        members_.emplace(id, id);
    if (!consistent(ids.size()) || !belong_to_members(std::move(of_nodes)))
      throw wire::malformed{"sessions that do not fit together"};
  }

private:
  [[nodiscard]] bytes open_anyhow(session_id id, log_time stamp) {
    insert(id, session_record::kind::portable, stamp);
    return wire::encode(id);
  }

  void serialize_session(auto& archive, auto& s) const {
    archive(s);
    if (protocol_ >= reply_indexes_since)
      reply_window::serialize_indexes(archive, s.replies);
    if (protocol_ >= kept_sessions_since)
      archive(s.expiry);
  }

  [[nodiscard]] static bool can_have_expiry(const session_record& s) {
    return s.open && s.what == session_record::kind::portable && s.expiry > interval{0}
           && s.expiry <= keep_session::expiry_max;
  }

  /// Stores a result of kind `what`, or of kind `without` if the session has no space for `reply`.
  const stored_reply& store(const decision& d, const command& c, log_time stamp, bytes&& reply,
                            stored_reply::kind what, stored_reply::kind without,
                            log_index at = {}) {
    UNDERSTUDY_ASSERT(d.of && !d.answer, "only a new command has a result to store");
    touch(*d.of, c, stamp);
    auto& replies = d.of->replies;
    stored_reply stored{.what = what, .command = d.digest, .index = at};
    if (replies.stored_bytes() + reply.size() > rules_.session_bytes_max)
      stored.what = without;
    else
      stored.reply = std::move(reply);
    return replies.store(c.number, std::move(stored));
  }

  void touch(session_record& s, const command& c, log_time stamp) {
    renew(c.session, s, stamp);
    s.replies.forget_below(c.answered_below);
  }

  /// Restarts the idle time of an open session.
  void renew(session_id id, session_record& s, log_time stamp) {
    if (s.expiry != interval{0} && stamp > s.touched) {
      deadlines_.erase({s.touched + s.expiry, id});
      deadlines_.emplace(stamp + s.expiry, id);
    }
    s.touched = std::max(s.touched, stamp);
  }

  void set_expiry(session_id id, session_record& s, interval expiry) {
    deadlines_.erase({s.touched + s.expiry, id});
    s.expiry = expiry;
    if (expiry != interval{0})
      deadlines_.emplace(s.touched + expiry, id);
  }

  /// Returns true if `number` is near enough to `below`. The largest possible number is excluded,
  /// because the end of its range would overflow.
  [[nodiscard]] bool in_window(request_number number, request_number below) const {
    const auto width = std::min<std::uint64_t>(rules_.session_window, reply_window::span_max);
    return number - below < width && number < number.next();
  }

  void insert(session_id id, session_record::kind what, log_time stamp) {
    const bool fresh
        = sessions_.try_emplace(id, session_record{.what = what, .touched = stamp}).second;
    UNDERSTUDY_ASSERT(fresh, "an entry opens one session");
  }

  void shut(session_id id, session_record& s, log_time stamp) {
    set_expiry(id, s, {});
    s.open = false;
    s.touched = stamp;
    closed_.push_back(id);
    ended_.push_back(id);
    // The closed sessions of short-lived clients must not fill the memory.
    while (closed_.size() > rules_.sessions_max)
      forget_oldest_closed();
  }

  void forget_oldest_closed() {
    sessions_.erase(closed_.front());
    closed_.pop_front();
  }

  /// Returns true if there are `listed` sessions, and `closed_` has exactly the closed sessions,
  /// each once.
  [[nodiscard]] bool consistent(std::size_t listed) const {
    const std::set<session_id> closed{closed_.begin(), closed_.end()};
    const auto is_closed = [&](const auto& s) { return !s.second.open; };
    const auto shut_count = std::count_if(sessions_.begin(), sessions_.end(), is_closed);
    return sessions_.size() == listed && closed.size() == closed_.size()
           && static_cast<std::size_t>(shut_count) == closed.size()
           && std::all_of(closed.begin(), closed.end(), [&](session_id id) {
                const auto found = sessions_.find(id);
                return found != sessions_.end() && !found->second.open;
              });
  }

  /// Returns true if each of `sessions` is the current session of one member, and no member lacks
  /// one.
  [[nodiscard]] bool belong_to_members(std::set<session_id> sessions) const {
    for (const auto& [first, current] : members_)
      if (sessions.erase(current) == 0)
        return false;
    return sessions.empty();
  }

  settings rules_;
  std::uint32_t protocol_ = 1; ///< the protocol version in use, which selects the encoding
  std::unordered_map<session_id, session_record> sessions_;
  std::map<session_id, session_id>
      members_;                   ///< the open session of each member, by its first session
  std::deque<session_id> closed_; ///< in the order in which they were closed
  std::vector<session_id> ended_; ///< for `take_ended`
  std::set<std::pair<log_time, session_id>> deadlines_; ///< of the sessions with their own expiry
};

} // namespace understudy
