// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Script commands for links and messages. If several rules match a message, the oldest decides. So
/// `watch` and `count` miss messages that an older rule takes.

#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/detail/testing/simulator/message_text.hpp>
#include <understudy/detail/testing/simulator/network.hpp>

#include "drivers/scripts/script_rules.hpp"
#include "drivers/scripts/script_state.hpp"
#include "drivers/scripts/script_words.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing::detail {

inline void partition(script_words& words, script_state& on) {
  std::vector<std::vector<member_id>> sides(1);
  for (const auto& name : words.take_list("a node")) {
    if (name == "|")
      sides.emplace_back();
    else
      sides.back().push_back(on.find(name));
  }
  if (std::ranges::any_of(sides, [](const auto& side) { return side.empty(); }))
    throw bad_script{"a side of the partition is empty"};
  on.run().partition(sides);
}

/// Calls `f` for every link from a node of the first side to a node of the second.
template <class F> void each_link(script_words& words, script_state& on, F&& f) {
  auto& run = on.run();
  do {
    const auto [from, to] = read_link(words.take("a link"), on);
    for (const auto a : from.value_or(run.nodes()))
      for (const auto b : to.value_or(run.nodes()))
        if (a != b)
          f(a, b);
  } while (!words.done());
}

inline void cut(script_words& words, script_state& on) {
  each_link(words, on, [&](member_id a, member_id b) { on.run().net().cut(a, b); });
}

inline void mend(script_words& words, script_state& on) {
  each_link(words, on, [&](member_id a, member_id b) { on.run().net().mend(a, b); });
}

inline void heal(script_words&, script_state& on) {
  on.run().heal();
}

template <network::rule_id (network::*Add)(network::predicate)>
void add_rule(script_words& words, script_state& on) {
  auto about = read_messages(words, on);
  const auto name = words.accept("as") ? words.take("a name for the rule") : std::string{};
  if (on.rules.contains(name))
    throw bad_script{"the rule " + name + " already exists"};
  const auto rule = (on.run().net().*Add)(std::move(about));
  if (!name.empty())
    on.rules.emplace(name, rule);
}

inline void lift(script_words& words, script_state& on) {
  const auto name = words.take("the name of a rule");
  const auto known = on.rules.find(name);
  if (known == on.rules.end())
    throw bad_script{"unknown rule " + name};
  on.run().net().lift(known->second);
  on.rules.erase(known);
}

inline void release(script_words& words, script_state& on) {
  on.run().release(read_messages(words, on));
}

/// Observes messages and lets them pass, through a drop rule that never matches.
template <class See> void look_on(script_state& on, network::predicate about, See see) {
  on.run().net().drop([about = std::move(about), see = std::move(see)](member_id from, member_id to,
                                                                       const peer_message& what) {
    if (about(from, to, what))
      see(from, to, what);
    return false;
  });
}

inline void watch(script_words& words, script_state& on) {
  look_on(on, read_messages(words, on),
          [&on](member_id from, member_id to, const peer_message& what) {
            const auto seen = summary_of(what);
            auto line = on.run().name_of(from) + " -> " + on.run().name_of(to) + "  "
                        + std::string{seen.name};
            for (std::size_t i = 0; i < seen.labels.size() && !seen.labels[i].empty(); ++i)
              line += " " + std::string{seen.labels[i]} + "=" + std::to_string(seen.values[i]);
            on.watched.push_back(std::move(line));
          });
}

inline void count(script_words& words, script_state& on) {
  auto about = read_messages(words, on);
  words.require("as");
  const auto name = read_number_name(words);
  const auto total = std::make_shared<std::uint64_t>(0);
  on.counted[name] = total;
  look_on(on, std::move(about), [total](member_id, member_id, const peer_message&) { ++*total; });
}

/// Forges a `timeout_now` in the sender's term, or an `append_entries` in the receiver's term.
inline void forge(script_words& words, script_state& on) {
  const auto kind = words.take("a kind of message");
  if (kind != "timeout_now" && kind != "append_entries")
    throw bad_script{kind + " cannot be forged; use timeout_now or append_entries"};
  const auto [from, to] = read_link(words.take("a link"), on);
  if (!from || from->size() != 1 || !to || to->size() != 1)
    throw bad_script{"a forged message needs one sender and one receiver"};
  auto& run = on.run();
  const auto whose = kind == "timeout_now" ? from->front() : to->front();
  if (!std::ranges::contains(run.nodes(), whose))
    throw bad_script{"the node whose term is forged is not running"};
  const auto term = run.look(whose).vote.term;
  if (kind == "timeout_now")
    run.forge(from->front(), to->front(), timeout_now{term});
  else
    run.forge(from->front(), to->front(), append_entries{term});
}

} // namespace understudy::testing::detail
