// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the outside view of a node on which the invariants are checked.
///
/// The view is rebuilt after every event, so it borrows all data from the node.

#include <understudy/core/configuration.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/ballot.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/engine/raft_core/progress.hpp>
#include <understudy/options/core_options.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::testing {

/// A type-erased view of a node's log.
class log_view {
public:
  log_view() = default;

  /// Wraps any type with `base()`, `last()` and `at(index)`, such as `raft_log`.
  template <class Log>
  explicit log_view(const Log& log)
      : base_{log.base()}, last_{log.last()}, log_{&log},
        at_{[](const void* l, log_index i) { return &static_cast<const Log*>(l)->at(i); }} {}

  /// Returns the position before the first entry.
  [[nodiscard]] log_position base() const { return base_; }
  [[nodiscard]] log_position last() const { return last_; }

  /// Returns the entry at `i`, which must be after the base and at most the last index.
  [[nodiscard]] const entry& at(log_index i) const { return *at_(log_, i); }

private:
  log_position base_;
  log_position last_;
  const void* log_ = nullptr;
  const entry* (*at_)(const void*, log_index) = nullptr;
};

/// A configuration that is in force on a node.
struct seen_configuration {
  log_index index = {};
  const configuration* content = nullptr;

  friend bool operator==(const seen_configuration&, const seen_configuration&) = default;
};

/// The state that a node's store reports as stored.
struct stored_state {
  ballot vote = {};
  log_position last = {};

  friend bool operator==(const stored_state&, const stored_state&) = default;
};

/// The current and maximum size of a growing structure in a node.
struct holding {
  std::string_view what = {};
  std::size_t now = 0;
  std::size_t most = 0;
};

/// One node at one moment.
struct observation {
  member_id id = {};
  std::string_view name = {};
  ballot vote = {};
  log_view log = {};
  log_index in_files = {}; ///< the first entry before the log's base that a file has; 0: none
  log_index durable = {};  ///< the last index that the node reports as stored
  log_index commit = {};
  log_index handed = {};             ///< handed to the replica
  log_index applied = {};            ///< applied by the replica
  std::uint32_t machine_version = 1; ///< the newest version that its build supports
  bool leads = false;
  bool campaigning = false;
  bool leased = false;           ///< the node holds a valid read lease
  std::uint64_t lease_reads = 0; ///< number of reads under a lease
  seen_configuration newest = {};
  seen_configuration committed = {};
  std::optional<stored_state> stored = {};          ///< none: the node has no store
  confirmed_state confirmed = {};                   ///< the state that peers may rely on
  std::optional<std::uint64_t> applied_digest = {}; ///< of the state at `applied`
  const snapshot* image = nullptr;                  ///< the newest snapshot of its state
  const progress_list* peers = nullptr;             ///< a leader's record of its peers
  const core_options* limits = nullptr;             ///< null: limits are not checked
  std::array<holding, 4> holdings = {};
};

namespace detail {

/// Returns the names of `ids`, separated by commas.
template <class Naming>
[[nodiscard]] std::string names_of(const std::vector<member_id>& ids, const Naming& name) {
  std::string text;
  for (const auto id : ids)
    text += (text.empty() ? "" : ",") + name(id);
  return text;
}

inline void pad(std::string& text, std::size_t width) {
  if (text.size() < width)
    text.append(width - text.size(), ' ');
}

} // namespace detail

/// Returns a table row for one node. The columns are role glyph, name, term, log, commit index,
/// applied index and newest configuration. The log shows base and last index, and a star if it is
/// all durable. The configuration shows the voters, the incoming voters after `>` if it is joint,
/// and the other members after `+`.
///
/// Glyphs: `/` leader, `?` candidate, `\` voter, `|` listener or joining, `x` crashed, `z` paused.
template <class Naming>
[[nodiscard]] std::string status_line(const observation& o, char glyph, const Naming& name) {
  std::string text{glyph};
  text += " " + std::string{o.name};
  detail::pad(text, 9);
  text += formatted("t{}", o.vote.term.value);
  detail::pad(text, 15);
  text += formatted("{}..{}{}", o.log.base().index.value, o.log.last().index.value,
                    o.durable == o.log.last().index ? "*" : "");
  detail::pad(text, 28);
  text += formatted("c{}", o.commit.value);
  detail::pad(text, 35);
  text += formatted("a{}", o.applied.value);
  detail::pad(text, 42);
  if (!o.newest.content)
    return text + "-";
  const auto& in = *o.newest.content;
  text += formatted("@{} ", o.newest.index.value);
  if (in.joint())
    text += detail::names_of(in.outgoing, name) + ">";
  text += detail::names_of(in.voters, name);
  std::vector<member_id> others;
  for (const auto& m : in.members) {
    const auto listed
        = [&](const std::vector<member_id>& half) { return std::ranges::contains(half, m.id); };
    if (!listed(in.voters) && !listed(in.outgoing))
      others.push_back(m.id);
  }
  return others.empty() ? text : text + " +" + detail::names_of(others, name);
}

/// Returns the glyph of a running node.
[[nodiscard]] inline char glyph_of(const observation& o) {
  if (o.leads)
    return '/';
  if (o.campaigning)
    return '?';
  if (!o.newest.content)
    return '|';
  const auto& in = *o.newest.content;
  const auto votes
      = [&](const std::vector<member_id>& half) { return std::ranges::contains(half, o.id); };
  return votes(in.voters) || votes(in.outgoing) ? '\\' : '|';
}

} // namespace understudy::testing
