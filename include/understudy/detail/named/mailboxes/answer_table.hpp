// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the answers of named actors until their caller has read them, or its deadline passes.

#include <understudy/core/cow_map.hpp>
#include <understudy/structures/deadline_index.hpp>
#include <understudy/structures/lease_table.hpp>
#include <understudy/structures/mailboxes/requests.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace understudy::structures::mail {

template <class = void> class lazy_answer_table {
public:
  [[nodiscard]] std::uint64_t total_bytes() const {
    return bytes_ + item_bytes * (callers_.size() + answers_.size());
  }

  [[nodiscard]] std::optional<log_time> due() const { return deadlines_.due(); }

  [[nodiscard]] read_answers::reply read(const read_answers& q) const {
    read_answers::reply found{.seen = q.seen};
    batch_space space;
    for (auto i = answers_.upper_bound({q.caller, q.seen});
         i != answers_.end() && i->first.first == q.caller && !space.is_full(); ++i) {
      const auto& one = found.answers.emplace_back(
          answer::to(i->second.request, i->second.end().for_any_reader()));
      found.seen = i->first.second;
      space.add(size_of(one));
    }
    found.has_more = space.is_full();
    return found;
  }

  /// Stores the caller's answers until `deadline` or later.
  void expect(holder_id caller, log_time deadline) {
    const auto* before = callers_.find_value(caller);
    if (before && *before >= deadline)
      return;
    deadlines_.move(caller, before ? std::optional{*before} : std::nullopt, deadline);
    callers_.insert_or_assign(caller, deadline);
  }

  /// Drops the answer unless it is expected.
  void add(holder_id caller, answer added, const applied_at& at) {
    if (!callers_.contains(caller))
      return;
    bytes_ += size_of(added);
    answers_.insert_or_assign({caller, numbers_.draw(at)}, std::move(added));
  }

  void drop_seen(holder_id caller, std::uint64_t seen) {
    for (auto i = std::as_const(answers_).lower_bound({caller, 0});
         i != answers_.cend() && i->first <= std::pair{caller, seen}; i = answers_.erase(i))
      bytes_ -= size_of(i->second);
  }

  /// Deletes the bodies of the answers up to a number. Returns the number of the newest answer.
  std::uint64_t drop_replies(std::uint64_t through) {
    for (auto i = answers_.begin(); through > 0 && i != answers_.end(); ++i)
      if (i->first.second <= through) {
        bytes_ -= size_of(i->second);
        i->second = answer::to(i->second.request, i->second.end().dropped());
      }
    return numbers_.last();
  }

  /// Forgets the caller with the deadline `due()`.
  void expire() {
    const auto caller = deadlines_.earliest();
    drop_seen(caller, numbers_.last());
    deadlines_.move(caller, due(), std::nullopt);
    callers_.erase(caller);
  }

  template <class Archive> void save(Archive& archive) const {
    archive(numbers_, callers_, answers_);
  }

  template <class Archive> void load(Archive& archive) {
    *this = {};
    archive(numbers_, callers_, answers_);
    for (const auto& [caller, deadline] : std::as_const(callers_))
      deadlines_.move(caller, std::nullopt, deadline);
    for (const auto& [key, one] : std::as_const(answers_))
      bytes_ += size_of(one);
  }

private:
  [[nodiscard]] static std::uint64_t size_of(const answer& one) {
    return one.body.size() + one.reason.size();
  }

  detail::rising_numbers numbers_;
  cow_map<holder_id, log_time> callers_;
  cow_map<std::pair<holder_id, std::uint64_t>, answer> answers_;
  deadline_index<holder_id> deadlines_;
  std::uint64_t bytes_ = 0; ///< of the bodies
};

using answer_table = lazy_answer_table<>;

} // namespace understudy::structures::mail
