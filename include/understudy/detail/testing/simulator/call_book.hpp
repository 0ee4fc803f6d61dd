// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/detail/testing/simulator/history.hpp>

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Tracks the open calls of a run and their results.
class call_book {
public:
  /// Callback for the result of a call.
  using then = std::function<void(const expected<reply>&)>;

  ticket open(member_id at, then next) {
    const ticket id{++last_.value};
    open_.emplace(id, open_call{at, std::move(next)});
    return id;
  }

  /// Ends a call, which must be open (I8). Returns the function that runs its callback. Without
  /// a callback, it stores the result and returns none.
  [[nodiscard]] std::function<void()> end(ticket id, expected<reply> result) {
    const auto found = open_.find(id);
    if (found == open_.end())
      throw invariant_violated{"I8", {}, "a reply to a call that is not open"};
    auto next = std::move(found->second.next);
    open_.erase(found);
    if (next)
      return std::bind_front(std::move(next), std::move(result));
    answers_.emplace(id, std::move(result));
    return nullptr;
  }

  /// Ends a call, and runs its callback at once.
  void close(ticket id, expected<reply> result) {
    if (const auto callback = end(id, std::move(result)))
      callback();
  }

  /// Ends all open calls to a crashed node with `outcome_unknown`.
  void lose(member_id at) {
    std::vector<ticket> lost;
    for (const auto& [id, c] : open_)
      if (c.at == at)
        lost.push_back(id);
    for (const auto id : lost)
      close(id, fail(errc::outcome_unknown, "the node crashed"));
  }

  [[nodiscard]] std::size_t open_count() const { return open_.size(); }

  [[nodiscard]] const expected<reply>* answer(ticket id) const {
    const auto found = answers_.find(id);
    return found == answers_.end() ? nullptr : &found->second;
  }

private:
  struct open_call {
    member_id at;
    then next;
  };

  ticket last_;
  std::map<ticket, open_call> open_;
  std::map<ticket, expected<reply>> answers_;
};

} // namespace understudy::testing
