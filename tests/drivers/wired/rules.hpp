// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks processes that may share an identity. The rules do not use the records of a switchboard.

#include <understudy/core/digest.hpp>

#include "drivers/wired/process.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <tuple>
#include <utility>

namespace understudy::testing::wired {

/// A violation of a rule that must hold regardless of the members' knowledge.
struct rule_broken : std::runtime_error {
  using runtime_error::runtime_error;
};

/// A violation of a Raft guarantee. A copy can cause it if no reachable member can detect the copy.
struct raft_broken : rule_broken {
  using rule_broken::rule_broken;
};

[[nodiscard]] inline std::string label(const process& who) {
  return who.self().name + " at " + who.self().address;
}

class identity_rules final : public observer {
public:
  explicit identity_rules(const sockets& net) : net_{net} {}

  std::set<const process*> suspects;  ///< members may refuse only these processes
  std::set<const process*> impostors; ///< a reachable voter must refuse these processes
  std::set<const process*> forks; ///< may have a history of their own, but only among themselves
  tally_ledger writes;
  std::uint64_t refusals = 0;

  /// Returns the ticket for the next write.
  [[nodiscard]] ticket begin_write() {
    floors_.push_back(writes.asked_to_bump());
    return {floors_.size()};
  }

  /// Returns how many votes and acknowledgements of a process have arrived with something new.
  [[nodiscard]] std::uint64_t promises_of(const process& who) { return promises_[&who]; }

  /// Returns true if a directory lacks a promise that a running voter has received.
  [[nodiscard]] bool has_broken_promise(const data_directory& copy) const {
    const auto found = copy.life.disk->recover();
    return std::ranges::any_of(contacts_, [&](const auto& one) {
      const auto& [by, from] = one.first;
      return from == copy.life.self.id && by->runs
             && has_vote(*newest_configuration(found).content, by->self().id)
             && !includes(state_in(found), one.second.promised);
    });
  }

  void sent(const process& from, member_id to, const protocol::frame& what) override {
    letters_.insert(key_of(from, to, what));
  }

  void taken(const process& by, line_id over, const peer_message& what) override {
    const auto& from = dynamic_cast<const process&>(net_.peer_at(over));
    const auto frame = protocol::encode(what);
    if (!letters_.contains(key_of(from, by.self().id, frame))
        && !letters_.contains(key_of(from, {}, frame)))
      throw rule_broken{label(by) + " took a message for another member"};
    if (forks.contains(&from) != forks.contains(&by))
      throw rule_broken{label(by) + " took a message of " + label(from) + " across a fork"};
    if (forks.contains(&by))
      return;
    auto& known = contacts_[{&by, from.self().id}];
    if (known.last && known.last != &from)
      check_successor(by, known, from);
    known.last = &from;
    const auto promise = promise_in(what, by);
    if (promise != confirmed_state{} && impostors.contains(&from))
      throw rule_broken{label(by) + " took a vote or an acknowledgement of the copy "
                        + label(from)};
    promises_[&from] += includes(known.promised, promise) ? 0 : 1;
    known.promised = both(known.promised, promise);
  }

  void stepped(const process& who) override {
    if (forks.contains(&who))
      return;
    const auto& core = who.core();
    if (core.leads() && leaders_.try_emplace(core.vote().term, &who).first->second != &who)
      throw raft_broken{"I1: " + label(who) + " is the second leader of its term"};
    for (auto& checked = checked_[&who]; checked < core.commit();) {
      checked = checked.next();
      const auto term = core.log().term_at(checked);
      if (term && committed_.try_emplace(checked, *term).first->second != *term)
        throw raft_broken{"I5: " + label(who) + " has replaced a committed entry"};
    }
  }

  void answered(const local_answer& what) override {
    const auto count
        = what.result.and_then([](const reply& r) { return decode_reply<tally::bump>(r.body); });
    if (const auto wrong = writes.bumped(floors_.at(what.id.value - 1), count))
      throw raft_broken{"I8: " + *wrong};
  }

  void refused(const process& who, const failure& why) override {
    if (!suspects.contains(&who))
      throw rule_broken{label(who) + " was wrongly refused: " + why.detail};
    ++refusals;
  }

private:
  /// Everything that a process has received under one identity.
  struct contact {
    const process* last = nullptr;
    confirmed_state promised = {};
  };

  [[nodiscard]] static std::uint64_t key_of(const process& from, member_id to,
                                            const protocol::frame& what) {
    return mixed(mixed(from.data.history.back().number, to.value), digest_of(what.body.view()));
  }

  [[nodiscard]] static confirmed_state promise_in(const peer_message& what, const process& to) {
    if (const auto* vote = what.as<vote_reply>())
      if (vote->round == round::vote && vote->verdict == verdict::granted)
        return {.vote = {vote->asked, to.self().id}};
    if (const auto* stored = what.as<append_reply>())
      if (stored->accepted && to.core().leads() && to.core().vote().term == stored->term
          && to.core().log().term_at(stored->match) == stored->term)
        return {.vote = {stored->term, {}}, .last = stored->match};
    return {};
  }

  /// A node takes messages of a restart, or of an original that has all promises of its copy.
  static void check_successor(const process& by, const contact& known, const process& next) {
    const auto& before = known.last->data.history;
    const auto& after = next.data.history;
    if ((after.back().number < before.back().number || known.last->data.life.refused)
        && includes(state_at(next.core().vote(), next.core().log().last()), known.promised))
      return;
    if (after.size() < before.size() || after[before.size() - 1] != before.back())
      throw rule_broken{label(by) + " took messages from two copies of " + next.self().name};
    if (!includes(after.back().found, known.promised))
      throw rule_broken{label(by) + " took a message from the old copy " + label(next)};
  }

  const sockets& net_;
  std::set<std::uint64_t> letters_;
  std::map<std::pair<const process*, member_id>, contact> contacts_;
  std::map<const process*, std::uint64_t> promises_;
  std::map<const process*, log_index> checked_;
  std::map<term_number, const process*> leaders_;
  std::map<log_index, term_number> committed_;
  std::vector<std::uint64_t> floors_; ///< by ticket: the highest count before the write
};

} // namespace understudy::testing::wired
