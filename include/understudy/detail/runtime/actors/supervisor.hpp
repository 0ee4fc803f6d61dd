// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Supervises a node's other actors and its peers.
///
/// When one of the node's actors ends, the supervisor ends the others too. Every caller gets a
/// reply, and subscribers receive the reason. When CAF reports that a peer's actors have ended, the
/// supervisor notifies the components. Within one process that happens immediately.

#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/plain_text.hpp>
#include <understudy/detail/base/wire/polymorphic.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/incarnations.hpp>
#include <understudy/detail/runtime/actors/shell/links.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/detail/runtime/observe/event_context.hpp>
#include <understudy/detail/runtime/parts/routing.hpp>
#include <understudy/status/events.hpp>

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// Callbacks of the application. The supervisor calls them one at a time. They must return quickly,
/// and must not throw.
struct node_hooks {
  std::function<void(const node_event&)> on_event = {};
  log_sink log = log_to_stderr;
};

class supervisor final : public caf::event_based_actor {
public:
  supervisor(caf::actor_config& config, std::shared_ptr<node_context> shared, node_hooks hooks)
      : caf::event_based_actor(config), shared_{std::move(shared)}, hooks_{std::move(hooks)},
        context_{shared_->self, shared_->board.read().name} {
    shared_->exits.enter();
  }

  caf::behavior make_behavior() override {
    return chain(
        [this](supervisor_control& control) {
          control.what.visit([this](auto& m) { this->obey(m); });
        },
        [this](from_sibling& notice) {
          if (auto* event = notice.what.as<node_event>())
            announce(std::move(*event));
          else if (auto* next = notice.what.as<enter_again>())
            make_way(std::move(*next));
        },
        [this](subscribe& who) {
          if (who.with_state)
            send_state(who.to);
          add_subscriber(std::move(who.to));
        },
        detail::tolerate_mistakes(*this,
                                  [this](const detail::mistake& by) { count_unexpected(by); }));
  }

  /// When this actor ends, for any reason, the node ends too.
  void on_exit() override {
    shared_->closed = true;
    if (table_) {
      for (const auto& actor : table_->actors)
        kill(actor);
      local_links::withdraw(system(), shared_->address, table_->actors);
    }
    shared_->peers.close();
    show_stopped();
    table_.reset();
    if (const auto lives = shared_->lives.lock())
      for (auto& who : subscribers_)
        lives->keep(std::move(who));
    subscribers_.clear();
    hooks_ = {};
    shared_->exits.leave();
  }

  [[nodiscard]] const char* name() const override { return "understudy.supervisor"; }

private:
  void obey(connect_siblings& to) { connect(std::move(to.table)); }
  void obey(const watch_peers& who) { look_after(who); }
  void obey(const peers_gone& gone) { tell_lost(gone.who); }
  void obey(component_broke& broken) {
    give_up({.code = errc::node_broken,
             .detail = std::move(broken.why),
             .public_text = "the node has stopped"});
  }
  void obey(node_disowned& refused) { disown(std::move(refused.why)); }
  void obey(const message_unexpected& what) { count_unexpected(what.by); }
  void obey(const detail::mistake& made) { warn_once(made); }
  void obey(const log_line& line) { line.to(line.text); }
  void obey(stop_node how) { stop(how.abrupt); }

  void connect(std::shared_ptr<const actor_table> table) {
    table_ = std::move(table);
    for (const auto& actor : table_->actors) {
      ++alive_;
      watch_actor(*this, actor, [this](caf::actor_id id) { on_down(id); });
    }
  }

  // -- peers and subscribers ----------------------------------------------------------------------

  void look_after(const watch_peers& who) {
    for (const auto& [member, actor] : who.who) {
      peers_[actor->id()].push_back(member);
      watch_actor(*this, actor, [this](caf::actor_id id) { on_down(id); });
    }
  }

  void send_state(const caf::actor& to) {
    node_event now{.what = node_event::kind::current_state};
    context_.complete(now);
    post(origin_of(*this), forget_type(to), std::move(now));
  }

  void add_subscriber(caf::actor who) {
    if (!who || std::ranges::contains(subscribers_, who))
      return;
    detail::report_if_remote(*this, forget_type(who),
                             [this](const detail::mistake& made) { warn_once(made); });
    watch_actor(*this, forget_type(who), [this](caf::actor_id id) { on_down(id); });
    subscribers_.push_back(std::move(who));
  }

  void on_down(caf::actor_id id) {
    if (table_
        && std::ranges::any_of(table_->actors, [&](const any_actor& a) { return a->id() == id; }))
      return own_down();
    std::erase_if(subscribers_, [&](const caf::actor& a) { return a.id() == id; });
    if (const auto found = peers_.find(id); found != peers_.end()) {
      auto members = std::move(found->second);
      peers_.erase(found);
      std::erase_if(members, [&](member_id m) { return !shared_->peers.lose(m); });
      tell_lost(members);
    }
  }

  void tell_lost(const std::vector<member_id>& members) {
    if (!table_ || shared_->frozen)
      return;
    for (const auto member : members)
      for (const auto& actor : table_->notices[index_in<peer_lost, notice_types>])
        post(origin_of(*this), actor, from_sibling{peer_lost{member, true}});
  }

