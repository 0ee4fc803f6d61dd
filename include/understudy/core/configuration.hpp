// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The members, voters and settings of a cluster, replicated as one entry.
///
/// The roster (all members in join order) and the voters travel together, so a node never sees only
/// one of them. This header has only the data. The rules are in `roster/`.
///
/// Ids such as B7: tests/scenarios/README.md.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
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

/// One incarnation of a node, as recorded in the roster.
struct member {
  member_id id;
  std::string name = {};    ///< human-readable; stays when the node restarts under a new id
  std::string address = {}; ///< only the transport interprets it
  std::uint64_t start = 0;  ///< random per incarnation: tells a retry from a duplicate id (B7)
  log_index entered = {};   ///< the entry that admitted it; also the id of its own session
  standing status = standing::present;
  bool pinned = false;                ///< kept as a listener, without a rank
  bool durable = false;               ///< restarts under this id with its log
  std::uint32_t protocol_version = 1; ///< newest that its build supports
  std::uint32_t machine_version = 1;  ///< newest that its build supports (core/machine_version.hpp)

  friend bool operator==(const member&, const member&) = default;

  template <class Archive> void serialize(Archive& archive) {
    archive(id, name, address, start, entered, status, pinned, durable, protocol_version,
            machine_version);
  }
};

/// Returns an address without the node id at its end, or an empty text if it has no id. Nodes that
/// run at one location, one after the other, share this part.
[[nodiscard]] inline std::string_view location_in(std::string_view address) {
  const auto id = address.rfind('/');
  return id == address.npos ? std::string_view{} : address.substr(0, id);
}

/// The settings that all nodes share. They are set at founding, and change only through the log.
/// Each field has a row in setting_table.hpp.
struct settings {
  std::uint32_t max_voters = 5; ///< T, the maximum number of voters; 1 to 63
  std::uint32_t min_voters = 3; ///< evictions do not take the group below this; 1 to max_voters
  std::int64_t evict_after_ms = 10'000;      ///< silence before a member counts as gone; > 0
  std::uint32_t sessions_max = 100'000;      ///< open sessions in the whole cluster; > 0
  std::int64_t session_expiry_ms = 600'000;  ///< idle log time after which a session ends; > 0
  std::uint32_t session_window = 1'024;      ///< unanswered requests a session may have; > 0
  std::uint32_t session_bytes_max = 1 << 20; ///< stored replies a session may hold; > 0
  std::uint32_t command_bytes_max = 1 << 20; ///< largest encoded command; > 0

  /// Time for which a leader serves reads without asking a quorum. It starts when the leader sent
  /// the last round that a quorum has echoed. 0 to 60,000, where 0 turns leases off. A lease above
  /// the longest election timeout has no benefit.
  ///
  /// With a lease, an election waits for an election timeout after the leader's last message, even
  /// if the connection broke. It also waits for twice the lease plus two heartbeats
  /// (raft/read_lease.hpp).
  std::uint32_t lease_ms = 0;

  [[nodiscard]] interval evict_after() const { return duration_of(evict_after_ms); }
  [[nodiscard]] interval session_expiry() const { return duration_of(session_expiry_ms); }

  friend bool operator==(const settings&, const settings&) = default;

  template <class Archive> void save(Archive& archive) const { write(archive, 1); }
  template <class Archive> void load(Archive& archive) {
    if (read(archive) != 1)
      throw std::range_error{"contains a version of the state machine, which is not a setting"};
  }

private:
  friend struct configuration;

  /// Limits a duration to about thirty years, so that sums of times cannot overflow.
  static interval duration_of(std::int64_t ms) {
    return std::chrono::milliseconds{std::clamp<std::int64_t>(ms, 0, 1'000'000'000'000)};
  }

  /// Fields that follow the settings of the first release.
  enum class rest : std::uint8_t {
    nothing = 0,
    a_switch = 1, ///< only old releases write it; without effect
    lease = 2,
    lease_and_version = 3,
  };

  /// Writes the settings and the version of the state machine. Without a lease and with version 1,
  /// the encoding is that of the first release. Otherwise releases without these fields cannot read
  /// it. That is intended, because such releases would not obey them.
  template <class Archive> void write(Archive& archive, std::uint32_t machine_version) const {
    const auto form = machine_version != 1 ? rest::lease_and_version
                      : lease_ms != 0      ? rest::lease
                                           : rest::nothing;
    archive(max_voters, min_voters, evict_after_ms, sessions_max, session_expiry_ms, session_window,
            session_bytes_max, command_bytes_max, form);
    if (form != rest::nothing)
      archive(lease_ms);
    if (form == rest::lease_and_version)
      archive(machine_version);
  }

  /// Reads the settings. Returns the version of the state machine.
  template <class Archive> std::uint32_t read(Archive& archive) {
    auto form = rest::nothing;
    archive(max_voters, min_voters, evict_after_ms, sessions_max, session_expiry_ms, session_window,
            session_bytes_max, command_bytes_max, form);
    std::uint32_t machine_version = 1;
    lease_ms = 0;
    if (form >= rest::lease)
      archive(lease_ms);
    if (form == rest::lease_and_version)
      archive(machine_version);
    if (form > rest::lease_and_version || (form == rest::lease && lease_ms == 0)
        || (form == rest::lease_and_version && machine_version < 2))
      throw std::range_error{"has an invalid encoding of the lease or the state machine version"};
    return machine_version;
  }
};

/// A former member of the roster.
struct departure {
  member_id who = {};
  log_index at = {}; ///< the entry that removed it

  friend bool operator==(const departure&, const departure&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(who, at); }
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

  [[nodiscard]] bool joint() const { return !outgoing.empty(); }

  friend bool operator==(const configuration&, const configuration&) = default;

  template <class Archive> void save(Archive& archive) const {
    archive(cluster);
    rules.write(archive, machine_version);
    archive(members, voters, outgoing, departed, forgotten);
  }
  template <class Archive> void load(Archive& archive) {
    archive(cluster);
    machine_version = rules.read(archive);
    archive(members, voters, outgoing, departed, forgotten);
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
