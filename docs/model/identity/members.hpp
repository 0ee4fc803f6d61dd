// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Processes, their connections, and the rules by which members accept or refuse a process.

#include "directory.hpp"

constexpr int hosts = 5; ///< hosts 3 and 4 run copies of member 0
constexpr byte member(int host) {
  return static_cast<byte>(host < 3 ? host : 0);
}
constexpr byte bit(int host) {
  return static_cast<byte>(1 << host);
}

enum class kind : byte { ask_vote, vote, append, stored };
struct letter {
  kind what = {};
  byte term = 0;
  log_of_terms log = {};
};

enum class role : byte { follower, candidate, leader };
struct process {
  bool runs = false;
  bool paused = false;
  bool takes_part = false; ///< all members that it can reach have accepted it
  role is = role::follower;
  byte votes = 0;
  byte peers = 0;                  ///< hosts to which it has a connection
  byte lasting = 0;                ///< those of `peers` that have been connected for a while
  std::array<byte, 3> stored = {}; ///< entries that each member has acknowledged
  std::array<few<letter, 3>, hosts> inbox = {};
};

/// A vote or an acknowledgement of member 0, by any of its processes.
struct fact {
  byte term = 0;
  byte vote = nobody;
  log_of_terms log = {};
  byte witnesses = 0; ///< hosts that have learned of it
};

/// `disks_` and `memory_` are the hosts' state. The facts record the real history.
class members {
public:
  const char* fault = nullptr;
  bool excused = false; ///< a copy has broken a promise of which no member in reach can know

protected:
  members() { links_.fill(bit(hosts) - 1); }

  bool connect(int a, int b) {
    if (member(a) == member(b) || !is_active(a) || !is_active(b) || !are_linked(a, b)
        || are_connected(a, b))
      return false;
    disconnect(a, b);
    const bool accepts = judge(a, b);
    const bool accepted = !applies(rule::both) || judge(b, a);
    if (!accepts)
      refuse(b, a);
    if (!accepted)
      refuse(a, b);
    if (accepts && accepted) {
      disks_[a].others[member(b)].list = disks_[b].list;
      if (applies(rule::both))
        disks_[b].others[member(a)].list = disks_[a].list;
      memory_[a].peers |= bit(b);
      memory_[b].peers |= bit(a);
    }
    return true;
  }

  /// Sends what a member has confirmed, and its records of the others.
  bool inform(int from, int to) {
    if (!are_connected(from, to) || !are_linked(from, to) || !is_active(from) || !is_active(to))
      return false;
    share_facts(from, to);
    const auto& d = disks_[from];
    add(disks_[to].others[member(from)].confirmed, d.holds(d.synced));
    for (int m = 0; m < 3 && applies(rule::spread); ++m)
      if (m != member(from) && m != member(to))
        learn(to, m, disks_[from].others[m]);
    return true;
  }

  bool is_active(int h) const { return memory_[h].runs && !memory_[h].paused; }
  bool are_linked(int a, int b) const { return (links_[a] & bit(b)) != 0; }
  bool are_connected(int a, int b) const {
    return (memory_[a].peers & bit(b)) != 0 && (memory_[b].peers & bit(a)) != 0;
  }
  bool answers(int h, int to) const {
    return is_active(h) && are_linked(h, to) && are_connected(h, to);
  }

  void disconnect(int a, int b) {
    memory_[a].peers &= ~bit(b);
    memory_[b].peers &= ~bit(a);
    memory_[a].lasting &= ~bit(b);
    memory_[b].lasting &= ~bit(a);
    memory_[a].inbox[b] = {};
    memory_[b].inbox[a] = {};
  }

  /// Time passes: all hosts connect, and exchange their records.
  void pass_time() {
    for (int round = 0; round < 3; ++round)
      for (int a = 0; a < hosts; ++a)
        for (int b = 0; b < hosts; ++b)
          if (round == 0)
            connect(a, b);
          else
            inform(a, b);
    for (auto& p : memory_)
      p.lasting = p.peers;
  }

