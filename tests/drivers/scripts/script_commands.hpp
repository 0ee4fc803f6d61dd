// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Commands of scenario scripts.
///
/// | nodes | |
/// | --- | --- |
/// | `options NAME=VALUE...` | sets options before the first node starts; script_options.hpp |
/// | `nodes N` | `a` founds a cluster, then `b`, `c` ... enter one after the other |
/// | `found NAME [seeds NODE...]` | starts a node with `found` set |
/// | `enter NAME... [seeds NODE...]` | starts nodes together; default seeds: all running nodes |
/// | `zone ZONE NAME...` | sets the zone in which nodes of these names start from now on |
/// | `client NAME...` | adds clients |
/// | `crash`, `restart NODE...` | with `durable=1` `a` restarts as `a`, otherwise as `a.2` |
/// | `wipe NODE...` | deletes the disk of a crashed node, which restarts as a new node |
/// | `pause`, `resume NODE...` | pauses or resumes the process |
/// | `hang NODE TIME` | stalls the disk for this time |
/// | `fill`, `free NODE...` | fills the disk, which then stores only ballots, or frees its space |
/// | `leave NODE... [within TIME]` | makes nodes leave the cluster |
/// | `stop NODE...` | stops nodes, which keep their seats |
///
/// | links and messages | |
/// | --- | --- |
/// | `partition NODE... \| NODE...` | replaces any earlier partition |
/// | `heal` | restores all links |
/// | `cut A>B`, `mend A>B` | one direction; `A,B>*` means several links |
/// | `drop`, `hold`, `duplicate MESSAGES [as NAME]` | adds a rule for messages; script_rules.hpp |
/// | `lift NAME` | removes a rule |
/// | `release MESSAGES` | delivers messages that a rule has held |
/// | `watch MESSAGES`, `count MESSAGES as NAME` | records messages for `show`, or counts them |
/// | `forge timeout_now A>B`, `forge append_entries A>B` | sends B a message in the name of A |
///
/// | calls and admin requests | |
/// | --- | --- |
/// | `submit NODE [as NAME] [times N]` | sends commands, and does not wait |
/// | `write NODE [times N]` | sends commands, and waits for each reply |
/// | `query NODE as NAME` | sends a linearizable query |
/// | `evict`, `pin`, `unpin`, `transfer NODE at NODE` | sends an admin request to the second node |
/// | `settings NAME=VALUE... at NODE` | changes the settings of the cluster |
/// | `prefer ZONE at NODE` | names the zone that the leader should be in |
/// | `change voters NODE... at NODE` | changes the voters without the leader's plan |
///
/// | time and checks | |
/// | --- | --- |
/// | `run TIME [while CONDITION]` | fails if the condition becomes false; script_conditions.hpp |
/// | `wait CONDITION [within TIME]` | waits for a minute by default |
/// | `expect CONDITION` | fails if the condition is false now |
/// | `remember NAME = NUMBER` | stores a number for later conditions; script_numbers.hpp |
/// | `check` | compares all logs and states |
/// | `show WHAT` | compares the result with the recorded lines below it; script_shows.hpp |

#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/roster_change.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/rest.hpp"
#include "drivers/scripts/script_conditions.hpp"
#include "drivers/scripts/script_network.hpp"
#include "drivers/scripts/script_numbers.hpp"
#include "drivers/scripts/script_options.hpp"
#include "drivers/scripts/script_state.hpp"
#include "drivers/scripts/script_words.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::testing {

/// Thrown if the cluster fails an expectation of the script, with the reason.
class expectation_failed : public std::runtime_error {
public:
  using std::runtime_error::runtime_error;
};

namespace detail {

/// Timeout of a wait without `within`.
inline constexpr interval script_patience = std::chrono::minutes{1};

// -- nodes and clients ----------------------------------------------------------------------------

inline void set_options(script_words& words, script_state& on) {
  auto& setup = on.setup();
  do {
    const auto [name, value] = words.take_setting();
    set_option(setup, name, value);
  } while (!words.done());
  check_setup(setup);
}

/// Runs until `done`. Throws `expectation_failed` with `what` on timeout.
template <class Done> void until(script_state& on, Done done, const std::string& what) {
  if (!on.run().run_until(done, script_patience))
    throw expectation_failed{what};
}

inline void start_nodes(script_words& words, script_state& on) {
  constexpr std::uint64_t letters = 26;
  const auto count = words.take_count("number of nodes");
  if (count > letters)
    throw bad_script{"the maximum is " + std::to_string(letters) + " nodes"};
  auto& run = on.run();
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::string name(1, static_cast<char>('a' + i));
    on.add(i == 0 ? run.found(name) : run.enter(name));
    until(on, [&run] { return unrest(run).empty(); }, name + " does not settle in time");
  }
}

inline std::vector<member_id> take_seeds(script_words& words, script_state& on) {
  return words.accept("seeds") ? on.find_all(words.take_list("a seed")) : std::vector<member_id>{};
}

