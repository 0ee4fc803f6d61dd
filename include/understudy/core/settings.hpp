// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The cluster's settings and their table.
///
/// A setting is a field and a row in this file. Its encoding follows from the row. Validation, the
/// admin API, nodectl and the page read the row through setting_table.hpp.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <string>

namespace understudy {

/// Maximum number of voters. Quorums are counted in one machine word.
inline constexpr std::uint32_t voters_limit = 63;

/// Maximum lease in milliseconds. A group that loses its leader has none for twice the lease.
inline constexpr std::uint32_t lease_ms_limit = 60'000;

/// A new value for the setting of that name.
struct setting_value {
  std::string name = {};
  std::int64_t value = 0;

  template <class Archive> void serialize(Archive& archive) { archive(name, value); }
};

/// The versions that a cluster uses. They are encoded with the settings, whose format keeps older
/// releases from reading on.
struct versions_in_use {
  std::uint32_t machine = 1;
  std::uint32_t protocol = 1;
  bool has_zones = false; ///< the configuration ends with its zones

  friend bool operator==(versions_in_use, versions_in_use) = default;
};

/// The settings that all nodes share. They are set at founding, and change only through the log.
struct settings {
  std::uint32_t max_voters = 5;              ///< T, the maximum number of voters
  std::uint32_t min_voters = 3;              ///< stops and evictions keep this many voters
  std::int64_t evict_after_ms = 10'000;      ///< silence before a member counts as gone
  std::uint32_t sessions_max = 100'000;      ///< open sessions in the whole cluster
  std::int64_t session_expiry_ms = 600'000;  ///< idle log time after which a session ends
  std::uint32_t session_window = 1'024;      ///< unanswered requests a session may have
  std::uint32_t session_bytes_max = 1 << 20; ///< stored replies a session may hold
  std::uint32_t command_bytes_max = 1 << 20; ///< largest encoded command

  /// Time for which a leader serves reads without asking a quorum. It starts when the leader sent
  /// the last round that a quorum has echoed. 0 turns leases off. A lease above the longest
  /// election timeout has no benefit.
  ///
  /// With a lease, an election waits for an election timeout after the leader's last message, even
  /// if the connection broke. It also waits for twice the lease plus two heartbeats
  /// (raft_core/read_lease.hpp).
  std::uint32_t lease_ms = 0;

  /// With 1, an absent voter keeps its seat for `evict_after_ms`. With 0, a listener takes the seat
  /// at once.
  std::uint32_t keep_seats = 0;

  /// The table of settings. Calls `row` for each field, in their order. A setting without a range
  /// must be positive.
  ///
  /// `format` is the first format of the encoding that has the setting. A new row takes a format
  /// above all other rows and above `zones_format`. Its default must keep the behavior of
  /// earlier releases, and never changes.
  static constexpr void for_each_row(auto row) {
    // format, name, field, help, minimum, maximum
    row(0, "max_voters", &settings::max_voters, "maximum number of voters", 1, voters_limit);
    row(0, "min_voters", &settings::min_voters,
        "stops and automatic evictions keep this many voters", 1, "max_voters");
    row(0, "evict_after_ms", &settings::evict_after_ms,
        "time after which a silent member is evicted");
    row(0, "sessions_max", &settings::sessions_max,
        "maximum number of open sessions in the cluster");
    row(0, "session_expiry_ms", &settings::session_expiry_ms,
        "time after which an idle session ends");
    row(0, "session_window", &settings::session_window,
        "maximum number of open commands in a session");
    row(0, "session_bytes_max", &settings::session_bytes_max,
        "maximum size of the stored replies of a session");
    row(0, "command_bytes_max", &settings::command_bytes_max, "maximum size of an encoded command");
    row(2, "lease_ms", &settings::lease_ms,
        "time for which the leader reads without a quorum; 0 is off", 0, lease_ms_limit);
    row(6, "keep_seats", &settings::keep_seats,
        "1 lets an absent voter keep its seat for evict_after_ms", 0, 1);
  }

  [[nodiscard]] interval evict_after() const { return duration_of(evict_after_ms); }
  [[nodiscard]] interval session_expiry() const { return duration_of(session_expiry_ms); }

  friend bool operator==(const settings&, const settings&) = default;

  template <class Archive> void save(Archive& archive) const { write(archive, {}); }
  template <class Archive> void load(Archive& archive) {
    if (read(archive) != versions_in_use{})
      throw std::range_error{"contains a version in use, which is not a setting"};
  }

  /// Writes the settings together with `versions`.
  template <class Archive> void write(Archive& archive, versions_in_use versions) const {
    auto format = oldest_format(versions);
    serialize_fields(archive, *this, format, versions);
  }

  /// Reads the settings, and returns the versions that were written with them.
  template <class Archive> versions_in_use read(Archive& archive) {
    *this = {};
    std::uint8_t format = 0;
    versions_in_use versions;
    serialize_fields(archive, *this, format, versions);
    if (versions.machine == 0 || versions.protocol > protocol_newest
        || versions.protocol != protocol_to_use(versions.protocol)
        || (versions.has_zones && versions.protocol < zones_since)
        || (format != unused_format && format != oldest_format(versions)))
      throw std::range_error{"has settings in an invalid format, or in that of a newer release"};
    return versions;
  }

private:
  /// Limits a duration to about thirty years, so that sums of times cannot overflow.
  static interval duration_of(std::int64_t ms) {
    return std::chrono::milliseconds{std::clamp<std::int64_t>(ms, 0, 1'000'000'000'000)};
  }

  static constexpr int unused_format = 1;   ///< adds no field; only old releases write it
  static constexpr int version_format = 3;  ///< adds the version of the state machine
  static constexpr int protocol_format = 4; ///< adds the version of the protocol
  static constexpr int zones_format = 5;    ///< adds `has_zones`

  /// Returns the oldest format that has every value which differs from its default. So only a
  /// release that supports these values can read them.
  [[nodiscard]] std::uint8_t oldest_format(versions_in_use versions) const {
    int oldest = versions.has_zones       ? zones_format
                 : versions.protocol != 1 ? protocol_format
                 : versions.machine != 1  ? version_format
                                          : 0;
    for_each_row([&](int format, auto, auto field, auto...) {
      if (this->*field != settings{}.*field)
        oldest = std::max(oldest, format);
    });
    return static_cast<std::uint8_t>(oldest);
  }

  /// Writes or reads the fields of format 0, then `format`, then the fields added up to `format`.
  static void serialize_fields(auto& archive, auto& self, std::uint8_t& format,
                               versions_in_use& versions) {
    for (int next = 0; next <= format; ++next) {
      for_each_row([&](int since, auto, auto field, auto...) {
        if (since == next)
          archive(self.*field);
      });
      if (next == 0)
        archive(format);
      if (next == version_format)
        archive(versions.machine);
      if (next == protocol_format)
        archive(versions.protocol);
      if (next == zones_format)
        archive(versions.has_zones);
    }
  }
};

} // namespace understudy
