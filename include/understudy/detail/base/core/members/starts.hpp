// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes the starts of a durable node, so that other members notice a copied directory.
///
/// Each start draws a number and adds it to a list in the node's directory. Two processes
/// that began with the same directory therefore have different lists. A directory that was put back
/// from an old copy lacks a part of what the node has confirmed to other members.

#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/ballot.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace understudy {

/// A term, the vote in it, and the newest entry of that term.
///
/// This never decreases while a node keeps its directory. A log never loses an entry of its own
/// term before a newer term begins. Older entries can be replaced, and count for a commit only
/// together with an entry of the newer term (§5.4.2).
struct confirmed_state {
  ballot vote = {};
  log_index last = {}; ///< 0: the log has no entry of this term

  friend bool operator==(const confirmed_state&, const confirmed_state&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(vote, last); }
};

/// Returns the state of a node with this vote and this end of its log.
[[nodiscard]] constexpr confirmed_state state_at(ballot vote, log_position last) {
  if (last.term > vote.term) // the entry was stored, and the ballot was not
    vote = {last.term, {}};
  return {vote, last.term == vote.term ? last.index : log_index{}};
}

/// Returns the state of a node that starts with the content of its store.
[[nodiscard]] inline confirmed_state state_in(const recovered_state& found) {
  if (!found.entries.empty())
    return state_at(found.vote, found.entries.back().position());
  return state_at(found.vote, found.base ? found.base->at : log_position{});
}

/// Returns true if a node that starts with `found` still has everything that it has `confirmed`.
[[nodiscard]] constexpr bool includes(const confirmed_state& found,
                                      const confirmed_state& confirmed) {
  if (found.vote.term != confirmed.vote.term)
    return found.vote.term > confirmed.vote.term;
  return (!confirmed.vote.vote || found.vote.vote == confirmed.vote.vote)
         && found.last >= confirmed.last;
}

/// Returns everything that a node has confirmed if it has confirmed both `a` and `b`.
[[nodiscard]] constexpr confirmed_state both(const confirmed_state& a, const confirmed_state& b) {
  if (a.vote.term != b.vote.term)
    return a.vote.term > b.vote.term ? a : b;
  return {.vote = a.vote.vote ? a.vote : b.vote, .last = std::max(a.last, b.last)};
}

/// One start of a process with a directory.
struct process_start {
  std::uint64_t number = 0;   ///< see `with_start`
  confirmed_state found = {}; ///< in the directory at that time

  friend bool operator==(const process_start&, const process_start&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(number, found); }
};

/// The starts of one node. Only the newest are listed; the older ones are counted.
struct start_list {
  static constexpr std::size_t listed_max = 16;

  std::uint64_t forgotten = 0;
  std::vector<process_start> listed = {}; ///< oldest first

  void add(const process_start& one) {
    listed.push_back(one);
    shorten(listed_max);
  }

  /// Keeps only the newest `most` starts in the list.
  void shorten(std::size_t most) {
    if (listed.size() <= most)
      return;
    const auto old = listed.size() - most;
    listed.erase(listed.begin(), listed.begin() + static_cast<std::ptrdiff_t>(old));
    forgotten += old;
  }

  /// Returns the number of all starts, listed or not.
  [[nodiscard]] std::uint64_t count() const { return forgotten + listed.size(); }

  /// Returns start `ordinal`, counted from 0; null if it is not listed.
  [[nodiscard]] const process_start* at(std::uint64_t ordinal) const {
    return ordinal >= forgotten && ordinal < count()
               ? &listed[static_cast<std::size_t>(ordinal - forgotten)]
               : nullptr;
  }

  /// Returns true if the start with this number is listed.
  [[nodiscard]] bool lists(std::uint64_t number) const {
    return std::ranges::contains(listed, number, &process_start::number);
  }

  friend bool operator==(const start_list&, const start_list&) = default;

  template <class Archive> void serialize(Archive& archive) { archive(forgotten, listed); }
};

/// The circumstances of a start.
struct start_moment {
  bool resumes = false;                      ///< the node keeps the id of an earlier start
  std::chrono::microseconds since_1970 = {}; ///< on the host's clock
  std::uint64_t random = 0;                  ///< differs between copies of a directory
  confirmed_state found = {};
};

/// Returns the list of a node that starts `now`. The new number has the time in its upper bits.
///
/// A node that has lost its list counts more starts than it can have had. So its new list continues
/// any known one, and members judge it only by what it has found and by who answers.
[[nodiscard]] inline start_list with_start(start_list stored, const start_moment& now) {
  constexpr int random_bits = 22;
  const auto time = static_cast<std::uint64_t>(now.since_1970.count());
  if (now.resumes && stored.count() == 0)
    stored.forgotten = time;
  stored.add({time / 1'000 << random_bits | now.random >> (64 - random_bits), now.found});
  return stored;
}

/// The relation of a list of starts to a known one.
enum class lineage : std::uint8_t {
  same,      ///< it is the known list
  continued, ///< it begins with the known list
  past,      ///< the known list begins with it
  other      ///< the lists contradict each other, so two processes began with one directory
};

/// Compares two lists. Starts that one of them does not list count as equal.
[[nodiscard]] inline lineage compare(const start_list& known, const start_list& shown) {
  const auto common = std::min(known.count(), shown.count());
  for (auto ordinal = std::max(known.forgotten, shown.forgotten); ordinal < common; ++ordinal)
    if (known.at(ordinal)->number != shown.at(ordinal)->number)
      return lineage::other;
  if (known.count() == shown.count())
    return lineage::same;
  return known.count() < shown.count() ? lineage::continued : lineage::past;
}

/// Returns the first start of `of` that certainly is not one of `other`; null if there is none.
[[nodiscard]] inline const process_start* first_own(const start_list& of, const start_list& other) {
  for (auto ordinal = std::max(of.forgotten, other.forgotten); ordinal < of.count(); ++ordinal)
    if (ordinal >= other.count() || other.at(ordinal)->number != of.at(ordinal)->number)
      return of.at(ordinal);
  return nullptr;
}

/// Returns true if the process with the starts `a` counts as the original, and `b` as its copy.
///
/// A copy of a running node has one more start. If both have started since the copy was made, the
/// original has found more. If both have found the same, the original has started first.
[[nodiscard]] inline bool precedes(const start_list& a, const start_list& b) {
  if (a.listed.empty() || b.listed.empty())
    return false;
  if (a.count() <= b.forgotten || b.count() <= a.forgotten) // the lists do not overlap
    return a.listed.back().number < b.listed.back().number;
  const auto* of_a = first_own(a, b);
  const auto* of_b = first_own(b, a);
  if (!of_a || !of_b)
    return of_b != nullptr;
  const bool has_all = includes(of_a->found, of_b->found);
  return has_all != includes(of_b->found, of_a->found) ? has_all : of_a->number < of_b->number;
}

/// Returns true if all starts that `shown` has beyond `known` found everything that the node had
/// `confirmed` until then.
[[nodiscard]] inline bool has_kept(const start_list& known, const confirmed_state& confirmed,
                                   const start_list& shown) {
  const auto first = std::max(known.count(), shown.forgotten);
  for (auto ordinal = first; ordinal < shown.count(); ++ordinal)
    if (!includes(shown.at(ordinal)->found, confirmed))
      return false;
  return true;
}

} // namespace understudy
