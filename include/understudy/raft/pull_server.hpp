// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Serves committed entries to pullers. Any voter can be a source (S2).
///
/// A request waits until there are new entries or its time is up (long polling). So listeners lag
/// by about a round trip, and an idle cluster costs almost nothing. A reply has only committed
/// entries, which follow the requested position without a gap (M19). A pull counts neither as a
/// heartbeat nor as a vote.
///
/// Ids such as M19: tests/scenarios/README.md. Ids such as S2: docs/rows.md.

#include <understudy/core/hot_path.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/raft/core_state.hpp>
#include <understudy/roster/roster.hpp>

#include <algorithm>
#include <chrono>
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
};

/// Holds pull requests, and tracks the position of each puller.
class pull_server {
public:
  /// The time of a puller's last request, and the position up to which it has stored the log.
  struct visit {
    log_position stored = {};
    instant at = {};
    bool link_lost = false;
    std::shared_ptr<const snapshot> image = nullptr; ///< the snapshot being sent, kept until done
  };

  /// Takes a request, which replaces any older request of that puller.
  ///
  /// If `pullers_max` requests are waiting, replies immediately with data or a refusal. Only
  /// waiting is limited, so a puller always receives the entries that it lacks.
  void ask(member_id from, const pull_request& what, const core_state& state, known_leader leader,
           instant now, outbox& out) {
    if (visits_.contains(from) || visits_.size() < state.options.pullers_max) {
      auto& seen = visits_[from];
      seen.stored = what.from;
      seen.at = now;
      seen.link_lost = false;
    }
    if (questions_.contains(from) || questions_.size() < state.options.pullers_max)
      questions_[from] = {what, now + std::min(what.wait, state.options.election_timeout_min)};
    else
      reply(from, what.ask,
            find_answer(from, what, state, false)
                .value_or(pull_reply{.verdict = pull_verdict::refused}),
            state, leader, out);
  }

  /// Replies to each request that has a result or whose time is up.
  UNDERSTUDY_RARE void serve(const core_state& state, known_leader leader, instant now,
                             outbox& out) {
    for (auto q = questions_.begin(); q != questions_.end();) {
      auto answer = find_answer(q->first, q->second.what, state, now >= q->second.until);
      if (!answer) {
        ++q;
        continue;
      }
      reply(q->first, q->second.what.ask, std::move(*answer), state, leader, out);
      q = questions_.erase(q);
    }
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
  /// request within `window`, so that they do not delay compaction (M17).
  [[nodiscard]] log_index needed_from(log_index otherwise, instant now, interval window) {
    std::erase_if(visits_, [&](const auto& v) { return now - v.second.at > window; });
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
  struct question {
    pull_request what;
    instant until;
  };

  static void reply(member_id to, generation ask, pull_reply answer, const core_state& state,
                    known_leader leader, outbox& out) {
    answer.ask = ask;
    answer.commit = state.commit();
    answer.term = state.term();
    answer.leader = leader.id;
    answer.leader_silent = leader.silent;
    out.send(to, std::move(answer));
  }

  std::optional<pull_reply> find_answer(member_id from, const pull_request& asked,
                                        const core_state& state, bool time_is_up) {
    const auto& known = state.newest();
    if (!known.content || !state.is_voter()
        || (asked.cluster && asked.cluster != known.content->cluster))
      return pull_reply{.verdict = pull_verdict::refused};
    if (asked.from.index < state.log.base().index)
      return with_chunk(from, asked, state);
    if (asked.from.index > state.commit())
      return time_is_up ? std::optional{pull_reply{.verdict = pull_verdict::behind}} : std::nullopt;
    if (!state.agrees_at(asked.from))
      return pull_reply{.verdict = pull_verdict::diverged};
    if (asked.from.index == state.commit() && !time_is_up)
      return std::nullopt;
    if (const auto v = visits_.find(from); v != visits_.end())
      v->second.image.reset();
    return pull_reply{.previous = asked.from,
                      .entries = state.log.slice(
                          asked.from.index.next(), state.commit(), state.options.window_entries,
                          std::min<std::size_t>(asked.bytes_max, state.options.append_bytes_max))};
  }

  /// Replies with a chunk of the snapshot that covers the compacted entries. The source completes a
  /// snapshot that it has begun to send, even if newer ones exist. Otherwise a slow puller would
  /// never receive a whole one (N7).
  pull_reply with_chunk(member_id from, const pull_request& asked, const core_state& state) {
    UNDERSTUDY_ASSERT(state.image, "a log is compacted only after a snapshot");
    auto image = state.image;
    if (const auto v = visits_.find(from); v != visits_.end()) {
      const auto& held = v->second.image;
      if (held && asked.resume == held->key() && held->at.index >= state.log.base().index)
        image = held;
      v->second.image = image;
    }
    const bool resumes = asked.resume == image->key();
    return {.verdict = pull_verdict::snapshot,
            .chunk
            = chunk_of(*image, resumes ? asked.received : 0,
                       std::min<std::size_t>(asked.bytes_max, state.options.snapshot_chunk_bytes))};
  }

  std::map<member_id, question> questions_;
  std::map<member_id, visit> visits_;
  instant next_reminder_ = {};
};

} // namespace understudy
