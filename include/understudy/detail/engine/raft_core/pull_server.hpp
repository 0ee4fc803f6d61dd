// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves committed entries to pullers. Any voter can be a source (S2).
///
/// A request waits until there are new entries or its time is up (long polling). So listeners lag
/// by about a round trip, and an idle cluster costs almost nothing. A reply has only committed
/// entries, which follow the requested position without a gap (M19). A pull counts neither as a
/// heartbeat nor as a vote. A puller that lags can allow several replies in a row with `pull_more`.

#include <understudy/core/messages.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/raft_core/core_state.hpp>
#include <understudy/detail/engine/raft_core/hot_path.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace understudy {

/// The leader that this node reports to pullers.
struct known_leader {
  /// The value of `silent` for a leader known only from a second-hand report.
  static constexpr interval hearsay = std::chrono::hours{1};

  member_id id = {};
  interval silent{0};
  interval trails{0}; ///< as in `pull_reply`
};

/// Holds pull requests, and tracks the position of each puller.
class pull_server {
public:
  /// A request, advanced to the position of its next reply.
  struct question {
    pull_request what = {.cluster = {}};
    instant until = {};
    std::uint32_t sent = 0;
    std::uint32_t allowed = 1; ///< number of replies that the puller takes
  };

  /// The time of a puller's last request, and the position up to which it has stored the log.
  struct visit {
    log_position stored = {};
    instant at = {};
    bool link_lost = false;
    std::shared_ptr<const snapshot> image = nullptr; ///< the snapshot being sent, kept until done
    generation ask = {};                             ///< of the last request
    std::optional<question> rest = {};               ///< continues with a `pull_more`
    bool is_in_transfer = false; ///< has received a chunk, and has not caught up since
  };

  /// Takes a request, which replaces any older request of that puller.
  ///
  /// If `pullers_max` requests are waiting, replies immediately with data or a refusal. Only
  /// waiting is limited, so a puller always receives the entries that it lacks.
  void ask(member_id from, const pull_request& what, core_state& state, known_leader leader,
           instant now, outbox& out) {
    if (visits_.contains(from) || visits_.size() < state.options.pullers_max) {
      auto& seen = visits_[from];
      seen = {.stored = what.from,
              .at = now,
              .image = std::move(seen.image),
              .ask = what.ask,
              .is_in_transfer = seen.is_in_transfer};
    }
    hold(from, {what, now + std::min(what.wait, wait_max(state.options))}, state, leader, now, out);
  }

  /// Allows further replies to the last request of a puller.
  void ask(member_id from, const pull_more& more, core_state& state, known_leader leader,
           instant now, outbox& out) {
    const auto found = visits_.find(from);
    if (found == visits_.end() || found->second.ask != more.ask)
      return reply(from, more.ask, {.verdict = pull_verdict::refused}, state, leader, out);
    auto& seen = found->second;
    seen.stored = std::max(seen.stored, more.stored);
    seen.at = now;
    if (seen.rest)
      allow(*seen.rest, more);
    if (seen.rest && seen.rest->sent < seen.rest->allowed)
      hold(from, *std::exchange(seen.rest, std::nullopt), state, leader, now, out);
    else if (const auto q = questions_.find(from); q != questions_.end())
      allow(q->second, more);
  }

  /// Replies to each request that has a result or whose time is up.
  UNDERSTUDY_RARE void serve(core_state& state, known_leader leader, instant now, outbox& out) {
    for (auto q = questions_.begin(); q != questions_.end();)
      q = answer(q->first, q->second, state, leader, now, out) ? questions_.erase(q) : std::next(q);
  }

  /// Sends the leader's heartbeat to listeners that have not pulled recently. After a long absence
  /// a listener may know only departed voters, so it needs a new source. It also needs the commit
  /// index, or an equally outdated source would make its data seem fresh.
  void remind_absent(const core_state& state, instant now, outbox& out) {
    if (now < next_reminder_ || !state.newest().content)
      return;
    next_reminder_ = now + state.options.election_timeout_max;
    for (const auto& m : state.newest().content->members) {
      const auto* seen = find(m.id);
      const bool here = seen && now - seen->at <= state.options.election_timeout_max;
      if (m.id != state.self && !here && !has_vote(*state.newest().content, m.id))
        out.send(m.id, append_entries{.term = state.term(),
                                      .previous = state.log.last(),
                                      .commit = state.commit()});
    }
  }

  void lost(member_id who) {
    questions_.erase(who);
    if (const auto v = visits_.find(who); v != visits_.end())
      v->second.link_lost = true;
  }

  [[nodiscard]] const visit* find(member_id who) const {
    const auto found = visits_.find(who);
    return found == visits_.end() ? nullptr : &found->second;
  }

  /// Returns the number of waiting requests. Like `remembered()`, it is at most `pullers_max`.
  [[nodiscard]] std::size_t waiting() const { return questions_.size(); }
  [[nodiscard]] std::size_t remembered() const { return visits_.size(); }

  /// Returns the lowest index after which a puller still needs entries. Forgets pullers without a
  /// request within `window`, so that they do not delay compaction (M17). A puller that receives a
  /// snapshot or the entries after it has longer, because it would have to begin again.
  [[nodiscard]] log_index needed_from(log_index otherwise, instant now, interval window) {
    std::erase_if(visits_, [&](const auto& one) {
      const visit& v = one.second;
      return now - v.at > (v.is_in_transfer ? transfer_patience : window);
    });
    for (const auto& [who, v] : visits_)
      otherwise = std::min(otherwise,
                           v.image ? std::max(v.stored.index, v.image->at.index) : v.stored.index);
    return otherwise;
  }

