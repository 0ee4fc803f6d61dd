// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the order and the effects of the steps in all journals. `mail_store::inner_keys` has
/// their results, under the same keys.

#include <understudy/core/cow_map.hpp>
#include <understudy/detail/named/mailboxes/idempotency_table.hpp>
#include <understudy/detail/named/mailboxes/journal_requests.hpp>
#include <understudy/structures/deadline_index.hpp>

#include <algorithm>
#include <compare>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

enum class request_effect : std::uint8_t {
  none,
  open,
  tolerated, ///< the target has only made requests that may stay
  lasting,
};

/// One run of a handler. A later run is greater.
struct handler_run {
  mail::turn_number turn = {};
  fencing_token token = {};
  std::uint32_t number = 0;

  friend auto operator<=>(const handler_run&, const handler_run&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(turn, token, number); }
};

/// A request, or a query, which has no effect.
struct journal_step {
  request_effect effect = request_effect::none;
  mail::address asker = {};
  mail::message_number id = {};
  mail::letter what = {};
  std::optional<log_time> deadline = {};
  handler_run met_by = {};
  bool may_stay = false;
  std::uint64_t position = 0;
  std::uint32_t version = 0; ///< as in `request_terms`

  [[nodiscard]] bool counts() const { return effect != request_effect::none; }
  [[nodiscard]] bool is_open() const { return effect == request_effect::open; }
  /// Returns true if only a result that has met this request may end the asking message.
  [[nodiscard]] bool binds() const {
    return !may_stay && (is_open() || effect == request_effect::lasting);
  }
  [[nodiscard]] std::uint64_t size() const { return asker.size() + what.size(); }
  template <class Archive> void serialize(Archive& archive) {
    archive(effect, asker, id, what, deadline, met_by, may_stay, position);
    understudy::detail::added_in_protocol<13>(archive, version);
  }
};

template <class = void> class lazy_journal_table {
public:
  using key = idempotency_table::key;

  [[nodiscard]] static std::string name_of(mail::message_number asking) {
    return std::to_string(asking.value);
  }

  [[nodiscard]] const cow_map<key, journal_step>& all() const { return all_; }
  [[nodiscard]] std::uint64_t total_bytes() const { return bytes_; }

  /// Returns the steps of a message that pass `filter`, in their order.
  template <class Filter>
  [[nodiscard]] std::vector<std::pair<key, journal_step>> of(mail::message_number asking,
                                                             Filter filter) const {
    std::vector<std::pair<key, journal_step>> found;
    if (all_.empty())
      return found;
    const key first{name_of(asking), {}};
    for (auto i = all_.lower_bound(first); i != all_.end() && i->first.first == first.first; ++i)
      if (std::invoke(filter, i->second))
        found.emplace_back(i->first, i->second);
    std::ranges::sort(found, {}, [](const auto& one) { return one.second.position; });
    return found;
  }

  /// Has no effect if the step exists.
  void add(const key& which, journal_step added) {
    if (all_.contains(which))
      return;
    added.position = ++last_;
    count(which, added);
    all_.insert_or_assign(which, std::move(added));
  }

  void meet(const key& which, const handler_run& by, bool may_stay) {
    auto& one = all_.at(which);
    one.met_by = std::max(one.met_by, by);
    one.may_stay = may_stay;
  }

  /// Ignores a request from before version 6, which has no step.
  void end(const key& which, request_effect effect) {
    if (!all_.contains(which))
      return;
    auto& one = all_.at(which);
    one.effect = effect;
    deadlines_.move(which, std::exchange(one.deadline, {}), std::nullopt);
  }

  void erase(const key& which) {
    if (const auto* one = all_.find_value(which)) {
      bytes_ -= one->size();
      deadlines_.move(which, one->deadline, std::nullopt);
      all_.erase(which);
    }
  }

  [[nodiscard]] std::optional<log_time> due() const { return deadlines_.due(); }

  /// Removes the deadline `due()`, and returns its request.
  journal_step expire() {
    const auto which = deadlines_.earliest();
    end(which, request_effect::open);
    return all().at(which);
  }

  template <class Archive> void save(Archive& archive) const { archive(last_, all_); }

  template <class Archive> void load(Archive& archive) {
    *this = {};
    archive(last_, all_);
    for (const auto& [which, one] : all())
      count(which, one);
  }

private:
  void count(const key& which, const journal_step& added) {
    bytes_ += added.size();
    deadlines_.move(which, std::nullopt, added.deadline);
  }

  std::uint64_t last_ = 0;
  cow_map<key, journal_step> all_;

  // Derived from the steps.
  deadline_index<key> deadlines_;
  std::uint64_t bytes_ = 0;
};

using journal_table = lazy_journal_table<>;

} // namespace understudy::structures::detail
