// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records every entry that was ever in a log of a cluster, and which entries were committed.
///
/// An entry's chain is a hash of its content and the previous entry's chain. So one comparison
/// shows whether two logs agree up to an entry.

#include <understudy/core/configuration.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/entry_content.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Thrown when a node breaks a rule. `id` names a rule of docs/internals/simulator-rules.md, such
/// as I5.
class invariant_violated : public std::runtime_error {
public:
  invariant_violated(std::string id, member_id who, const std::string& seen)
      : std::runtime_error{id + ": " + seen}, id_{std::move(id)}, who_{who} {}

  [[nodiscard]] const std::string& id() const { return id_; }
  [[nodiscard]] member_id who() const { return who_; }

private:
  std::string id_;
  member_id who_;
};

namespace detail {

/// Computes a hash of a payload's content.
struct payload_digest {
  std::uint64_t operator()(const no_op&) const { return 1; }
  std::uint64_t operator()(const open_session&) const { return 2; }
  std::uint64_t operator()(const expire_sessions&) const { return 3; }
  std::uint64_t operator()(const close_session& p) const { return mixed(4, p.session.value); }
  std::uint64_t operator()(const settle& p) const {
    return mixed(mixed(5, p.session.value), p.number.value);
  }
  std::uint64_t operator()(const understudy::detail::upkeep auto& p) const {
    return (*this)(understudy::detail::as_settle(p));
  }
  std::uint64_t operator()(const resume_session& p) const {
    return mixed(mixed(8, p.session.value), p.successor.value);
  }
  std::uint64_t operator()(const keep_session& p) const {
    return mixed(mixed(9, p.session.value), static_cast<std::uint64_t>(p.expiry.count()));
  }
  std::uint64_t operator()(const command& p) const {
    const auto name = mixed(mixed(6, p.session.value), p.number.value);
    return mixed(mixed(name, p.answered_below.value), digest_of(p.body.view()));
  }
  std::uint64_t operator()(const configuration_ptr& p) const {
    return mixed(7, digest_of(wire::encode(*p).view()));
  }
};

} // namespace detail

/// An entry that was in some node's log.
struct written_entry {
  term_number term = {};
  std::uint64_t chain = 0;
  std::uint64_t before = 0; ///< the chain of the entry before it
  log_time stamp = {};
  std::shared_ptr<const payload> what = nullptr; ///< kept so that its address is not reused
};

/// A committed entry.
struct committed_entry {
  term_number term = {};
  std::uint64_t chain = 0;
  term_number by = {}; ///< the term of the first node on which it was seen committed
};

/// A committed configuration.
struct committed_configuration {
  log_index index = {};
  configuration_ptr content = nullptr;
  term_number by = {};
};

/// The checker's record of one cluster.
class history {
public:
  history() = default;

  /// Begins the record of a recovered cluster, whose log begins after `origin`.
  history(log_position origin, configuration_ptr first)
      : origin_{origin.index}, at_origin_{origin.term, 0, origin.term},
        configurations_{{origin.index, std::move(first), origin.term}} {}

  /// Records that `who` appended `e` after an entry with the chain `before`. Returns the chain of
  /// `e`. Two entries with the same index and term must be equal, as must all entries before them.
  std::uint64_t write(member_id who, const entry& e, std::uint64_t before) {
    auto& here = written_at(e.index);
    const auto known = std::ranges::find(here, e.term, &written_entry::term);
    if (known == here.end()) {
      here.push_back({e.term, chained(e, before), before, e.stamp, e.what});
      const auto* members = e.as<configuration_ptr>();
      voter_changes_ += members && (*members)->joint() ? 1 : 0;
      return here.back().chain;
    }
    // Entries are shared, so the same payload object after the same log needs no hashing.
    if (known->what == e.what && known->before == before && known->stamp == e.stamp)
      return known->chain;
    if (chained(e, before) != known->chain)
      throw invariant_violated{"I5", who,
                               "entry " + text(e.index, e.term)
                                   + ", or an earlier one, differs from that in another log"};
    return known->chain;
  }

  /// Returns the last committed index.
  [[nodiscard]] log_index committed_through() const { return origin_ + committed_.size(); }

  [[nodiscard]] const committed_entry& committed(log_index i) const {
    return i == origin_ ? at_origin_ : committed_.at(i - origin_ - 1);
  }

