// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the kinds and the options of a host, and derives its terms from them.

#include <understudy/detail/base/core/errors/caller_texts.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/host/host_driver.hpp>
#include <understudy/detail/named/mailboxes/struct_checks.hpp>
#include <understudy/named/named_host.hpp>
#include <understudy/structures/checks.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

[[nodiscard]] inline complaint check(const host_options& o) {
  using namespace std::chrono_literals;
  return first_of(
      {check_duration("lease", o.lease, 100ms), check_duration("handle_limit", o.handle_limit, 1ms),
       check_duration("idle_limit", o.idle_limit), check_duration("stop_limit", o.stop_limit),
       check_range("active_max", o.active_max, 1, 10'000'000)});
}

[[nodiscard]] inline complaint check(const kind_options& o) {
  for (const auto pause : o.pauses)
    if (auto bad = check_duration("a time in pauses", pause))
      return bad;
  return first_of({check_range("attempts", o.attempts, 1, 1'000'000),
                   check_range("threads_max", o.threads_max, 1, 10'000),
                   check_range("entries_max", o.entries_max, 1, 1'000'000'000),
                   check_range("timers_max", o.timers_max, 1, 100'000)});
}

/// Gives the host the version of its service, or else that of its newest kind.
[[nodiscard]] inline expected<void> add_version(mail::host_terms& to, std::uint32_t given,
                                                const std::vector<hosted_kind>& kinds,
                                                const machine_kind& machine) {
  const auto service = machine.common_from > 0 ? machine.version : given;
  if (given != 0 && given != service)
    return fail(
        errc::invalid_option,
        formatted("the state machine declares service_version<{}>: remove the option", service));
  to.has_one_version = service > 0;
  to.common_from = machine.common_from;
  to.check = machine.check;
  for (const auto& one : kinds) {
    const auto version = kind_types{one.name, *one.types}.known;
    if (const auto text = std::to_string(version); to.has_one_version && version > service)
      return fail(errc::invalid_option,
                  formatted("kind {} is newer than its service: write `{}`", one.name,
                            given == 0 ? "service_version<" + text + '>' : ".version = " + text));
    to.version = std::max({to.version, version, service});
  }
  return {};
}

/// Adds the remedy to the refusal of a host that is older than the kinds in use.
[[nodiscard]] inline failure with_remedy(failure why, const mail::host_terms& terms) {
  if (why.cause != cause::host_too_old)
    return why;
  const auto used = std::to_string(why.version);
  if (terms.has_one_version)
    understudy::detail::reword(why, " of the kinds", " of the service");
  why.detail += terms.has_one_version
                    ? ". Run a build whose service has version " + used + " or a later one"
                    : ". If this build has removed the newest kind, write `static constexpr "
                      "std::uint32_t machine_version = "
                          + used + ";` in another kind";
  return why;
}

/// Checks the arguments of `spawn_host`. The result has no `origin` yet.
[[nodiscard]] inline expected<mail::host_terms>
terms_for(const std::vector<hosted_kind>& kinds, host_options options, const machine_kind& machine,
          std::optional<interval> service_stop_limit = {}) {
  if (options.stop_limit == stop_limit_default)
    options.stop_limit
        = std::min(service_stop_limit.value_or(std::chrono::seconds{5}), duration_max);
  if (auto bad
      = first_of({check(options), check_range("the number of kinds", kinds.size(), 1, 1'000)}))
    return fail(errc::invalid_option, std::move(*bad));
  mail::host_terms terms{options.lease, options.handle_limit, options.idle_limit,
                         options.stop_limit, options.active_max};
  terms.queued_max = std::max(options.active_max, mail::batch_max);
  for (const auto& one : kinds) {
    if (!one.table)
      return fail(errc::invalid_option, "a kind is empty: make it with structures::kind");
    if (terms.kinds.contains(one.name))
      return fail(errc::invalid_option, "two kinds have the name " + one.name);
    if (const auto bad = check(one.options))
      return fail(errc::invalid_option, "kind " + one.name + ": " + *bad);
    auto& policy = terms.kinds[one.name] = {one.options.attempts,
                                            one.options.pauses,
                                            one.options.retries_errors,
                                            one.options.runs_ahead,
                                            {one.options.entries_max, one.options.timers_max}};
    for (const auto* own = &one; own; own = own->previous.get()) {
      if (own->types->previous != (own->previous ? own->previous->types : nullptr))
        return fail(errc::invalid_option,
                    "kind " + one.name
                        + ": pass the result of `kind` for its `previous` after its options");
      policy.oldest_struct = own->types->struct_since;
      if (policy.oldest_struct > 0)
        policy.structs.insert(policy.structs.begin(), policy.oldest_struct);
    }
    for (const auto& name : one.options.always_on)
      terms.always_on.push_back(one.name + "/" + name);
  }
  return add_version(terms, options.service_version, kinds, machine).transform([&] {
    return terms;
  });
}

/// Returns the types of the kinds. Fails if they leave out a field, unless an operator `overrides`.
[[nodiscard]] inline expected<std::vector<kind_types>>
types_of(const std::vector<hosted_kind>& kinds, std::uint32_t version, bool overrides,
         const log_sink& warn) {
  std::vector<kind_types> all;
  for (const auto& one : kinds) {
    auto& added = all.emplace_back(one.name, *one.types, overrides);
    added.known = version;
    added.first_initial = added.all_initials();
  }
  for (const auto& one : all) {
    if (auto good = check_previous(one); !good)
      return std::unexpected{std::move(good.error())};
    for (const auto* own = one.outline; own; own = own->previous) {
      const auto types = own == one.outline ? one.types : kind_types{{}, *own, overrides}.types;
      if (const auto good = types.check_own(); !good)
        return fail(good.error().code, "kind " + one.name + ": " + good.error().detail);
      std::ranges::for_each(types.omitted_fields(), std::cref(warn));
    }
  }
  return all;
}

} // namespace understudy::structures::detail
