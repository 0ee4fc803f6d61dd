// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Applies committed entries to the session table and the application's state machine.
///
/// All state changes take this path, on voters and listeners. Entries may come from replication,
/// from a pull, or from the node's own log after a restart (R10). The replica applies each index
/// once, however often it receives the entry (C10).

#include <understudy/core/applied_command.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/log/snapshot_draft.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/base/core/tools/bytes_pool.hpp>
#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/base/machine/carried_failure.hpp>
#include <understudy/detail/cluster/replica/applied_digests.hpp>
#include <understudy/detail/cluster/replica/change_feed.hpp>
#include <understudy/detail/cluster/replica/counters.hpp>
#include <understudy/detail/cluster/replica/query_line.hpp>
#include <understudy/detail/cluster/replica/quiet_queries.hpp>
#include <understudy/detail/cluster/replica/reply_sums.hpp>
#include <understudy/detail/cluster/replica/session_table.hpp>
#include <understudy/detail/cluster/replica/state_checks.hpp>
#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/cluster/replica/unused_fields.hpp>
#include <understudy/detail/cluster/replica/view_publisher.hpp>
#include <understudy/detail/cluster/replica/waiting_queries.hpp>
#include <understudy/detail/cluster/roster/structure_check.hpp>
#include <understudy/detail/cluster/storage/image_stream.hpp>
#include <understudy/detail/cluster/storage/state_digest.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// The component that owns the state machine.
///
/// The replica stops permanently before an entry if the state machine throws, cannot decode the
/// command, or lacks the required version. It emits `machine_failed` once, and ignores later
/// entries and snapshots. It still serves queries that need no later entry. If the state machine
/// threw halfway, queries wait until the replica has rebuilt the state from a snapshot and the log.
/// If that fails too, it refuses them.
///
/// It also stops if its replies or its state differ from those of its previous run, and then serves
/// nothing from its state. Under a `state_verdict` that forbids serving, it keeps applying.
class replica {
public:
  using peer_messages = type_list<>;
  using notices = type_list<apply_entries, restore_snapshot, take_snapshot, rebuild_state,
                            ask_replica, compare_digests, state_judged, state_digested, mark_state>;

  /// Maximum number of waiting queries, then `overloaded`.
  static constexpr std::size_t waiting_max = 16'384;

  /// `knows` lets tests override the newest state machine version that this build supports. Without
  /// `drafts`, snapshots are written to memory.
  explicit replica(std::unique_ptr<machine_port> machine, applied_hook on_applied = {},
                   std::optional<std::uint32_t> knows = {},
                   std::size_t watch_bytes = watch_bytes_default, draft_maker drafts = {},
                   detail::view_publisher views = {}, std::size_t watch_reserve_bytes = 0)
      : blank_{machine->copy()}, machine_{std::move(machine)}, on_applied_{std::move(on_applied)},
        knows_{knows.value_or(machine_->kind().version)}, feed_{watch_bytes, watch_reserve_bytes},
        drafts_{std::move(drafts)}, views_{std::move(views)} {}

  /// Takes the marks of the node's previous run. Call it before the first entry.
  void compare_replay(std::vector<digest_sum> marks, detail::state_mark state = {}) {
    sums_ = detail::reply_sums{std::move(marks)};
    sums_.state = std::move(state);
    sums_.is_doubted = !detail::serves(judged_.verdict);
  }

  /// Takes the verdict of the node's previous run, so that no query precedes the monitor's notice.
  void begin_with(const detail::verdict_record& before) {
    state_judged notice{before};
    outbox unused;
    on(notice, {}, unused);
  }

  /// Returns null if the next run needs the marks from before the stop.
  [[nodiscard]] const detail::reply_sums* sums() const {
    return failed_ && !sums_.is_doubted ? nullptr : &sums_;
  }

  /// Returns the mark of the present state, if it needs and can have one. Takes the time of a
  /// snapshot.
  [[nodiscard]] std::optional<detail::state_mark> final_mark() const {
    const auto sum = can_mark() && sums_.state.at.index < at_.index
                         ? storage::detail::digest_of_state(saver())
                         : std::nullopt;
    return sum.transform(
        [&](auto found) { return detail::state_mark{{at_.index, found}, was_queried_}; });
  }

  /// Lets the replica measure its queries, which it needs to limit their time.
  void use_clock(std::function<instant()> clock) { line_.use_clock(std::move(clock)); }

  /// The replica takes no snapshot while one of `checks` fails.
  void check_before_snapshots(std::shared_ptr<const detail::state_checks> checks) {
    checks_ = std::move(checks);
  }

