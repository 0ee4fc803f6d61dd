// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The rules of the model, and the content of a data directory.

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

using byte = std::uint8_t;

/// README.md describes the rules. A run may leave one of them out.
enum class rule {
  starts,
  both,
  confirmed,
  own_term,
  replies,
  past,
  other,
  question,
  all,
  spread,
  conflict,
  outlive,
  objection,
  disk,
  dead,
  none
};
constexpr std::array<std::string_view, 15> rule_names{
    "starts", "both",   "confirmed", "own-term", "replies",   "past", "other", "question",
    "all",    "spread", "conflict",  "outlive",  "objection", "disk", "dead"};
inline rule left_out = rule::none;
inline bool applies(rule one) {
  return one != left_out;
}

/// A list of at most N values.
template <class T, int N> struct few {
  byte size = 0;
  std::array<T, N> all = {};

  void add(T one) { all[size++] = one; }
  T last() const { return size > 0 ? all[size - 1] : T{}; }
};

constexpr byte nobody = 9;
using log_of_terms = few<byte, 6>;

inline bool is_older(const log_of_terms& a, const log_of_terms& b) {
  return a.last() != b.last() ? a.last() < b.last() : a.size < b.size;
}

/// The part of a directory that only grows.
struct promise {
  byte term = 0;
  byte vote = nobody;
  byte last = 0; ///< index of the last entry if it is of this term, else 0
};

/// Returns true if a directory with `found` has lost something that was `confirmed`.
inline bool forgets(const promise& found, const promise& confirmed) {
  if (found.term != confirmed.term)
    return found.term < confirmed.term;
  return (confirmed.vote != nobody && found.vote != confirmed.vote) || found.last < confirmed.last;
}

inline void add(promise& to, const promise& more) {
  if (more.term > to.term)
    to = more;
  else if (more.term == to.term)
    to = {to.term, to.vote == nobody ? more.vote : to.vote, std::max(to.last, more.last)};
}

/// One start of a process with this directory.
struct start {
  byte number = 0; ///< greater than that of all earlier starts
  promise found = {};
};
using starts = few<start, 8>;

enum class relation { same, continues, ends_before, differs };

inline relation compare(const starts& shown, const starts& known) {
  for (int i = 0; i < std::min(shown.size, known.size); ++i)
    if (shown.all[i].number != known.all[i].number)
      return relation::differs;
  if (shown.size == known.size)
    return relation::same;
  return shown.size > known.size ? relation::continues : relation::ends_before;
}

/// Returns the first start of `of` that `other` does not have; null if there is none.
inline const start* first_own(const starts& of, const starts& other) {
  for (int i = 0; i < of.size; ++i)
    if (i >= other.size || of.all[i].number != other.all[i].number)
      return &of.all[i];
  return nullptr;
}

/// Returns true if `a` counts as the original, and `b` as its copy.
inline bool precedes(const starts& a, const starts& b) {
  const start* of_a = first_own(a, b);
  const start* of_b = first_own(b, a);
  if (!of_a || !of_b)
    return of_b != nullptr;
  const bool lacks = forgets(of_a->found, of_b->found);
  return lacks != forgets(of_b->found, of_a->found) ? !lacks : of_a->number < of_b->number;
}

/// The data that one member keeps about another.
struct record {
  starts list = {};
  promise confirmed = {};
  bool dead = false;
  byte outlived = 0; ///< a start beside which an older process has answered

  [[nodiscard]] bool is_outlived(const starts& shown) const {
    return std::any_of(&shown.all[0], &shown.all[0] + shown.size,
                       [&](const start& s) { return s.number == outlived; });
  }

  /// Returns true if this process has everything that its copy has confirmed. Only member 0 has
  /// copies, and a copy that has voted for itself may have led.
  [[nodiscard]] bool covers(const record& copy) const {
    const start* first = first_own(copy.list, list);
    return (first && !forgets(first->found, copy.confirmed))
           || (copy.confirmed.vote != 0 && confirmed.last > 0 && !forgets(confirmed, copy.confirmed));
  }
};

struct directory {
  byte term = 0;
  byte vote = nobody;
  log_of_terms log = {};
  byte synced = 0; ///< number of entries that survive a power failure
  starts list = {};
  std::array<record, 3> others = {};
  bool dead = false;

  /// Returns what a node confirms whose log ends after `size` entries.
  promise holds(byte size) const {
    const bool counts = size > 0 && (log.all[size - 1] == term || !applies(rule::own_term));
    return {term, vote, counts ? size : byte{0}};
  }
};
