// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/notices.hpp>
#include <understudy/detail/engine/membership_monitor/monitor.hpp>
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/runtime/actors/node_actors.hpp>
#include <understudy/detail/runtime/actors/shell/answer_async.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/incarnations.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/detail/runtime/actors/shell/workplace.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/detail/runtime/api/node_calls.hpp>
#include <understudy/detail/runtime/api/node_guests.hpp>
#include <understudy/detail/runtime/api/open_endings.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

/// Sends `question(slot)` to an actor of the node, and returns the future for its reply.
template <class Result, class Handle, class Question>
[[nodiscard]] std::future<expected<Result>>
ask_inside(const node_body& body, Handle member_handles::* whom, failure otherwise,
           Question question, result_taker<Result> then = {}) {
  auto slot = std::make_shared<result_slot<Result>>(std::move(otherwise), std::move(then));
  auto result = slot->future();
  if (const auto now = body.newest(); !now->shared->closed)
    post_from_outside((*now->engine).*whom, question(std::move(slot)));
  return result;
}

/// Calls `look(monitor&)` in the monitor's actor.
template <class Result, class Look>
[[nodiscard]] std::future<expected<Result>> ask_monitor(const node_body& body, Look look,
                                                        result_taker<Result> then) {
  return ask_inside<Result>(
      body, &member_handles::monitor, public_failure(errc::stopped, "the node is stopped"),
      [&](auto slot) {
        return monitor_control{look_from_outside{[slot = std::move(slot), look = std::move(look)](
                                                     monitor& m) { slot->answer(look(m)); }}};
      },
      std::move(then));
}

inline void refuse(const node_body& at, std::span<outside_call> calls, errc code,
                   const char* text) {
  at.shared->board.count_refused(code, calls.size());
  const auto why = fail(code, text);
  for (auto& one : calls)
    if (one.slot.has_future())
      one.slot.answer(why);
    else // a callback that tries again must not block the thread that empties the intake
      answer_async(at.system, std::move(one.slot), why);
}

inline void hand_over_calls(const node_body& at, std::span<outside_call> calls, interval deadline) {
  if (is_between_lives(*at.shared))
    return refuse(at, calls, errc::removed, "this node enters again: try again later");
  if (at.shared->closed) // the slots report `stopped` when they are destroyed
    return at.shared->board.count_refused(errc::stopped, calls.size());
  const auto until
      = deadline > interval{0} ? end_of_wait(at.system.clock().now(), deadline) : instant{};
  for (auto& one : calls)
    one.deadline = until;
  const auto how = at.shared->calls.add(
      calls, [&at] { post_from_outside(at.engine->forwarder, forwarder_control{calls_wait{}}); });
  if (how == call_intake::result::full)
    refuse(at, calls, errc::overloaded, "too many open calls: calls_max is reached");
}

/// Maximum time for which a stop waits for the endings of jobs and locks. It outlasts an election.
inline constexpr interval endings_limit = std::chrono::seconds{3};

/// Calls `then` when the endings that are open now have their results, or after `limit`.
inline void after_endings(caf::actor_system& system, open_endings& endings, interval limit,
                          std::function<void()> then) {
  const auto closed = endings.all_closed();
  if (closed.wait_for(interval{0}) == std::future_status::ready)
    return then();
  run_in_thread(system, [closed, limit, then = std::move(then)] {
    closed.wait_for(std::min(limit, endings_limit));
    then();
  });
}

} // namespace detail

UNDERSTUDY_SEAM node_body::node_body(std::shared_ptr<node_context> node_context,
                                     const node_actors& all, caf::actor_system& in,
                                     const member_handles& started, any_actor keeper,
                                     std::shared_ptr<incarnations> of_node)
    : shared{std::move(node_context)}, supervisor{all.supervisor_actor()}, actors{all.actors()},
      engine{std::make_unique<member_handles>(started)},
      doors{forget_type(started.forwarder), std::move(keeper)}, lives{std::move(of_node)},
      over{lives ? lives->over() : all.over()}, system{in},
      endings{std::make_shared<detail::open_endings>()},
      guests{std::make_shared<detail::node_guests>()} {}

UNDERSTUDY_SEAM node_body::~node_body() {
  if (lives)
    lives->report_abandoned();
  stop(false);
}