  // -- events -------------------------------------------------------------------------------------

  void announce(node_event what) {
    if (shared_->frozen)
      return;
    context_.complete(what);
    if (is_warning(what.what)) // before the status shows it
      complain(what);
    if (what.what == node_event::kind::machine_failed)
      shared_->board.update([&](status_notes& notes) {
        notes.trouble = {.code = errc::machine_stopped,
                         .detail = what.detail,
                         .public_text = formatted("before entry {}", what.index.value)};
      });
    if (what.what == node_event::kind::machine_resumed)
      shared_->board.update([](status_notes& notes) {
        if (notes.trouble.code == errc::machine_stopped)
          notes.trouble = {};
      });
    if (what.what == node_event::kind::enter_failed || what.what == node_event::kind::evicted)
      shared_->board.update(
          [&](status_notes& notes) { notes.obstacle = {what.code, what.detail}; });
    if (what.leader && !std::exchange(has_reported_types_, true))
      for (const auto& line : wire::detail::unsupported_types())
        complain(line);
    if (hooks_.on_event)
      hooks_.on_event(what);
    for (const auto& who : subscribers_)
      post(origin_of(*this), forget_type(who), what);
  }

  template <class What> void complain(const What& what) {
    if (hooks_.log)
      hooks_.log(log_prefix(context_.node_name()) + detail::plainly_printed(what));
  }

  /// Of the messages without a known sender, it logs only the 1st, 2nd, 4th, 8th and so on.
  void count_unexpected(const detail::mistake& by) {
    const auto count = ++unexpected_;
    shared_->board.update([&](status_notes& notes) { notes.unexpected_messages = count; });
    if (!by.subject.empty())
      warn_once(by);
    else if (std::has_single_bit(count))
      complain(formatted("unexpected messages so far: {}", count));
  }

  /// Many short-lived actors must not fill the log. So beyond `subjects_max`, it logs only the 1st,
  /// 2nd, 4th, 8th mistake and so on.
  void warn_once(const detail::mistake& made) {
    constexpr std::size_t subjects_max = 100;
    if (made.subject.empty() || subjects_.contains(made.subject))
      return;
    if (subjects_.size() < subjects_max)
      subjects_.insert(made.subject);
    else if (!std::has_single_bit(++further_mistakes_))
      return;
    complain(made.subject + ": " + made.detail);
  }

  // -- stopping -----------------------------------------------------------------------------------

  /// Ends the identity of this node, so that the next start in its directory draws a new id.
  void disown(failure why) {
    if (stopping_)
      return;
    if (table_) {
      for (const auto& writer : table_->notices[index_in<store_write, notice_types>])
        post(origin_of(*this), writer, node_disowned{why});
      for (const auto& actor : table_->notices[index_in<sent_away, notice_types>])
        post(origin_of(*this), actor, from_sibling{sent_away{}});
    }
    give_up(std::move(why));
  }

  /// Stops this incarnation, so that the next one can start.
  void make_way(enter_again next) {
    if (const auto lives = shared_->lives.lock(); lives && !stopping_) {
      lives->plan(std::move(next));
      stop(false);
    }
  }

  /// A node that enters again does not count as stopped.
  void show_stopped() {
    if (!shared_->outgoing)
      shared_->board.update([](status_notes& notes) { notes.stopped = true; });
  }

  void give_up(failure why) {
    if (const auto lives = shared_->lives.lock())
      lives->end();
    shared_->board.update([&](status_notes& notes) { notes.trouble = detail::published(why); });
    broken_ = true;
    announce({.what = node_event::kind::node_stopped,
              .who = shared_->self,
              .code = why.code,
              .detail = std::move(why.detail)});
    stop(false);
  }

  void stop(bool abrupt) {
    shared_->closed = true;
    if (!table_)
      return quit(caf::exit_reason::normal);
    if (std::exchange(stopping_, true) && !abrupt)
      return;
    show_stopped();
    for (const auto& actor : table_->actors) {
      if (abrupt) {
        kill(actor);
        continue;
      }
      if (actor == table_->exchange)
        continue;
      post(origin_of(*this), actor, shell_control{close_front{}});
      post(origin_of(*this), actor, shell_control{finish_work{}});
    }
  }

  void own_down() {
    --alive_;
    if (!stopping_ && !shared_->closed && !broken_)
      give_up({errc::node_broken, "one of the node's actors was terminated from outside"});
    else if (!stopping_)
      stop(false);
    if (alive_ == 1 && table_->exchange)
      post(origin_of(*this), table_->exchange, shell_control{finish_work{}});
    if (alive_ == 0)
      quit(caf::exit_reason::normal);
  }

  std::shared_ptr<node_context> shared_;
  node_hooks hooks_;
  event_context context_;
  std::shared_ptr<const actor_table> table_;
  std::map<caf::actor_id, std::vector<member_id>> peers_;
  std::vector<caf::actor> subscribers_;
  std::uint64_t unexpected_ = 0;
  std::set<std::string> subjects_; ///< of the mistakes in the log
  std::uint64_t further_mistakes_ = 0;
  std::size_t alive_ = 0;
  bool has_reported_types_ = false;
  bool stopping_ = false;
  bool broken_ = false;
};

} // namespace understudy
