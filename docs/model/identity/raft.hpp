// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Elections, replication and commits, and the properties that they must have.

#include "members.hpp"

class raft : public members {
protected:
  bool send(int from, int to, const letter& what) {
    auto& letters = memory_[to].inbox[from];
    if (!are_connected(from, to) || letters.size == letters.all.size())
      return false;
    letters.add(what);
    return true;
  }

  void raise_term(int h, int term) {
    disks_[h].term = static_cast<byte>(term);
    disks_[h].vote = nobody;
    memory_[h].is = role::follower;
  }

  void take(int h, int from, const letter& what) {
    auto& d = disks_[h];
    auto& p = memory_[h];
    witness(h, from, what);
    if (what.term > d.term)
      raise_term(h, what.term);
    if (what.term < d.term)
      return;
    switch (what.what) {
    case kind::ask_vote:
      if ((d.vote != nobody && d.vote != member(from)) || is_older(what.log, d.log))
        return;
      d.vote = member(from);
      promise_vote(h, what.log);
      send(h, from, {kind::vote, d.term, {}});
      return;
    case kind::vote:
      p.votes |= bit(member(from));
      if (p.is == role::candidate && p.votes != bit(member(h)))
        lead(h);
      return;
    case kind::append: {
      p.is = role::follower;
      int common = 0;
      while (common < std::min(what.log.size, d.log.size)
             && what.log.all[common] == d.log.all[common])
        ++common;
      if (common < what.log.size)
        d.log = what.log;
      d.synced = d.log.size;
      acknowledge(h, what.log);
      send(h, from, {kind::stored, d.term, what.log});
      return;
    }
    case kind::stored:
      p.stored[member(from)] = std::max(p.stored[member(from)], what.log.size);
      commit(h);
    }
  }

  void lead(int h) {
    const auto& d = disks_[h];
    memory_[h].is = role::leader;
    memory_[h].stored = {};
    if (leaders_[d.term].term != 0)
      fault = "two leaders in one term";
    leaders_[d.term] = {.term = d.term, .log = d.log};
    check_committed();
  }

  void commit(int h) {
    const auto& d = disks_[h];
    const auto& p = memory_[h];
    if (p.is != role::leader)
      return;
    for (int i = 0; i < d.log.size; ++i) {
      int copies = d.synced > i ? 1 : 0;
      for (int m = 0; m < 3; ++m)
        copies += m != member(h) && p.stored[m] > i ? 1 : 0;
      if (copies > 1 && d.log.all[i] == d.term && committed_.size <= i)
        committed_ = {.size = static_cast<byte>(i + 1), .all = d.log.all};
    }
    check_committed();
  }

  void check_committed() {
    for (const auto& l : leaders_)
      for (int i = 0; i < committed_.size && l.term > committed_.last(); ++i)
        if (l.log.size <= i || l.log.all[i] != committed_.all[i])
          fault = "a leader lacks a committed entry";
  }

  std::array<fact, 8> leaders_ = {}; ///< the leader of each term, and its log when it was elected
  log_of_terms committed_ = {};
};