  void on(apply_entries& m, instant now, outbox& out) {
    if (failed_)
      return;
    views_.begin_work(now);
    if (m.copies != copies_)
      tell_outcomes(out);
    copies_ = m.copies;
    answers_ = m.answer && !withheld_;
    if (m.answer && outcomes_.empty())
      outcomes_.reserve(m.entries.size());
    auto due = m.entries.empty() ? log_index{} : m.entries.front().index;
    for (const auto& next : m.entries) {
      if (failed_)
        break;
      UNDERSTUDY_ASSERT(next.index == due, "entries are handed over without a gap");
      due = due.next();
      if (next.index <= at_.index)
        continue;
      UNDERSTUDY_ASSERT(next.index == at_.index.next(), "entries are applied without a gap");
      UNDERSTUDY_ASSERT(next.term >= at_.term && next.stamp >= stamp_,
                        "terms and log time never decrease");
      apply(next, out);
    }
    founded_at_ = now - stamp_.since_founding;
    replies_ = {};
    answer_ready(now, out);
  }

  void on(restore_snapshot& m, instant now, outbox& out) {
    UNDERSTUDY_ASSERT(m.image, "a request to restore has a snapshot");
    if (failed_ || m.image->at.index <= at_.index)
      return;
    if (auto restored = restore(*m.image); !restored) {
      const auto& why = restored.error();
      stop(m.image->at.index, "snapshot: " + why.detail, false, out);
      if (why.code == errc::storage_failed || why.code == errc::storage_damaged)
        out.tell(store_failed{why.detail});
    } else if (const auto& members = m.image->members.content) {
      cluster_ = members->cluster;
    }
    answer_ready(now, out);
  }

  void on(take_snapshot& m, instant, outbox& out) {
    if (failed_)
      return;
    if (!detail::takes_snapshots(judged_.verdict))
      return out.tell(not_written{"it keeps the log of the difference " + reason_of(judged_)});
    if (const auto until = m.can_wait ? sums_.doubted_until() : log_index{}; until.value > 0)
      return out.tell(not_written{.waits_for = until});
    auto good = checks_ ? checks_->run(*machine_) : expected<void>{};
    if (good && m.members.content)
      good = detail::check_members(machine_->kind(), *m.members.content);
    if (!good)
      return out.tell(not_written{good.error().detail});
    const auto why = thrown_by([&] { take({at_, stamp_, std::move(m.members), true}, out); });
    if (why)
      out.tell(not_written{*why});
    else
      sums_.mark_snapshot();
  }

  /// Undoes the changes of an entry that threw, by replaying the earlier entries without notifying
  /// the application. If the replay ends at another entry, the state machine is not deterministic.
  void on(rebuild_state& m, instant now, outbox& out) {
    if (state_ != trust::torn)
      return;
    replica again{blank_->copy(), {}, knows_};
    outbox ignored;
    restore_snapshot first{std::move(m.base)};
    if (first.image)
      again.on(first, {}, ignored);
    for (const auto& run : m.older) {
      auto entries = run.read().value_or(std::vector<entry>{});
      std::erase_if(entries, [&](const entry& e) { return e.index > at_.index; });
      if (entries.empty() || run.first > again.at_.index.next())
        break;
      apply_entries some{std::move(entries)};
      again.on(some, {}, ignored);
    }
    apply_entries then{std::move(m.entries)};
    if (!then.entries.empty() && then.entries.front().index > again.at_.index.next())
      then = {}; // the disk has lost the entries before
    again.on(then, {}, ignored);
    state_ = again.failed_ || again.at_ != at_ ? trust::lost : trust::sound;
    machine_ = std::move(again.machine_);
    sessions_ = std::move(again.sessions_);
    answer_ready(now, out);
  }

  void on(ask_replica& m, instant now, outbox& out) {
    if (withheld_)
      refuse(m.id, *withheld_, out);
    else if (m.kind == query_kind::watch)
      feed_.ask(std::move(m), at_.index, now, out);
    else if (now > m.expires)
      refuse(m.id, public_failure(errc::timed_out, "the state machine was busy until the deadline"),
             out);
    else if (failed_ && m.at_least > at_.index)
      refuse(m.id, why_stopped(), out);
    else if (m.at_least <= at_.index && state_ != trust::torn)
      line_up(m, now, out);
    else if (m.until <= now)
      refuse_late(m, out);
    else if (waiting_.size() >= waiting_max)
      refuse(m.id,
             public_failure(errc::overloaded, "too many queries wait for this node to catch up"),
             out);
    else
      waiting_.add(std::move(m), out);
  }

  void on(compare_digests& m, instant, outbox& out) {
    if ((failed_ && failed_->is_wrong) || sums_.doubted_until() != log_index{})
      return; // the sums of a doubtful replay must stop no other member
    digests_compared result{.peer = m.peer,
                            .difference
                            = digests_.compare(m.peer, m.theirs.sums, m.theirs.is_reply),
                            .sender = m.theirs.sender,
                            .copied_at = sums_.copied_at()};
    if (protocol_ >= detail::proofs_since)
      result.proofs = digests_.pairs(m.theirs.sums);
    if (m.theirs.sums.empty())
      result.own.sums = digests_.sample(m.repeats);
    else if (!m.theirs.is_reply)
      result.own = {.is_reply = true, .sums = digests_.matching(m.theirs.sums)};
    out.tell(std::move(result));
  }

