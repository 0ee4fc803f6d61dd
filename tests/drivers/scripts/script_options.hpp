// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Options of a script, such as `max_voters=3 evict_after=2s drop=0.1`.

#include <understudy/core/configuration.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/testing/simulator/simulated_node.hpp>
#include <understudy/options/core_options.hpp>
#include <understudy/options/forwarder_options.hpp>
#include <understudy/options/monitor_options.hpp>
#include <understudy/roster/settings.hpp>
#include <understudy/testing/simulator/simulation_options.hpp>

#include "drivers/scripts/script.hpp"
#include "drivers/scripts/script_words.hpp"

#include <algorithm>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The options that a script sets before its first node starts.
struct script_setup {
  /// Recorded results depend on when each message is sent, so `commit_delay` is off unless set.
  simulation_options options = {.core = {.commit_delay = interval{0}}};
  std::uint64_t seed = 5;
};

namespace detail {

/// The expected form of an invalid value, for the error text. Empty on success.
using wanted = std::string_view;

inline wanted set_from(bool& to, std::string_view value) {
  to = value == "yes";
  return value == "yes" || value == "no" ? "" : "yes or no";
}

template <std::integral T> wanted set_from(T& to, std::string_view value) {
  const auto number = number_of<T>(value);
  to = number.value_or(to);
  return number ? "" : "a whole number that fits";
}

inline wanted set_from(double& to, std::string_view value) {
  const auto number = number_of<double>(value);
  to = number.value_or(to);
  return number && *number >= 0 && *number <= 1 ? "" : "a number from 0 to 1";
}

inline wanted set_from(interval& to, std::string_view value) {
  const auto time = time_of(value);
  to = time.value_or(to);
  return time ? "" : "a time, such as 20ms or 5s";
}

/// Sets a time in milliseconds, the unit of the replicated settings.
template <std::integral T> wanted set_ms_from(T& to, std::string_view value) {
  interval time{};
  const auto wrong = set_from(time, value);
  if (wrong.empty())
    to = static_cast<T>(std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
  return wrong;
}

/// Delays each notice to a component by up to the time in `value`.
inline wanted slow_down(pace_options& pace, place_of which, std::string_view value) {
  const auto at = static_cast<std::size_t>(which);
  pace.mailboxes.resize(std::max(pace.mailboxes.size(), at + 1));
  pace.mailboxes[at].slow = 1;
  return set_from(pace.mailboxes[at].delay_max, value);
}

/// The name of an option, and its setter.
template <class Target> struct option_row {
  std::string_view name;
  wanted (*set)(Target&, std::string_view);
};

inline constexpr option_row<settings> rule_rows[]{
    {"max_voters", [](settings& s, std::string_view v) { return set_from(s.max_voters, v); }},
    {"min_voters", [](settings& s, std::string_view v) { return set_from(s.min_voters, v); }},
    {"evict_after",
     [](settings& s, std::string_view v) { return set_ms_from(s.evict_after_ms, v); }},
    {"session_expiry",
     [](settings& s, std::string_view v) { return set_ms_from(s.session_expiry_ms, v); }},
    {"lease", [](settings& s, std::string_view v) { return set_ms_from(s.lease_ms, v); }},
    {"keep_seats", [](settings& s, std::string_view v) { return set_from(s.keep_seats, v); }},
    {"sessions_max", [](settings& s, std::string_view v) { return set_from(s.sessions_max, v); }},
};

using core_row = option_row<core_options>;
inline constexpr core_row core_rows[]{
    {"append_entries_max",
     [](core_options& o, std::string_view v) { return set_from(o.append_entries_max, v); }},
    {"window_entries",
     [](core_options& o, std::string_view v) { return set_from(o.window_entries, v); }},
    {"catch_up_gap",
     [](core_options& o, std::string_view v) { return set_from(o.catch_up_gap, v); }},
    {"snapshot_after_bytes",
     [](core_options& o, std::string_view v) { return set_from(o.snapshot_after_bytes, v); }},
    {"snapshot_chunk_bytes",
     [](core_options& o, std::string_view v) { return set_from(o.snapshot_chunk_bytes, v); }},
    {"retain_entries",
     [](core_options& o, std::string_view v) { return set_from(o.retain_entries, v); }},
    {"retain_bytes_max",
     [](core_options& o, std::string_view v) { return set_from(o.retain_bytes_max, v); }},
    {"commit_delay",
     [](core_options& o, std::string_view v) { return set_from(o.commit_delay, v); }},
    {"transfer_limit",
     [](core_options& o, std::string_view v) { return set_from(o.transfer_limit, v); }},
};

using setup_row = option_row<script_setup>;
inline constexpr setup_row setup_rows[]{
    {"volatile_log",
     [](script_setup& s, std::string_view v) { return set_from(s.options.volatile_log, v); }},
    {"seed", [](script_setup& s, std::string_view v) { return set_from(s.seed, v); }},
    {"delay_min",
     [](script_setup& s, std::string_view v) { return set_from(s.options.links.delay_min, v); }},
    {"delay_max",
     [](script_setup& s, std::string_view v) { return set_from(s.options.links.delay_max, v); }},
    {"drop", [](script_setup& s, std::string_view v) { return set_from(s.options.links.drop, v); }},
    {"duplicate",
     [](script_setup& s, std::string_view v) { return set_from(s.options.links.duplicate, v); }},
    {"straggle",
     [](script_setup& s, std::string_view v) { return set_from(s.options.links.straggle, v); }},
    {"clock_drift_permille",
     [](script_setup& s, std::string_view v) {
       return set_from(s.options.clock_drift_permille, v);
     }},
    {"durable", [](script_setup& s, std::string_view v) { return set_from(s.options.durable, v); }},
    {"crash_noticed",
     [](script_setup& s, std::string_view v) { return set_from(s.options.crash_noticed, v); }},
    {"relays", // members probe the leader, and reach it through a voter if necessary
     [](script_setup& s, std::string_view v) {
       bool is_on = false;
       const auto wrong = set_from(is_on, v);
       s.options.election_timeout = is_on ? s.options.core.election_timeout_max : interval{0};
       return wrong;
     }},
    {"catch_up_limit",
     [](script_setup& s, std::string_view v) {
       return set_from(s.options.membership.catch_up_limit, v);
     }},
    {"deadline",
     [](script_setup& s, std::string_view v) {
       return set_from(s.options.forwarder.calls.deadline_default, v);
     }},
    {"slow_writer",
     [](script_setup& s, std::string_view v) {
       return slow_down(s.options.pace, place_of::writer, v);
     }},
    {"slow_replica",
     [](script_setup& s, std::string_view v) {
       return slow_down(s.options.pace, place_of::replica, v);
     }},
};

/// Sets the named option. Returns true if `rows` contains it.
template <class Target, std::size_t N>
bool set_by_name(Target& to, const option_row<Target> (&rows)[N], const std::string& name,
                 const std::string& value) {
  const auto* row = std::ranges::find(rows, name, &option_row<Target>::name);
  if (row == std::end(rows))
    return false;
  if (const auto wrong = row->set(to, value); !wrong.empty())
    throw bad_script{name + " must be " + std::string{wrong} + ", but is " + value};
  return true;
}

inline void refuse(const std::vector<std::string>& complaints) {
  if (!complaints.empty())
    throw bad_script{complaints.front()};
}

} // namespace detail

/// Sets one of the replicated settings.
inline void set_rule(settings& to, const std::string& name, const std::string& value) {
  if (!detail::set_by_name(to, detail::rule_rows, name, value))
    throw bad_script{"unknown setting " + name
                     + hint_at(name, detail::names_in(detail::rule_rows))};
}

/// Sets an option of the run.
inline void set_option(script_setup& to, const std::string& name, const std::string& value) {
  if (!detail::set_by_name(to.options.rules, detail::rule_rows, name, value)
      && !detail::set_by_name(to.options.core, detail::core_rows, name, value)
      && !detail::set_by_name(to, detail::setup_rows, name, value))
    throw bad_script{"unknown option " + name
                     + hint_at(name, detail::names_in(detail::rule_rows, detail::core_rows,
                                                      detail::setup_rows))};
}

/// Throws if the options are inconsistent.
inline void check_setup(const script_setup& s) {
  monitor_inputs membership{s.options.membership};
  membership.self = {.id = {1}, .name = "a", .address = "a", .start = 1};
  membership.found = true;
  membership.rules = s.options.rules;
  detail::refuse(complaints(s.options.rules));
  detail::refuse(complaints(membership));
  detail::refuse(complaints(s.options.core));
  detail::refuse(complaints(s.options.forwarder));
  if (s.options.links.delay_min > s.options.links.delay_max)
    throw bad_script{"delay_min must not exceed delay_max"};
}

} // namespace understudy::testing
