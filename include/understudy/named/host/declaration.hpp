// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the layouts of a host's kinds, once for each version of the kinds.

#include <understudy/named/host/host_calls.hpp>
#include <understudy/structures/mailboxes/kind_types.hpp>

#include <algorithm>
#include <cstdint>

namespace understudy::structures::detail {

/// It repeats a declaration until the hosts agree, because a host that disagrees may leave.
class host_declaration {
public:
  explicit host_declaration(host_context& in) : in_{in} {}

  void step(instant now) {
    if (in_.format < 4 || in_.terms.types.empty() || !calls_.is_free(now)
        || (version_ == in_.version && now < again_))
      return;
    version_ = in_.version;
    again_ = now + in_.terms.lease;
    mail::declare_layouts own{in_.token, version_};
    for (const auto& one : in_.terms.types)
      if (one.since <= version_)
        own.kinds[one.name] = one.types.layout_in(version_);
    own.replaces = in_.terms.types.front().types.overrides;
    calls_.submit(own, in_.terms.lease, [this](const expected<bool>& got, instant) {
      if (got.value_or(false))
        calls_.ask(mail::read_layouts{}, calls_.index(), in_.terms.lease,
                   [this](const auto& all, instant) {
                     if (all)
                       compare(all->recorded);
                   });
    });
  }

  [[nodiscard]] instant wake_time(instant now) const {
    return std::min(again_ > now ? again_ : instant::max(), calls_.wake_time(now));
  }

private:
  /// Another host may have recorded a layout since the check before this lease.
  void compare(const mail::layouts_by_kind& recorded) {
    again_ = instant::max();
    for (const auto& one : in_.terms.types) {
      const auto doubt = one.check(recorded);
      if (!doubt)
        in_.calls.lose();
      else if (!doubt->empty())
        in_.driver.warn(*doubt);
    }
  }

  host_context& in_;
  mail::channel calls_{in_.calls};
  std::uint32_t version_ = 0; ///< of the last declaration
  instant again_ = {};
};

} // namespace understudy::structures::detail