  void on(state_judged& m, instant, outbox& out) {
    judged_ = m.record;
    sums_.is_doubted = !detail::serves(judged_.verdict);
    out.tell(verdict_taken{judged_});
    if (sums_.is_doubted)
      return withhold(reason_of(judged_), out);
    if (!(failed_ && failed_->is_wrong) && std::exchange(withheld_, std::nullopt))
      tell_gap();
  }

  void on(state_digested& m, instant, outbox&) {
    if (protocol_ >= detail::state_verdicts_since && sums_.state.at.index < m.state.index)
      sums_.state = {m.state, was_queried_};
  }

  /// Without `freeze()`, only a small state is worth the pause.
  void on(mark_state& m, instant, outbox& out) {
    const auto then = [to = std::move(m.then), queried = was_queried_](digest_sum found) {
      to({found, queried});
    };
    if (can_mark())
      take_digest({.at = at_.index, .then = then}, small_state_bytes, out);
  }

  /// Ends the wait of queries whose time is up.
  void wake(instant now, outbox& out) {
    waiting_.take_late(now, out, [&](const ask_replica& query) { refuse_late(query, out); });
    quiet_.take_late(now, out, [&](const ask_replica& query) { answer(query, false, out); });
    feed_.wake(at_.index, now, out);
  }

  /// Reports the entries that were applied since the last call.
  void settle(instant now, outbox& out) {
    tell_outcomes(out);
    line_.settle(
        now, out, [&](ask_replica& query) { answer_or_hold(query, now, out); },
        [&](const ask_replica& query) { refuse_for_load(query, out); });
    views_.settle(sound() ? machine_.get() : nullptr, {at_.index, stamp_, cluster_}, now, out);
    feed_.settle(at_.index, now, out);
    if (told_ == at_.index)
      return;
    told_ = at_.index;
    out.tell(applied_through{at_.index, next_tick(), purged_at_});
  }

  /// Continues the log at `at` without entries in between. A recovered cluster begins this way.
  void skip_to(log_position at, log_time stamp) {
    UNDERSTUDY_ASSERT(at.index > at_.index && at.term >= at_.term,
                      "the log position only increases");
    at_ = at;
    digests_ = applied_digests{at.index, digests_.shared_sum()};
    machine_->note_restore({at.index, at.term, stamp});
  }

  /// Removes the cause of the next entry, which has stopped a cluster, from the state. This changes
  /// the state outside of the log, so it is only for the founder of a recovered cluster.
  void defuse(const entry& failed) {
    if (const auto* c = failed.as<command>())
      machine_->defuse(c->body, {failed.index, failed.term, failed.stamp, c->session});
  }

  [[nodiscard]] const machine_port& machine() const { return *machine_; }
  [[nodiscard]] const session_table& sessions() const { return sessions_; }

  /// Returns the index of the last applied entry.
  [[nodiscard]] log_index applied() const { return at_.index; }

  /// Returns the newest state machine version that this build supports.
  [[nodiscard]] std::uint32_t knows() const { return knows_; }

  /// Returns the state machine version that the cluster uses at the last applied entry.
  [[nodiscard]] std::uint32_t version() const { return version_; }

  /// Returns the number of queries that wait for entries, at most `waiting_max`.
  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

  [[nodiscard]] replica_counters counters() const {
    return {.watchers = feed_.waiting(),
            .machine_version = blank_->kind().structures.is_sole ? version_ : knows_,
            .failed_entry = failed_ ? failed_->index : log_index{},
            .founded_at = founded_at_,
            .has_one_version = blank_->kind().common_from > 0,
            .queries = line_.count(),
            .queries_waiting = line_.size(),
            .query_time = line_.total_time()};
  }

  /// Returns the entry and the reason if the state machine has stopped.
  [[nodiscard]] const std::optional<machine_failed>& stopped() const { return failed_; }

  /// Returns false if the state is wrong or in doubt, or if it is torn and not rebuilt.
  [[nodiscard]] bool sound() const { return state_ == trust::sound && !withheld_; }

  /// Returns true while the replica serves nothing, because its state is wrong or in doubt.
  [[nodiscard]] bool is_withheld() const { return withheld_.has_value(); }

  /// Returns the state machine in its initial state.
  [[nodiscard]] const machine_port& first_machine() const { return *blank_; }

  /// Returns a digest of the replicated state. It is equal on all nodes at the same applied index,
  /// if equal state machines encode to equal bytes.
  [[nodiscard]] std::uint64_t digest() const {
    return digest_of(storage::encode_image([&](auto& to) { write_image(to); }).view());
  }

  /// Returns the sessions in a snapshot, or none if it is unreadable. Waits for the disk.
  [[nodiscard]] static session_table sessions_in(const snapshot& image) {
    session_table found;
    static_cast<void>(storage::decode_image(image, [&](wire::input_archive& from) {
      from(std::uint32_t{}, log_position{}, log_time{}, found); // the rest stays unread
    }));
    return found;
  }

private:
  static constexpr std::uint32_t plain_image = 1;
  static constexpr std::uint32_t image_with_sum = 2; ///< has the sum of digests after the sessions
  static constexpr std::uint64_t beside_state_bytes_max = 16 << 20;
  static constexpr std::uint64_t small_state_bytes = 4 << 20;
  /// Time between the ticks before the end of a session, if the state machine has no `time_step`.
  static constexpr interval session_step = std::chrono::seconds{1};

