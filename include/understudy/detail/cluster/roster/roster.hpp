// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Changes configurations with pure functions, which return a new configuration or an error.
///
/// A change of the roster keeps the voters. A change of the voters keeps the roster, except for the
/// pins of `pin_in_memory`. The raft core decides when a change may start (M1). These functions
/// decide on the result.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/roster/layout_votes.hpp>
#include <understudy/detail/cluster/roster/zone_failures.hpp>
#include <understudy/roster/settings.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <format>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// Maximum number of members in a roster, listeners included.
inline constexpr std::size_t members_limit = 1'024;
/// Number of departed members that a configuration names. An id is used once, so a member that has
/// left needs a new id to enter again.
inline constexpr std::size_t departed_limit = 64;
/// Maximum length of a member's name or address in bytes.
inline constexpr std::size_t member_text_limit = 255;
/// Maximum length of the name of a zone in bytes.
inline constexpr std::size_t zone_name_limit = 63;

/// Returns the member with this id, or null.
[[nodiscard]] inline const member* find(const configuration& in, member_id id) {
  const auto found = std::ranges::find(in.members, id, &member::id);
  return found == in.members.end() ? nullptr : &*found;
}

/// Returns the zone of a member; empty if it has none, or is not in the roster.
[[nodiscard]] inline std::string_view zone_of(const configuration& in, member_id id) {
  const auto* who = find(in, id);
  return who ? std::string_view{who->zone} : std::string_view{};
}

/// Returns a text such as `zone east`, for use in a sentence.
[[nodiscard]] inline std::string zone_label(std::string_view zone) {
  return zone.empty() ? "the unnamed zone" : "zone " + std::string{zone};
}

/// Fails with `invalid_option` unless `zone` is a valid name of a zone, or empty.
[[nodiscard]] inline expected<void> validate_zone(std::string_view zone) {
  if (zone.size() > zone_name_limit)
    return fail(errc::invalid_option, formatted("zone must have at most {} bytes, and has {}",
                                                zone_name_limit, zone.size()));
  if (const auto wrong = std::ranges::find_if(zone, [](char c) { return c <= ' ' || c > '~'; });
      wrong != zone.end())
    return fail(errc::invalid_option,
                formatted("zone must consist of visible ASCII characters, but byte {} is {}",
                          wrong - zone.begin() + 1, static_cast<unsigned char>(*wrong)));
  return {};
}

/// Returns the error for a request that has to wait until `in.awaits_raise()` is false.
[[nodiscard]] inline failure awaited_raise(const configuration& in) {
  return {errc::busy,
          std::format("the cluster uses protocol version {0}, but this release serves from version "
                      "{1} on. The leader raises it after its replay, unless it reports a changed "
                      "rule. To raise it anyway, run nodectl use-protocol {1}",
                      in.protocol_version, protocol_oldest)};
}

/// Returns true if `in` records that `id` has left the roster.
[[nodiscard]] inline bool has_departed(const configuration& in, member_id id) {
  return std::ranges::contains(in.departed, id, &departure::who);
}

/// Returns true if `id`, which asks to enter, may have left the roster before. `since` is the index
/// of a configuration from before its first request. If `in` has forgotten a later departure, the
/// request may be a late duplicate from a departed member, which must not bring it back.
[[nodiscard]] inline bool may_have_departed(const configuration& in, member_id id,
                                            log_index since) {
  return has_departed(in, id) || since < in.forgotten;
}

/// Returns the first member that lacks `version` of the state machine, or null. Ignores evicted
/// members.
[[nodiscard]] inline const member* first_without(const configuration& in, std::uint32_t version) {
  const auto found = std::ranges::find_if(in.members, [&](const member& m) {
    return m.status != standing::evicted && m.machine_version < version;
  });
  return found == in.members.end() ? nullptr : &*found;
}

/// Returns true if the next incarnation of `who` must be pinned too. In older protocol versions any
/// pin may be temporary.
[[nodiscard]] inline bool has_lasting_pin(const configuration& in, const member& who) {
  return who.pinned && !who.pin_is_temporary && in.protocol_version >= lasting_pins_since;
}

/// Returns true if `id` votes in either half.
[[nodiscard]] inline bool has_vote(const configuration& in, member_id id) {
  return std::ranges::contains(in.voters, id) || std::ranges::contains(in.outgoing, id);
}

