// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Applies the results of messages that have run ahead of the commit of their predecessors.
///
/// A run is the first message of a mailbox and its followers. Their results stand together in one
/// command, so each result derives from the state of the one before it.

#include <understudy/detail/named/mailboxes/message_rules.hpp>

#include <optional>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// Takes the results of one command in their order.
class run_applier {
public:
  run_applier(mail_store& in, const applied_at& at) : in_{in}, at_{at} {}

  /// `r` must outlive this object. `excess` is that of `apply_result`.
  mail::verdict apply(const mail::timed_result& r, const result_submitter& submit,
                      std::optional<failure>& excess) {
    const auto got = follows(r) ? apply_follower(r, submit, excess)
                                : apply_result(in_, r, at_, submit, &excess);
    // A refusal leaves the state as its handler has found it, even if the message is set aside.
    const bool holds = (got == mail::verdict::done && r.how != mail::ending::too_large)
                       || (got == mail::verdict::set_aside && r.how == mail::ending::refused);
    previous_ = holds && in_.format >= 6 ? &r.of.name : nullptr;
    if (got != mail::verdict::outdated && in_.format >= 6)
      in_.messages.claim_followers(r.of.name,
                                   {r.of.token, r.again.run ? r.again.run->followers : 0});
    return got;
  }

private:
  /// Returns true if the result has run on the present state, for the message that is now due.
  [[nodiscard]] bool follows(const mail::timed_result& r) const {
    if (!previous_ || *previous_ != r.of.name || in_.messages.pauses().of(r.of.name))
      return false;
    const auto* first = in_.messages.first().find_value(in_.messages.mailbox_of(r.of.name).turn);
    return first && r.of.is_of_follower(first->id);
  }

  mail::verdict apply_follower(mail::timed_result r, const result_submitter& submit,
                               std::optional<failure>& excess) {
    const auto logged = std::exchange(r.of.turn, in_.messages.mailbox_of(r.of.name).turn);
    const auto got = apply_result(in_, r, at_, submit, &excess);
    if (const auto* noted = in_.void_results.find_value({at_.index, r.of.turn})) {
      auto why = noted->reason; // the history finds it by the turn in the log
      in_.void_results.erase({at_.index, r.of.turn});
      in_.note_void(logged, std::move(why), at_);
    }
    return got;
  }

  mail_store& in_;
  const applied_at& at_;
  const mail::address* previous_ = nullptr; ///< the name of the last result, if a run may continue
};

} // namespace understudy::structures::detail
