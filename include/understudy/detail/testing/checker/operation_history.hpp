// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records the requests, replies and times of client operations for the linearizability checker.
///
/// Every operation is a span between two events, its call and its return. An operation precedes
/// another if it returned before the other was called. Overlapping operations may have taken effect
/// in either order.
///
/// A successful operation took effect once, between its two events, and its reply must be
/// explained. A failed operation had no effect. An operation with an unknown outcome stays open to
/// the end. It took effect at any time after its call, or never.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The outcome of an operation, as seen by its caller.
enum class operation_end : std::uint8_t {
  unknown,   ///< it may take effect at any time, or never (Jepsen's `:info`, `outcome_unknown`)
  succeeded, ///< it took effect (`:ok`)
  failed,    ///< it had no effect (`:fail`, or any error that is certain)
};

/// The return of an operation that never returned.
inline constexpr std::uint64_t never = std::numeric_limits<std::uint64_t>::max();

/// One operation of a client, on a model with these calls and replies.
template <class Call, class Reply> struct operation {
  std::uint64_t process = 0; ///< the client; only for display, ignored by the checker
  std::string key = {};      ///< the target object; objects are independent
  Call call = {};
  /// The reply to a successful operation. Empty if it is unknown, which any state explains.
  std::optional<Reply> reply = std::nullopt;
  operation_end ended = operation_end::unknown;
  std::uint64_t called = 0;       ///< position of the call in the order of events
  std::uint64_t returned = never; ///< position of the return; `never` if the outcome is unknown
  instant called_at = {};
  instant returned_at = {};
};

/// The operations of a run, in any order. Events at the same position count as concurrent.
template <class Call, class Reply> using operation_history = std::vector<operation<Call, Reply>>;

/// The history of a model.
template <class Model>
using history_of = operation_history<typename Model::call, typename Model::reply>;

/// Records the operations of a run.
///
/// The order of calls to the recorder is the order of events. The instants are only for display. A
/// client with several threads must call `invoke` before it sends a request, and end the operation
/// after the reply has arrived.
///
/// \code
/// operation_recorder<cas_register> recorder;
/// const auto id = recorder.invoke(client, cas_register::write("4"), now);
/// ...                                              // the answer comes
/// recorder.complete(id, {}, now);                  // or fail(id, now), or nothing
/// const auto judged = check_linearizable(cas_register{}, recorder.history());
/// \endcode
template <class Model> class operation_recorder {
public:
  using call = typename Model::call;
  using reply = typename Model::reply;
  using ticket = std::size_t; ///< the index of the operation in the history

  /// Records a request. Its outcome is unknown until the operation is ended.
  ticket invoke(std::uint64_t process, call what, instant now = {}, std::string key = {}) {
    operation<call, reply> asked;
    asked.process = process;
    asked.key = std::move(key);
    asked.call = std::move(what);
    asked.called = next_++;
    asked.called_at = now;
    history_.push_back(std::move(asked));
    return history_.size() - 1;
  }

  /// Records that the operation took effect, with this reply.
  void complete(ticket id, reply answer, instant now = {}) {
    end(id, operation_end::succeeded, now).reply = std::move(answer);
  }

  /// Records that the operation took effect, with an unknown reply.
  void complete_unseen(ticket id, instant now = {}) { end(id, operation_end::succeeded, now); }

  /// Records that the operation had no effect, and never will.
  void fail(ticket id, instant now = {}) { end(id, operation_end::failed, now); }

  [[nodiscard]] const operation_history<call, reply>& history() const { return history_; }

private:
  operation<call, reply>& end(ticket id, operation_end how, instant now) {
    auto& ended = history_.at(id);
    UNDERSTUDY_ASSERT(ended.ended == operation_end::unknown, "an operation ends once");
    ended.ended = how;
    ended.returned = next_++;
    ended.returned_at = now;
    return ended;
  }

  std::uint64_t next_ = 0;
  operation_history<call, reply> history_;
};

} // namespace understudy::testing