/// Returns true if `id` is a member whose build knows the protocol `version`.
[[nodiscard]] inline bool knows_protocol(const configuration& in, member_id id,
                                         std::uint32_t version) {
  const auto* who = find(in, id);
  return who && who->protocol_version >= version;
}

namespace detail {

/// Returns true if only members with a directory may get a seat, because all voters have one.
[[nodiscard]] inline bool seats_need_directories(const configuration& in) {
  return in.protocol_version >= durable_seats_since && !in.voters.empty()
         && std::ranges::none_of(in.members,
                                 [&](const member& m) { return !m.durable && has_vote(in, m.id); });
}

/// Pins the members without a directory if the seats need one. With seats, such members could form
/// a majority, and acknowledge a write that is on no disk.
[[nodiscard]] inline configuration pin_in_memory(configuration next) {
  if (seats_need_directories(next))
    for (auto& m : next.members)
      m.pinned = m.pinned || (!m.durable && m.status == standing::present);
  return next;
}

/// Returns how often `half` contains `id`.
[[nodiscard]] inline auto times_in(const std::vector<member_id>& half, member_id id) {
  return std::ranges::count(half, id);
}

[[nodiscard]] inline expected<void> acceptable_member(const member& m) {
  if (!m.id)
    return fail(errc::invalid_option, "id must not be 0");
  if (m.name.size() > member_text_limit)
    return fail(errc::invalid_option,
                formatted("name must have at most 255 bytes, and has {}", m.name.size()));
  if (m.address.size() > member_text_limit)
    return fail(errc::invalid_option,
                formatted("address must have at most 255 bytes, and has {}", m.address.size()));
  if (m.protocol_version == 0 || m.machine_version == 0)
    return fail(errc::invalid_option, "protocol_version and machine_version must not be 0");
  return validate_zone(m.zone);
}

/// Returns an error if a build that knows `version` is too old for the state machine in use.
/// `name` is needed for a node that is not in the roster.
[[nodiscard]] inline expected<void> knows_enough(const configuration& in, member_id who,
                                                 std::uint32_t version,
                                                 const std::string& name = {}) {
  if (version >= in.machine_version)
    return {};
  return fail(errc::version_unsupported,
              formatted("the cluster uses version {} of the state machine, but {} knows it only up "
                        "to version {}: update the node",
                        in.machine_version, label_of(in, who, name), version));
}

/// Returns an error if the release of `who` cannot read the entries that the cluster uses.
[[nodiscard]] inline expected<void> knows_protocol(const configuration& in, const member& who) {
  if (who.protocol_version >= in.protocol_version)
    return {};
  return fail(errc::version_unsupported,
              formatted("the cluster uses version {} of the protocol, but {} knows it only up to "
                        "version {}: update the node",
                        in.protocol_version, label_of(in, who.id, who.name), who.protocol_version));
}

[[nodiscard]] inline expected<configuration> changed(configuration next, const enter_member& what,
                                                     log_index at) {
  const auto& newcomer = what.newcomer;
  if (const auto* present = find(next, newcomer.id)) {
    if (present->start != newcomer.start)
      return fail(errc::duplicate_id,
                  "another incarnation of " + label_of(next, newcomer.id) + " is in the roster");
    return next; // a retry (B12)
  }
  if (auto good = acceptable_member(newcomer); !good)
    return std::unexpected{good.error()};
  if (may_have_departed(next, newcomer.id, what.since))
    return fail(errc::removed, label_of(next, newcomer.id, newcomer.name)
                                   + " may have left before: restart it to rejoin (M12)");
  if (auto good = knows_enough(next, newcomer.id, newcomer.machine_version, newcomer.name); !good)
    return std::unexpected{good.error()};
  if (auto good = knows_protocol(next, newcomer); !good)
    return std::unexpected{good.error()};
  if (next.members.size() >= members_limit)
    return fail(errc::overloaded,
                formatted("the roster is full with {} members", next.members.size()));
  next.members.push_back(newcomer);
  auto& entered = next.members.back();
  entered.status = standing::present;
  entered.pin_is_temporary = entered.stopping = false;
  if (entered.entered == log_index{})
    entered.entered = at;
  return next;
}

inline void set_pin(member& who, bool pinned, bool is_temporary) {
  who.pinned = pinned;
  who.pin_is_temporary = pinned && is_temporary;
}

/// Returns the member of `next` that a change applies to.
[[nodiscard]] inline expected<member*> subject(configuration& next, member_id id) {
  const auto found = std::ranges::find(next.members, id, &member::id);
  if (found == next.members.end())
    return fail(errc::removed, label_of(next, id) + " is not in the roster");
  return &*found;
}

[[nodiscard]] inline expected<configuration> changed(configuration next, const mark_member& what,
                                                     log_index) {
  auto who = subject(next, what.who);
  if (!who)
    return std::unexpected{who.error()};
  if (what.stopping) {
    (*who)->stopping = *what.stopping;
    return next;
  }
  if (what.status < (*who)->status)
    return fail(errc::invalid_option,
                "the mark of " + label_of(next, what.who) + " cannot be removed");
  if (what.failed_at)
    count_zone_failure(next, **who, *what.failed_at);
  (*who)->status = what.status;
  if (what.by_operator)
    set_pin(**who, true, true);
  return next;
}

[[nodiscard]] inline expected<configuration> changed(configuration next,
                                                     const reinstate_member& what, log_index) {
  if (auto who = subject(next, what.who); !who)
    return std::unexpected{who.error()};
  const auto found = std::ranges::find(next.members, what.who, &member::id);
  if (found->status == standing::present)
    return next;
  if (next.joint())
    return fail(errc::busy, "a change of the voters is in progress");
  // Other members may already have reported to it that its place is gone, and that must stay true.
  if (!has_vote(next, what.who))
    return fail(errc::removed, label_of(next, what.who)
                                   + " is marked and has lost its vote: restart it to rejoin");
  if (auto good = knows_enough(next, what.who, found->machine_version); !good)
    return std::unexpected{good.error()};
  found->status = standing::present;
  set_pin(*found, false, false);
  std::rotate(found, found + 1, next.members.end());
  return next;
}

[[nodiscard]] inline expected<configuration> changed(configuration next, const pin_member& what,
                                                     log_index) {
  auto who = subject(next, what.who);
  if (!who)
    return std::unexpected{who.error()};
  if (!what.pinned && !what.is_temporary && !(*who)->durable && seats_need_directories(next))
    return fail(errc::invalid_option,
                label_of(next, what.who)
                    + " has no directory, but all voters have one: restart it with a directory");
  if (!what.is_temporary || !has_lasting_pin(next, **who)) // an operator's pin outlasts a leave
    set_pin(**who, what.pinned, what.is_temporary);
  return next;
}

/// Records that `id` has left. Beyond `departed_limit`, forgets the oldest departure and keeps only
/// its index.
inline void remember_departure(configuration& next, member_id id, log_index at) {
  auto& departed = next.departed;
  departed.push_back({id, at});
  if (departed.size() <= departed_limit)
    return;
  next.forgotten = departed.front().at;
  departed.erase(departed.begin());
}

[[nodiscard]] inline expected<configuration> changed(configuration next, const drop_member& what,
                                                     log_index at) {
  if (auto who = subject(next, what.who); !who)
    return std::unexpected{who.error()};
  if (has_vote(next, what.who))
    return fail(errc::invalid_option,
                label_of(next, what.who) + " still votes and cannot be dropped");
  std::erase_if(next.members, [&](const member& m) { return m.id == what.who; });
  remember_departure(next, what.who, at);
  return next;
}

[[nodiscard]] inline expected<configuration> changed(configuration next, const move_member& what,
                                                     log_index) {
  auto who = subject(next, what.who);
  if (!who)
    return std::unexpected{who.error()};
  (*who)->address = what.address;
  if (auto good = acceptable_member(**who); !good)
    return std::unexpected{good.error()};
  return next;
}

[[nodiscard]] inline expected<configuration> changed(configuration next, const set_rules& what,
                                                     log_index) {
  if (auto good = validate(what.rules); !good)
    return std::unexpected{good.error()};
  next.rules = what.rules;
  return next;
}

[[nodiscard]] inline expected<configuration> changed(configuration next, const amend_rules& what,
                                                     log_index at) {
  const auto rules = amended(next.rules, what.values);
  if (!rules)
    return std::unexpected{rules.error()};
  return changed(std::move(next), set_rules{*rules}, at);
}

[[nodiscard]] inline expected<configuration> changed(configuration next,
                                                     const declare_versions& what, log_index) {
  auto who = subject(next, what.who);
  if (!who)
    return std::unexpected{who.error()};
  if (what.protocol_version == declare_versions::of_layout)
    return layout_draft::is_one(what.layout.digest)
               ? with_drafts(next, **who, what.layout)
               : with_layout_vote(std::move(next), what.who, what.layout);
  if (auto good = knows_enough(next, what.who, what.machine_version); !good)
    return std::unexpected{good.error()};
  (*who)->protocol_version = what.protocol_version;
  if (std::exchange((*who)->machine_version, what.machine_version) != what.machine_version)
    std::erase_if(next.layout_votes, [&](const layout_vote& one) { // they are of the other version
      return one.who == what.who && one.is_draft();
    });
  if (auto good = acceptable_member(**who); !good)
    return std::unexpected{good.error()};
  if (auto good = knows_protocol(next, **who); !good)
    return std::unexpected{good.error()};
  return next;
}

[[nodiscard]] inline expected<configuration> changed(configuration next,
                                                     const use_machine_version& what, log_index) {
  if (what.version < next.machine_version)
    return fail(
        errc::invalid_option,
        formatted(
            "the cluster uses version {} of the state machine and cannot return to version {}",
            next.machine_version, what.version));
  if (const auto* who = first_without(next, what.version))
    return fail(
        errc::version_unsupported,
        formatted("{} knows the state machine only up to version {}, not {}: update the node first",
                  label_of(next, who->id), who->machine_version, what.version));
  if (what.version == next.machine_version)
    return next;
  if (auto good = check_drafts(next, what.version); !good)
    return std::unexpected{std::move(good.error())};
  next.layout_votes.clear(); // they lack the commands of the new version
  next.machine_version = what.version;
  return next;
}

/// Evicted members count too. Their votes may still be needed, and they could store no more
/// entries. Each member counts as knowing `protocol_oldest`, because an absent member can return
/// only with a build that does.
[[nodiscard]] inline expected<configuration> changed(configuration next,
                                                     const use_protocol_version& what, log_index) {
  if (what.version < next.protocol_version)
    return fail(
        errc::invalid_option,
        formatted("the cluster uses version {} of the protocol and cannot return to version {}",
                  next.protocol_version, what.version));
  for (auto& m : next.members) {
    m.protocol_version = std::max(m.protocol_version, protocol_oldest);
    if (m.protocol_version < what.version)
      return fail(
          errc::version_unsupported,
          formatted("{} knows the protocol only up to version {}, not {}: update the node first",
                    label_of(next, m.id), m.protocol_version, what.version));
  }
  if (what.version > protocol_newest) // the roster may still show the leader's previous release
    return fail(errc::version_unsupported,
                formatted("the leader knows the protocol only up to version {}", protocol_newest));
  if (next.protocol_version < structures_follow_since && what.version >= structures_follow_since) {
    next.numbers = {next.machine_version, what.numbers};
    std::erase_if(next.numbers.rows,
                  [&](const auto& row) { return row.cluster > next.machine_version; });
  }
  next.protocol_version = what.version;
  return next;
}

[[nodiscard]] inline expected<configuration> changed(configuration next, const declare_zone& what,
                                                     log_index) {
  auto who = subject(next, what.who);
  if (!who)
    return std::unexpected{who.error()};
  if (auto good = validate_zone(what.zone); !good)
    return std::unexpected{good.error()};
  (*who)->zone = what.zone;
  return next;
}

/// The zone needs no member, because it may be away.
[[nodiscard]] inline expected<configuration> changed(configuration next,
                                                     const prefer_leader_zone& what, log_index) {
  if (auto good = validate_zone(what.zone); !good)
    return std::unexpected{good.error()};
  next.leader_zone = what.zone;
  return next;
}

/// Returns true if `what` is the raise, which must precede all other changes of old data.
[[nodiscard]] inline bool is_raise(const roster_change& what) {
  const auto* use = std::get_if<use_protocol_version>(&what);
  return use != nullptr && use->version >= protocol_oldest;
}

} // namespace detail