UNDERSTUDY_SEAM std::shared_ptr<const node_body> node_body::newest() const {
  auto later = lives && shared->outgoing ? lives->newest() : nullptr;
  return later ? later : std::shared_ptr<const node_body>{later, this}; // owns nothing
}

UNDERSTUDY_SEAM member_id node_body::id() const {
  return newest()->shared->self;
}

UNDERSTUDY_SEAM const machine_kind& node_body::kind() const {
  return *shared->kind;
}

UNDERSTUDY_SEAM interval node_body::election_timeout() const {
  return shared->election_timeout;
}

UNDERSTUDY_SEAM bool node_body::accepts_types() const {
  return shared->accepts_types;
}

UNDERSTUDY_SEAM contact node_body::address() const {
  const auto now = newest();
  return {now->shared->self, now->shared->address};
}

UNDERSTUDY_SEAM void node_body::note_service(bool draining, const failure& problem,
                                             const std::string& token_problem) const {
  shared->board.update([&](status_notes& notes) {
    notes.draining = draining;
    notes.application_problem = problem;
    notes.token_problem = token_problem;
  });
}

UNDERSTUDY_SEAM void node_body::note_host(const void* host, std::vector<std::string> remarks,
                                          bool has_one_version) const {
  shared->board.update([&](status_notes& notes) {
    notes.host_has_one_version = has_one_version;
    if (remarks.empty())
      notes.host_remarks.erase(host);
    else
      notes.host_remarks[host] = std::move(remarks);
  });
}

UNDERSTUDY_SEAM void node_body::note_slots(std::size_t before, std::size_t now) const {
  shared->board.update(
      [&](status_notes& notes) { notes.named_slots = notes.named_slots - before + now; });
}

UNDERSTUDY_SEAM std::shared_ptr<detail::state_checks> node_body::checks() const {
  return shared->checks;
}

UNDERSTUDY_SEAM node_status node_body::status() const {
  return shared->board.read();
}

UNDERSTUDY_SEAM std::uint32_t node_body::service_version() const {
  return shared->board.service_version();
}

UNDERSTUDY_SEAM void node_body::reword(failure& why) const {
  shared->reword(why);
}

UNDERSTUDY_SEAM cluster_id node_body::called_cluster() const {
  return shared->board.called_cluster();
}

UNDERSTUDY_SEAM expected<node_status>
node_body::wait_until(const std::function<bool(const node_status&)>& condition,
                      interval limit) const {
  return shared->board.wait_until(condition, limit);
}

UNDERSTUDY_SEAM void node_body::call(std::span<outside_call> calls, interval deadline) const {
  if (const auto now = newest(); now->shared->stopping)
    shared->board.count_refused(errc::stopped, calls.size());
  else
    detail::hand_over_calls(*now, calls, deadline);
}

UNDERSTUDY_SEAM void node_body::call_for_ending(request_body&& what, interval deadline,
                                                call_slot&& slot) const {
  outside_call one{std::move(what), std::move(slot)};
  detail::hand_over_calls(*newest(), {&one, 1}, deadline);
}

UNDERSTUDY_SEAM void node_body::call(expected<request_body>&& what, interval deadline,
                                     call_slot&& slot, detail::checked checked) const {
  if (!what) {
    shared->board.count_refused(what.error().code);
    return slot.answer(std::unexpected<failure>{std::move(what.error())});
  }
  outside_call one{std::move(*what), std::move(slot), {}, checked};
  call({&one, 1}, deadline);
}

UNDERSTUDY_SEAM void node_body::reserve(std::size_t count, result_taker<reservation> then) const {
  auto slot = std::make_shared<result_slot<reservation>>(
      public_failure(errc::stopped, "the node or client is stopped"), std::move(then));
  if (const auto now = newest(); !now->shared->closed)
    post_from_outside(now->engine->forwarder,
                      forwarder_control{reserve_calls{count, std::move(slot)}});
}

UNDERSTUDY_SEAM std::shared_ptr<detail::view_shelf> node_body::views() const {
  return shared->views;
}

UNDERSTUDY_SEAM void node_body::wake_replica() const {
  post_from_outside(newest()->doors.keeper, shell_control{begin_work{}});
}

