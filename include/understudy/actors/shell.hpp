// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The actor around pure components: the only place that knows both CAF and how components work.
///
/// There is no rule of Raft in here. A shell takes what arrives, hands it to the components it
/// hosts, and carries out what they ask for. What arrives together is handled together: the first
/// message of a batch makes the shell send itself a note, and when that note is read everything
/// that was waiting before it has been handled. Then the components settle, so that a thousand
/// requests make one proposal, one disk write and one message per peer. A message that arrives
/// alone needs no note.

#include <understudy/actors/backstage.hpp>
#include <understudy/actors/control.hpp>
#include <understudy/actors/ensemble.hpp>
#include <understudy/actors/interface.hpp>
#include <understudy/actors/post.hpp>
#include <understudy/actors/report.hpp>

#include <concepts>
#include <cstddef>
#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// Runs components in an actor: passes messages to them, and carries out what they ask for.
///
/// `Derived` may hide any of the hooks at the end of the protected part.
template <class Derived, component... Components> class shell_work {
public:
  shell_work(caf::event_based_actor& self, std::shared_ptr<backstage> stage, Components... parts)
      : self_{self}, stage_{std::move(stage)}, parts_{std::in_place, std::move(parts)...} {
    stage_->exits.enter();
    on_unexpected(self_, [this] { report_unexpected(); });
  }
  shell_work(const shell_work&) = delete;
  shell_work& operator=(const shell_work&) = delete;

  [[nodiscard]] caf::behavior handlers() {
    return caf::message_handler{[this](from_sibling& notice) { tell(std::move(notice.what)); },
                                [this](from_peer& letter) { receive(letter.from, letter.what); },
                                [this](node_control& what) { obey(what); }}
        .or_else(derived().extra_handlers());
  }

  /// Releases all that the actor owns.
  void release() {
    derived().ending();
    parts_.reset();
    sheet_.reset();
    stage_->exits.leave();
  }

protected:
  ~shell_work() = default;

  [[nodiscard]] instant now() { return self_.clock().now(); }
  [[nodiscard]] backstage& shared() const { return *stage_; }
  [[nodiscard]] any_actor supervisor() const { return sheet_ ? sheet_->supervisor : nullptr; }

  /// A component as it is now.
  template <class Component> [[nodiscard]] const Component& part() const {
    return parts_->template get<Component>();
  }

  template <class Component> [[nodiscard]] Component& part() {
    return parts_->template get<Component>();
  }

  /// Whether the node suffers a fault in which nothing that arrives has an effect.
  [[nodiscard]] bool frozen() const { return stage_->frozen.load(std::memory_order_relaxed); }

  /// Hands a notice to the components.
  void tell(sibling_message&& what) {
    work([&] {
      if (!derived().overhear(what) && !parts_->tell(std::move(what), now()))
        report_unexpected();
    });
  }

  /// Calls `step(component, now, outbox)`, and carries out at once what comes of it.
  template <class Component, class Step> void use(Step step) {
    use_in_batch<Component>(step);
    if (in_batch_)
      end_batch();
  }

  /// Calls `step(component, now, outbox)` as a part of the current batch.
  template <class Component, class Step> void use_in_batch(Step step) {
    work([&] { parts_->template use<Component>(step, now()); });
  }

  /// Sends a letter past the components.
  void send(member_id to, peer_message what) {
    post_letter(origin_of(self_), *stage_, {to, std::move(what)});
  }

  /// More handlers.
  caf::message_handler extra_handlers() { return {}; }
  /// Looks at a letter before the components do, and may take something out of it.
  void screen(member_id, peer_message&) {}
  /// Looks at a notice before the components do. Returns whether none of them takes it.
  bool overhear(const sibling_message&) { return false; }
  /// Takes a notice that leaves the components. Returns whether that is all there is to do with it.
  bool take(sibling_message&) { return false; }
  /// Takes a message about the node that is for this actor only. Returns whether it was.
  bool obeys(node_control&) { return false; }
  /// A batch is carried out.
  void settled() {}
  /// The node begins to stop.
  void closing() {}
  /// The actor ends, however that comes. Called once.
  void ending() {}

private:
  Derived& derived() { return static_cast<Derived&>(*this); }

  // -- what arrives -------------------------------------------------------------------------------

  void receive(member_id from, peer_message& what) {
    work([&] {
      meet(from, what);
      derived().screen(from, what);
      if (!parts_->receive(from, std::move(what), now()))
        report_unexpected();
    });
  }

  void report_unexpected() {
    post(origin_of(self_), supervisor(), node_control{message_unexpected{}});
  }

  void obey(node_control& what) {
    if (what.as<batch_over>())
      end_batch();
    else if (what.as<timer_due>())
      ring();
    else if (auto* to = what.as<connect_siblings>())
      connect(std::move(to->sheet));
    else if (what.as<begin_work>())
      work([&] { parts_->begin(now()); });
    else if (what.as<close_front>())
      derived().closing();
    else if (what.as<finish_work>())
      self_.quit(caf::exit_reason::normal);
    else if (!derived().obeys(what))
      report_unexpected();
  }

  /// Runs `step` on the components as part of the current batch. What it throws ends the node.
  template <std::invocable Step> void work(Step step) {
    if (frozen())
      return;
    if (std::exchange(working_, true))
      return step(); // a hook adds to the step that is running
    const bool is_sound = guarded(step);
    working_ = false;
    if (!is_sound || in_batch_)
      return;
    in_batch_ = has_mail(self_);
    if (!in_batch_)
      end_batch();
    else
      post(origin_of(self_), any_actor{self_.ctrl()}, node_control{batch_over{}});
  }

  void connect(std::shared_ptr<const call_sheet> sheet) {
    sheet_ = std::move(sheet);
    const any_actor self{self_.ctrl()};
    notice_set taken_outside;
    for (std::size_t i = 0; i < taken_outside.size(); ++i)
      for (const auto& who : sheet_->notices[i])
        taken_outside[i] = taken_outside[i] || who != self;
    parts_->share(taken_outside);
  }

  /// The timer wakes the components as part of a batch, like everything else.
  void ring() {
    timers_.pop_back();
    work([&] { parts_->wake(now()); });
  }

  // -- the end of a batch -------------------------------------------------------------------------

  void end_batch() {
    in_batch_ = false;
    if (!frozen())
      guarded([&] {
        parts_->settle(now());
        carry_out();
        derived().settled();
      });
  }

  /// Notices go first: they may tell who the receivers of the letters are.
  void carry_out() {
    const auto from = origin_of(self_);
    auto& out = parts_->outside();
    for (auto& notice : out.notices) {
      look_at(notice, from);
      if (!derived().take(notice) && sheet_)
        post_notice(from, *sheet_, std::move(notice));
    }
    for (auto& letter : out.letters)
      post_letter(from, *stage_, std::move(letter));
    out.clear();
    post_changes(from, supervisor(), stage_->peers.take_news());
    set_timer();
    (report(parts_->template get<Components>(), stage_->board), ...);
  }

  /// What the components say of members concerns the directory too, and of the core the status.
  void look_at(const sibling_message& notice, const origin& from) {
    if (const auto* view = std::get_if<core_view>(&notice)) {
      post_changes(from, supervisor(),
                   stage_->peers.learn(view->committed.content, view->newest.content));
      stage_->board.update([&](status_notes& notes) { notes.core = *view; });
    } else if (const auto* entered = std::get_if<entered_cluster>(&notice);
               entered && entered->roster.content) {
      post_changes(from, supervisor(), stage_->peers.learn_from_afar(*entered->roster.content));
    } else if (const auto* heard = std::get_if<members_heard>(&notice)) {
      post_changes(from, supervisor(), stage_->peers.learn(heard->members));
    }
  }

  /// A wish for an earlier time needs a new timer; one for a later time finds the old one.
  void set_timer() {
    const auto next = parts_->next_wake();
    if (!next || (!timers_.empty() && timers_.back() <= *next))
      return;
    timers_.push_back(*next);
    post_to_self_at(self_, *next, node_control{timer_due{}});
  }

  // -- everything else ----------------------------------------------------------------------------

  /// Remembers who writes from where, and who is said to lead.
  void meet(member_id from, const peer_message& what) {
    any_actor writer = self_.current_sender();
    if (stage_->peers.meet(from, sending_desk(what), writer))
      post(origin_of(self_), supervisor(), node_control{watch_peers{{{from, std::move(writer)}}}});
    const auto learn = [&](const auto* reply) {
      if (reply)
        post_changes(origin_of(self_), supervisor(),
                     stage_->peers.learn_address(reply->leader, reply->leader_address));
    };
    learn(std::get_if<census_reply>(&what));
    learn(std::get_if<enter_reply>(&what));
  }

  /// Stops the node and returns false if `step` throws. After a broken invariant the state of the
  /// components is unreliable.
  template <std::invocable Step> bool guarded(Step step) {
    try {
      step();
      return true;
    } catch (const std::exception& e) {
      post(origin_of(self_), supervisor(), node_control{component_broke{e.what()}});
    } catch (...) {
      post(origin_of(self_), supervisor(),
           node_control{
               component_broke{"a component threw an exception that is not a std::exception"}});
    }
    self_.quit(caf::make_error(caf::sec::runtime_error));
    return false;
  }

  caf::event_based_actor& self_;
  std::shared_ptr<backstage> stage_;
  std::shared_ptr<const call_sheet> sheet_;
  std::optional<ensemble<Components...>> parts_; ///< until the actor ends
  std::vector<instant> timers_;                  ///< set and not yet received, the earliest last
  bool in_batch_ = false;                        ///< a `batch_over` is in the mailbox
  bool working_ = false;                         ///< a step is running
};

/// The common part of `shell` and of shells that take more than their components do. `Derived` may
/// hide the hooks of `shell_work`.
template <class Derived, component... Components>
class basic_shell : public caf::event_based_actor, public shell_work<Derived, Components...> {
public:
  using work = shell_work<Derived, Components...>; ///< has to be a friend of `Derived`

  basic_shell(caf::actor_config& config, std::shared_ptr<backstage> stage, Components... parts)
      : caf::event_based_actor(config), work{*this, std::move(stage), std::move(parts)...} {}

  caf::behavior make_behavior() override { return work::handlers(); }

  /// The actor's memory may stay for as long as some message refers to it.
  void on_exit() override { work::release(); }

  [[nodiscard]] const char* name() const override { return "understudy.shell"; }

protected:
  using work::send; // not CAF's
};

/// An actor that hosts one component or several, and takes what they take.
template <component... Components>
class shell : public basic_shell<shell<Components...>, Components...> {
  friend typename basic_shell<shell<Components...>, Components...>::work;

public:
  using basic_shell<shell<Components...>, Components...>::basic_shell;
};

} // namespace understudy
