// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Counts the calls that a part refuses, and completes its replies.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/errors/error_counts.hpp>

#include <functional>
#include <utility>

namespace understudy {

class part_refusals {
public:
  /// Receives the code of each refusal. May be empty.
  using counter = std::function<void(errc)>;

  part_refusals(interval retry_after, counter count)
      : retry_after_{retry_after}, count_{std::move(count)} {}

  /// Records output of the forwarder that the part receives. The forwarder has counted its errors.
  template <class Message> void intercepted(Message& what) {
    each_error(what, [this](errc code, interval&) { intercepted_.add(code); });
  }

  /// Counts the part's own errors in `output`. Adds a missing `retry_after` to `overloaded`.
  void sent(outbox& output) {
    const auto note = [this](errc code, interval& retry_after) {
      if (code == errc::overloaded && retry_after == interval{0})
        retry_after = retry_after_;
      if (relayed_.of(code) < intercepted_.of(code))
        relayed_.add(code);
      else if (count_)
        count_(code);
    };
    for (auto& notice : output.notices)
      each_error(notice, note);
    for (auto& one : output.letters)
      each_error(one.what, note);
  }

private:
  template <class Use> static void each_error(sibling_message& what, const Use& use) {
    if (auto* one = what.as<local_answer>(); one && !one->result)
      use(one->result.error().code, one->retry_after);
  }

  template <class Use> static void each_error(peer_message& what, const Use& use) {
    if (auto* all = what.as<answers>())
      for (auto& one : all->batch)
        if (!one.result)
          use(one.result.error().code, one.retry_after);
  }

  interval retry_after_;
  counter count_;
  error_counts intercepted_;
  error_counts relayed_; ///< intercepted errors that the part has sent on
};

} // namespace understudy