UNDERSTUDY_SEAM detail::mistake_log node_body::mistakes() const {
  return [body = weak_from_this()](detail::mistake made) {
    if (const auto at = body.lock())
      post_from_outside(at->newest()->supervisor, supervisor_control{std::move(made)});
  };
}

UNDERSTUDY_SEAM void node_body::subscribe(caf::actor who, bool with_state) const {
  const auto now = newest();
  if (lives && is_between_lives(*now->shared)) {
    if (std::exchange(with_state, false)) // its next incarnation knows nothing yet
      post_from_outside(forget_type(who), node_event{.what = node_event::kind::current_state,
                                                     .node_name = status().name});
    lives->keep(who);
  }
  post_from_outside(now->supervisor, understudy::subscribe{std::move(who), with_state});
}

UNDERSTUDY_SEAM void node_body::before_leave(const caf::actor& who, interval limit) const {
  lives->hooks().add(forget_type(who), limit);
}

UNDERSTUDY_SEAM void
node_body::before_leave(const std::weak_ptr<std::function<void(interval)>>& task,
                        interval limit) const {
  lives->hooks().add(task, limit);
}

UNDERSTUDY_SEAM void node_body::update_nodes(const std::vector<contact>& nodes) const {
  nodes_known known;
  for (const auto& n : nodes) {
    auto news = shared->peers.add_seed(n.id, n.address);
    post_from_outside(supervisor, supervisor_control{watch_peers{std::move(news.to_watch)}});
    post_from_outside(supervisor, supervisor_control{peers_gone{std::move(news.gone)}});
    known.nodes.push_back(n.id);
  }
  post_from_outside(engine->forwarder, from_sibling{std::move(known)});
}

UNDERSTUDY_SEAM void node_body::stop(bool abrupt) const {
  if (lives)
    lives->end();
  const auto now = newest();
  now->shared->stopping = true;
  const auto close = [context = now->shared, to = now->supervisor, abrupt] {
    context->closed = true;
    post_from_outside(to, supervisor_control{stop_node{abrupt}});
  };
  if (abrupt || now->shared->closed)
    close();
  else
    detail::after_endings(system, *endings, interval::max(), close);
}

UNDERSTUDY_SEAM void node_body::bootstrap(result_taker<bool> then) const {
  static_cast<void>(detail::ask_monitor<bool>(
      *this, [](monitor& m) { return m.bootstrap().transform([] { return true; }); },
      std::move(then)));
}

UNDERSTUDY_SEAM void node_body::trust(result_taker<bool> then) const {
  static_cast<void>(detail::ask_monitor<bool>(
      *this, [](monitor& m) { return m.trust().transform([] { return true; }); }, std::move(then)));
}

UNDERSTUDY_SEAM void node_body::announce_stop() const {
  post_from_outside(newest()->engine->monitor, from_sibling{stop_announced{}});
}

UNDERSTUDY_SEAM std::future<expected<leave_result>>
node_body::end(detail::way_to_end how, interval limit, result_taker<leave_result> then) const {
  const bool keep_seat = how != detail::way_to_end::leave;
  const bool steps_aside = how == detail::way_to_end::step_aside;
  const char* const broken = keep_seat ? "the node stopped before its calls were answered"
                                       : "the node stopped before it left the cluster";
  auto slot = std::make_shared<result_slot<leave_result>>(failure{errc::stopped, broken},
                                                          std::move(then));
  auto result = slot->future();
  lives->end();
  const auto now = newest();
  if (now->shared->closed)
    return result;
  if (steps_aside)
    announce_stop();
  const bool has_limit = limit > interval{0};
  auto begin = [=, to = now->engine->monitor, &clock = system.clock(),
                asked = system.clock().now()] {
    const auto rest
        = has_limit ? std::max(limit - (clock.now() - asked), limit - limit / 4 * 3) : limit;
    post_from_outside(to, monitor_control{leave_from_outside{rest, keep_seat, slot, steps_aside}});
  };
  const auto whole = has_limit ? limit : interval::max();
  auto after_hooks = [&in = system, open = endings, whole, begin = std::move(begin)] {
    detail::after_endings(in, *open, whole / 4, begin);
  };
  lives->hooks().run(system, whole / 2, std::move(after_hooks), shared->detaches, mistakes());
  return result;
}