inline void check_new(const script_state& on, const std::string& name) {
  if (on.knows(name))
    throw bad_script{name + " already exists; use restart to start it again"};
  if (name.find_first_of(".,>|*=\"") != std::string::npos)
    throw bad_script{name + " is not a valid name"};
}

inline void found(script_words& words, script_state& on) {
  const auto name = words.take("a name");
  check_new(on, name);
  on.add(on.run().found(name, take_seeds(words, on)));
}

inline void enter(script_words& words, script_state& on) {
  const auto names = words.take_list("a name");
  const auto seeds = take_seeds(words, on);
  for (const auto& name : names) {
    check_new(on, name);
    if (seeds.empty() && on.run().nodes().empty())
      throw bad_script{name + " has no seed, because no node is running"};
    on.add(on.run().enter(name, seeds));
  }
}

inline void set_zone(script_words& words, script_state& on) {
  const auto zone = words.take("a zone");
  if (const auto good = validate_zone(zone); !good)
    throw bad_script{good.error().detail};
  for (const auto& name : words.take_list("a name"))
    on.run().zones[name] = zone;
}

inline void add_clients(script_words& words, script_state& on) {
  for (const auto& name : words.take_list("a name")) {
    check_new(on, name);
    on.add_client(on.run().add_client(name));
  }
}

/// Calls `f` for each node that a command names.
template <class F> void each_node(script_words& words, script_state& on, F&& f) {
  for (const auto& name : words.take_list("a node"))
    f(on.node(name));
}

/// Calls the simulation's member function `Step` for each node that a command names.
template <auto Step> void each(script_words& words, script_state& on) {
  each_node(words, on, [&](member_id id) { (on.run().*Step)(id); });
}

inline void restart(script_words& words, script_state& on) {
  for (const auto& name : words.take_list("a node")) {
    const auto id = on.find_node(name);
    if (!on.run().sleeps(id) && !on.run().knows_others(id)
        && std::ranges::all_of(on.run().nodes(), [id](member_id other) { return other == id; }))
      throw bad_script{name + " cannot restart, because it knows no running node"};
    on.add(on.run().restart(id));
  }
}

inline void wipe(script_words& words, script_state& on) {
  for (const auto& name : words.take_list("a node")) {
    const auto id = on.find_node(name);
    if (on.run().runs(id))
      throw bad_script{name + " is running; crash it before you wipe its disk"};
    on.run().wipe(id);
  }
}

inline void hang(script_words& words, script_state& on) {
  const auto id = on.node(words.take("a node"));
  on.run().stall(id, place_of::writer, words.take_time());
}

template <bool Full> void fill(script_words& words, script_state& on) {
  for (const auto& name : words.take_list("a node"))
    on.run().fill_disk(on.find_node(name), Full);
}

inline void leave(script_words& words, script_state& on) {
  const auto names = words.take_list("a node");
  const auto limit = words.accept("within") ? words.take_time() : interval{};
  for (const auto& name : names)
    on.run().leave(on.node(name), limit);
}

inline void stop(script_words& words, script_state& on) {
  each_node(words, on, [&](member_id id) { on.run().shut_down(id); });
}

// -- calls and admin requests ---------------------------------------------------------------------

inline void name_call(script_words& words, script_state& on, ticket id) {
  const auto name = words.take("a name for the call");
  if (on.knows(name) || !on.calls.emplace(name, id).second)
    throw bad_script{"the name " + name + " is already in use"};
}

inline void submit(script_words& words, script_state& on) {
  auto& run = on.run();
  const auto at = on.running(words.take("a node"));
  if (words.accept("as"))
    return name_call(words, on, run.submit(at, tally::bump{.who = 1}));
  const auto times = words.accept("times") ? words.take_count("number of times") : 1;
  for (std::uint64_t i = 0; i < times; ++i)
    run.submit(at, tally::bump{.who = 1});
}

inline void ask(script_words& words, script_state& on) {
  const auto at = on.running(words.take("a node"));
  words.require("as");
  name_call(words, on, on.run().ask(at, tally::count{.who = 1}));
}

inline void write(script_words& words, script_state& on) {
  auto& run = on.run();
  const auto at = on.running(words.take("a node"));
  const auto times = words.accept("times") ? words.take_count("number of times") : 1;
  for (std::uint64_t i = 0; i < times; ++i) {
    const auto id = run.submit(at, tally::bump{.who = 1});
    until(on, [&] { return run.answer(id).has_value(); }, "the write received no reply in time");
    if (const auto got = run.answer(id); !*got)
      throw expectation_failed{"the write failed: " + std::string{to_string(got->error().code)}};
  }
}

inline void give_order(script_words& words, script_state& on, order what) {
  words.require("at");
  on.run().give_order(on.node(words.take("a node")), std::move(what));
}

inline void evict(script_words& words, script_state& on) {
  const auto who = on.find(words.take("a node"));
  give_order(words, on, mark_member{.who = who, .status = standing::evicted});
}

