// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The members, voters and settings of a cluster, replicated as one entry.
///
/// The roster (all members in join order) and the voters travel together, so a node never sees only
/// one of them. This header has only the data. The rules are in `roster/`.

#include <understudy/core/ids.hpp>
#include <understudy/core/settings.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>
#include <understudy/detail/base/core/versions/recorded_layout.hpp>
#include <understudy/detail/base/core/versions/structure_numbers.hpp>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace understudy {

/// The mark of a member, if any. A marked member has no rank, but votes until a successor has its
/// seat. If it returns before that, the leader can remove the mark (roster/roster.hpp).
enum class standing : std::uint8_t {
  present = 0, ///< has a rank
  leaving = 1, ///< marked on its own request
  evicted = 2, ///< marked by the leader, which found it failed, or by an operator
};

[[nodiscard]] constexpr const char* enumerators(standing) {
  return "present leaving evicted";
}

/// One incarnation of a node, as recorded in the roster.
struct member {
  member_id id;
  std::string name = {};    ///< human-readable; stays when the node restarts under a new id
  std::string address = {}; ///< only the transport interprets it
  std::uint64_t start = 0;  ///< random per incarnation: tells a retry from a duplicate id (B7)
  log_index entered = {};   ///< the entry that admitted it; also the id of its own session
  standing status = standing::present;
  bool pinned = false;                              ///< kept as a listener, without a rank
  bool durable = false;                             ///< restarts under this id with its log
  std::uint32_t protocol_version = protocol_newest; ///< newest that its build supports
  std::uint32_t machine_version = 1; ///< newest that its build supports (core/machine_version.hpp)
  /// The members of one zone may fail together; empty: none is named. `serialize` omits the zone,
  /// because older releases lack it. A configuration or a message encodes it at its end.
  std::string zone = {};
  /// The pin belongs to a leave or to an operator's eviction. Needs `lasting_pins_since`.
  bool pin_is_temporary = false;
  /// The member has announced a stop, and has not returned. It has no rank, but keeps its place in
  /// the join order.
  bool stopping = false;

  friend bool operator==(const member&, const member&) = default;

  template <class Archive> void serialize(Archive& archive) {
    constexpr int stop_mark = 4; // shares the byte of the pin, whose values are 0 to 2
    auto flags = static_cast<std::uint8_t>((!pinned            ? 0
                                            : pin_is_temporary ? 2
                                                               : 1)
                                           + (stopping ? stop_mark : 0));
    archive(id, name, address, start, entered, status, flags, durable, protocol_version,
            machine_version);
    if constexpr (Archive::is_loading::value) {
      stopping = flags >= stop_mark;
      const int pin = flags - (stopping ? stop_mark : 0);
      if (pin > 2)
        throw std::range_error{"has an unknown kind of pin"};
      pinned = pin > 0;
      pin_is_temporary = pin == 2;
    }
  }
};

/// Returns an address without the node id at its end, or an empty text if it has no id. Nodes that
/// run at one location, one after the other, share this part.
[[nodiscard]] inline std::string_view location_in(std::string_view address) {
  const auto id = address.rfind('/');
  return id == address.npos ? std::string_view{} : address.substr(0, id);
}

/// A former member of the roster.
struct departure {
  member_id who = {};
  log_index at = {}; ///< the entry that removed it

  friend bool operator==(const departure&, const departure&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(who, at); }
};

/// The recent failures of a zone (roster/zone_failures.hpp).
struct zone_failure {
  std::string zone = {};
  std::uint32_t count = 0;
  log_time last = {};

  friend bool operator==(const zone_failure&, const zone_failure&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(zone, count, last); }
};

/// The content of a configuration entry. It takes effect as soon as it is in a node's log,
/// committed or not (thesis §4.1). Truncating the entry undoes it.
struct configuration {
  cluster_id cluster;
  settings rules = {};
  std::vector<member> members = {};     ///< the roster: join order, oldest first
  std::vector<member_id> voters = {};   ///< the raft group; while joint: the incoming half
  std::vector<member_id> outgoing = {}; ///< while joint: the outgoing half; else empty

  /// The latest departures, oldest first. They keep a delayed request to enter from reusing an id.
  std::vector<departure> departed = {};
  log_index forgotten = {}; ///< the newest departure that was dropped from `departed` for space

  /// The state machine version whose commands may be used. Every member in line supports it. It is
  /// at least 1 and never decreases.
  std::uint32_t machine_version = 1;

  /// The protocol version whose entries and snapshots may be used (versions/protocol_version.hpp).
  /// Every member supports it, and it never decreases.
  std::uint32_t protocol_version = protocol_newest;

  std::string leader_zone = {};                 ///< the leader should be in it; empty: in any
  std::vector<zone_failure> zone_failures = {}; ///< the zone that failed last is at the end

  /// The types of the state machine, once all members have agreed on them. Needs `layouts_since`.
  detail::recorded_layout layout = {};
  std::vector<detail::layout_vote> layout_votes = {}; ///< for the next layout

  detail::structure_numbers numbers = {}; ///< needs `structures_follow_since`

  [[nodiscard]] bool joint() const { return !outgoing.empty(); }

  /// Returns true if the cluster has the data of an earlier release, and cannot serve before its
  /// leader has raised the protocol version.
  [[nodiscard]] bool awaits_raise() const { return protocol_version < protocol_oldest; }

  /// Returns true if any field names a zone. That needs protocol version `zones_since`.
  [[nodiscard]] bool mentions_zones() const {
    return !leader_zone.empty() || !zone_failures.empty()
           || std::ranges::any_of(members, [](const member& m) { return !m.zone.empty(); });
  }

  friend bool operator==(const configuration&, const configuration&) = default;

  template <class Archive> void save(Archive& archive) const {
    archive(cluster);
    const versions_in_use versions{machine_version, protocol_version, mentions_zones()};
    rules.write(archive, versions);
    archive(members, voters, outgoing, departed, forgotten);
    if (versions.has_zones)
      serialize_zones(archive, *this);
    if (protocol_version >= layouts_since)
      archive(layout, layout_votes);
    if (protocol_version >= detail::command_counts_since)
      for (auto& one : layout_votes)
        archive(one.commands);
    if (protocol_version >= detail::structures_follow_since)
      archive(numbers);
  }
  template <class Archive> void load(Archive& archive) {
    archive(cluster);
    const auto versions = rules.read(archive);
    machine_version = versions.machine;
    protocol_version = versions.protocol;
    archive(members, voters, outgoing, departed, forgotten);
    drop_zones();
    if (versions.has_zones)
      serialize_zones(archive, *this);
    if (versions.has_zones != mentions_zones())
      throw std::range_error{"announces zones, but names none"};
    if (protocol_version >= layouts_since)
      archive(layout, layout_votes);
    if (protocol_version >= detail::command_counts_since)
      for (auto& one : layout_votes)
        archive(one.commands);
    if (protocol_version >= detail::structures_follow_since)
      archive(numbers);
  }

  /// Clears all fields that name a zone.
  void drop_zones() {
    for (auto& m : members)
      m.zone.clear();
    leader_zone.clear();
    zone_failures.clear();
  }

private:
  static void serialize_zones(auto& archive, auto& self) {
    for (auto& m : self.members)
      archive(m.zone);
    archive(self.leader_zone, self.zone_failures);
  }
};

/// Configurations are immutable, so any holder may keep the pointer.
using configuration_ptr = std::shared_ptr<const configuration>;

/// A configuration and the index of its entry. Index 0 means that there is none yet.
struct placed_configuration {
  log_index index = {};
  configuration_ptr content = nullptr;
};

} // namespace understudy
