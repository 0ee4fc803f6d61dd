// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the membership monitor's actor, which also takes admin requests, surveys and leaves.

#include <understudy/api/leave_result.hpp>
#include <understudy/detail/engine/membership_monitor/monitor.hpp>
#include <understudy/detail/runtime/actors/member_handles.hpp>
#include <understudy/detail/runtime/actors/shell/shell.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>
#include <understudy/detail/runtime/observe/surveyor.hpp>
#include <understudy/detail/runtime/parts/part_ticket.hpp>
#include <understudy/detail/runtime/status/own_report.hpp>

#include <concepts>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

namespace understudy {

/// The shell around a node's membership monitor. It also takes requests from the node's handles.
/// When the leave has ended, it makes the supervisor stop the node.
template <std::derived_from<monitor> Monitor>
class monitor_actor : public basic_shell<Monitor, surveyor> {
  using super = basic_shell<Monitor, surveyor>;

public:
  using handle_type = monitor_handle;

  monitor_actor(caf::actor_config& config, const std::shared_ptr<node_context>& shared,
                Monitor seats)
      : super{config, shared, std::move(seats),
              surveyor{shared->self, [this](member_id without) { return describe(without); }}} {}

  caf::behavior make_behavior() override {
    return this->template handlers_for<handle_type>([this](monitor_control& control) {
      control.what.visit([this](auto& m) { this->serve(m); });
    });
  }

  [[nodiscard]] const char* name() const override { return "understudy.monitor_actor"; }

private:
  void serve(order_from_outside& given) {
    if (closed_)
      return;
    const ticket id{++last_};
    orders_.emplace(id, std::move(given.slot));
    this->tell(local_order{.id = id, .what = std::move(given.what), .deadline = given.deadline});
  }

  /// A request that arrives while the node is leaving gets the result of the first request.
  void serve(leave_from_outside& wish) {
    if (closed_)
      return;
    leaving_.push_back(std::move(wish.slot));
    this->tell(leave_cluster{wish.limit, wish.keep_seat, wish.steps_aside});
  }

  void serve(look_from_outside& wish) {
    this->template use<Monitor>([&](Monitor& it, instant, outbox&) { wish.look(it); });
  }

  void serve(const survey_from_outside& wish) {
    cluster_survey begun{this->shared().board.read()};
    auto members = begun.own.members | std::views::transform(&member_status::id)
                   | std::ranges::to<std::set>();
    const auto finish = [slot = wish.slot,
                         own = std::move(begun.own)](expected<surveyor::reports> all) {
      slot->answer(
          std::move(all).transform([&](auto got) { return cluster_survey{own, std::move(got)}; }));
    };
    this->template use<surveyor>([&](surveyor& it, instant now, outbox& out) {
      it.begin(members, wish.without, finish, now, out);
    });
  }

  [[nodiscard]] member_report describe(member_id without) {
    return own_report(this->shared().board.read(), this->template part<Monitor>(), without,
                      this->clock().now());
  }

  bool take(sibling_message& notice) override {
    if (auto* carried_out = notice.as<order_done>()) {
      if (auto waiting = orders_.extract(carried_out->id))
        waiting.mapped()->answer(std::move(carried_out->result));
      return !is_part_ticket(carried_out->id);
    }
    if (const auto* event = notice.as<node_event>(); event && event->enters_again)
      this->shared().outgoing = true; // before the forwarder ends the calls of watchers
    const auto* ended = notice.as<leave_ended>();
    if (!ended)
      return false;
    left_ = leave_result{ended->how, ended->detail, ended->without_seat, ended->warning};
    return false; // the log writer retires the store
  }

  /// Stops the node after its leave, now that the other actors have the notice.
  void settled() override {
    const auto result = std::exchange(left_, std::nullopt);
    if (!result)
      return;
    for (auto& waiting : std::exchange(leaving_, {}))
      waiting->answer(*result);
    post(origin_of(*this), this->supervisor(), supervisor_control{stop_node{}});
  }

  void closing() override { ending(); }

  void ending() override {
    closed_ = true;
    orders_.clear();
    leaving_.clear();
  }

  std::map<ticket, std::shared_ptr<result_slot<log_index>>> orders_;
  std::vector<std::shared_ptr<result_slot<leave_result>>> leaving_;
  std::optional<leave_result> left_;
  std::uint64_t last_ = 0;
  bool closed_ = false;
};

} // namespace understudy