  /// The consistency of the state machine with the log.
  enum class trust : std::uint8_t {
    sound,
    torn, ///< the state machine threw halfway
    lost, ///< the rebuild has failed, or a snapshot for which the state had to make space
  };

  /// The memory of one session's consecutive replies in a batch, which are dropped together.
  struct reply_run {
    session_id of = {};
    bytes_pool pool = {};
  };

  void apply(const entry& e, outbox& out) {
    UNDERSTUDY_ASSERT(e.what, "an entry has a payload");
    const wire::detail::canonical_encoding replies{protocol_ >= detail::proofs_since};
    const auto protocol_before = protocol_;
    sums_.begin_entry();
    is_in_entry_ = true;
    auto result = std::visit([&](const auto& what) { return carry_out(what, e, out); }, *e.what);
    if (const auto ended = sessions_.take_ended(); !ended.empty())
      end_sessions(ended, e, out);
    if (failed_)
      return;
    if (const auto found = sums_.end_entry(e.index))
      return refuse_replay(
          e.index, detail::entries_of(*found) + " with other replies than their callers got", out);
    if (e.index == sums_.state.at.index && !has_marked_state(out)) [[unlikely]]
      return refuse_replay(e.index,
                           "the log to another state than the previous run had. If serialize "
                           "writes a cache, mark it with not_stored",
                           out);
    is_in_entry_ = false;
    at_ = e.position();
    stamp_ = e.stamp;
    digests_.complete(e);
    if (restarts_digests(e, protocol_before))
      digests_ = applied_digests{e.index, 0};
    if (answers_)
      outcomes_.push_back(
          {.index = e.index, .result = std::move(result), .applied_by = applied_by(e)});
  }

  [[nodiscard]] bool restarts_digests(const entry& e, std::uint32_t protocol_before) const {
    if (e.as<configuration_ptr>())
      return (protocol_ >= stored_digests_since && !digests_.shared_sum())
             || (protocol_ >= detail::proofs_since && protocol_before < detail::proofs_since);
    // A member that serves nothing keeps its difference, or it would seem repaired.
    return e.as<detail::restart_sums>() && protocol_ >= detail::proofs_since
           && (detail::serves(judged_.verdict) || e.index <= judged_.last);
  }

  void refuse_replay(log_index before, const std::string& how, outbox& out) {
    stop(
        before,
        formatted(
            "this build has replayed {}. Start the previous build, and change a rule of apply only "
            "with a new version. If the change is harmless, start once with --accept-replay {}",
            how, detail::build_digest()),
        false, out, true);
    withhold(failed_->why, out);
  }

  /// Returns false if the state contradicts its mark. If the mark is from this very build, a cache
  /// may explain that, and the replica only warns.
  [[nodiscard]] bool has_marked_state(outbox& out) {
    const auto& mark = sums_.state;
    if (storage::detail::digest_of_state(saver()).value_or(mark.at.sum) == mark.at.sum)
      return true;
    if (!detail::names_this_build(mark.build))
      return false;
    out.tell(node_event{.what = node_event::kind::types_doubtful,
                        .index = mark.at.index,
                        .detail = "the replay has led to another state than this build had before "
                                  "its restart. If serialize writes a cache, mark it with "
                                  "not_stored"});
    sums_.state = {};
    return true;
  }

  [[nodiscard]] bool can_mark() const {
    return protocol_ >= detail::state_verdicts_since && sound() && !failed_ && !is_in_entry_
           && sums_.doubted_until() == log_index{};
  }

  /// Returns the index of the entry that applied the command which `e` names, or 0.
  [[nodiscard]] log_index applied_by(const entry& e) const {
    if (const auto* c = e.as<command>())
      return sessions_.index_of(c->session, c->number);
    const auto* s = e.as<understudy::settle>();
    return s ? sessions_.index_of(s->session, s->number) : log_index{};
  }

  expected<bytes> carry_out(const command& c, const entry& e, outbox& out) {
    auto what = sessions_.decide(c);
    if (what.answer)
      return sessions_.conclude(std::move(what), c, e.stamp);
    auto reply = run(c, e);
    auto carried = machine_->take_carried();
    if (carried && carried->is_idle && protocol_ >= detail::proofs_since)
      carried.reset(); // the build before the combined machine has the same digest
    digests_.add(digest_with(reply, carried, what.digest));
    if (reply)
      sums_.add(*reply, carried);
    if (!reply && reply.error().code == errc::rejected)
      return sessions_.record_refusal(what, c, e.stamp, reply.error());
    if (!reply) {
      stop(e.index, reply.error().detail, reply.error().code == errc::machine_stopped, out);
      return reply;
    }
    applied_command change{e.index, e.stamp, c.session, c.number, {}, std::move(*reply)};
    if (carried) {
      publish_carrier(change, c.body, *carried);
    } else if (auto report = machine_->take_report(); !report.empty()) {
      applied_command reported{e.index, e.stamp, c.session, c.number, {}, std::move(report)};
      publish(reported, c.body);
    } else {
      publish(change, c.body);
    }
    const auto& stored = sessions_.record(what, c, e.stamp, std::move(change.reply), e.index);
    return answers_ ? stored.result() : bytes{};
  }

