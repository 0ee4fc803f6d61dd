// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/runtime/api/member_route.hpp>

#include <cstdint>
#include <utility>

namespace understudy::detail {

/// The actor of one member. Two members may take the same types of messages, so each needs its own
/// address.
///
/// It passes a message on in the sender's thread, and the node replies directly. So the messages of
/// one sender keep their order across all members. The actor ends with its last handle.
class member_front final : public caf::event_based_actor {
public:
  member_front(caf::actor_config& config, any_actor front, std::uint16_t member,
               request_reader read)
      : caf::event_based_actor(config), front_{std::move(front)}, member_{member}, read_{read} {}

  [[nodiscard]] const char* name() const override { return "understudy.member_front"; }

  /// An actor without a handler would end at once.
  caf::behavior make_behavior() override {
    return {[](const member_request&) {}};
  }

  using caf::event_based_actor::enqueue;
  enqueue_result enqueue(caf::mailbox_element_ptr what, actor_runner* by) override {
    if (what->content().match_elements<caf::exit_msg>())
      return caf::event_based_actor::enqueue(std::move(what), by);
    if (member_request request; read_(*what, request)) {
      address_to(member_, request.what);
      what = envelope(what->mid, std::move(what->sender), std::move(request));
    }
    return front_->enqueue(std::move(what), by);
  }

private:
  const any_actor front_;
  const std::uint16_t member_;
  const request_reader read_;
};

UNDERSTUDY_SEAM any_actor spawn_member_front(caf::actor_system& system, any_actor front,
                                             std::uint16_t member, request_reader read) {
  return forget_type(
      system.spawn<member_front, caf::hidden + caf::lazy_init>(std::move(front), member, read));
}

} // namespace understudy::detail