template <bool Pinned> void pin(script_words& words, script_state& on) {
  const auto who = on.find(words.take("a node"));
  give_order(words, on, pin_member{.who = who, .pinned = Pinned});
}

inline void transfer(script_words& words, script_state& on) {
  const auto to = on.find(words.take("a node"));
  give_order(words, on, transfer_leadership{.to = to});
}

inline void prefer(script_words& words, script_state& on) {
  give_order(words, on, prefer_leader_zone{words.take("a zone")});
}

inline void change_settings(script_words& words, script_state& on) {
  auto changed = words;
  while (!words.done() && words.peek() != "at")
    static_cast<void>(words.take_setting());
  words.require("at");
  const auto at = on.node(words.take("a node"));
  const auto* in = newest(on.run(), at);
  if (!in)
    throw bad_script{"the node has no settings yet, because it has not entered a cluster"};
  auto rules = in->rules;
  do {
    const auto [name, value] = changed.take_setting();
    set_rule(rules, name, value);
  } while (changed.peek() != "at");
  refuse(complaints(rules));
  on.run().give_order(at, set_rules{.rules = rules});
}

inline void change_voters_at(script_words& words, script_state& on) {
  words.require("voters");
  auto voters = on.find_all(words.take_list("a node"));
  words.require("at");
  const auto at = on.node(words.take("a node"));
  auto& run = on.run();
  run.tell(at, change_voters{.base = run.look(at).newest.index,
                             .voters = std::move(voters),
                             .id = ticket{1}});
}

// -- time and expectations ------------------------------------------------------------------------

inline void remember(script_words& words, script_state& on) {
  const auto name = read_number_name(words);
  words.require("=");
  on.remembered[name] = read_number(words, on)();
}

inline void run(script_words& words, script_state& on) {
  const auto time = words.take_time();
  if (!words.accept("while"))
    return on.run().run_for(time);
  const auto holds = read_condition(words, on);
  words.end();
  const auto end = on.run().now() + time;
  if (on.run().run_until([&] { return !holds(); }, time))
    throw expectation_failed{"the condition did not stay true: " + holds.complaint()};
  on.run().run_for(end - on.run().now());
}

inline void wait(script_words& words, script_state& on) {
  const auto done = read_condition(words, on);
  const auto limit = words.accept("within") ? words.take_time() : script_patience;
  words.end();
  if (!on.run().run_until(done, limit))
    throw expectation_failed{"the condition did not become true: " + done.complaint()};
}

inline void expect(script_words& words, script_state& on) {
  const auto holds = read_condition(words, on);
  words.end();
  if (!holds())
    throw expectation_failed{"the condition is false: " + holds.complaint()};
}

inline void check(script_words&, script_state& on) {
  on.run().check_all();
}

struct command_row {
  std::string_view name;
  void (*carry_out)(script_words&, script_state&);
};

inline constexpr command_row command_rows[]{
    {"options", set_options},
    {"nodes", start_nodes},
    {"found", found},
    {"enter", enter},
    {"zone", set_zone},
    {"client", add_clients},
    {"crash", each<&typed_cluster<tally>::crash>},
    {"restart", restart},
    {"wipe", wipe},
    {"pause", each<&typed_cluster<tally>::pause>},
    {"resume", each<&typed_cluster<tally>::resume>},
    {"hang", hang},
    {"fill", fill<true>},
    {"free", fill<false>},
    {"leave", leave},
    {"stop", stop},
    {"partition", partition},
    {"cut", cut},
    {"mend", mend},
    {"heal", heal},
    {"drop", add_rule<&network::drop>},
    {"hold", add_rule<&network::hold>},
    {"duplicate", add_rule<&network::duplicate>},
    {"lift", lift},
    {"release", release},
    {"watch", watch},
    {"count", count},
    {"forge", forge},
    {"submit", submit},
    {"query", ask},
    {"write", write},
    {"evict", evict},
    {"pin", pin<true>},
    {"unpin", pin<false>},
    {"transfer", transfer},
    {"prefer", prefer},
    {"settings", change_settings},
    {"change", change_voters_at},
    {"remember", remember},
    {"run", run},
    {"wait", wait},
    {"expect", expect},
    {"check", check},
};

inline const command_row* command_named(std::string_view name) {
  const auto* row = std::ranges::find(command_rows, name, &command_row::name);
  return row == std::end(command_rows) ? nullptr : row;
}

} // namespace detail

/// Returns true if `name` is a script command other than `show`.
[[nodiscard]] inline bool is_command(std::string_view name) {
  return detail::command_named(name) != nullptr;
}

/// Executes a command for which `is_command` holds. Throws `bad_script` if the command is invalid,
/// and `expectation_failed` if its check fails.
inline void carry_out(std::string_view name, script_words& words, script_state& on) {
  detail::command_named(name)->carry_out(words, on);
  words.end();
}

} // namespace understudy::testing