  /// Adds the results of a command to its `digest`. Leaves out the reasons of refusals, because a
  /// new build may reword them.
  [[nodiscard]] std::uint64_t digest_with(const expected<bytes>& reply,
                                          const std::optional<carried_commands>& carried,
                                          std::uint64_t digest) const {
    if (!reply || (carried && sessions_.protocol() < carried_digests_since))
      return digest;
    if (!carried)
      return digest_of(reply->view(), digest);
    for (const auto& one : carried->applied)
      digest = digest_of(one.reply.view(), digest);
    return digest_of(carried->verdicts.view(), digest);
  }

  expected<bytes> carry_out(const configuration_ptr& c, const entry& e, outbox& out) {
    if (auto done = use_versions(*c); !done) {
      stop(e.index, done.error().detail, done.error().code == errc::machine_stopped, out);
      return std::unexpected{done.error()};
    }
    sessions_.follow(*c, e.stamp);
    cluster_ = c->cluster;
    return {};
  }

  expected<bytes> carry_out(const open_session&, const entry& e, outbox&) {
    return sessions_.open(session_id{e.index.value}, e.stamp);
  }

  expected<bytes> carry_out(const close_session& c, const entry& e, outbox&) {
    return sessions_.close(c.session, e.stamp);
  }

  expected<bytes> carry_out(const resume_session& r, const entry& e, outbox&) {
    return sessions_.open_or_resume(r, e.index, e.stamp);
  }

  expected<bytes> carry_out(const keep_session& k, const entry& e, outbox&) {
    return sessions_.keep(k, e.stamp);
  }

  expected<bytes> carry_out(const understudy::settle& s, const entry& e, outbox&) {
    return sessions_.settle(s, e.stamp);
  }

  /// In the log of an earlier version, the three entries of `upkeep` change nothing.
  expected<bytes> carry_out(const detail::purge_history& p, const entry& e, outbox&) {
    if (sessions_.protocol() < detail::purges_since)
      return {};
    sessions_.purge(p.through);
    feed_.history().purge(p.through);
    purged_at_ = e.index;
    return {};
  }

  expected<bytes> carry_out(const detail::compare_states&, const entry& e, outbox& out) {
    if (protocol_ >= detail::proofs_since)
      take_digest({.at = e.index, .copied_at = sums_.copied_at()}, UINT64_MAX, out);
    return {};
  }

  /// `apply` restarts the sums, after it has added this entry.
  static expected<bytes> carry_out(const detail::restart_sums&, const entry&, outbox&) {
    return {};
  }

  [[nodiscard]] std::function<void(wire::output_archive&)> saver() const {
    return [this](wire::output_archive& to) { machine_->save(to); };
  }

  /// Freezes the state for the snapshot writer, or else digests at most `bytes_max` here.
  void take_digest(digest_state job, std::uint64_t bytes_max, outbox& out) const {
    static_cast<void>(thrown_by([&] { job.write = machine_->freeze(); })); // a snapshot reports it
    if (job.write)
      return out.tell(std::move(job));
    job.write = saver();
    storage::detail::tell_digest(job, out, bytes_max);
  }

  expected<bytes> carry_out(const expire_sessions&, const entry& e, outbox&) {
    sessions_.expire(e.stamp);
    return {};
  }

  /// Watchers do not see the leader's command, which those of release 0.11.0 could not decode.
  void set_calendar(const bytes& body, const entry& e, outbox& out) {
    const auto reply = run({.body = body}, e);
    static_cast<void>(machine_->take_carried());
    static_cast<void>(machine_->take_report());
    if (!reply && reply.error().code != errc::rejected)
      stop(e.index, reply.error().detail, reply.error().code == errc::machine_stopped, out);
  }

  expected<bytes> carry_out(const no_op& what, const entry& e, outbox& out) {
    if (!what.calendar.empty()) {
      set_calendar(what.calendar, e, out);
      return {};
    }
    if (ends_sessions(e.stamp)) {
      sessions_.expire_due(e.stamp);
      return {};
    }
    notify("expire", {.cause = change_cause::deadline}, e, out, [&](const applied_at& at) {
      auto results = machine_->expire(at);
      if (results) {
        digests_.add(digest_of(results->view()));
        sums_.add(*results);
      }
      return results;
    });
    return {};
  }

