// SPDX-License-Identifier: BSL-1.0
//
// Plays random runs of three voters. Copies of the directory of member 0 are started in its place
// or beside it. README.md describes the rules.
//
//   identity RUNS         fails if a run breaks a property
//   identity RUNS RULE    leaves out this rule
//
// The first fault ends the search with status 1. The program prints the shortest sequence of events
// that it finds for this fault.

#include "raft.hpp"

#include <cstdio>
#include <cstdlib>
#include <random>
#include <vector>

class world : public raft {
public:
  world() {
    for (int h = 0; h < 3; ++h)
      begin(h);
    pass_time();
  }

  // -- events: each returns false if it cannot happen now -----------------------------------------

  bool campaign(int h, int) {
    auto& d = disks_[h];
    auto& p = memory_[h];
    if (!is_active(h) || !takes_part(h) || p.is == role::leader || d.term == max_term)
      return false;
    raise_term(h, d.term + 1);
    d.vote = member(h);
    p.is = role::candidate;
    p.votes = bit(member(h));
    promise_vote(h, d.log);
    for (int to = 0; to < hosts; ++to)
      send(h, to, {kind::ask_vote, d.term, d.log});
    return true;
  }

  bool write(int h, int) {
    auto& log = disks_[h].log;
    if (!is_active(h) || memory_[h].is != role::leader || log.size == log.all.size())
      return false;
    log.add(disks_[h].term);
    return true;
  }

  bool sync(int h, int) {
    auto& d = disks_[h];
    if (!is_active(h) || d.synced == d.log.size)
      return false;
    d.synced = d.log.size;
    acknowledge(h, d.log);
    commit(h);
    return true;
  }

  bool replicate(int h, int to) {
    return is_active(h) && memory_[h].is == role::leader
           && send(h, to, {kind::append, disks_[h].term, disks_[h].log});
  }

  bool deliver(int from, int to) {
    auto& letters = memory_[to].inbox[from];
    if (letters.size == 0 || !are_linked(from, to) || !is_active(to) || !takes_part(to))
      return false;
    const letter next = letters.all[0];
    std::move(letters.all.begin() + 1, letters.all.end(), letters.all.begin());
    --letters.size;
    take(to, from, next);
    return true;
  }

  bool kill(int h, int) {
    if (!memory_[h].runs)
      return false;
    calm_ = calm_ && h > 2;
    memory_[h] = {};
    return true;
  }

  bool cut_power(int h, int) {
    disks_[h].log.size = std::min(disks_[h].log.size, disks_[h].synced);
    return kill(h, 0);
  }

  bool start_again(int h, int) {
    const auto& d = disks_[h];
    if (memory_[h].runs || d.dead || d.list.size == 0 || d.list.size == d.list.all.size())
      return false;
    begin(h);
    if (member(h) != 0)
      pass_time();
    return true;
  }

  bool pause(int h, int) {
    calm_ = false;
    return is_active(h) && (memory_[h].paused = true);
  }

  /// The process has no connections any more, and does not lead.
  bool resume(int h, int) {
    if (!memory_[h].paused)
      return false;
    pass_time();
    memory_[h] = {.runs = true};
    return true;
  }

  bool cut(int a, int b) {
    if (a == b || !are_linked(a, b))
      return false;
    calm_ = calm_ && (a > 1 || b > 1);
    links_[a] &= ~bit(b);
    links_[b] &= ~bit(a);
    pass_time();
    return true;
  }

  bool heal(int, int) {
    links_.fill(bit(hosts) - 1);
    pass_time();
    return true;
  }

  bool back_up(int h, int) {
    if (member(h) != 0 || disks_[h].list.size == 0)
      return false;
    backup_ = disks_[h];
    return true;
  }

  bool put_back(int h, int) {
    if (member(h) != 0 || memory_[h].runs || backup_.list.size == 0)
      return false;
    pass_time();
    copied_ = true;
    disks_[h] = backup_;
    for (auto& v : votes_)
      v.witnesses &= ~bit(h);
    stored_.witnesses &= ~bit(h);
    return start_again(h, 0);
  }

  using members::connect;
  using members::inform;

  /// Ends all faults. Members 1 and 2 must work then, with at most one process of member 0.
  void calm_down() {
    heal(0, 0);
    for (int h = 0; h < hosts; ++h) {
      resume(h, 0);
      start_again(h, 0);
    }
    for (int i = 0; i < 3; ++i) // a member may refuse a process until its record is corrected
      pass_time();
    int processes = 0;
    for (int h = 0; h < hosts; ++h)
      processes += member(h) == 0 && is_active(h) ? 1 : 0;
    if (!are_connected(1, 2) || !takes_part(1) || !takes_part(2))
      fault = "a member is blocked";
    else if (processes > 1 || (processes == 0 && !copied_))
      fault = "an identity has no process, or two";
  }

private:
  static constexpr int max_term = 7;
  directory backup_ = {};
};

