// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/machine.hpp>

#include <functional>
#include <utility>

namespace understudy::testing {

/// The commands and queries of `M` as calls of a run. `Run` has `call(member_id, request_body,
/// then)` and `encoded_result(ticket)`.
template <class Run, state_machine M> class typed_calls {
public:
  /// Receives the reply to a call, or `outcome_unknown` if the node that took the call crashed.
  using then = std::function<void(const expected<reply>&)>;

  template <command_of<M> C> ticket submit(member_id at, const C& what, then next = {}) {
    return run().call(at, command{.body = encode_command<M>(what)}, std::move(next));
  }

  template <query_of<M> Q>
  ticket ask(member_id at, const Q& what, consistency how = consistency::linearizable,
             then next = {}) {
    return run().call(at, query{.body = encode_query<M>(what), .consistency = how},
                      std::move(next));
  }

  /// Returns the decoded reply to a call of `C`, which must have ended.
  template <asked_and_answered C>
  [[nodiscard]] expected<typename C::reply> result(ticket id) const {
    return static_cast<const Run*>(this)->encoded_result(id).and_then(decode_reply<C>);
  }

private:
  [[nodiscard]] Run& run() { return *static_cast<Run*>(this); }
};

} // namespace understudy::testing