  /// Returns true if a tick at `now` is for the sessions. Watchers take one change from an entry,
  /// so a tick serves either them or the state machine. The earlier deadline comes first.
  [[nodiscard]] bool ends_sessions(log_time now) const {
    const auto session = sessions_.due();
    if (!session || *session > now)
      return false;
    std::optional<log_time> machine;
    return !thrown_by([&] { machine = machine_->due(); }) && (!machine || *session <= *machine);
  }

  /// Watchers learn of ended sessions from the version on that has `end_session`. An older watcher
  /// could not decode the change.
  void end_sessions(const std::vector<session_id>& ended, const entry& e, outbox& out) {
    const bool in_use = version_ >= machine_->kind().sessions_since;
    notify("end_session", {.body = wire::encode(ended), .cause = change_cause::session_end}, e, out,
           [&](const applied_at& at) {
             auto results = machine_->end_sessions(ended, at);
             return in_use ? results : std::nullopt;
           });
  }

  /// Calls the function `name` of the state machine by `step`. Publishes `change` if it has
  /// results.
  template <class Step>
  void notify(std::string_view name, applied_command change, const entry& e, outbox& out,
              Step step) {
    std::optional<bytes> results;
    if (const auto why = thrown_by([&] { results = step({e.index, e.term, e.stamp}); }))
      return stop(e.index, std::string{name} + " threw: " + *why, true, out);
    if (!results)
      return;
    change.index = e.index;
    change.stamp = e.stamp;
    change.reply = std::move(*results);
    publish(change, change.body);
  }

  void publish(applied_command& change, const bytes& body) {
    feed_.history().add(change, body);
    tell_application(change, body);
  }

  /// Publishes each carried command as a change of its own, and then their carrier.
  void publish_carrier(const applied_command& carrier, const bytes& body,
                       const carried_commands& carried) {
    std::vector all(carried.applied.size() + 1, carrier);
    for (auto next = all.begin(); const auto& one : carried.applied) {
      next->body = one.body;
      (next++)->reply = one.report.empty() ? one.reply : one.report;
    }
    all.back().body = body;
    feed_.history().add(all);
    for (auto& one : all)
      tell_application(one, one.body);
  }

  void tell_application(applied_command& change, const bytes& body) {
    if (!on_applied_ || withheld_)
      return;
    const wire::detail::canonical_encoding outside_of_the_log{false};
    // The application may keep the change, which would keep whole frames and blocks without copies.
    change.body = bytes{body.view()};
    if (change.reply.size() <= bytes_pool::run_bytes_max)
      change.reply = bytes{change.reply.view()};
    on_applied_(change);
  }

  void tell_gap() {
    applied_command gap{.index = at_.index, .stamp = stamp_, .cause = change_cause::gap};
    tell_application(gap, {});
  }

  /// Returns the time at which the replica needs a `no_op`. Ticks before a deadline store the
  /// time that has passed, because a new leader continues from the last entry.
  [[nodiscard]] std::optional<log_time> next_tick() const {
    if (failed_)
      return std::nullopt;
    std::optional<log_time> due;
    try {
      due = machine_->due();
    } catch (...) {
      return stamp_; // the tick repeats the call, and stops all nodes at the same entry
    }
    if (const auto session = sessions_.due())
      due = std::min(due.value_or(*session), *session);
    const auto& kind = machine_->kind();
    if (!due && !kind.reads_time && !machine_->needs_ticks()
        && !(kind.follows_sessions && sessions_.any_portable()))
      return std::nullopt;
    const auto latest = stamp_ + (kind.time_step > interval{0} ? kind.time_step : session_step);
    return std::clamp(due.value_or(latest), stamp_, latest);
  }

  /// Applies a command. Returns the encoded reply, or an error if the state machine fails or
  /// throws.
  expected<bytes> run(const command& c, const entry& e) {
    if (replies_.of != c.session)
      replies_ = {.of = c.session};
    try {
      return machine_->apply(
          c.body, {.index = e.index, .term = e.term, .stamp = e.stamp, .session = c.session},
          &replies_.pool);
    } catch (const detail::carried_failure& failed) {
      return fail(errc::machine_stopped, failed.text());
    } catch (...) {
      return fail(errc::machine_stopped, "apply(" + machine_->kind().name_of(c.body)
                                             + ") threw: " + *thrown_by([] { throw; }));
    }
  }

  /// Switches the state machine to the versions that the cluster uses from this entry on.
  expected<void> use_versions(const configuration& in) {
    if (auto good = check_versions(in); !good)
      return good;
    const auto before = std::exchange(version_, in.machine_version);
    const auto reset = [&] { reset_unused_fields(machine_, *blank_, before, protocol_); };
    // A new cluster keeps the initial state with all its fields.
    if (const auto why
        = before != version_ && at_.index != log_index{} ? thrown_by(reset) : std::nullopt)
      return fail(errc::machine_stopped, "the snapshot for a new version threw: " + *why);
    return tell_versions([&] {
      if (before != version_)
        machine_->use_version(version_);
      protocol_ = in.protocol_version;
      machine_->use_protocol(protocol_);
    });
  }