/// Returns `base` with the change `what`, appended at index `at`.
///
/// A repeated change returns `base` itself, so a retry is safe. Examples are the same incarnation
/// entering again, or a mark or pin set twice. Errors:
///
/// - `duplicate_id`: another incarnation with this id is in the roster.
/// - `removed`: the member is not in the roster, or has left it.
/// - `overloaded`: the roster is full.
/// - `version_unsupported`: the member's build is too old.
/// - `busy`: `base` awaits its raise.
/// - `invalid_option`: the change would remove a mark or drop a voter, the settings are invalid, or
///   a version is older than the one in use.
[[nodiscard]] inline expected<configuration> apply(const configuration& base,
                                                   const roster_change& what, log_index at) {
  if (base.awaits_raise() && !detail::is_raise(what))
    return std::unexpected{awaited_raise(base)};
  return std::visit([&](const auto& one) { return detail::changed(base, one, at); }, what)
      .transform(detail::pin_in_memory);
}

/// Returns `base` with a joint change to new voters (§6): J(old, new). A quorum is then a majority
/// of both halves.
///
/// The new half is always in join order, so the same voters always give the same value.
[[nodiscard]] inline expected<configuration> begin_joint(const configuration& base,
                                                         const std::vector<member_id>& voters) {
  if (base.joint())
    return fail(errc::busy, "a change of the voters is already in progress");
  if (voters.empty())
    return fail(errc::invalid_option, "a cluster needs at least one voter (M8)");
  if (voters.size() > voters_limit)
    return fail(errc::invalid_option,
                formatted("a cluster has at most {} voters, but {} were given", voters_limit,
                          voters.size()));
  auto next = base;
  next.outgoing = std::move(next.voters);
  next.voters.clear();
  for (const auto& m : base.members)
    if (detail::times_in(voters, m.id) > 0)
      next.voters.push_back(m.id);
  if (next.voters.size() == voters.size())
    return next;
  for (auto id : voters) {
    if (!find(base, id))
      return fail(errc::invalid_option, label_of(base, id) + " is not in the roster");
    if (detail::times_in(voters, id) > 1)
      return fail(errc::invalid_option, label_of(base, id) + " is named twice");
  }
  UNDERSTUDY_ASSERT(false, "each voter is in the roster and named once");
  return next;
}