UNDERSTUDY_SEAM std::future<expected<log_index>>
node_body::give_order(order what, result_taker<log_index> then) const {
  const auto otherwise
      = newest()->shared->closed
            ? public_failure(errc::stopped, "the node is stopped")
            : public_failure(errc::outcome_unknown,
                             "the node stopped before the leader replied to the admin request");
  return detail::ask_inside<log_index>(
      *this, &member_handles::monitor, otherwise,
      [&](auto slot) {
        return monitor_control{order_from_outside{std::move(what), {}, std::move(slot)}};
      },
      std::move(then));
}

UNDERSTUDY_SEAM std::future<expected<log_index>>
node_body::snapshot_now(result_taker<log_index> then) const {
  return detail::ask_inside<log_index>(
      *this, &member_handles::core,
      public_failure(errc::stopped, "the node stopped before the snapshot was stored"),
      [](auto slot) { return core_control{snapshot_from_outside{std::move(slot)}}; },
      std::move(then));
}

UNDERSTUDY_SEAM std::future<expected<void>> node_body::ping() const {
  auto slot
      = std::make_shared<result_slot<void>>(public_failure(errc::stopped, "the node is stopped"));
  auto result = slot->future();
  const auto now = newest();
  if (is_between_lives(*now->shared))
    slot->answer({});
  if (now->shared->closed || now->shared->outgoing)
    return result;
  const auto count
      = [slot = std::move(slot), missing = std::make_shared<std::atomic<int>>(2)](const auto&) {
          if (--*missing == 0)
            slot->answer({});
        };
  post_from_outside(now->engine->core, core_control{core_look_from_outside{count}});
  post_from_outside(now->engine->monitor, monitor_control{look_from_outside{count}});
  return result;
}

UNDERSTUDY_SEAM std::future<expected<forecast>>
node_body::plan_if(std::vector<supposed> what, result_taker<forecast> then) const {
  return detail::ask_monitor<forecast>(
      *this, [what = std::move(what)](const monitor& m) { return m.what_if(what); },
      std::move(then));
}

UNDERSTUDY_SEAM std::future<expected<cluster_survey>>
node_body::survey(member_id without, result_taker<cluster_survey> then) const {
  return detail::ask_inside<cluster_survey>(
      *this, &member_handles::monitor, public_failure(errc::stopped, "the node is stopped"),
      [&](auto slot) { return monitor_control{survey_from_outside{without, std::move(slot)}}; },
      std::move(then));
}

UNDERSTUDY_SEAM std::future<expected<bool>> node_body::safe_to_stop(member_id who,
                                                                    result_taker<bool> then) const {
  return detail::ask_monitor<bool>(
      *this, [who](const monitor& m) { return m.safe_to_stop(who); }, std::move(then));
}

UNDERSTUDY_SEAM std::future<expected<std::vector<journal_line>>>
node_body::journal(result_taker<std::vector<journal_line>> then) const {
  using lines = std::vector<journal_line>;
  const auto look = [](const monitor& m) -> expected<lines> {
    const auto& all = m.journal().lines();
    return lines{all.begin(), all.end()};
  };
  return detail::ask_monitor<lines>(*this, look, std::move(then));
}

UNDERSTUDY_SEAM void detail::begin_calls(const node_body& at, std::span<outside_call> calls,
                                         interval deadline) {
  at.call(calls, deadline);
}

UNDERSTUDY_SEAM void detail::begin_call(const node_body& at, expected<request_body>&& what,
                                        interval deadline, call_slot&& slot, checked is) {
  at.call(std::move(what), deadline, std::move(slot), is);
}

UNDERSTUDY_SEAM void detail::reserve_calls(const node_body& at, std::size_t count,
                                           result_taker<reservation> then) {
  at.reserve(count, std::move(then));
}

UNDERSTUDY_SEAM void node_body::crash() const {
  const auto now = newest();
  now->shared->frozen = true;
  stop(true);
  for (const auto& actor : now->actors)
    kill(actor);
}

UNDERSTUDY_SEAM void node_body::freeze() const {
  newest()->shared->frozen = true;
}

} // namespace understudy
