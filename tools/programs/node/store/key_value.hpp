// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The table of keys and values, which is the first member of `store_machine`.
///
/// `check` rejects invalid writes before they enter the log. Other writes can still fail when they
/// are applied, for example because a comparison fails, a counter overflows or the table is full.
/// They change nothing, and the reply has the reason.

#include <understudy/core/usage_meter.hpp>
#include <understudy/machine.hpp>

#include "lock_lines.hpp"
#include "row_table.hpp"
#include "table_checks.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace node_program {

/// The state machine. Its name is the name of the service, and never changes.
struct key_value : table_checks {
  using applied_at = understudy::applied_at;

  static constexpr std::uint32_t machine_version = table_version;
  static constexpr std::uint32_t sessions_since = 3;
  static constexpr understudy::interval time_step = std::chrono::seconds{1};
  static constexpr bool idle_ticks = false;
  static constexpr bool quick_checks = true;
  static constexpr bool refuses_first = true;

  // -- keys ---------------------------------------------------------------------------------------

  written apply(const put& c, const applied_at& at = {}) {
    return with_revision(store(c.key, c.value, lease{}, at), at);
  }

  written apply(const put_for& c, const applied_at& at) {
    return with_revision(store(c.key, c.value, lease{c.ttl, at.stamp}, at), at);
  }

  freed apply(const erase& c, const applied_at& at = {}) {
    freed reply;
    reply.what = remove_live(c.key, at, reply.moves);
    return reply;
  }

  written apply(const compare_and_set& c, const applied_at& at = {}) { return swap(c, {}, at); }

  written apply(const compare_and_set_for& c, const applied_at& at) {
    return swap(c, lease{c.ttl, at.stamp}, at);
  }

  written apply(const add& c, const applied_at& at = {}) { return increase(c, {}, at); }

  written apply(const add_for& c, const applied_at& at) {
    const bool keeps = c.keep_ttl && rows_.lease_of(c.key, at.stamp).expires();
    return increase(c, keeps ? std::nullopt : std::optional{lease{c.ttl, at.stamp}}, at);
  }

  written apply(const touch& c, const applied_at& at) {
    auto terms = rows_.lease_of(c.key, at.stamp);
    if (!rows_.find(c.key, at.stamp))
      return {.what = verdict::key_missing};
    if (terms.holder)
      return {.what = verdict::locked};
    terms.since = at.stamp;
    if (c.ttl > understudy::interval{0})
      terms.ttl = c.ttl;
    rows_.set_lease(c.key, terms);
    return {};
  }

  written apply(const clear& c, const applied_at& at = {}) {
    lines_.clear(c.prefix);
    return {.number = rows_.clear(c.prefix, at.stamp)};
  }

  written apply(const limit& c) {
    rows_.set_limits(c.keys_max, c.bytes_max);
    return {};
  }

  /// Runs the steps on a copy without limits, and keeps the copy if its size fits.
  transacted apply(const transact& c, const applied_at& at) {
    const bool succeeded
        = std::ranges::all_of(c.tests, [&](const auto& t) { return holds(t, at); });
    const auto limits = rows_.totals();
    auto draft = *this;
    draft.rows_.set_limits(UINT64_MAX, UINT64_MAX);
    auto reply = draft.run(succeeded ? c.then : c.otherwise, at);
    if (const auto after = draft.rows_.totals(); is_done(reply.what))
      reply.what = rows_.check_space(after.keys, after.bytes);
    if (!is_done(reply.what))
      return {reply.what, succeeded, reply.failed};
    draft.rows_.set_limits(limits.keys_max, limits.bytes_max);
    *this = std::move(draft);
    reply.succeeded = succeeded;
    return reply;
  }

  // -- locks --------------------------------------------------------------------------------------

  written apply(const lock& c, const applied_at& at) {
    const auto before = rows_.lease_of(c.key, at.stamp);
    if (!before.holder && rows_.find(c.key, at.stamp))
      return {.what = verdict::key_exists};
    const auto token = before.holder ? before.token : at.index;
    const auto ticket = before.holder ? before.ticket : stored_ticket(at.index);
    const auto how
        = store(c.key, c.value, lease{c.ttl, at.stamp, at.session, token, c.owner, ticket}, at);
    if (is_done(how))
      lines_.settle(c.key);
    return {how, as_number(token)};
  }

  freed apply(const unlock& c, const applied_at& at) {
    const auto held = rows_.lease_of(c.key, at.stamp);
    if (!held.belongs_to(at.session, c.owner))
      return {{.what = held.holder ? verdict::locked : verdict::key_missing}};
    return apply(erase{c.key}, at);
  }

  written apply(const enter_line& c, const applied_at& at) {
    if (const auto tried = apply(lock{c.key, c.value, c.ttl, c.owner}, at);
        tried.what != verdict::locked)
      return tried;
    if (lines_.size() >= waiters_max && !lines_.has(c.key, at.session, c.owner))
      return {.what = verdict::too_many_waiters};
    lines_.enter(c, at);
    return {verdict::waiting, as_number(at.index)};
  }

