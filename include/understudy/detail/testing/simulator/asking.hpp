// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/testing/simulator/call_book.hpp>

#include <cstddef>
#include <optional>
#include <utility>

namespace understudy::testing {

/// Makes the calls of a run. `Run` must have `tell(member_id, sibling_message)`.
template <class Run> class asking {
public:
  /// Receives the reply to a call, or `outcome_unknown` if the called node crashed.
  using then = call_book::then;

  /// Sends a request to a node or a client. `deadline` is on the clock of `at`.
  ticket call(member_id at, request_body what, then next = {}, instant deadline = {}) {
    return call_with(at, {.body = std::move(what), .deadline = deadline}, std::move(next));
  }

  /// Sends a call with all its fields, except that it gets a ticket here.
  ticket call_with(member_id at, local_call what, then next = {}) {
    const auto id = what.id = calls_.open(at, std::move(next));
    static_cast<Run*>(this)->tell(at, std::move(what));
    return id;
  }

  /// Returns the result of a call, or nothing if the call is open or had a callback.
  [[nodiscard]] std::optional<expected<reply>> answer(ticket id) const {
    const auto* known = calls_.answer(id);
    return known ? std::optional{*known} : std::nullopt;
  }

  /// Returns the encoded reply to a call, which must have been answered.
  [[nodiscard]] expected<bytes> encoded_result(ticket id) const {
    const auto* known = calls_.answer(id);
    UNDERSTUDY_ASSERT(known, "the call has been answered");
    return known->transform([](const reply& one) { return one.body; });
  }

  [[nodiscard]] std::size_t open_calls() const { return calls_.open_count(); }

protected:
  call_book calls_;
};

} // namespace understudy::testing
