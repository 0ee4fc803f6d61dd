// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Takes a host through an update: the messages that wait for it, the reset fields, and the switch.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/request.hpp>
#include <understudy/detail/named/host/host_calls.hpp>
#include <understudy/detail/structures/polling/call_driver.hpp>
#include <understudy/detail/structures/tables/before_switch.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <variant>

namespace understudy::structures::detail {

/// Returns true if a submitted command is refused only until a switch. No switch helps a command
/// that this build itself refuses.
[[nodiscard]] inline bool lacks_version(const failure& why, const bytes& submitted,
                                        const mail::host_terms& own) {
  if (why.code == errc::version_not_in_use)
    return std::ranges::all_of(understudy::detail::command_group::split(submitted),
                               [&](const bytes& one) { return own.check && own.check(one); });
  const auto is = why.cause;
  return is == cause::needs_switch || is == cause::needs_kinds || is == cause::old_host_runs;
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
  if (of.format < 7 && what.needs_version_7())
    return "it declines or uses the calendar, which needs protocol version 13";
  if (!is_failure(what))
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

/// In a service with one version, it raises the kinds to the version that the cluster uses. It
/// checks that version for each reply with work, so a message after the switch meets the raised
/// kinds.
class host_update {
public:
  explicit host_update(host_context& in) : in_{in} {}

  /// Takes the type of a value whose fields after `version` an actor has reset, or waits for.
  void on_reset(const wire::detail::codec* type, std::uint32_t version, early_value rule) {
    if (in_.version >= in_.terms.version || !reset_.emplace(type, rule).second)
      return;
    const wire::detail::build_types own{[type](wire::detail::layout_writer& to, std::uint32_t) {
      understudy::detail::list_initial(type, to);
    }};
    const auto marks
        = rule == may_drop ? own.marks({may_drop}) : own.marks({must_wait, early_value::unstated});
    std::string names;
    for (auto one = marks.upper_bound(version); one != marks.end(); ++one)
      names += (names.empty() ? "`" : " or `") + one->second + '`';
    in_.remarks.add(
        formatted("a handler sets {}{} until the update is finished",
                  names.empty() ? "an added field" : names,
                  rule == may_drop ? ", which keeps its initial value" : ", so its message waits"),
        instant::max());
  }

  /// Returns false while the work that the host has taken may need a newer version of the kinds.
  [[nodiscard]] bool is_current() const { return !needs_check() && !needs_raise(); }

  /// Returns the time of the next step.
  [[nodiscard]] instant step(instant now) {
    if (std::exchange(version_, in_.version) != in_.version) {
      reset_.clear();
      in_.remarks.clear();
    }
    if (const auto shown = needs_check() ? in_.driver.cluster_version() : 0; shown > 0) {
      used_ = std::min(shown, in_.terms.version);
      checked_ = in_.taken;
    }
    if (!is_current() && !is_calling_ && pause_.is_over(now))
      needs_check() ? check() : raise();
    return pause_.wake_time(now);
  }

private:
  /// Returns the newest version that the host need not ask for.
  [[nodiscard]] std::uint32_t settled() const {
    return std::max({used_, in_.version, in_.terms.common_from - 1});
  }

  [[nodiscard]] bool needs_check() const {
    return in_.terms.common_from > 0 && settled() < in_.terms.version && checked_ < in_.taken;
  }

  [[nodiscard]] bool needs_raise() const {
    return used_ > in_.version && used_ >= in_.terms.common_from
           && refused_ != std::pair{used_, in_.placement};
  }

  /// A client does not know the version in use. But a node refuses each query of a later version.
  void check() {
    const auto step = std::min<std::uint64_t>(stride_, in_.terms.version - settled());
    const auto version = settled() + static_cast<std::uint32_t>(step);
    const auto plain = encode_query<mailboxes>(mail::read_states{});
    auto parts = wire::split_request(plain.view()).value_or(wire::request_parts{});
    parts.version = version;
    call(query{wire::join_request(parts), consistency::session, in_.taken},
         [this, step, version, taken = in_.taken](bool is_used) {
           stride_ = is_used ? 2 * step : 1;
           if (is_used)
             used_ = std::max(used_, version);
           else if (step == 1)
             checked_ = std::max(checked_, taken);
         });
  }

  /// `mailboxes` refuses the version while an older host runs. Its end changes the placement.
  void raise() {
    call(command{.body = encode_command<mailboxes>(mail::raise_version{used_})},
         [this, version = used_, placement = in_.placement](bool is_raised) {
           if (is_raised)
             in_.version = std::max(in_.version, version);
           else
             refused_ = {version, placement};
         });
  }

  /// Calls `then(true)` after a reply, and `then(false)` after a refusal.
  template <class Then> void call(request_body what, Then then) {
    is_calling_ = true;
    const bool is_check = std::holds_alternative<query>(what); // it has the deadline of a poll
    in_.calls.call(std::move(what), is_check ? in_.terms.lease / 2 : in_.terms.lease,
                   [this, then, is_check](const expected<reply>& got, instant now) {
                     if (is_check)
                       in_.reads.on_result(got ? errc::none : got.error().code, now);
                     const bool has_result = got || contender::is_final(got.error().code);
                     is_calling_ = false;
                     pause_.on_result(has_result ? errc::none : got.error().code, now);
                     if (has_result)
                       then(got.has_value());
                   });
  }

  host_context& in_;
  understudy::detail::call_pause pause_;
  bool is_calling_ = false;
  std::uint32_t version_ = 1; ///< of the kinds, at the last step
  std::uint32_t used_ = 0;    ///< the cluster uses at least this version
  log_index checked_ = {};    ///< it uses no later version up to this entry
  std::uint64_t stride_ = 1;  ///< from `settled` to the version of the next check
  std::pair<std::uint32_t, std::uint64_t> refused_; ///< the version and the placement of a raise
  std::set<std::pair<const wire::detail::codec*, early_value>> reset_;
};

} // namespace understudy::structures::detail
