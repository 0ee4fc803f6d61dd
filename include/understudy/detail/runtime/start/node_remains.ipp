// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes the remains of a running node, without delaying its raft core.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/runtime/actors/node_actors.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>
#include <understudy/detail/runtime/recovery/backup.hpp>
#include <understudy/detail/runtime/recovery/core_remains.hpp>
#include <understudy/detail/runtime/recovery/sum_file.hpp>

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <utility>

namespace understudy {

namespace detail {

/// Takes references to the data from the raft core, and calls `finish` in a thread of its own.
[[nodiscard]] inline std::future<expected<remains>>
ask_for_remains(const node_body& body, expected<remains> (unread_remains::*finish)() const,
                result_taker<remains> then = {}) {
  const auto slot = std::make_shared<result_slot<remains>>(
      failure{errc::stopped, "the node is stopped"}, std::move(then));
  auto result = slot->future();
  const auto now = body.newest();
  const auto look = [slot, finish, system = &body.system, self = body.id(),
                     sums = now->shared->sums ? now->shared->sums->offered() : sum_file::content{},
                     service = body.kind().service](const raft_core& core) {
    auto found = std::make_shared<unread_remains>(remains_of(core, self));
    found->known.service = service;
    found->known.marks = sums.marks;
    found->known.state = sums.state;
    found->known.taken = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    run_in_thread(*system, [slot, finish, found = std::move(found)] {
      slot->answer(std::invoke(finish, std::exchange(*found, {})));
    });
  };
  if (!now->shared->closed)
    post_from_outside(now->engine->core, core_control{core_look_from_outside{look}});
  return result;
}

/// Takes one backup, in a thread that may block.
class backup_taker {
public:
  backup_taker(const node_body& of, interval limit)
      : node_{of}, end_{end_of_wait(std::chrono::steady_clock::now(), limit)} {}

  [[nodiscard]] expected<remains> take() const {
    return check_machine().and_then([&] { return read(); }).and_then([&](remains all) {
      return check_machine().transform([&] { return std::move(all); });
    });
  }

private:
  [[nodiscard]] expected<void> check_machine() const {
    const auto now = node_.status();
    if (now.trouble.code != errc::machine_stopped)
      return {};
    return fail(now.trouble.code,
                formatted("the state machine stopped {}; ask another node{}", now.trouble.detail,
                          serves(now.verdict) ? ", or use nodectl backup --before-failure" : ""));
  }

  [[nodiscard]] expected<remains> read() const {
    const bool has_lost_files = node_.status().has_lost_files();
    const auto newest
        = has_lost_files ? backup_taker{node_, std::min(left() / 2, barrier_limit)}.read_barrier()
                         : read_barrier();
    if (!newest && has_lost_files)
      if (auto all = await(node_.open_remains()); all && ends_in_stalled_term(*all))
        return all;
    if (!newest)
      return fail(newest.error().code,
                  "a backup needs a leader that confirms the newest write (" + newest.error().detail
                      + "); nodectl save copies this node's data without a leader");
    if (!node_.wait_until([&](const node_status& now) { return now.applied >= *newest; }, left()))
      return fail(
          errc::stale,
          formatted("this node has not applied entry {} yet; take the backup from another node",
                    newest->value));
    const auto state = mark_of_state();
    return await(node_.open_remains()).and_then([&](remains all) {
      const auto marked = all.marks.empty() ? log_index{} : all.marks.back().index;
      if (state)
        all.state = with_build(*state);
      const auto last = std::max({*newest, marked, all.state.at.index});
      return backup_of(std::move(all), last);
    });
  }

  /// Leaves half of the time to the backup itself.
  [[nodiscard]] expected<state_mark> mark_of_state() const {
    const failure none{errc::timed_out, "the state has no digest"};
    auto slot = std::make_shared<result_slot<state_mark>>(none, result_taker<state_mark>{});
    auto result = slot->future();
    post_from_outside(node_.newest()->doors.keeper,
                      from_sibling{mark_state{[slot = std::move(slot)](state_mark found) {
                        slot->answer(std::move(found));
                      }}});
    if (result.wait_for(left() / 2) != std::future_status::ready)
      return std::unexpected{none};
    return result.get();
  }

  /// Time after its deadline within which a running node ends a call.
  static constexpr interval grace = std::chrono::milliseconds{300};

  /// Time for which a node with lost files waits for the leader's confirmation.
  static constexpr interval barrier_limit = std::chrono::seconds{2};

  /// Returns true if the log has an entry of the present leader, which has committed no entry. That
  /// happens if a majority has lost its files. Such a log has all acknowledged writes (§5.4.3).
  [[nodiscard]] bool ends_in_stalled_term(const remains& all) const {
    const auto now = node_.status();
    const auto first = std::ranges::find(all.kept.entries, now.term, &entry::term);
    return now.leader && !now.cut_off && first != all.kept.entries.end()
           && first->index > all.committed && (!all.kept.base || all.kept.base->at.term < now.term);
  }

  /// Returns an index that covers every acknowledged write. If an older leader or a gate refuses
  /// the query, a new session takes an entry instead.
  [[nodiscard]] expected<log_index> read_barrier() const {
    if (auto read = index_of(query{.kind = query_kind::barrier}); read || left() == interval{1})
      return read;
    return index_of(open_session{}).transform([&](log_index opened) {
      static_cast<void>(index_of(close_session{{opened.value}}));
      return opened;
    });
  }

  [[nodiscard]] expected<log_index> index_of(request_body what) const {
    std::promise<expected<log_index>> promise;
    auto result = promise.get_future();
    node_.call(std::move(what), left(),
               {false, [to = std::move(promise)](expected<reply>&& got) mutable {
                  to.set_value(got.transform([](const reply& one) { return one.index; }));
                }});
    return await(std::move(result));
  }

  template <class T> [[nodiscard]] expected<T> await(std::future<expected<T>> result) const {
    if (result.wait_for(left() + grace) != std::future_status::ready)
      return fail(errc::timed_out, "the node did not reply in time");
    return result.get();
  }

  [[nodiscard]] interval left() const {
    return std::max<interval>(end_ - std::chrono::steady_clock::now(), interval{1});
  }

  const node_body& node_;
  instant end_;
};

} // namespace detail

UNDERSTUDY_SEAM std::future<expected<remains>> node_body::backup(interval limit,
                                                                 result_taker<remains> then) const {
  const auto slot = std::make_shared<result_slot<remains>>(
      failure{errc::stopped, "the node is stopped"}, std::move(then));
  auto result = slot->future();
  if (!newest()->shared->closed)
    detail::run_in_thread(system, [slot = slot, self = shared_from_this(), limit]() mutable {
      std::exchange(slot, nullptr)
          ->answer(detail::backup_taker{*std::exchange(self, nullptr), limit}.take());
    });
  return result;
}

UNDERSTUDY_SEAM std::future<expected<remains>> node_body::look_at_remains() const {
  return detail::ask_for_remains(*this, &unread_remains::read);
}

UNDERSTUDY_SEAM std::future<expected<remains>>
node_body::open_remains(result_taker<remains> then) const {
  return detail::ask_for_remains(*this, &unread_remains::open, std::move(then));
}

} // namespace understudy
