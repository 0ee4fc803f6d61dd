// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Remembers the layout of each kind of named actors, once all hosts agree on it.
///
/// A message can be stored before any host of its kind has run. So its sender leaves a provisional
/// layout, which has only the messages. The hosts check it, and then replace it.

#include <understudy/core/machine_version.hpp>
#include <understudy/detail/base/core/versions/protocol_fields.hpp>
#include <understudy/detail/base/core/versions/recorded_layout.hpp>
#include <understudy/detail/named/mailboxes/kind_census.hpp>
#include <understudy/detail/named/mailboxes/old/replies.hpp>
#include <understudy/structures/lease.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace understudy::structures {

namespace mail {

using layouts_by_kind = std::map<std::string, understudy::detail::recorded_layout>;
/// Has the highest mark, `since` or `machine_version` of each kind itself.
using versions_by_kind = std::map<std::string, std::uint32_t>;

struct read_layouts {
  static constexpr structure_version since{4};
  struct reply {
    layouts_by_kind recorded = {};
    bool can_record = false; ///< version 4 is in use
    detail::kind_census census = {};
    versions_by_kind own_versions = {};
    versions_by_kind structs = {}; ///< the newest of each kind that has replaced another
    /// The numbers of stored states, by their kind and version.
    std::map<std::string, std::map<std::uint32_t, std::uint64_t>> states = {};

    friend bool operator==(const reply&, const reply&) = default;
    template <class Archive> void serialize(Archive& archive) {
      archive(recorded, can_record);
      understudy::detail::added_in_protocol<13>(archive, census, own_versions, structs, states);
      if constexpr (Archive::is_loading::value)
        detail::old_replies::take_census_row(*this);
    }
  };
  template <class Archive> void serialize(Archive&) {}
};

/// Declares the kinds of a host, for the version of the kinds that is in use.
struct declare_layouts {
  static constexpr structure_version since{4};
  using reply = bool;      ///< false: another host disagrees, or has not declared its kinds yet
  fencing_token host = {}; ///< none: a sender declares provisional layouts
  std::uint32_t version = 1;
  layouts_by_kind kinds = {};
  bool replaces = false; ///< the layouts extend the records, or an operator accepts them
  versions_by_kind own_versions = {}; ///< from version 7 on, and only up to `version`
  template <class Archive> void serialize(Archive& archive) {
    archive(host, version, kinds, replaces);
    understudy::detail::added_in_protocol<13>(archive, own_versions);
  }
};

} // namespace mail

namespace detail {

class layout_table {
public:
  static constexpr std::size_t kinds_max = 1'000; ///< further kinds are not recorded

  [[nodiscard]] const mail::layouts_by_kind& recorded() const { return recorded_; }
  [[nodiscard]] const mail::versions_by_kind& own_versions() const { return own_versions_; }

  [[nodiscard]] static bool is_provisional(const understudy::detail::recorded_layout& one) {
    return one.digest == 0;
  }

  /// Has no effect if the kind has a layout.
  void add_provisional(const std::string& kind, const understudy::detail::recorded_layout& one) {
    if (recorded_.size() < kinds_max)
      recorded_.insert({kind, {one.version, 0, one.types}});
  }

  /// `hosts` is the number of all hosts. Returns the reply to `what`.
  bool declare(holder_id host, const mail::declare_layouts& what, std::size_t hosts) {
    auto& own = votes_[host] = {what.version};
    for (const auto& [kind, layout] : what.kinds)
      own.digests[kind] = layout.digest;
    bool is_settled = true;
    for (const auto& [kind, layout] : what.kinds) {
      const auto old = recorded_.find(kind);
      const bool is_open = old == recorded_.end()
                               ? recorded_.size() < kinds_max
                               : is_provisional(old->second) || old->second.version < what.version
                                     || (what.replaces && old->second != layout);
      if (is_open && count_votes(kind, layout) == hosts)
        recorded_[kind] = layout;
      else if (is_open)
        is_settled = false;
    }
    return is_settled;
  }

  void raise_own_versions(const mail::versions_by_kind& declared) {
    for (const auto& [kind, version] : declared)
      if (recorded_.contains(kind))
        own_versions_[kind] = std::max(own_versions_[kind], version);
  }

  /// Calls `visit(kind, digest)` for the votes of `version`, and returns the number of their hosts.
  template <class Visit> std::size_t visit_votes(std::uint32_t version, Visit visit) const {
    std::size_t hosts = 0;
    for (const auto& [host, one] : votes_)
      if (one.version == version) {
        ++hosts;
        for (const auto& [kind, digest] : one.digests)
          visit(kind, digest);
      }
    return hosts;
  }

  void forget(holder_id host) { votes_.erase(host); }

  template <class Archive> void serialize(Archive& archive) {
    archive(recorded_, votes_);
    understudy::detail::added_in_protocol<13>(archive, own_versions_);
  }

private:
  struct vote {
    std::uint32_t version = 0;
    std::map<std::string, std::uint64_t> digests = {};
    template <class Archive> void serialize(Archive& archive) { archive(version, digests); }
  };

  /// A host without the kind agrees with any layout.
  [[nodiscard]] std::size_t count_votes(const std::string& kind,
                                        const understudy::detail::recorded_layout& layout) const {
    std::size_t count = 0;
    for (const auto& [host, one] : votes_)
      if (const auto found = one.digests.find(kind);
          one.version == layout.version
          && (found == one.digests.end() || found->second == layout.digest))
        ++count;
    return count;
  }

  mail::layouts_by_kind recorded_;
  std::map<holder_id, vote> votes_;
  mail::versions_by_kind own_versions_;
};

} // namespace detail

} // namespace understudy::structures