/// Completes a joint change: only the new half remains.
[[nodiscard]] inline configuration finish_joint(configuration base) {
  UNDERSTUDY_ASSERT(base.joint(), "only a joint configuration can be finished");
  base.outgoing.clear();
  return detail::pin_in_memory(std::move(base));
}

/// Rolls back a joint change: only the old half remains.
[[nodiscard]] inline configuration go_back(configuration base) {
  UNDERSTUDY_ASSERT(base.joint(), "only a joint configuration can be rolled back");
  base.voters = std::move(base.outgoing);
  base.outgoing.clear();
  return detail::pin_in_memory(std::move(base));
}

/// Returns the errors in a configuration that no log may ever contain (I6); empty if it is valid.
///
/// A configuration may have more voters than `max_voters`, because the limit was just lowered.
[[nodiscard]] inline std::vector<std::string> complaints(const configuration& in) {
  auto found = complaints(in.rules);
  if (!in.cluster)
    found.push_back("the cluster has no id");
  for (const auto& m : in.members) {
    if (!m.id)
      found.push_back("a member has no id");
    if (auto good = detail::knows_protocol(in, m); !good)
      found.push_back(std::move(good.error().detail));
    if (std::ranges::count(in.members, m.id, &member::id) > 1)
      found.push_back(label_of(in, m.id) + " is in the roster twice");
  }
  for (const auto& gone : in.departed)
    if (find(in, gone.who))
      found.push_back(label_of(in, gone.who)
                      + " is in the roster, but is also recorded as departed");
  if (in.departed.size() > departed_limit)
    found.push_back(formatted("more than {} departures are recorded", departed_limit));
  if (in.members.size() > members_limit)
    found.push_back(formatted("the roster has more than {} members", members_limit));
  if (const auto* who = first_without(in, in.machine_version))
    found.push_back(formatted("{} does not know version {} of the state machine, which is in use",
                              label_of(in, who->id), in.machine_version));
  if (in.machine_version == 0)
    found.push_back("machine_version must not be 0");
  if (in.voters.empty())
    found.push_back("the configuration has no voters");
  for (const auto* half : {&in.voters, &in.outgoing}) {
    if (half->size() > voters_limit)
      found.push_back(formatted("more than {} members vote", voters_limit));
    for (auto id : *half) {
      if (!find(in, id))
        found.push_back(formatted("voter {} is not in the roster", id.value));
      if (detail::times_in(*half, id) > 1)
        found.push_back("voter " + name_among(in.members, id) + " is named twice");
    }
  }
  return found;
}

} // namespace understudy
