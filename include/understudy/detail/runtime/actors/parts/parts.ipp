// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Starts the actors that run parts. Each has its own thread, because a part may block.

#include <understudy/api/parts.hpp>
#include <understudy/detail/runtime/actors/forwarder_actor.hpp>
#include <understudy/detail/runtime/actors/monitor_actor.hpp>
#include <understudy/detail/runtime/actors/parts/bounded_mailbox.hpp>
#include <understudy/detail/runtime/actors/parts/part_spawner.hpp>
#include <understudy/detail/runtime/actors/puller_actor.hpp>
#include <understudy/detail/runtime/actors/shell/shell.hpp>
#include <understudy/detail/runtime/actors/shell/workplace.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/detail/runtime/parts/added_part.hpp>
#include <understudy/detail/runtime/parts/with_part.hpp>
#include <understudy/detail/runtime/status/report.hpp>

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

namespace understudy {

template <class C> void report(const with_part<C>& from, status_board& board) {
  report(static_cast<const C&>(from), board);
}

namespace detail {

/// The actor around an added part. Even an idle node sends a `core_view` with each heartbeat. So
/// only the newest view waits, and a long job of the part leaves the mailbox nearly empty.
class added_part_shell : public shell<added_part> {
public:
  using shell::shell;

  caf::behavior make_behavior() override {
    const auto deliver_notice = [this](from_sibling& notice) {
      if (auto* view = notice.what.as<core_view>())
        *view = exchange_view(std::nullopt).value_or(*view);
      tell(std::move(notice.what));
    };
    return caf::message_handler{deliver_notice}.or_else(shell::make_behavior());
  }

  /// Returns true if `what` is a `core_view` that has replaced a waiting view. Thread-safe.
  [[nodiscard]] bool merges(caf::mailbox_element& what) {
    if (!what.content().match_elements<from_sibling>())
      return false;
    const auto* view = what.content().get_as<from_sibling>(0).what.as<core_view>();
    return view && exchange_view(*view);
  }

private:
  [[nodiscard]] std::optional<core_view> exchange_view(std::optional<core_view> next) {
    const std::lock_guard lock{view_mutex_};
    return std::exchange(newest_view_, std::move(next));
  }

  bool overhear(sibling_message& notice) override {
    use_in_batch<added_part>([&](added_part& own, instant at, outbox& out) {
      own.overhear(std::move(notice), at, out);
    });
    return true;
  }

  /// Like every component, the part receives its own notices if it lists them.
  bool take(sibling_message& notice) override {
    if (part<added_part>().overheard()[notice.index()])
      post(origin_of(*this), forget_type(ctrl()), from_sibling{notice});
    return false;
  }

  std::mutex view_mutex_;
  std::optional<core_view> newest_view_; ///< set while a `core_view` is in the mailbox
};

/// Starts the actor of one part, and connects the part's `nudge` to it.
class part_launch {
public:
  explicit part_launch(part_start start) : start_{std::move(start)} {
    start_.context.nudge
        = [actor = actor_] { post_from_outside(actor->lock(), shell_control{begin_work{}}); };
    start_.context.warn = [to
                           = caf::actor_cast<caf::weak_actor_ptr>(start_.all.supervisor_actor())](
                              std::string subject, std::string why) {
      post_from_outside(to.lock(), supervisor_control{mistake{std::move(subject), std::move(why)}});
    };
  }

  [[nodiscard]] running_part instance() const {
    return {start_.recipe, start_.context,
            [shared = start_.shared](errc why) { shared->board.count_refused(why); }};
  }

  template <class Actor, class... Args> [[nodiscard]] auto spawn(Args&&... args) {
    auto actor = spawn_typed<bounded_mailbox<Actor>>(
        start_.system, true,
        mailbox_limit{start_.recipe.name, start_.recipe.backlog_max, start_.all.supervisor_actor()},
        start_.shared, std::forward<Args>(args)...);
    *actor_ = caf::actor_cast<caf::weak_actor_ptr>(actor);
    return actor;
  }

  template <class Actor, class C, class... Args>
  [[nodiscard]] auto spawn_with(C built_in, Args... args) {
    return spawn<Actor>(
        with_part<C>{std::move(built_in), std::make_unique<running_part>(instance())}, args...);
  }

private:
  part_start start_;
  std::shared_ptr<caf::weak_actor_ptr> actor_ = std::make_shared<caf::weak_actor_ptr>();
};

class detached_part_spawner final : public part_spawner {
public:
  puller_handle spawn(part_start start, puller&& built_in) const override {
    return part_launch{std::move(start)}.spawn_with<puller_actor<with_part<puller>>>(
        std::move(built_in));
  }

  monitor_handle spawn(part_start start, monitor&& built_in) const override {
    return part_launch{std::move(start)}.spawn_with<monitor_actor<with_part<monitor>>>(
        std::move(built_in));
  }

  forwarder_handle spawn(part_start start, forwarder&& built_in,
                         machine_interface machine) const override {
    return part_launch{std::move(start)}.spawn_with<forwarder_actor<with_part<forwarder>>>(
        std::move(built_in), machine);
  }

  void add(part_start start, std::size_t position) const override {
    auto& all = start.all;
    part_launch launch{std::move(start)};
    added_part own{launch.instance(), position};
    const auto notices = own.overheard();
    all.add_actor(forget_type(launch.spawn<added_part_shell>(std::move(own))), notices);
  }
};

} // namespace detail

UNDERSTUDY_SEAM const part_spawner& spawner_of(const node_part&) {
  static const detail::detached_part_spawner spawner;
  return spawner;
}

} // namespace understudy
