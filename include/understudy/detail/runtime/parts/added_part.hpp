// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs an added part as a component, and routes the replies to its requests.

#include <understudy/detail/runtime/parts/part_ticket.hpp>
#include <understudy/detail/runtime/parts/running_part.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <variant>

namespace understudy {

/// The component around an added part. The part's notice types are known only at run time. So the
/// lists are empty, and the actor or the simulator delivers notices through `overhear`.
class added_part {
public:
  using peer_messages = type_list<>;
  using notices = type_list<>;

  /// `position` is the index of the part in the node's list.
  added_part(running_part own, std::size_t position)
      : part_{std::move(own)}, position_{static_cast<std::uint8_t>(position)},
        overheard_{part_.lists().in.notices} {
    overheard_.set(sibling_message{local_answer{}}.index());
    overheard_.set(sibling_message{order_done{}}.index());
  }

  /// Returns the notice types that `overhear` must receive.
  [[nodiscard]] const notice_set& overheard() const { return overheard_; }

  /// Delivers a notice if the part lists it. Drops replies to the requests of other callers.
  void overhear(sibling_message what, instant now, outbox& out) {
    if (auto* id = ticket_in<local_answer, order_done>(what)) {
      const auto own = tickets_.extract(*id);
      if (!own)
        return;
      *id = own.mapped();
    }
    if (part_.lists().in.has(what))
      carry_out(part_.on(now, what), out);
  }

  void wake(instant now, outbox& out) { carry_out(part_.wake(now), out); }
  void settle(instant now, outbox& out) { carry_out(part_.settle(now), out); }

private:
  template <class Call, class Order> [[nodiscard]] static ticket* ticket_in(sibling_message& what) {
    if (auto* asked = what.as<Call>())
      return &asked->id;
    auto* ordered = what.as<Order>();
    return ordered ? &ordered->id : nullptr;
  }

  /// Appends `output` to `out`. Gives each request a ticket that is unique in the node.
  void carry_out(part_outbox output, outbox& out) {
    for (auto& notice : output.notices) {
      if (notice.is<order_snapshot>()) // a node handle would get the reply
        part_.fail("it cannot send order_snapshot: use node.snapshot_now()");
      if (auto* id = ticket_in<local_call, local_order>(notice)) {
        const auto unique = part_ticket(position_, ++requests_);
        tickets_[unique] = std::exchange(*id, unique);
      }
    }
    out.append(std::move(output));
  }

  running_part part_;
  std::uint8_t position_;
  notice_set overheard_;
  std::map<ticket, ticket> tickets_; ///< for each open request, the ticket that the part chose
  std::uint32_t requests_ = 0;
};

} // namespace understudy