  // -- identity -----------------------------------------------------------------------------------

  void begin(int h) {
    auto& d = disks_[h];
    if (applies(rule::starts) || d.list.size == 0)
      d.list.add({++started_, d.holds(d.log.size)});
    memory_[h] = {.runs = true, .takes_part = !applies(rule::all)};
    if (!applies(rule::disk))
      d.others = {};
  }

  /// Returns true if member `y` accepts the process on host `x`.
  bool judge(int y, int x) {
    auto& known = disks_[y].others[member(x)];
    const auto& shown = disks_[x].list;
    if (known.dead || known.is_outlived(shown))
      return false;
    switch (compare(shown, known.list)) {
    case relation::same:
      return true;
    case relation::ends_before:
      return !applies(rule::past);
    case relation::differs:
      return !applies(rule::other);
    case relation::continues:
      break;
    }
    return !is_old_copy(shown, known.list, known.confirmed) && replaces_older(y, member(x), shown);
  }

  /// Returns true if a start that is only in the longer list found less than was confirmed before.
  static bool is_old_copy(const starts& longer, const starts& list, const promise& confirmed) {
    return applies(rule::confirmed)
           && std::any_of(&longer.all[list.size], &longer.all[longer.size],
                          [&](const start& s) { return forgets(s.found, confirmed); });
  }

  /// Ends the connections of `y` to older processes, unless one of them answers.
  bool replaces_older(int y, int m, const starts& list) {
    for (int old = 0; old < hosts; ++old) {
      if (member(old) != m || (memory_[y].peers & bit(old)) == 0
          || compare(disks_[old].list, list) == relation::same)
        continue;
      if (applies(rule::question) && answers(old, y))
        return false;
      disconnect(old, y);
    }
    return true;
  }

  /// Member `by` refuses the process on host `h`. An original continues if another member has been
  /// accepting it. Any other process stops.
  void refuse(int h, int by) {
    if (!copied_)
      fault = "a restart is taken for a copy";
    disconnect(h, by);
    const auto& known = disks_[by].others[member(h)];
    const auto& shown = disks_[h].list;
    const bool is_original = !known.is_outlived(shown)
                             && (precedes(shown, known.list) || !first_own(shown, known.list));
    for (int o = 0; o < hosts && is_original && applies(rule::objection); ++o)
      if ((memory_[h].lasting & bit(o)) != 0 && answers(o, h))
        return;
    if (calm_ && h < 3)
      fault = "a copy displaces the original";
    share_facts(by, h);
    memory_[h] = {};
    disks_[h].dead = applies(rule::dead);
  }

  /// Returns the record of the original if two records contradict each other; null otherwise.
  static const record* original_of(const record& own, const record& received) {
    if (own.is_outlived(own.list) != own.is_outlived(received.list))
      return own.is_outlived(own.list) ? &received : &own;
    switch (compare(received.list, own.list)) {
    case relation::differs:
      return precedes(received.list, own.list) ? &received : &own;
    case relation::continues:
      return is_old_copy(received.list, own.list, own.confirmed) ? &own : nullptr;
    case relation::ends_before:
      return is_old_copy(own.list, received.list, received.confirmed) ? &received : nullptr;
    default:
      return nullptr;
    }
  }

  /// Member `y` receives a record of member `m`.
  void learn(int y, int m, const record& received) {
    auto& own = disks_[y].others[m];
    const bool continues = compare(received.list, own.list) == relation::continues;
    own.outlived = std::max(own.outlived, received.outlived);
    if (continues && !replaces_older(y, m, received.list) && own.covers(received)
        && applies(rule::outlive))
      own.outlived = std::max(own.outlived, first_own(received.list, own.list)->number);
    if (const record* original = original_of(own, received)) {
      if (!applies(rule::conflict))
        return;
      own.dead = own.dead || !original->covers(original == &own ? received : own);
      own.list = original->list;
      own.confirmed = original->confirmed;
    } else {
      own.list = continues ? received.list : own.list;
      add(own.confirmed, received.confirmed);
    }
    own.dead = own.dead || received.dead;
    for (int h = 0; h < hosts; ++h)
      if (member(h) == m && are_connected(h, y) && !judge(y, h))
        answers(h, y) ? refuse(h, y) : disconnect(h, y);
  }

