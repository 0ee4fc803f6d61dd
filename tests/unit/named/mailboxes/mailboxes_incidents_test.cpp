// SPDX-License-Identifier: BSL-1.0
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "support/environment.hpp"
#include "unit/named/mailboxes/support/chain_handlers.hpp"
#include "unit/named/mailboxes/support/money_ledger.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace mailboxes_incidents_test {

using namespace structure_support;
using namespace std::chrono_literals;
using structures::mailboxes;
using event_counts = std::map<std::string_view, std::uint64_t>;

/// Hosts with the default times meet crashing messages, kills, silences, false alarms, joins and an
/// operator. In a storm, those incidents overlap. Otherwise each is judged by itself.
class incident_run : chain_handlers {
public:
  incident_run(std::uint64_t seed, std::uint32_t format, event_counts& seen)
      : world_{seed, format}, seen_{seen}, has_calendar_{format >= 7} {
    threads_max = random().chance(0.5) ? 256 : 2 + random().below(6);
    value_bytes = has_calendar_ && random().chance(0.2) ? 30'000 : 100;
    world_.on_applied = std::bind_front(&incident_run::follow, this);
    world_.submit(mail::join{{1}, lease, 1}); // the first host sets the version of the kinds
    world_.submit(mail::leave{{1}});
    if (has_calendar_)
      prepare_new_structs();
    for (auto left = 2 + random().below(3); left > 0; --left)
      add_node();
    watch();
  }

  /// Returns the rules that the run has broken.
  std::set<std::string> play() {
    world_.run_for(1s);
    for (auto left = is_storm_ ? 4 + random().below(10) : 2; left > 0; --left) {
      load();
      world_.run_for(random().between(0ms, 200ms));
      disturb();
      if (is_storm_)
        world_.run_for(random().between(0ms, random().chance(0.5) ? 1s : 12s));
      else
        settle();
    }
    if (is_storm_)
      settle();
    seen_["doubts"] += doubts;
    seen_["followers"] += followers;
    for (const auto& [event, times] : events)
      seen_[event] += times;
    seen_["transfers"] += ledger_.transfers();
    return broken_;
  }

private:
  static constexpr interval lease = 10s;
  static constexpr const char* always_on = "quick/on";
  static constexpr const char* alarm_clock = "quick/alarm";
  /// A handler asks only the next kind, so no chain is a circle.
  static constexpr std::array<const char*, 3> chain_kinds{"first", "middle", "last"};

  struct node {
    member_id id = {};
    world_process* process = nullptr;
  };

  testing::random_stream& random() { return world_.random; }

  [[nodiscard]] mail_world& world() override { return world_; }

  void require(bool holds, const std::string& otherwise) override {
    if (!holds)
      broken_.insert(otherwise);
  }

  /// Notes a fault, or its end, which lies `time` ahead.
  void note_fault(interval time = {}) { last_fault_ = std::max(last_fault_, world_.now() + time); }

  /// The switch meets the load of one incident. Only the background converts the idle accounts.
  void prepare_new_structs() {
    struct_since = 2 + static_cast<std::uint32_t>(random().below(is_storm_ ? 8 : 4));
    conversion_failures = is_storm_ ? 0.05 : 0;
    for (int i = 0; i < 6; ++i) {
      world_.submit(mail::set_state{"account", "idle" + std::to_string(i), {wire::encode(100)}});
      if (i % 2 == 0)
        world_.submit(mail::set_state{"transfer", std::to_string(i), {wire::encode(100)}});
    }
  }

  // -- nodes --------------------------------------------------------------------------------------

  void add_node() { launch(nodes_.emplace_back()); }

