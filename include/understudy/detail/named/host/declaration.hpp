// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the layouts of a host's kinds, and proposes a record where they have grown.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/host/host_calls.hpp>
#include <understudy/detail/named/mailboxes/kind_types.hpp>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace understudy::structures::detail {

/// It repeats a declaration until the hosts agree, because a host that disagrees may leave.
class host_declaration {
public:
  explicit host_declaration(host_context& in) : in_{in} {}

  void step(instant now) {
    if (in_.taken == log_index{} || in_.terms.types.empty() || !calls_.is_free(now))
      return;
    if (version_ != in_.version || format_ != in_.format)
      begin();
    if (now >= declares_at_)
      declare(now);
    else if (std::exchange(in_.wants_census, false) || now >= reads_at_)
      read();
  }

  [[nodiscard]] instant wake_time(instant now) const {
    const auto next = std::min(declares_at_, reads_at_);
    return std::min(next > now ? next : instant::max(), calls_.wake_time(now));
  }

private:
  enum class phase : std::uint8_t { first, disputed, agreed, compared };

  void begin() {
    version_ = in_.version;
    format_ = in_.format;
    phase_ = phase::first;
    declares_at_ = instant::min();
    own_ = {in_.token, version_, {}, in_.terms.types.front().types.overrides};
    for (const auto& one : in_.terms.types)
      if (one.since <= version_) {
        own_.kinds[one.name] = one.types.record_in(version_);
        if (format_ >= 7 && one.own <= version_)
          own_.own_versions[one.name] = one.own;
        if (one.has_fixed_initial())
          own_.kinds[one.initial_row()] = one.initial_in(version_);
      }
  }

  void declare(instant now) {
    declares_at_ = now + in_.terms.lease;
    calls_.submit(own_, in_.terms.lease, [this](const expected<bool>& got, instant then) {
      if (got.value_or(false)) {
        declares_at_ = instant::max();
        reads_at_ = then;
        phase_ = std::max(phase_, phase::agreed);
      } else if (got && !own_.replaces
                 && std::exchange(phase_, phase::disputed) == phase::disputed) {
        in_.remarks.add(
            formatted("version {} of the kinds has no record, until all hosts have the same types",
                      version_),
            then + in_.terms.lease * 3 / 2);
      }
    });
  }

  void read() {
    calls_.ask(mail::read_layouts{}, std::max(in_.known, calls_.index()), in_.terms.lease,
               [this](const expected<mail::read_layouts::reply>& got, instant now) {
                 reads_at_ = got ? instant::max() : now + in_.terms.lease;
                 if (!got)
                   return;
                 in_.census = got->census;
                 look_for_orphans(now);
                 if (phase_ == phase::agreed)
                   compare(*got);
               });
  }

  /// The last host of a kind may leave later, so the other hosts keep looking.
  void look_for_orphans(instant now) {
    for (const auto& [name, one] : in_.census.kinds) {
      if (!one.is_stored || in_.terms.kinds.contains(name))
        continue;
      reads_at_ = now + in_.terms.lease;
      if (!one.has_host)
        in_.remarks.add("no host has the kind " + name
                            + ", whose actors are stored: restore its kind_name, or erase them",
                        now + in_.terms.lease * 3 / 2);
    }
  }

  /// Another host may have recorded a layout since the check before this lease. A proposal
  /// replaces all kinds, so it repeats the recorded types of each kind that has not grown.
  void compare(const mail::read_layouts::reply& got) {
    const auto& recorded = got.recorded;
    phase_ = phase::compared;
    for (const auto& one : in_.terms.types) {
      const auto doubt = one.check(got);
      if (!doubt || !one.check_initial(recorded))
        return in_.calls.lose();
      if (!doubt->empty())
        in_.driver.warn(*doubt);
      if (const auto clocks = one.check_new_fields(got).value_or(""); !clocks.empty())
        in_.driver.warn(clocks);
      if (one.since <= version_ && version_ < in_.terms.version)
        for (const auto& line : one.types.marked_keys(version_))
          in_.driver.warn(line);
      const auto stored = recorded.find(one.name);
      if (stored == recorded.end() || !own_.kinds.contains(one.name))
        continue;
      if (one.types.extends(stored->second)) {
        own_.replaces = true;
        declares_at_ = instant::min();
      } else {
        own_.kinds[one.name].types = stored->second.types;
      }
    }
  }

  host_context& in_;
  mail::channel calls_{in_.calls};
  std::uint32_t version_ = 0; ///< of `own_`
  std::uint32_t format_ = 0;
  mail::declare_layouts own_;
  phase phase_ = phase::first;
  instant declares_at_ = instant::max();
  instant reads_at_ = instant::max();
};

} // namespace understudy::structures::detail