  [[nodiscard]] instant deadline() const {
    auto soonest = instant::max();
    for (const auto& [who, q] : questions_)
      soonest = std::min(soonest, q.until);
    return soonest;
  }

private:
  /// Maximum number of replies that one `pull_more` releases.
  static constexpr std::uint32_t replies_at_once = 64;

  /// Returns the longest time to hold a request. It ends before the puller is forgotten.
  [[nodiscard]] static interval wait_max(const core_options& o) {
    return std::max(o.election_timeout_min, o.election_timeout_max * 3 / 4);
  }

  static void allow(question& q, const pull_more& more) {
    q.allowed = std::max(q.allowed, std::min(more.replies, q.sent + replies_at_once));
    q.what.bytes_max = more.bytes_max;
  }

  void hold(member_id from, question q, core_state& state, known_leader leader, instant now,
            outbox& out) {
    if (questions_.contains(from) || questions_.size() < state.options.pullers_max) {
      questions_[from] = q;
      return;
    }
    q.until = instant::max();
    if (!answer(from, q, state, leader, now, out))
      reply(from, q.what.ask, {.verdict = pull_verdict::refused}, state, leader, out);
  }

  /// Sends the replies that the puller allows. Returns false if the request still waits.
  bool answer(member_id from, question& q, core_state& state, known_leader leader, instant now,
              outbox& out) {
    for (; q.sent < q.allowed; ++q.sent) {
      auto next = find_answer(from, q.what, state, now >= q.until);
      if (!next && now >= q.until) // the disk is slow, and its reply wakes the core
        q.until = now + state.options.heartbeat;
      if (!next)
        return false;
      next->commit = state.commit();
      const bool has_more = next->has_more();
      if (const auto v = visits_.find(from); v != visits_.end())
        v->second.is_in_transfer = next->chunk || (v->second.is_in_transfer && has_more);
      if (has_more)
        advance(q.what, *next);
      reply(from, q.what.ask, std::move(*next), state, leader, out);
      if (!has_more)
        return true;
    }
    if (const auto v = visits_.find(from); v != visits_.end())
      v->second.rest = q;
    return true;
  }

  static void advance(pull_request& what, const pull_reply& sent) {
    if (sent.chunk) {
      what.resume = sent.chunk->key;
      what.received = sent.chunk->offset + sent.chunk->data.size();
    } else {
      what.from = sent.entries.back().position();
    }
  }

  static void reply(member_id to, generation ask, pull_reply answer, const core_state& state,
                    known_leader leader, outbox& out) {
    answer.ask = ask;
    answer.commit = state.commit();
    answer.term = state.term();
    answer.leader = leader.id;
    answer.leader_silent = leader.silent;
    answer.trails = leader.trails;
    out.send(to, std::move(answer));
  }

  /// Returns none while there is nothing new, and while the data is read from a file.
  std::optional<pull_reply> find_answer(member_id from, const pull_request& asked,
                                        core_state& state, bool time_is_up) {
    const auto& known = state.newest();
    if (!known.content || !state.is_voter()
        || (asked.cluster && asked.cluster != known.content->cluster))
      return pull_reply{.verdict = pull_verdict::refused};
    if (asked.from.index < state.log.oldest())
      return state.withholds_snapshot() ? pull_reply{.verdict = pull_verdict::refused}
                                        : with_chunk(from, asked, state);
    if (asked.from.index > state.commit())
      return time_is_up ? std::optional{pull_reply{.verdict = pull_verdict::behind}} : std::nullopt;
    if (state.log.position_at(asked.from.index) != asked.from)
      return pull_reply{.verdict = pull_verdict::diverged};
    if (asked.from.index == state.commit() && !time_is_up)
      return std::nullopt;
    if (const auto v = visits_.find(from); v != visits_.end())
      v->second.image.reset();
    auto entries = state.entries_from(
        asked.from.index.next(), state.commit(), state.options.window_entries,
        std::min<std::size_t>(asked.bytes_max, state.options.append_bytes_max));
    if (!entries)
      return std::nullopt;
    return pull_reply{.previous = asked.from, .entries = std::move(*entries)};
  }

  /// Replies with a chunk of the snapshot that covers the compacted entries. The source completes a
  /// snapshot that it has begun to send, even if newer ones exist. Otherwise a slow puller would
  /// never receive a whole one (N7).
  std::optional<pull_reply> with_chunk(member_id from, const pull_request& asked,
                                       core_state& state) {
    UNDERSTUDY_ASSERT(state.image, "a log is compacted only after a snapshot");
    auto image = state.image;
    if (const auto v = visits_.find(from); v != visits_.end()) {
      const auto& held = v->second.image;
      if (held && asked.resume == held->key() && held->at.index >= state.log.oldest())
        image = held;
      v->second.image = image;
    }
    const bool resumes = asked.resume == image->key();
    auto chunk = state.reads.chunk(
        image, resumes ? asked.received : 0,
        std::min<std::size_t>(asked.bytes_max, state.options.snapshot_chunk_bytes));
    if (!chunk)
      return std::nullopt;
    return pull_reply{.verdict = pull_verdict::snapshot, .chunk = std::move(chunk)};
  }

  std::map<member_id, question> questions_;
  std::map<member_id, visit> visits_;
  instant next_reminder_ = {};
};

} // namespace understudy