  /// A node without a directory returns under a new id.
  void launch(node& at) {
    if (!at.id || !is_durable_)
      at.id = {all_.size() + 1};
    mail::host_terms terms{lease, handle_limit, 20s, 5s, 1'000, {always_on}};
    for (const auto* kind : {"first", "middle", "last", "quick", "account", "transfer"})
      terms.kinds[kind] = {3, {100ms, 1s}, false, kind == quick_kind || kind == account_kind};
    terms.kinds[std::string{event_kind}] = {3, {100ms, 1s}, false, true, {.entries_max = 30}};
    terms.kinds["account"].structs = terms.kinds["transfer"].structs = {struct_since};
    terms.version = 1'000;
    terms.origin = {at.id, random().next()};
    terms.contact_limit = mail_world::election_timeout;
    at.process = &all_.emplace_back(
        world_process::surroundings{&world_, std::identity{},
                                    [this](auto& in, const auto& what) { return start(in, what); },
                                    [] { return interval{0}; }, true},
        at.id, 1'000, terms, random().next());
    world_.on_connection(at.id);
    std::vector<member_id> ids;
    for (const auto& one : nodes_)
      ids.push_back(one.id);
    if (ids.size() > 1)
      world_.use_nodes(ids, is_durable_);
  }

  [[nodiscard]] static bool is_heard(const node& one) {
    return !one.process->is_dead() && one.process->silence() == 0s;
  }
  [[nodiscard]] bool is_fragile() const {
    return !is_durable_ && !(is_heard(nodes_[0]) && is_heard(nodes_[1]));
  }

  void watch() {
    std::vector<member_id> heard;
    for (const auto& one : nodes_)
      if (is_heard(one))
        heard.push_back(one.id);
    knows_risk_ = knows_risk_ && is_fragile();
    world_.monitor(heard);
    world_.schedule(100ms, [this] { watch(); });
  }

  /// The process may first be silent, while it dumps its core.
  void end(world_process& process) {
    if (process.is_dead())
      return;
    process.crash();
    auto& at = *std::ranges::find(nodes_, &process, &node::process);
    const interval dump = random().chance(0.4) ? 4s : 0s;
    const auto restart = dump + random().between(200ms, random().chance(0.7) ? 3s : 25s);
    world_.schedule(dump, [this, id = at.id] { world_.on_refusal(id); });
    world_.schedule(restart, [this, &at] { launch(at); });
    note_fault(restart);
  }

  void on_crash(world_process& in, const mail::timed_work& of) override {
    if (in.is_dead())
      return;
    ++seen_["crashes"];
    has_crashed_ = true;
    // A handler continues after an operator has set its message aside.
    const auto waiting = world_.read(mail::describe_name{.name = of.of.name}).messages;
    const bool is_ended = taken_out_.contains(of.id) && (waiting.empty() || waiting[0].id != of.id);
    require(is_ended || ++deaths_[of.id] <= 2, "A9: a message has ended three processes");
    name_deaths_ += of.id == excused_ ? 0 : 1;
    require(name_deaths_ <= 5, "A18: a name has ended six processes");
    end(in);
  }

  // -- messages -----------------------------------------------------------------------------------

  [[nodiscard]] chain_step any_step(const std::string& kind, std::uint64_t number) {
    return {kind + '/' + std::to_string(number),
            random().between(0ms, random().chance(0.5) ? 300ms : 5ms), random().chance(0.2),
            random().chance(0.2), random().chance(0.1)};
  }

  void post(const chain_steps& what) {
    for (const auto& one : what)
      names_.insert(one.name);
    world_.submit(letter_for(what));
  }

  /// A wide load has more open chains than a host has trials that run.
  void load() {
    const bool is_wide = threads_max > 100 && !is_storm_ && random().chance(0.05);
    seen_["wide loads"] += is_wide ? 1 : 0;
    const auto count = is_wide ? 130 * nodes_.size() : random().below(12);
    for (std::uint64_t i = 0; i < count; ++i) {
      chain_steps made;
      for (auto kind = is_wide ? 1 : random().below(3); kind < chain_kinds.size(); ++kind)
        made.push_back(any_step(chain_kinds.at(kind), is_wide ? i : random().below(6)));
      if (is_wide)
        made = {{made[0].name}, {made[1].name, 2s}};
      post(is_wide || random().chance(0.8) ? made
                                           : chain_steps{any_step("quick", random().below(6))});
    }
    if (has_calendar_)
      disturb_clocks();
    for (auto left = random().below(5); left > 0; --left)
      transfer();
    for (const interval delay : {50ms, 300ms}) // a switch meets the transfers between two attempts
      world_.schedule(delay, [this] { world_.submit(mail::raise_version{++kinds_version_}); });
    if (random().chance(0.5))
      flood_account();
    if (random().chance(0.7))
      hold_seats();
  }

  /// Callers fill an event, which stores its seats by entry, up to its limits.
  void hold_seats() {
    const auto name = "event/" + std::to_string(random().below(2));
    names_.insert(name);
    for (auto left = 2 + random().below(40); left > 0; --left) {
      const chain_step step{.name = name,
                            .time = random().between(0ms, random().chance(0.1) ? 300ms : 2ms),
                            .failures = random().chance(0.03) ? 1U : 0U,
                            .seed = random().next()};
      const auto take = [this, step](const expected<bytes>& got) {
        const bool is_full = !got && got.error().code == errc::too_large;
        seen_["callers of full actors"] += is_full ? 1 : 0;
        require(!is_full || !acted.contains(step.seed),
                "A29: a caller gets a certain error, although an attempt may have had an effect");
      };
      auto& from = *nodes_.at(random().below(nodes_.size())).process;
      from.after(random().between(0ms, 400ms), [&from, step, take] {
        from.sender.add(letter_for({step}), true, from.now() + 30s, take);
      });
    }
  }

  /// Sets an alarm, and lets the calendar or one wall clock jump. The next messages follow at once.
  void disturb_clocks() {
    const auto far = [this] { return random().between(2s, random().chance(0.5) ? 20s : 8'760h); };
    if (random().chance(0.5))
      world_.set_clock(random().below(3), random().chance(0.5) ? far() : -far());
    if (random().chance(0.5))
      world_.skip(far(), random().chance(0.5));
    post({{.name = alarm_clock, .posted = world_.date(), .alarm = far()}});
  }

  /// Most of these messages run ahead. Some fail, and some cancel the timer of an earlier one.
  void flood_account() {
    const auto name = "account/" + std::to_string(random().below(4));
    for (auto left = 2 + random().below(30); left > 0; --left)
      world_.schedule(random().between(0ms, 300ms) * (left % 2), [this, name] {
        post({{.name = name,
               .time = random().between(0ms, 2ms),
               .checks_hold = random().chance(0.1),
               .sets_timer = random().chance(0.2),
               .cents = static_cast<int>(random().below(81)) - 40,
               .failures = random().chance(0.03) ? 1U : 0U}});
      });
  }

  /// Outside a storm, a transfer may fail once, but has no fault that sets it aside.
  void transfer() {
    const auto rarely = [&] { return is_storm_ && random().chance(0.1); };
    chain_steps made{any_step("transfer", random().below(6))};
    auto& own = made.front();
    own.cents = 1 + static_cast<int>(random().below(120));
    own.failures = rarely() ? 3 : static_cast<std::uint32_t>(random().below(2));
    own.has_limit = random().chance(0.3);
    own.refuses = rarely();
    own.repeats = rarely();
    own.is_split = random().chance(0.4);
    own.posted = has_calendar_ ? world_.date() : 0s;
    const auto wallet = random().below(4);
    for (const auto number : {wallet, (wallet + 1) % 4, random().below(4)})
      made.push_back({.name = "account/" + std::to_string(number),
                      .time = random().between(0ms, 20ms),
                      .refuses = rarely(),
                      .declines = has_calendar_ && random().chance(0.1)});
    post(made);
  }

  /// The askers of that account wait for more than three times `handle_limit`.
  void occupy_account() {
    for (int i = 0; i < 5; ++i)
      post({{"account/0", 20s}});
    for (int i = 0; i < 8; ++i)
      transfer();
    note_fault(100s);
    ++seen_["busy accounts"];
  }

  /// Sends a message whose handler crashes. Another name may ask for it.
  void poison() {
    chain_steps made{
        {poisoned_, random().between(0ms, 400ms), random().chance(0.5), false, false, true}};
    if (random().chance(0.3))
      made.insert(made.begin(), {"middle/customer"});
    const auto neighbors = mail::kind_in(poisoned_) == quick_kind ? random().below(5) : 0;
    for (auto left = neighbors; left > 0; --left)
      world_.submit(letter_for({{poisoned_}}));
    world_.submit(letter_for(made));
    for (auto left = neighbors / 2; left > 0; --left)
      world_.submit(letter_for({{poisoned_}}));
  }

  /// Requires that these names handle a message from now within `limit`.
  void probe(const std::set<mail::address>& names, interval limit, const std::string& rule) {
    for (const auto& name : names)
      world_.submit(letter_for({{name}}));
    world_.run_for(limit);
    for (const auto& name : names)
      require(world_.read(mail::describe_name{.name = name}).waiting == 0, rule);
  }

  // -- incidents ----------------------------------------------------------------------------------

  void disturb() {
    auto& at = nodes_.at(random().below(nodes_.size()));
    note_fault();
    if (!is_storm_ && random().chance(0.1))
      return occupy_account();
    switch (random().below(is_storm_ ? 11 : 7)) {
    case 0:
    case 1:
      for (auto left = is_storm_ ? 1 + random().below(3) : 1; left > 0; --left)
        poison();
      return;
    case 2:
      return end(*at.process);
    case 3:
      return pause(*at.process);
    case 4:
      return raise_false_alarm(at);
    case 5:
      world_.submit(letter_for({{"first/slow", 20s}})); // its own backlog may outlast the faults
      return nodes_.size() < 5 ? add_node() : void();
    case 6:
      at.process->stall_for(25s);
      return note_fault(25s);
    default:
      for (auto left = 1 + random().below(4); left > 0; --left)
        operate();
    }
  }

  void pause(world_process& process) {
    const auto time = random().between(100ms, is_storm_ ? 14s : 5s);
    if (is_storm_ && random().chance(0.5))
      process.isolate_for(time);
    else
      process.pause_for(time);
    note_fault(time);
    if (is_storm_)
      return;
    post({{"quick/waiter"}});
    world_.run_for(time);
    probe({always_on, "quick/waiter"}, 1s,
          "A21: a name waits for the lease of a node that is back");
  }

  /// A proxy refuses the connections of a node that still runs.
  void raise_false_alarm(const node& at) {
    const auto time = random().between(200ms, 8s);
    at.process->isolate_for(time);
    world_.on_refusal(at.id);
    world_.schedule(time, [this, id = at.id, process = at.process] {
      if (!process->is_dead())
        world_.on_connection(id);
    });
    note_fault(time);
  }

  // -- the operator -------------------------------------------------------------------------------

  /// An operator who ends a trial, or begins it again, allows further deaths.
  void repair(const mail::address& name, const auto& command) {
    if (std::string_view{poisoned_}.starts_with(name))
      excuse();
    world_.submit(command);
  }

  /// The handler of the first message may already run.
  void excuse() {
    const auto waiting = world_.read(mail::describe_name{.name = poisoned_}).messages;
    excused_ = waiting.empty() ? excused_ : waiting.front().id;
    deaths_.clear();
    name_deaths_ = 0;
  }

  void operate() {
    const std::vector all(names_.begin(), names_.end());
    const auto name = names_.empty() || random().chance(0.3) ? poisoned_ : random().pick(all);
    const auto waiting = world_.read(mail::describe_name{.name = name}).messages;
    const auto aside = world_.read(mail::list_aside{}).items;
    const auto dead = aside.empty() ? mail::list_aside::item{.to = "none"} : random().pick(aside);
    switch (random().below(11)) {
    case 0:
      return repair(name, mail::pause_names{.name = name});
    case 1:
      return repair("last/", mail::pause_names{.name = "last/", .is_prefix = true});
    case 2:
      return resume_all(true);
    case 3:
      return waiting.empty() ? void() : set_aside(name, random().pick(waiting).id);
    case 4:
      return repair(dead.to, mail::revive{dead.id});
    case 5:
      return erase(dead);
    case 6:
      return repair(name, mail::set_state{.name = name, .state = {bytes{"set"}}});
    case 7:
      return erase(name);
    case 8:
      return world_.submit(mail::set_limits{{.letters_max = 1 + random().below(100)}});
    case 9:
      return cancel_fees();
    default:
      world_.reload();
    }
  }

  void set_aside(const mail::address& name, mail::message_number id) {
    taken_out_.insert(id);
    repair(name, mail::set_aside{id});
  }

  void erase(const mail::list_aside::item& dead) {
    if (dead.id.value != 0)
      ledger_.note(dead.body);
    has_lost_conversion_ = has_lost_conversion_ || (dead.id.value != 0 && dead.body.data.empty());
    repair(dead.to, mail::erase_aside{dead.id});
  }

  void erase(const mail::address& name) {
    for (const auto& one : world_.read(mail::describe_name{.name = name}).messages)
      ledger_.note(one.body);
    for (const auto& one : world_.read(mail::list_aside{}).items)
      if (one.to == name)
        ledger_.note(one.body);
    const mail::erase_names what{.name = name};
    repair(name, mail::erase_actors{what});
  }

  void cancel_fees() {
    world_.submit(mail::cancel_timers{.kind = "transfer", .key = "fee", .is_prefix = true});
  }

  /// Without `includes_poisoned`, it leaves the pause that the cluster has given to that name.
  void resume_all(bool includes_poisoned) {
    for (const auto& one : world_.read(mail::list_pauses{}).items) {
      if (one.name == poisoned_ && !includes_poisoned)
        continue;
      repair(one.name, mail::resume_names{.name = one.name, .is_prefix = one.is_prefix});
      note_fault();
    }
  }

  // -- the rules ----------------------------------------------------------------------------------

  void follow(const bytes& command, const bytes& reply) {
    const auto what = decode_command<mailboxes>(command).value();
    ledger_.follow(world_, what, reply);
    if (const auto* report = std::get_if<mail::report_end>(&what))
      knows_risk_ = knows_risk_ || (report->node && report->defers_trials);
    knows_risk_ = knows_risk_ || std::holds_alternative<mail::report_end_timed>(what);
    seen_["timed reports"] += std::holds_alternative<mail::report_end_timed>(what) ? 1 : 0;
    if (const auto* report = std::get_if<mail::report_silence>(&what))
      knows_risk_ = knows_risk_ || report->defers_trials;
    if (std::holds_alternative<mail::begin>(what) && decode_reply<mail::begin>(reply).value()) {
      ++seen_["trials"];
      require(!knows_risk_, "A22: a trial begins although a death would lose the data");
    }
    seen_["reports during a risk"] += knows_risk_ && std::holds_alternative<mail::report_end>(what);
  }

  /// Waits until the faults have ended, and judges their effects. It then clears them away.
  void settle() {
    const auto deadline = [this] { return last_fault_ + 2 * lease + handle_limit; };
    for (; world_.now() < deadline() && name_deaths_ <= 6; world_.run_for(1s))
      if (is_storm_) { // in a storm, even a healthy name can meet enough deaths for a pause
        resume_all(false);
        cancel_fees();
      }
    for (const auto& name : is_storm_ ? std::set<mail::address>{} : names_) {
      const auto found = world_.read(mail::inspect_name{.name = name});
      require(!found.is_on_trial && !found.pause, "A18: one incident has put a bystander on trial");
    }
    const auto is_refused = [](const auto& one) {
      return one.reason.starts_with("it has no caller")
             || (one.to.starts_with("event/") && one.reason.contains("_max "));
    };
    require(std::exchange(has_crashed_, false) || is_storm_
                || std::ranges::all_of(world_.read(mail::list_aside{}).items, is_refused),
            "A15: one incident without a crash has set a message aside");
    seen_["pauses of the poisoned name"] += world_.read(mail::list_pauses{}).items.size();
    const auto is_conversion = [](const auto& one) { return one.body.data.empty(); };
    require(has_lost_conversion_
                || std::ranges::any_of(world_.read(mail::list_aside{}).items, is_conversion)
                || world_.read(mail::list_conversions{}).states == 0,
            "A30: a state has not been converted");
    conversion_failures = 0;
    names_.insert(always_on);
    probe(std::exchange(names_, {}), 1s, "A23: a healthy name does not reply after the faults");
    require(world_.read(mail::get_usage{}).hosts == nodes_.size(), "A8: a host has not returned");
    for (const auto& one : world_.read(mail::list_delayed{.name = alarm_clock}).items)
      require(wire::decode<chain_steps>(one.body.data.view()).value().front().date
                  > world_.date() - 1s,
              "A27: a timer waits although its date has passed");
    broken_.merge(ledger_.audit(world_));
    seen_["requests of dead letters"] += world_.read(mail::list_requests{}).items.size();
    for (const auto& one : world_.read(mail::list_aside{}).items) {
      require(is_storm_ || one.to != poisoned_
                  || wire::decode<chain_steps>(one.body.data.view()).value().front().crashes,
              "A25: a message is set aside with the culprit of its run");
      erase(one);
    }
  }

  mail_world world_;
  event_counts& seen_;
  const bool has_calendar_; ///< and declines
  money_ledger ledger_;
  const bool is_storm_ = random().chance(0.6);
  const bool is_durable_ = random().chance(0.7);
  const char* const poisoned_ = random().chance(0.7) ? "last/poisoned" : "quick/poisoned";
  std::deque<world_process> all_;
  std::deque<node> nodes_;
  std::set<mail::address> names_; ///< the healthy names that have got messages
  std::map<mail::message_number, int> deaths_;
  std::set<mail::message_number> taken_out_; ///< an operator has set them aside
  int name_deaths_ = 0;
  std::uint32_t kinds_version_ = 1;
  mail::message_number excused_;     ///< its deaths do not count for its name
  bool has_crashed_ = false;         ///< in the present incident
  bool has_lost_conversion_ = false; ///< the operator has erased such a message
  bool knows_risk_ = false;          ///< the leader has reported it, and it lasts
  instant last_fault_;
  std::set<std::string> broken_;
};

TEST_CASE("A7 to A9, A18, A21 to A30: an incident costs only the names that it concerns") {
  using test_support::number_from;
  const auto first = number_from("UNDERSTUDY_SEED", 1);
  const auto seeds = number_from("UNDERSTUDY_STRUCTURE_SEEDS", 40);
  event_counts seen;
  for (auto seed = first; seed < first + seeds; ++seed)
    for (const auto format
         = mailboxes::version_in(seed % 4 == 0 ? protocol_oldest : protocol_newest);
         const auto& rule : incident_run{seed, format, seen}.play())
      FAIL_CHECK(rule, " (seed ", seed, ")");
  std::string text;
  for (const auto& [event, times] : seen)
    text += (text.empty() ? "" : ", ") + std::to_string(times) + " " + std::string{event};
  MESSAGE(text);
  for (const auto* event :
       {"crashes", "doubts", "trials", "reports during a risk", "transfers",
        "requests of dead letters", "timed reports", "followers", "split transfers", "declines",
        "dates", "waits for the calendar", "changed entries", "callers of full actors",
        "loads of several pages", "conversions in the background", "conversions for a message",
        "failed conversions", "handlers of a previous struct after the switch"})
    CHECK_MESSAGE((seen[event] > 0 || seeds < 40), "the runs had no ", std::string{event});
}

} // namespace mailboxes_incidents_test
