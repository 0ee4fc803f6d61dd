// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides whether a sender may use its types of a kind.

#include <understudy/detail/base/wire/request.hpp>
#include <understudy/detail/named/mailboxes/kind_types.hpp>
#include <understudy/detail/named/sender/channel.hpp>
#include <understudy/detail/structures/polling/error_table.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace understudy::structures::detail {

/// The first message waits for one query. Later messages cause a further query each second, for
/// which they wait only if a host seems to lack them.
class sender_check {
public:
  explicit sender_check(mail::call_driver& driver) : calls_{driver} {}

  /// Returns none while the message has to wait. A message without `types` always passes.
  [[nodiscard]] std::optional<expected<void>>
  verdict_on(const understudy::detail::kind_outline* types, const mail::letter& what, instant now) {
    if (!types)
      return expected<void>{};
    if (!layouts_) {
      read(now);
      return std::nullopt;
    }
    auto found = verdicts_.find(types);
    if (found == verdicts_.end())
      found = verdicts_.emplace(types, judge({std::string{mail::kind_in(what.to)}, *types})).first;
    const auto parts = wire::split_request(what.body.data.view());
    const bool is_lacking = found->second.result && parts && parts->tag >= found->second.messages
                            && what.body.version <= layouts_->census.version;
    if (now >= read_at_ + (is_lacking ? period / 10 : period)) {
      read(now);
      if (is_lacking)
        return std::nullopt;
    }
    if (!is_lacking)
      return found->second.result;
    return fail_publicly(
        errc::version_not_in_use,
        "a host lacks the message to " + what.to
            + ": update all hosts. A new message needs `static constexpr std::uint32_t "
              "since = N;`");
  }

  /// If the node has stopped, the command reports that.
  void read(instant now) {
    if (!calls_.is_free(now))
      return;
    calls_.ask_leader(mail::read_layouts{}, period, [this](auto got, instant then) {
      read_at_ = then;
      if (got)
        got->states.clear(); // no verdict depends on them
      if (!got && !layouts_ && understudy::detail::is_lasting_error(got.error().code))
        layouts_.emplace();
      if (!got || layouts_ == *got)
        return;
      layouts_ = *got;
      verdicts_.clear();
      note_records(got->recorded);
    });
  }

  [[nodiscard]] instant wake_time(instant now) const { return calls_.wake_time(now); }

private:
  static constexpr interval period = std::chrono::seconds{1};

  struct verdict {
    expected<void> result;
    std::size_t messages = 0; ///< that all hosts of the kind have
  };

  /// The session keeps the order, so a provisional layout precedes the first message.
  [[nodiscard]] verdict judge(const kind_types& own) {
    if (const auto version = std::min(own.known, layouts_->census.version);
        layouts_->can_record && own.since <= version && !layouts_->recorded.contains(own.name)
        && declared_.insert(own.name).second)
      calls_.submit(mail::declare_layouts{.kinds = {{own.name, own.types.layout_in(version, 1)}}},
                    period, [](const auto&, instant) {});
    return {own.check(*layouts_).transform([](const auto&) {}),
            layouts_->census.of(own.name).fewest_messages};
  }

  mail::channel calls_;
  std::optional<mail::read_layouts::reply> layouts_;
  std::set<std::string> declared_;
  instant read_at_;
  std::map<const understudy::detail::kind_outline*, verdict> verdicts_;
};

} // namespace understudy::structures::detail
