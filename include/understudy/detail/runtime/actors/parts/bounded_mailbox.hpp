// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Limits the messages that wait for a slow part. The senders never wait.

#include <understudy/api/caf_errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/parts/running_part.hpp>

#include <atomic>
#include <cstddef>
#include <string>
#include <utility>

namespace understudy {

/// Replies to a request with an error, before any actor has received the request.
inline void refuse_request(const caf::mailbox_element& request, caf::error why) {
  if (request.sender)
    request.sender->enqueue(detail::envelope(request.mid.response_id(), nullptr, std::move(why)),
                            nullptr);
}

struct mailbox_limit {
  std::string part_name = {};
  std::size_t messages_max = 0;
  any_actor supervisor = nullptr;
};

/// An `Actor` with a limited mailbox. When that is half full, the actor drops messages from other
/// nodes and refuses requests. Notices must not be lost, so a full mailbox stops the node.
///
/// `Actor` may have a function `merges`, which returns true for a message that needs no space.
///
/// CAF has no thread-safe mailbox size. So every 16th message is followed by a `mailbox_mark`.
template <class Actor> class bounded_mailbox final : public Actor {
public:
  template <class... Args>
  bounded_mailbox(caf::actor_config& config, mailbox_limit limit, Args&&... args)
      : Actor{config, std::forward<Args>(args)...}, limit_{std::move(limit)} {}

  caf::behavior make_behavior() override {
    return caf::message_handler{[this](mailbox_mark) { pass_mark(); }}.or_else(
        Actor::make_behavior());
  }

  using Actor::enqueue;
  enqueue_result enqueue(caf::mailbox_element_ptr what, actor_runner* context) override {
    if (this->shared().outgoing && this->shared().closed) // the next incarnation counts it
      return Actor::enqueue(std::move(what), context);
    if constexpr (requires(Actor& actor) { actor.merges(*what); })
      if (this->merges(*what))
        return enqueue_result();
    if (!admits(*what))
      return enqueue_result();
    if (++arrived_ % mark_every != 0)
      return Actor::enqueue(std::move(what), context);
    ++marks_;
    Actor::enqueue(std::move(what), context);
    return Actor::enqueue(detail::envelope({}, nullptr, mailbox_mark{}), context);
  }

private:
  static constexpr std::size_t mark_every = 16;

  [[nodiscard]] bool admits(caf::mailbox_element& what) {
    const auto waiting = marks_ * mark_every;
    if (waiting < limit_.messages_max / 2 && !overflowed_)
      return true;
    if (what.mid.is_request()) {
      this->shared().board.count_refused(errc::overloaded);
      refuse_request(what, as_caf_error(public_failure(errc::overloaded,
                                                       "too many messages wait for the part \""
                                                           + limit_.part_name + '"')));
      return false;
    }
    if (what.content().match_elements<from_peer>())
      return false;
    if (waiting >= limit_.messages_max && !overflowed_.exchange(true))
      report_overflow();
    return !overflowed_ || what.content().match_elements<shell_control>()
           || what.content().match_elements<caf::exit_msg>();
  }

  void report_overflow() const {
    const part_failed why{limit_.part_name,
                          formatted("it is too slow, and its backlog_max of {} messages is reached",
                                    limit_.messages_max)};
    post_from_outside(limit_.supervisor, supervisor_control{component_broke{why.what()}});
  }

  /// After an overflow the actor skips its backlog, so that the node stops soon.
  void pass_mark() {
    --marks_;
    if (overflowed_ && this->shared().closed)
      this->quit(caf::exit_reason::normal);
  }

  const mailbox_limit limit_;
  std::atomic<std::size_t> arrived_{0};
  std::atomic<std::size_t> marks_{0}; ///< in the mailbox
  std::atomic<bool> overflowed_{false};
};

} // namespace understudy
