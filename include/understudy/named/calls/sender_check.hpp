// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides whether a sender may use its types of a kind.

#include <understudy/following/error_table.hpp>
#include <understudy/named/calls/channel.hpp>
#include <understudy/structures/mailboxes/kind_types.hpp>

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace understudy::structures::detail {

/// The first message waits for one query. While a kind has no layout of its hosts or is refused,
/// its messages cause a further query each second, for which they do not wait.
class sender_check {
public:
  explicit sender_check(mail::call_driver& driver) : calls_{driver} {}

  /// Returns none while the message has to wait. A message without `types` always passes.
  [[nodiscard]] std::optional<expected<void>>
  verdict_on(const understudy::detail::kind_outline* types, const mail::address& to, instant now) {
    if (!types)
      return expected<void>{};
    if (!recorded_) {
      read(now);
      return std::nullopt;
    }
    auto found = verdicts_.find(types);
    if (found == verdicts_.end())
      found = verdicts_
                  .emplace(types, judge({to.substr(0, to.find('/')),
                                         {types->list},
                                         types->since,
                                         types->version}))
                  .first;
    if (!found->second.is_final && now >= outdated_at_)
      read(now);
    return found->second.result;
  }

  [[nodiscard]] instant wake_time(instant now) const { return calls_.wake_time(now); }

private:
  static constexpr interval period = std::chrono::seconds{1};

  struct verdict {
    expected<void> result;
    bool is_final = false;
  };

  /// The session keeps the order, so a provisional layout precedes the first message.
  [[nodiscard]] verdict judge(const kind_types& own) {
    const auto stored = recorded_->find(own.name);
    if (stored != recorded_->end()) {
      const auto result = own.check(*recorded_).map([](const auto&) {});
      return {result, result && !layout_table::is_provisional(stored->second)};
    }
    if (can_record_ && declared_.insert(own.name).second)
      calls_.submit(mail::declare_layouts{.kinds = {{own.name, own.types.layout_in(own.known, 1)}}},
                    period, [](const auto&, instant) {});
    return {};
  }

  /// If the node has stopped, the command reports that.
  void read(instant now) {
    if (!calls_.is_free(now))
      return;
    calls_.ask_leader(mail::read_layouts{}, period, [this](const auto& got, instant then) {
      const auto code = got ? errc::none : got.error().code;
      can_record_ = got && got->can_record;
      if (got)
        recorded_ = got->recorded;
      else if (!recorded_ && understudy::detail::is_lasting_error(code))
        recorded_.emplace();
      verdicts_.clear();
      outdated_at_ = then + period;
    });
  }

  mail::channel calls_;
  std::optional<mail::layouts_by_kind> recorded_;
  bool can_record_ = false;
  std::set<std::string> declared_;
  instant outdated_at_;
  std::map<const understudy::detail::kind_outline*, verdict> verdicts_;
};

} // namespace understudy::structures::detail