  template <class Step> [[nodiscard]] static expected<void> tell_versions(Step step) {
    if (const auto why = thrown_by(step))
      return fail(errc::machine_stopped, "use_version threw: " + *why);
    return {};
  }

  [[nodiscard]] expected<void> check_versions(const configuration& in) const {
    if (in.machine_version <= knows_)
      return detail::check_recorded_numbers(blank_->kind().structures, in);
    return fail_publicly(
        errc::version_unsupported,
        formatted("the cluster uses version {} of the machine, and this build knows {}",
                  in.machine_version, knows_));
  }

  /// Stops applying before an entry. Reports the outcomes of earlier entries first.
  void stop(log_index before, const std::string& why, bool torn, outbox& out,
            bool is_wrong = false) {
    tell_outcomes(out);
    if (torn)
      state_ = trust::torn;
    failed_ = machine_failed{.index = before,
                             .why = formatted("before entry {}: {}", before.value, why),
                             .torn = torn,
                             .is_wrong = is_wrong};
    out.tell(*failed_);
    views_.refuse(before, why_stopped());
    feed_.end(why_stopped(), at_.index, out);
    quiet_.take_late(instant::max(), out,
                     [&](ask_replica held) { waiting_.add(std::move(held), out); });
    waiting_.take_after(at_.index,
                        [&](const ask_replica& query) { refuse(query.id, why_stopped(), out); });
  }

  [[nodiscard]] failure why_stopped() const {
    return {.code = errc::machine_stopped,
            .detail = failed_->why,
            .public_text = formatted("before entry {}", failed_->index.value)};
  }

  /// Refuses everything that would show the state.
  void withhold(std::string why, outbox& out) {
    withheld_ = {.code = errc::machine_stopped,
                 .detail = std::move(why),
                 .public_text = "the state of this node may be wrong"};
    outcomes_.clear(); // the callers repeat their commands at the next leader
    views_.withdraw(*withheld_);
    const auto refuse_one = [&](const ask_replica& query) { refuse(query.id, *withheld_, out); };
    feed_.refuse_all(refuse_one);
    quiet_.take_late(instant::max(), out, refuse_one);
    waiting_.take_through({UINT64_MAX}, refuse_one);
  }

  // -- snapshots ---------------------------------------------------------------------------------

  /// Freezes the state for the snapshot writer, or else encodes it here.
  void take(snapshot_head head, outbox& out) const {
    std::shared_ptr<snapshot_draft> draft = drafts_ ? drafts_(head) : nullptr;
    if (auto state = machine_->freeze())
      return out.tell(write_down{std::move(head), image_of(std::move(state)), std::move(draft)});
    const auto write = [&](wire::output_archive& to) { write_image(to); };
    if (draft) {
      storage::encode_image(write, *draft);
      return out.tell(write_down{.head = std::move(head), .draft = std::move(draft)});
    }
    auto image = storage::encode_image(write);
    const auto digest = digest_of(image.view());
    out.tell(snapshot_taken{at_, stamp_, std::move(image), digest});
  }

  void write_head(wire::output_archive& to) const {
    const auto sum = digests_.shared_sum();
    to(sum ? image_with_sum : plain_image, at_, stamp_, sessions_);
    if (sum)
      to(*sum);
  }

  void write_image(wire::output_archive& to) const {
    write_head(to);
    storage::detail::write_loadable(to, [this](auto& into) { machine_->save(into); });
  }

  /// Returns a function that writes an image of the current state, even after later entries.
  [[nodiscard]] std::function<void(wire::output_archive&)>
  image_of(std::function<void(wire::output_archive&)> state) const {
    wire::output_archive first;
    write_head(first);
    return [head = first.take(), state = std::move(state)](wire::output_archive& to) {
      to.write(head.view().data(), head.size());
      storage::detail::write_loadable(to, state);
    };
  }

  /// Replaces the whole state with a snapshot. A failure leaves the state unchanged, unless the
  /// snapshot is too large to hold both states in memory.
  expected<void> restore(const snapshot& image) {
    if (!image.intact())
      return fail_publicly(errc::undecodable, "its digest is wrong");
    const auto in_use
        = image.members.content ? image.members.content : std::make_shared<const configuration>();
    if (auto good = check_versions(*in_use); !good)
      return good;
    std::uint32_t version = 0;
    log_position at;
    log_time stamp;
    session_table sessions;
    std::optional<std::uint64_t> sum;
    std::unique_ptr<machine_port> machine;
    const auto begin
        = [&] { machine = blank_->copy_in(in_use->machine_version, in_use->protocol_version); };
    if (auto told = tell_versions(begin); !told)
      return told;
    if (image.size() > beside_state_bytes_max) {
      replace_machine(blank_->copy());
      state_ = trust::lost;
    }
    auto read = storage::decode_image(image, [&](wire::input_archive& from) {
      from(version, at, stamp, sessions);
      if (version == image_with_sum)
        from(sum.emplace());
      machine->load(from);
    });
    if (read && ((version != plain_image && !sum) || at != image.at || stamp != image.stamp))
      read = fail_publicly(errc::undecodable, "it is not the one that it is said to be");
    if (!read)
      return read;
    at_ = at;
    stamp_ = stamp;
    sessions_ = std::move(sessions);
    replace_machine(std::move(machine));
    state_ = trust::sound;
    version_ = in_use->machine_version;
    protocol_ = in_use->protocol_version;
    feed_.history().skip(at_.index);
    digests_ = applied_digests{at_.index, sum};
    sums_.continue_at(at_.index);
    tell_gap();
    return {};
  }