  written apply(const attend& c, const applied_at& at) {
    const auto held = rows_.lease_of(c.place.key, at.stamp);
    const bool is_for_other
        = held.ticket.value > 0 ? held.ticket != c.place.ticket : lines_.awaits_other(c.place);
    if (!held.belongs_to(c.place.session, c.place.owner) || is_for_other)
      return {.what = lines_.renew(c.place, at.stamp) ? verdict::waiting : verdict::locked};
    if (const auto ttl = lines_.confirm(c.place))
      rows_.set_lease(c.place.key,
                      {*ttl, at.stamp, held.holder, held.token, held.owner, held.ticket});
    return {verdict::created, as_number(held.token)};
  }

  /// Replies `key_exists` if the session keeps the lock through another request.
  freed apply(const leave_line& c, const applied_at& at) {
    if (lines_.can_return(c.place))
      return apply(erase{c.place.key}, at);
    lines_.leave(c.place);
    const bool holds
        = rows_.lease_of(c.place.key, at.stamp).belongs_to(c.place.session, c.place.owner);
    return {{.what = holds ? verdict::key_exists : verdict::key_missing}};
  }

  // -- the end of leases --------------------------------------------------------------------------

  [[nodiscard]] std::optional<understudy::log_time> due() const {
    const auto key = rows_.leases().due();
    const auto waiter = lines_.due();
    return key && waiter ? std::min(key, waiter) : key ? key : waiter;
  }

  /// Locks come first, so that their waiters are not behind a backlog of other keys.
  deadline_passed expire(const applied_at& at) {
    const auto urgent = rows_.version() >= row_table::exact_deadlines_since
                            ? rows_.leases().expired_lock(at.stamp)
                            : std::nullopt;
    if (!urgent && lines_.due() == due())
      return {.moves = {.dismissed = {lines_.expire()}}};
    deadline_passed result{urgent ? *urgent : rows_.leases().earliest()};
    remove(result.key, at, result.moves);
    return result;
  }

  session_ended end_session(understudy::session_id which, const applied_at& at) {
    session_ended result{rows_.leases().held_by(which), {.dismissed = lines_.dismiss(which)}};
    for (const auto& key : result.keys)
      remove(key, at, result.moves);
    return result;
  }

  // -- queries ------------------------------------------------------------------------------------

  [[nodiscard]] lookup query(const get& q, understudy::read_at at = {}) const {
    const auto* stored = rows_.find(q.key, at.stamp);
    return stored ? lookup{stored->value} : lookup{};
  }

  [[nodiscard]] totals query(const size&) const { return rows_.totals(); }

  [[nodiscard]] found query(const read& q, understudy::read_at at) const {
    return {rows_.read(q.key, true, at.stamp), lines_.size_of(q.key)};
  }

  [[nodiscard]] page query(const list& q, understudy::read_at at) const {
    return rows_.page(q, at);
  }

  void measure(understudy::usage_meter& to) const noexcept {
    const auto now = rows_.totals();
    to.add("table", "keys", now.keys, now.keys_max);
    to.add("table", "bytes", now.bytes, now.bytes_max);
    to.add("table", "waiters", lines_.size(), waiters_max);
  }

  // -- snapshots ----------------------------------------------------------------------------------

  /// Returns a copy that shares the table's memory, for another thread to write.
  [[nodiscard]] key_value freeze() const { return *this; }

  void use_version(std::uint32_t version) { rows_.use_version(version); }

  template <class Archive> void serialize(Archive& archive) {
    archive(rows_);
    if (rows_.version() >= enter_line::since)
      archive(lines_);
    else
      archive(understudy::not_stored(lines_));
  }

private:
  [[nodiscard]] static std::int64_t as_number(understudy::log_index index) {
    return static_cast<std::int64_t>(index.value);
  }

  [[nodiscard]] static std::optional<std::int64_t> as_number(std::string_view text) {
    std::int64_t number = 0;
    const auto* end = text.data() + text.size();
    const auto parsed = std::from_chars(text.data(), end, number);
    if (text.empty() || parsed.ec != std::errc{} || parsed.ptr != end)
      return std::nullopt;
    return number;
  }

  [[nodiscard]] written with_revision(verdict how, const applied_at& at) const {
    const bool has_it = is_done(how) && rows_.version() >= row_table::revisions_since;
    return {how, has_it ? as_number(at.index) : 0};
  }

  /// Returns the ticket for a lease. Snapshots before version 5 have none.
  [[nodiscard]] understudy::log_index stored_ticket(understudy::log_index ticket) const {
    return rows_.version() >= 5 ? ticket : understudy::log_index{};
  }