  /// Returns the committed entry at `i` as it was in the logs.
  [[nodiscard]] entry entry_at(log_index i) const {
    const auto& known = committed(i);
    const auto& all = written_.at(i - origin_);
    const auto found = std::ranges::find(all, known.chain, &written_entry::chain);
    return {i, known.term, found->stamp, found->what};
  }

  /// Returns the chain at `i`, which must be committed or 0.
  [[nodiscard]] std::uint64_t committed_chain(log_index i) const {
    return i.value == 0 ? 0 : committed(i).chain;
  }

  /// Returns the last index that was seen committed in a term before `term`.
  [[nodiscard]] log_index committed_before(term_number term) const {
    const auto end = std::ranges::partition_point(
        committed_, [&](const committed_entry& c) { return c.by < term; });
    return origin_ + static_cast<std::uint64_t>(end - committed_.begin());
  }

  void commit(committed_entry what) {
    if (!committed_.empty())
      what.by = std::max(what.by, committed_.back().by);
    committed_.push_back(what);
  }

  void commit(committed_configuration what) { configurations_.push_back(std::move(what)); }

  /// Returns all committed configurations, oldest first.
  [[nodiscard]] const std::vector<committed_configuration>& configurations() const {
    return configurations_;
  }

  /// Returns the committed configuration in force at `i`, or null.
  [[nodiscard]] const committed_configuration* configuration_at(log_index i) const {
    const auto after = std::ranges::partition_point(
        configurations_, [&](const committed_configuration& c) { return c.index <= i; });
    return after == configurations_.begin() ? nullptr : &*std::prev(after);
  }

  /// Returns the configurations after the last committed entry that were ever in a log. A
  /// configuration that all logs have dropped may still arrive in a late message and take effect.
  [[nodiscard]] std::vector<configuration_ptr> pending_configurations() const {
    std::vector<configuration_ptr> pending;
    for (auto position = committed_.size() + 1; position < written_.size(); ++position)
      for (const auto& e : written_[position])
        if (const auto* members = std::get_if<configuration_ptr>(e.what.get()))
          pending.push_back(*members);
    return pending;
  }

  /// Returns how many joint configurations were appended, committed or not.
  [[nodiscard]] std::uint64_t voter_changes() const { return voter_changes_; }

  /// Records the leader of a term. Throws if the term has another leader (I1).
  void led(term_number term, member_id who) {
    const auto [known, first] = leaders_.try_emplace(term, who);
    if (!first && known->second != who)
      throw invariant_violated{"I1", who, formatted("a second leader in term {}", term.value)};
  }

  [[nodiscard]] const std::map<term_number, member_id>& leaders() const { return leaders_; }

  /// Records a replica's state at an index. Throws if another replica had a different state (I4).
  void applied(member_id who, log_index index, std::uint64_t digest) {
    if (index < origin_)
      return; // the replica has not restored the first snapshot yet
    if (digests_.size() <= index - origin_)
      digests_.resize(index - origin_ + 1);
    auto& known = digests_[index - origin_];
    if (!known)
      known = digest;
    else if (*known != digest)
      throw invariant_violated{
          "I4", who, formatted("another state after entry {} than on another node", index.value)};
  }

  /// Returns the digest of the state after entry `i`, or nothing if none was recorded.
  [[nodiscard]] std::optional<std::uint64_t> digest_after(log_index i) const {
    return i - origin_ < digests_.size() ? digests_[i - origin_] : std::nullopt;
  }

  /// Returns index and term as human-readable text.
  [[nodiscard]] static std::string text(log_index index, term_number term) {
    return formatted("{} of term {}", index.value, term.value);
  }

private:
  static std::uint64_t chained(const entry& e, std::uint64_t before) {
    const auto position = mixed(mixed(before, e.index.value), e.term.value);
    const auto stamp = static_cast<std::uint64_t>(e.stamp.since_founding.count());
    const auto content = e.what ? std::visit(detail::payload_digest{}, *e.what) : 0;
    return mixed(mixed(position, stamp), content);
  }

  std::vector<written_entry>& written_at(log_index i) {
    if (written_.size() <= i - origin_)
      written_.resize(i - origin_ + 1);
    return written_[i - origin_];
  }

  log_index origin_ = {}; ///< the tables begin here
  committed_entry at_origin_ = {};
  std::vector<std::vector<written_entry>> written_;
  std::vector<committed_entry> committed_;
  std::vector<committed_configuration> configurations_;
  std::uint64_t voter_changes_ = 0;
  std::map<term_number, member_id> leaders_;
  std::vector<std::optional<std::uint64_t>> digests_;
};

} // namespace understudy::testing
