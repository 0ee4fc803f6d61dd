// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a typed CAF actor of the application be a part of a node (docs/reference/parts.md).

#include <understudy/api/caf_version.hpp>
#include <understudy/api/part_link.hpp>
#include <understudy/api/parts.hpp>
#include <understudy/detail/runtime/api/component_messages.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>

#include <atomic>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <future>
#include <memory>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>

namespace understudy {

namespace detail {

template <class T>
using outbound_signature
    = std::conditional_t<is_peer_message<T>, handles<void, outbound, member_id, T>,
                         handles<void, outbound, T>>;

template <class... Ms, class... Ns, class... Os>
auto typed_actor_for(type_list<Ms...>, type_list<Ns...>, type_list<Os...>)
    -> caf::typed_actor<handles<void, member_id, Ms>..., handles<void, Ns>...,
                        outbound_signature<Os>...>;

} // namespace detail

/// The handle of an actor that takes the messages of `Lists`, such as `puller`. The actor takes
/// `(member_id, M)` for each peer message and `(N)` for each notice. The handlers for
/// `outbound_messages` take an `outbound` first.
template <class Lists>
using component_actor
    = decltype(detail::typed_actor_for(typename Lists::peer_messages{}, typename Lists::notices{},
                                       typename detail::outbound_of<Lists>::type{}));

/// The lists of an actor that takes only these notices.
template <class... Ns> struct takes_notices {
  using peer_messages = type_list<>;
  using notices = type_list<Ns...>;
};

/// A part that sends each message to an actor, and waits until the actor has handled it. So the
/// messages keep their order, and the backlog stays where `backlog_max` limits it.
template <class Lists> class actor_part {
public:
  using peer_messages = typename Lists::peer_messages;
  using notices = typename Lists::notices;
  using outbound_messages = typename detail::outbound_of<Lists>::type;

  template <class Spawn>
  actor_part(const Spawn& spawn, const part_context& context)
      : link_{context}, actor_{start(spawn, link_)}, self_{actor_->home_system(), true} {
    auto reason = std::make_shared<std::promise<caf::error>>();
    ended_ = reason->get_future();
    actor_->attach_functor([reason, nudge = context.nudge, open = open_,
                            waiter = self_.address()](const caf::error& why) {
      reason->set_value(why);
      // CAF 0.17 never replies for a promise that the actor has left open.
      if (const auto to = caf::actor_cast<any_actor>(waiter); to && *open != 0)
        to->enqueue(detail::envelope(caf::make_message_id(open->load()), nullptr,
                                     caf::make_error(caf::sec::request_receiver_down)),
                    nullptr);
      nudge();
    });
  }
  actor_part(const actor_part&) = delete;
  actor_part& operator=(const actor_part&) = delete;

  ~actor_part() {
    link_.close();
    kill(actor_);
    ended_.wait();
  }

  /// An error of the actor is the reply to the call.
  void on(std::same_as<local_call> auto& what, instant, part_outbox& out) {
    const auto id = what.id;
    if (const auto why = call(out, true, std::move(what)))
      out.tell(local_answer{id, std::unexpected{as_failure(why)}});
  }

  template <class N> void on(N& what, instant, part_outbox& out) {
    static_cast<void>(call(out, link_.context().is_added, std::move(what)));
  }

  /// `first` is the sender of a peer message, or `outbound` before a notice.
  template <class First, class M> void on(First first, M& what, instant, part_outbox& out) {
    static_cast<void>(call(out, is_peer_message<M>, first, std::move(what)));
  }

  template <class M> void on(outbound, member_id to, M& what, instant, part_outbox& out) {
    static_cast<void>(call(out, true, outbound{}, to, std::move(what)));
  }

  void wake(instant, outbox&) {}

  void settle(instant, part_outbox& out) {
    check_alive();
    out = link_.take(true);
  }

private:
  template <class Spawn> [[nodiscard]] static caf::actor start(const Spawn& spawn, part_link link) {
    if (!link.context().nudge)
      throw std::runtime_error{"the simulator cannot run an actor: use a pure component"};
    const component_actor<Lists> actor = spawn(std::move(link));
    if (!actor)
      throw std::runtime_error{"its function returned no actor"};
    return caf::actor_cast<caf::actor>(actor);
  }

  void check_alive() const {
    if (ended_.wait_for(std::chrono::seconds{0}) != std::future_status::ready)
      return;
    const auto& why = ended_.get();
    throw std::runtime_error{"its actor has ended" + (why ? ": " + to_string(why) : "")};
  }

  /// Returns the actor's error if `may_fail`. Otherwise an error stops the node, because the
  /// built-in components rely on each notice.
  template <class... Message> caf::error call(part_outbox& out, bool may_fail, Message... message) {
    auto request = ask(self_, actor_, caf::infinite, std::move(message)...);
#if !UNDERSTUDY_CAF_1
    *open_ = request.id().integer_value();
#endif
    check_alive();
    caf::error problem;
    std::move(request).receive([] {}, [&](caf::error& why) { problem = std::move(why); });
    *open_ = 0;
    out = link_.take(false);
    if (!problem || problem == caf::sec::unexpected_response) // the handler has returned a value
      return {};
    if (!may_fail)
      throw std::runtime_error{"its actor did not handle a message: " + to_string(problem)};
    if (const auto& warn = link_.context().warn)
      warn(detail::actor_text(forget_type(actor_)) + " has returned an error in its part",
           detail::error_text(problem));
    return problem;
  }

  part_link link_;
  caf::actor actor_;
  caf::scoped_actor self_;
  std::shared_future<caf::error> ended_;
  /// The id of the reply that `self_` waits for, or 0.
  std::shared_ptr<std::atomic<std::uint64_t>> open_
      = std::make_shared<std::atomic<std::uint64_t>>();
};

/// Returns the source of a part for `in_front_of`, `in_place_of` or `added`. Each node calls
/// `spawn(part_link)`, which returns a new `component_actor<Lists>`. The actor ends with the node,
/// and the node fails if the actor ends first.
template <class Lists, class Spawn> [[nodiscard]] auto as_actor(Spawn spawn) {
  return [spawn = std::move(spawn)](const part_context& context) {
    return actor_part<Lists>{spawn, context};
  };
}

} // namespace understudy