  /// Stores a value unless a limit is reached. Without `terms` the key keeps its lease.
  verdict store(const std::string& key, const std::string& value, const std::optional<lease>& terms,
                const applied_at& at) {
    const auto held = rows_.lease_of(key, at.stamp);
    if (held.holder && !(terms && terms->belongs_to(held.holder, held.owner)))
      return verdict::locked;
    const bool has_expired = rows_.has_expired(key, at.stamp);
    if (has_expired && lines_.size_of(key) > 0)
      return verdict::locked; // the next tick passes the lock to its first waiter
    if (const auto space = rows_.check_space(key, value); !is_done(space))
      return space;
    if (has_expired) {
      rows_.erase(key);
      lines_.settle(key);
    }
    const bool is_new = rows_.put(key, value, at.index);
    if (terms)
      rows_.set_lease(key, *terms);
    return is_new ? verdict::created : verdict::done;
  }

  /// An expired key stays for its tick, which reports it to watchers.
  verdict remove_live(const std::string& key, const applied_at& at, line_moves& moves) {
    return rows_.has_expired(key, at.stamp) ? verdict::key_missing : remove(key, at, moves);
  }

  /// Deletes a key. A lock passes to its first waiter, even if the table is full.
  verdict remove(const std::string& key, const applied_at& at, line_moves& moves) {
    if (!rows_.erase(key))
      return verdict::key_missing;
    if (auto next = lines_.grant(key, at.stamp)) {
      rows_.put(key, next->what.value, at.index);
      rows_.set_lease(key, {next->deadline - at.stamp, at.stamp, next->session, at.index,
                            next->owner, stored_ticket(next->ticket)});
      moves.handed.push_back(std::move(next->what));
    }
    return verdict::done;
  }

  template <class Command>
  written swap(const Command& c, const std::optional<lease>& terms, const applied_at& at) {
    const auto* stored = rows_.find(c.key, at.stamp);
    if (!c.expected && stored)
      return {.what = verdict::key_exists};
    if (c.expected && !stored)
      return {.what = verdict::key_missing};
    if (c.expected && stored->value != *c.expected)
      return {.what = verdict::value_differs};
    return {.what = store(c.key, c.value, terms, at)};
  }

  template <class Command>
  written increase(const Command& c, const std::optional<lease>& terms, const applied_at& at) {
    std::int64_t sum = 0;
    if (const auto* stored = rows_.find(c.key, at.stamp)) {
      const auto number = as_number(stored->value);
      if (!number)
        return {.what = verdict::not_a_number};
      sum = *number;
    }
    if (__builtin_add_overflow(sum, c.by, &sum))
      return {.what = verdict::overflow};
    const auto how = store(c.key, std::to_string(sum), terms, at);
    return {how, is_done(how) ? sum : 0};
  }

  // -- transactions -------------------------------------------------------------------------------

  [[nodiscard]] bool holds(const key_test& test, const applied_at& at) const {
    const auto* stored = rows_.find(test.key, at.stamp);
    if (test.what == key_test::kind::value_is)
      return stored && stored->value == test.value;
    if (test.what != key_test::kind::token_is)
      return test.accepts(stored ? stored->revision : understudy::log_index{});
    const auto terms = rows_.lease_of(test.key, at.stamp);
    return terms.holder && terms.token == test.token;
  }

  /// Stops at the first step that fails, and leaves the earlier changes in place.
  transacted run(const std::vector<key_step>& steps, const applied_at& at) {
    transacted reply{.revision = at.index};
    std::size_t read_bytes = 0;
    for (const auto& step : steps) {
      auto result = run(step, at, reply.moves);
      read_bytes += result.found ? result.found->value.size() : 0;
      if (read_bytes > read_bytes_max)
        result.what = verdict::reads_too_large;
      if (!is_done(result.what) && result.what != verdict::key_missing)
        return {.what = result.what, .failed = static_cast<std::uint32_t>(reply.results.size())};
      reply.results.push_back(std::move(result));
    }
    return reply;
  }

  step_result run(const key_step& step, const applied_at& at, line_moves& moves) {
    const bool keeps = step.keep_ttl && rows_.lease_of(step.key, at.stamp).expires();
    const auto terms = keeps ? std::nullopt : std::optional{lease{step.ttl, at.stamp}};
    if (step.what == key_step::kind::put)
      return {store(step.key, step.value, terms, at)};
    if (step.what == key_step::kind::erase)
      return {remove_live(step.key, at, moves)};
    if (step.what == key_step::kind::add) {
      const auto added = increase(step, step.ttl.count() > 0 ? terms : std::nullopt, at);
      return {added.what, added.number};
    }
    auto entry = rows_.read(step.key, step.what == key_step::kind::get, at.stamp);
    const auto how = entry ? verdict::done : verdict::key_missing;
    return {.what = how, .found = std::move(entry)};
  }

  row_table rows_;
  lock_lines lines_;
};

} // namespace node_program
