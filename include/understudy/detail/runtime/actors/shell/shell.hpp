// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs pure components in a CAF actor.
///
/// A shell contains no Raft logic. It passes incoming messages to its components, and sends their
/// output.
///
/// Messages that arrive together form a batch. After the first message, the shell sends itself
/// `batch_over`, which arrives after all messages that were waiting. Then the components settle, so
/// that a thousand requests make one proposal, one disk write and one message per peer. A message
/// that arrives alone needs no `batch_over`.
///
/// Peers can reach an actor before its node has started it. The actor does not know its siblings
/// then, and would lose its notices, such as a write to the disk. So until `begin_work` it drops
/// letters, which may always be lost, and keeps notices for later.

#include <understudy/detail/base/core/calls/data_age.hpp>
#include <understudy/detail/runtime/actors/shell/alarm_clock.hpp>
#include <understudy/detail/runtime/actors/shell/batch_output.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/detail/runtime/actors/shell/post.hpp>
#include <understudy/detail/runtime/actors/shell/shell_handle.hpp>
#include <understudy/detail/runtime/parts/ensemble.hpp>
#include <understudy/detail/runtime/status/report.hpp>

#include <concepts>
#include <cstddef>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Runs components in an actor: passes messages to them, and sends their output.
///
/// A subclass may override the hooks at the beginning of the private part.
template <component... Components> class shell_work {
public:
  shell_work(caf::event_based_actor& self, std::shared_ptr<node_context> shared,
             Components... parts)
      : self_{self}, shared_{std::move(shared)}, parts_{std::in_place, std::move(parts)...} {
    shared_->exits.enter();
    mistake_handlers_ = detail::tolerate_mistakes(
        self_, [this](detail::mistake by) { report_unexpected(std::move(by)); });
  }
  shell_work(const shell_work&) = delete;
  shell_work& operator=(const shell_work&) = delete;
  virtual ~shell_work() = default;

  /// Returns the behavior of an actor whose handle is `Handle`, a `shell_handle`. `own` are the
  /// handlers of its own messages.
  template <class Handle, class... Own>
  [[nodiscard]] caf::message_handler handlers_for(Own... own) {
    return typed_handlers_for<Handle>(std::move(own)...).or_else(mistake_handlers());
  }

  /// Returns the handlers that report errors and unexpected messages. They must come last.
  [[nodiscard]] const caf::message_handler& mistake_handlers() const { return mistake_handlers_; }

  /// Returns `handlers_for` without the `mistake_handlers`, so that further handlers can follow.
  template <class Handle, class... Own>
  [[nodiscard]] caf::message_handler typed_handlers_for(Own... own) {
    typename Handle::behavior_type all{
        [this](from_peer& letter) { receive(letter.from, letter.what); },
        [this](from_sibling& notice) { tell(std::move(notice.what)); },
        [this](shell_control& control) { control.what.visit([this](auto& m) { this->obey(m); }); },
        std::move(own)...};
    return caf::message_handler{all.unbox().as_behavior_impl()};
  }

  /// Releases all that the actor owns.
  void release() {
    ending();
    parts_.reset();
    output_ = {};
    early_notices_.clear();
    table_.reset();
    shared_->exits.leave();
  }

protected:
  [[nodiscard]] instant now() { return self_.clock().now(); }
  [[nodiscard]] node_context& shared() const { return *shared_; }
  [[nodiscard]] any_actor supervisor() const { return table_ ? table_->supervisor : nullptr; }

  template <class Component> [[nodiscard]] const Component& part() const {
    return parts_->template get<Component>();
  }

  template <class Component> [[nodiscard]] Component& part() {
    return parts_->template get<Component>();
  }

  /// Returns true if an injected fault makes the node ignore all input.
  [[nodiscard]] bool frozen() const { return shared_->frozen.load(std::memory_order_relaxed); }

  /// Hands a notice to the components.
  void tell(sibling_message&& what) {
    if (!has_begun_)
      return early_notices_.push_back(std::move(what));
    work([&] {
      if (!overhear(what) && !parts_->tell(std::move(what), now(), output_))
        report_unexpected();
    });
  }

  /// Calls `step(component, now, outbox)`, and sends its output immediately.
  template <class Component, class Step> void use(Step step) {
    use_in_batch<Component>(step);
    if (in_batch_)
      end_batch();
  }

  /// Calls `step(component, now, outbox)` as a part of the current batch.
  template <class Component, class Step> void use_in_batch(Step step) {
    work([&] { parts_->template use<Component>(step, now(), output_); });
  }

  /// Sends a letter directly, bypassing the components.
  void send(member_id to, peer_message what) {
    post_letter(origin_of(self_), *shared_, {to, std::move(what)});
  }

private:
  /// Inspects a letter before the components receive it, and may remove some of its content.
  virtual void screen(member_id, peer_message&) {}
  /// Inspects a notice before the components. Returns true to withhold it from them.
  virtual bool overhear(sibling_message&) { return false; }
  /// Receives an outgoing notice. Returns true to withhold it from the other actors.
  virtual bool take(sibling_message&) { return false; }
  /// Called after the output of a batch is sent.
  virtual void settled() {}
  /// Called when the node begins to stop.
  virtual void closing() {}
  /// Called once when the actor ends, for any reason.
  virtual void ending() {}

  /// Maximum rounds in which the components settle. A real batch needs far fewer.
  static constexpr int rounds_max = 10'000;
  /// Time after which a batch sends its output so far. A busy actor would otherwise seem blocked.
  static constexpr interval batch_time_max = std::chrono::milliseconds{25};

  // -- incoming messages --------------------------------------------------------------------------

  void receive(member_id from, peer_message& what) {
    if (!has_begun_)
      return;
    work([&] {
      meet(from, what);
      screen(from, what);
      if (!parts_->receive(from, what, now(), output_))
        report_unexpected();
    });
  }

  void report_unexpected(detail::mistake by = {}) {
    post(origin_of(self_), supervisor(), supervisor_control{message_unexpected{std::move(by)}});
  }

  void obey(batch_over) { end_batch(); }
  void obey(timer_due) { ring(); }
  void obey(connect_siblings& to) { connect(std::move(to.table)); }
  void obey(begin_work) { begin(); }
  void obey(close_front) { begin_to_stop(); }
  void obey(finish_work) { self_.quit(caf::exit_reason::normal); }

  /// Runs `step` on the components as part of the current batch. An exception stops the node.
  template <std::invocable Step> void work(Step step) {
    if (frozen())
      return;
    if (std::exchange(working_, true))
      return step(); // a hook adds to the step that is running
    const bool is_sound = guarded(step);
    working_ = false;
    if (!is_sound || (in_batch_ && now() < settle_by_))
      return;
    if (in_batch_)
      settle_parts();
    else if (in_batch_ = has_mail(self_); in_batch_)
      post(origin_of(self_), forget_type(self_.ctrl()), shell_control{batch_over{}});
    else
      return end_batch();
    settle_by_ = now() + batch_time_max;
  }

  void connect(std::shared_ptr<const actor_table> table) {
    table_ = std::move(table);
    const auto self = forget_type(self_.ctrl());
    notice_set taken_outside;
    for (std::size_t i = 0; i < taken_outside.size(); ++i)
      for (const auto& who : table_->notices[i])
        taken_outside[i] = taken_outside[i] || who != self;
    output_.taken_outside = taken_outside;
  }

  /// Wakes all components. A part's `nudge` can come too early, but then `begin_work` follows.
  void begin() {
    if (!table_)
      return;
    has_begun_ = true;
    work([&] {
      parts_->start(now(), output_);
      for (auto& notice : std::exchange(early_notices_, {}))
        tell(std::move(notice));
    });
  }

  /// A peer can stop a node that is still starting. The kept notices count even then: `sent_away`
  /// must retire the store, or the node restarts under the id that the peer has refused.
  void begin_to_stop() {
    if (!early_notices_.empty())
      begin();
    closing();
  }

  /// The timer wakes the components as part of a batch, like everything else.
  void ring() {
    timers_.pop_back();
    work([&] { parts_->wake(now(), output_); });
  }

  // -- the end of a batch -------------------------------------------------------------------------

  void end_batch() {
    in_batch_ = false;
    settle_parts();
  }

  void settle_parts() {
    if (!frozen())
      guarded([&] {
        parts_->settle(now(), output_, rounds_max);
        carry_out();
        settled();
      });
  }

  /// Sends the output. Notices go first, because they may add the letters' receivers to the
  /// directory.
  void carry_out() {
    const auto from = origin_of(self_);
    auto& out = output_.outgoing;
    for (auto& notice : out.notices) {
      look_at(notice, from);
      if (!take(notice) && table_)
        post_notice(from, *table_, std::move(notice));
    }
    for (auto& letter : out.letters)
      post_letter(from, *shared_, std::move(letter));
    out.clear();
    post_changes(from, supervisor(), shared_->peers.take_news());
    set_timer();
    (report(parts_->template get<Components>(), shared_->board), ...);
  }

  /// Updates the directory and the status from an outgoing notice.
  void look_at(const sibling_message& notice, const origin& from) {
    if (const auto* view = notice.as<core_view>()) {
      post_changes(from, supervisor(),
                   shared_->peers.learn(view->committed.content, view->newest.content));
      shared_->board.update([&](status_notes& notes) { notes.take(*view); });
      if (const auto commit = commit_report_of(*view); commit && shared_->views)
        shared_->views->note(*commit);
    } else if (const auto* entered = notice.as<entered_cluster>();
               entered && entered->roster.content) {
      post_changes(from, supervisor(), shared_->peers.learn_from_afar(*entered->roster.content));
    } else if (const auto* heard = notice.as<members_heard>()) {
      post_changes(from, supervisor(), shared_->peers.learn(heard->members));
    }
  }

  /// Sets a timer for the next wake time, unless a pending timer expires by then.
  void set_timer() {
    const auto next = parts_->next_wake();
    if (!next || (!timers_.empty() && timers_.back() <= *next))
      return;
    timers_.push_back(*next);
    detail::set_alarm(self_, *next, shell_control{timer_due{}});
  }

  // -- everything else ----------------------------------------------------------------------------

  /// Records the sender of a message in the directory, and the leader that the message names.
  void meet(member_id from, const peer_message& what) {
    any_actor writer = self_.current_sender();
    if (shared_->peers.meet(from, info_of(what).sender, writer))
      post(origin_of(self_), supervisor(),
           supervisor_control{watch_peers{{{from, std::move(writer)}}}});
    const auto learn = [&](const auto* reply) {
      if (reply)
        post_changes(origin_of(self_), supervisor(),
                     shared_->peers.learn_address(reply->leader, reply->leader_address));
    };
    learn(what.as<census_reply>());
    learn(what.as<enter_reply>());
  }

  /// Stops the node and returns false if `step` throws. After a broken invariant the state of the
  /// components is unreliable.
  template <std::invocable Step> bool guarded(Step step) {
    try {
      step();
      return true;
    } catch (const std::exception& e) {
      post(origin_of(self_), supervisor(), supervisor_control{component_broke{e.what()}});
    } catch (...) {
      post(origin_of(self_), supervisor(),
           supervisor_control{
               component_broke{"a component threw an exception that is not a std::exception"}});
    }
    self_.quit(caf::make_error(caf::sec::runtime_error));
    return false;
  }

  caf::event_based_actor& self_;
  caf::message_handler mistake_handlers_;
  std::shared_ptr<node_context> shared_;
  std::shared_ptr<const actor_table> table_;
  batch_output<Components...> output_;
  std::optional<ensemble<Components...>> parts_; ///< until the actor ends
  std::vector<instant> timers_;                  ///< set and not yet received, the earliest last
  std::vector<sibling_message> early_notices_;   ///< received before `begin_work`
  bool has_begun_ = false;
  instant settle_by_ = {};
  bool in_batch_ = false; ///< a `batch_over` is in the mailbox
  bool working_ = false;  ///< a step is running
};

/// An actor around `Components`. A subclass adds `make_behavior`, which calls `handlers_for`.
template <component... Components>
class basic_shell : public caf::event_based_actor, protected shell_work<Components...> {
  using work = shell_work<Components...>;

public:
  basic_shell(caf::actor_config& config, std::shared_ptr<node_context> shared, Components... parts)
      : caf::event_based_actor(config), work{*this, std::move(shared), std::move(parts)...} {}

  /// Releases the resources now, because the actor's memory stays while a message refers to it.
  void on_exit() override { work::release(); }

protected:
  using work::send; // not CAF's
};

/// An actor that runs one or several components, and takes only their messages.
template <component... Components> class shell : public basic_shell<Components...> {
public:
  using handle_type = shell_handle<>;

  using basic_shell<Components...>::basic_shell;

  caf::behavior make_behavior() override { return this->template handlers_for<handle_type>(); }

  [[nodiscard]] const char* name() const override { return "understudy.shell"; }
};

} // namespace understudy