  /// The destructor of a state needs stack for each of its levels.
  void replace_machine(std::unique_ptr<machine_port> next) {
    detail::deep_stack::run([&] { machine_ = std::move(next); });
  }

  // -- queries -----------------------------------------------------------------------------------

  [[nodiscard]] expected<bytes> run_query(const ask_replica& query, bool wants_news) const {
    if (withheld_ || state_ == trust::lost)
      return std::unexpected{withheld_ ? *withheld_ : why_stopped()};
    const read_at at{at_.index, stamp_, cluster_};
    expected<bytes> result;
    if (query.kind == query_kind::barrier)
      return result;
    was_queried_ = true;
    const auto why = thrown_by([&] {
      result
          = wants_news ? machine_->answer_news(query.body, at) : machine_->answer(query.body, at);
    });
    if (why) // the state machine still runs, and a retry would throw again
      return std::unexpected{detail::partly_public(errc::rejected, "the query threw", ": " + *why)};
    return result;
  }

  /// Returns false if it `wants_news`, and has found none.
  bool answer(const ask_replica& query, bool wants_news, outbox& out) const {
    auto result = run_query(query, wants_news);
    if (wants_news && !result && result.error().code == errc::busy)
      return false;
    out.tell(replica_answer{query.id, std::move(result), at_.index});
    return true;
  }

  void line_up(ask_replica& query, instant now, outbox& out) {
    line_.add(query, now, [&](ask_replica& next) { answer_or_hold(next, now, out); });
  }

  void answer_or_hold(ask_replica& query, instant now, outbox& out) {
    if (state_ == trust::torn) // since the query has entered the line
      waiting_.add(std::move(query), out);
    else if (!answer(query, !failed_ && quiet_.may_hold(query), out))
      quiet_.hold(query, now, out);
  }

  /// A peer's query expires with its attempt. A refusal would end a call that has more time.
  void refuse_for_load(const ask_replica& query, outbox& out) const {
    if (query.is_local)
      refuse(query.id,
             public_failure(errc::overloaded,
                            "earlier queries keep the state machine busy until the deadline"),
             out);
  }

  void refuse(ticket id, failure why, outbox& out) const {
    out.tell(replica_answer{id, std::unexpected<failure>{std::move(why)}, at_.index});
  }

  void refuse_late(const ask_replica& query, outbox& out) const {
    refuse(query.id,
           public_failure(errc::timed_out, "this node has not applied what the query needs"), out);
  }

  void answer_ready(instant now, outbox& out) {
    if (state_ == trust::torn)
      return;
    quiet_.take_if([&](const ask_replica& query) { return answer(query, true, out); });
    waiting_.take_through(at_.index,
                          [&](ask_replica& query) { line_up(query, line_.time_after(now), out); });
  }

  void tell_outcomes(outbox& out) {
    if (outcomes_.empty())
      return;
    out.tell(applied_outcomes{.batch = std::move(outcomes_), .copies = copies_});
    outcomes_ = {};
  }

  std::unique_ptr<const machine_port> blank_; ///< the initial state, copied to load snapshots
  std::unique_ptr<machine_port> machine_;
  session_table sessions_;
  applied_hook on_applied_;
  std::uint32_t knows_;       ///< newest state machine version of this build
  std::uint32_t version_ = 1; ///< state machine version that the cluster uses
  std::uint32_t protocol_ = 1;
  log_position at_;
  log_time stamp_;
  cluster_id cluster_;
  instant founded_at_;
  log_index told_; ///< index of the last `applied_through` notice
  log_index purged_at_;
  std::vector<outcome> outcomes_;
  std::uint32_t copies_ = 1;
  bool answers_ = false; ///< callers wait here for the outcomes of the current batch
  reply_run replies_;
  std::optional<machine_failed> failed_;
  trust state_ = trust::sound;
  waiting_queries waiting_;
  detail::query_line line_;
  detail::quiet_queries quiet_;
  change_feed feed_;
  draft_maker drafts_;
  applied_digests digests_;
  detail::reply_sums sums_;
  detail::verdict_record judged_;
  std::optional<failure> withheld_; ///< the reason why the replica serves nothing
  bool is_in_entry_ = false;        ///< an exception of `on_applied` leaves it set
  mutable bool was_queried_ = false;
  std::shared_ptr<const detail::state_checks> checks_;
  detail::view_publisher views_;
};

} // namespace understudy
