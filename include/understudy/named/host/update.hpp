// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes a host through an update: the messages that wait for it, the reset fields, and the switch.

#include <understudy/named/host/host_calls.hpp>
#include <understudy/structures/before_switch.hpp>
#include <understudy/structures/mailboxes/kind.hpp>
#include <understudy/wire/request.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::structures::detail {

/// Returns true if a submitted command is refused only until a switch. No switch helps a command
/// that this build itself refuses.
[[nodiscard]] inline bool lacks_version(const failure& why, const bytes& submitted,
                                        const mail::host_terms& own) {
  using namespace understudy::detail::version_refusal;
  const std::string_view text = why.detail;
  const auto has = [&](std::string_view part) { return text.find(part) != std::string_view::npos; };
  if (why.code == errc::version_not_in_use)
    return std::ranges::all_of(understudy::detail::command_group::split(submitted),
                               [&](const bytes& one) { return own.check && own.check(one); });
  return text.starts_with(of_command) || text.starts_with(std::string{of_message} + needs)
         || text.starts_with(of_raise) || (text.starts_with(of_request) && has(receiver_uses));
}

/// Returns the reason why an attempt can succeed only later in an update, or an empty text.
///
/// A message that this build lacks waits while another host has it. Its first pause gives the host
/// the time to find that out.
[[nodiscard]] inline std::string awaited_update(host_context& in, const mail::timed_result& what,
                                                const mail::timed_work& of) {
  const auto is_new = [&](const auto& one) { return one.body.version > in.version; };
  const auto sets_new = [&](const auto& one) { return one.body && one.body->version > in.version; };
  if (in.terms.has_one_version
      && (std::ranges::any_of(what.letters, is_new) || std::ranges::any_of(what.timers, sets_new)))
    return "it sends a message of the new version";
  if (!is_failure(what) || in.format < 4)
    return {};
  const auto kind = mail::kind_in(of.of.name);
  const auto own = std::ranges::find(in.terms.types, kind, &kind_types::name);
  const auto parts = wire::split_request(of.body.view());
  if (own == in.terms.types.end() || !parts || parts->tag < own->messages)
    return {};
  in.wants_census = true;
  return of.deferrals == 0 || parts->tag < in.census.of(kind).most_messages ? "this build lacks it"
                                                                            : "";
}

/// In a service with one version, it raises the kinds once the cluster uses that of this build.
class host_update {
public:
  explicit host_update(host_context& in) : in_{in} {}

  /// Takes the type of a value whose fields after `version` an actor has reset.
  void on_reset(wire::detail::type_lister* type, std::uint32_t version) {
    if (in_.version >= in_.terms.version || !reset_.insert(type).second)
      return;
    const auto marks = wire::detail::build_types{type}.marks();
    std::string names;
    for (auto one = marks.upper_bound(version); one != marks.end(); ++one)
      names += (names.empty() ? "`" : " or `") + one->second + '`';
    in_.remarks.add("a handler sets " + (names.empty() ? "an added field" : names)
                        + ", which keeps its initial value until the update is finished",
                    instant::max());
  }

  /// Returns the time of the next step.
  [[nodiscard]] instant step(instant now) {
    if (std::exchange(version_, in_.version) != in_.version) {
      reset_.clear();
      in_.remarks.clear();
    }
    if (!in_.terms.awaits_switch || in_.version >= in_.terms.version || in_.known.value == 0)
      return instant::max();
    if (now >= looks_at_)
      look(now);
    return looks_at_;
  }

private:
  static constexpr interval look_pause = std::chrono::milliseconds{100};
  static constexpr interval raise_pause = std::chrono::seconds{2};

  /// `mailboxes` refuses the version while a client runs an older host.
  void look(instant now) {
    looks_at_ = now + look_pause;
    if (in_.driver.cluster_version() < in_.terms.version || !calls_.is_free(now))
      return;
    looks_at_ = now + raise_pause;
    calls_.submit(mail::raise_version{in_.terms.version}, raise_pause, [](const auto&, instant) {});
  }

  host_context& in_;
  mail::channel calls_{in_.calls};
  std::uint32_t version_ = 1;
  instant looks_at_ = instant::min();
  std::set<wire::detail::type_lister*> reset_;
};

} // namespace understudy::structures::detail