struct event_kind {
  const char* text;
  int weight;
  bool (world::*happen)(int, int);
};
constexpr std::array events{
    event_kind{"%d delivers a letter to %d", 120, &world::deliver},
    event_kind{"%d campaigns", 5, &world::campaign},
    event_kind{"%d writes", 14, &world::write},
    event_kind{"%d replicates to %d", 24, &world::replicate},
    event_kind{"%d syncs", 12, &world::sync},
    event_kind{"%d connects to %d", 16, &world::connect},
    event_kind{"%d informs %d", 8, &world::inform},
    event_kind{"%d is killed", 3, &world::kill},
    event_kind{"%d loses power", 1, &world::cut_power},
    event_kind{"%d starts again", 5, &world::start_again},
    event_kind{"%d is paused", 2, &world::pause},
    event_kind{"%d resumes", 2, &world::resume},
    event_kind{"%d and %d are cut off", 2, &world::cut},
    event_kind{"all links are healed", 1, &world::heal},
    event_kind{"the directory of %d is copied", 3, &world::back_up},
    event_kind{"the copy is started on %d", 4, &world::put_back},
};

constexpr byte first_fault = 7; ///< each run leaves out some of the kinds from here on

struct event {
  byte kind;
  byte a;
  byte b;

  bool happens(world& in) const { return (in.*events[kind].happen)(a, b); }
};
using run = std::vector<event>;

/// Returns the fault to which these events lead, or null.
const char* play(const run& all) {
  world w;
  for (const auto& e : all) {
    e.happens(w);
    if (w.fault || w.excused)
      break;
  }
  if (!w.fault && !w.excused)
    w.calm_down();
  return w.excused ? nullptr : w.fault;
}

/// Leaves out all events that the fault does not need.
run shorten(run all) {
  const auto* fault = play(all);
  for (auto piece = all.size(); piece > 0; piece = piece > 1 ? (piece + 1) / 2 : 0)
    for (std::size_t at = 0; at + piece <= all.size();) {
      auto less = all;
      less.erase(less.begin() + at, less.begin() + at + piece);
      if (play(less) == fault)
        all = less;
      else
        ++at;
    }
  return all;
}

/// Draws an event, and the first hosts with which it can happen. Returns false if there are none.
bool draw(event& e, byte kind, world& in, std::mt19937& random) {
  const auto first = random();
  for (int i = 0; i < hosts * hosts; ++i) {
    const auto pair = (first + i) % (hosts * hosts);
    e = {kind, static_cast<byte>(pair / hosts), static_cast<byte>(pair % hosts)};
    if (e.happens(in))
      return true;
  }
  return false;
}

int main(int count, char** words) {
  const long runs = count > 1 ? std::atol(words[1]) : 0;
  if (count > 2)
    left_out = static_cast<rule>(std::find(rule_names.begin(), rule_names.end(), words[2])
                                 - rule_names.begin());
  if (runs < 1 || (count > 2 && left_out == rule::none)) {
    std::fputs("usage: identity RUNS [RULE]\n", stderr);
    return 2;
  }
  std::vector<byte> kinds;
  for (byte kind = 0; kind < events.size(); ++kind)
    kinds.insert(kinds.end(), events[kind].weight, kind);

  std::mt19937 random{1};
  long excused = 0;
  for (long i = 0; i < runs; ++i) {
    world w;
    run all;
    const auto faults = random() | random();
    for (int step = 0; step < 150 && !w.fault && !w.excused; ++step) {
      const auto kind = kinds[random() % kinds.size()];
      event e{};
      if ((kind < first_fault || (faults >> kind & 1) != 0) && draw(e, kind, w, random))
        all.push_back(e);
    }
    if (!w.fault && !w.excused)
      w.calm_down();
    excused += w.excused ? 1 : 0;
    if (!w.fault || w.excused)
      continue;
    std::printf("run %ld: %s\n", i + 1, w.fault);
    for (const auto& e : shorten(all)) {
      std::printf("  ");
      std::printf(events[e.kind].text, e.a, e.b);
      std::printf("\n");
    }
    return 1;
  }
  std::printf("%ld runs, and %ld of them do not count\n", runs, excused);
}