  /// A new process takes part once it is connected to each member that it reaches.
  bool takes_part(int h) {
    auto& p = memory_[h];
    for (int o = 0; o < 3 && !p.takes_part; ++o)
      if (member(o) != member(h) && is_active(o) && are_linked(h, o) && !are_connected(h, o))
        return false;
    return p.takes_part = true;
  }

  // -- promises of member 0 -------------------------------------------------------------------

  /// The process on host `h` votes for a candidate with this log.
  void promise_vote(int h, const log_of_terms& log) {
    calm_ = calm_ && h < 3;
    if (member(h) != 0)
      return;
    const auto& d = disks_[h];
    auto& v = votes_[d.term];
    if (v.vote != nobody && (v.vote != d.vote || d.vote == member(h)))
      excuse(h, v);
    if (stored_.term < d.term && is_older(log, stored_.log))
      excuse(h, stored_);
    if (v.vote != d.vote)
      v = {.term = d.term, .vote = d.vote};
    v.witnesses |= bit(h);
  }

  /// The process on host `h` has stored a log in its term.
  void acknowledge(int h, const log_of_terms& log) {
    const auto term = disks_[h].term;
    if (member(h) != 0 || log.last() != term)
      return;
    for (const auto& v : votes_)
      if (v.term > term)
        excuse(h, v);
    if (is_older(stored_.log, log))
      stored_ = {.term = term, .log = log};
    if (stored_.log.size == log.size && stored_.term == term)
      stored_.witnesses |= bit(h);
  }

  /// Host `h` breaks a promise. The run does not count if no member in reach knows the promise.
  void excuse(int h, const fact& broken) {
    byte reach = bit(h);
    for (int o = 1; o < 3; ++o)
      if (is_active(o) && are_linked(h, o))
        reach |= bit(o);
    excused = excused || (broken.witnesses & reach) == 0;
  }

  /// Host `to` learns all that `from` knows.
  void share_facts(int from, int to) {
    for (auto& v : votes_)
      if ((v.witnesses & bit(from)) != 0)
        v.witnesses |= bit(to);
    if ((stored_.witnesses & bit(from)) != 0)
      stored_.witnesses |= bit(to);
  }

  /// Host `h` receives a message, which shows the promises of its sender.
  void witness(int h, int from, const letter& what) {
    calm_ = calm_ && h < 3 && from < 3;
    promise shown{.term = what.term};
    if (what.what == kind::stored)
      shown.last = what.log.last() == what.term ? what.log.size : byte{0};
    else
      shown.vote = member(what.what == kind::vote ? h : from);
    if (applies(rule::replies))
      add(disks_[h].others[member(from)].confirmed, shown);
    if (member(from) != 0)
      return;
    if (what.what != kind::stored)
      votes_[what.term].witnesses |= bit(h);
    else if (stored_.term == what.term && stored_.log.size == what.log.size)
      stored_.witnesses |= bit(h);
  }

  std::array<directory, hosts> disks_ = {};
  std::array<process, hosts> memory_ = {};
  std::array<byte, hosts> links_ = {}; ///< hosts that each host can reach
  std::array<fact, 8> votes_ = {};     ///< newest vote in each term
  fact stored_ = {};                   ///< newest acknowledgement
  byte started_ = 0;
  bool copied_ = false;
  bool calm_ = true; ///< member 0 has had contact with member 1, and no copy has taken part
};
