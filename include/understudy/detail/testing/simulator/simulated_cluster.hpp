// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The cluster behind a `simulation`, for state machines of every type.

#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/core/log/recovered_members.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/testing/simulator/asking.hpp>
#include <understudy/detail/testing/simulator/event_notes.hpp>
#include <understudy/detail/testing/simulator/incarnation.hpp>
#include <understudy/detail/testing/simulator/invariants.hpp>
#include <understudy/detail/testing/simulator/name_book.hpp>
#include <understudy/detail/testing/simulator/node_counters.hpp>
#include <understudy/detail/testing/simulator/ordering.hpp>
#include <understudy/detail/testing/simulator/simulated_node.hpp>
#include <understudy/detail/testing/simulator/world.hpp>
#include <understudy/status/events.hpp>
#include <understudy/testing/simulator/run_failed.hpp>
#include <understudy/testing/simulator/simulation_options.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The part of a `simulation` that is independent of the state machine's type.
class simulated_cluster : private world<simulated_cluster, node_host, client_host>,
                          public asking<simulated_cluster>,
                          public ordering<simulated_cluster> {
  using base = world<simulated_cluster, node_host, client_host>;
  using party = base::party;
  friend base;

public:
  /// Creates the state machine of a node that starts.
  using machine_maker = std::function<std::unique_ptr<machine_port>(member_id)>;

  simulated_cluster(simulation_options options, std::uint64_t seed, machine_maker make_machine)
      : base{options.links, seed, options.events_kept}, options_{std::move(options)},
        make_machine_{std::move(make_machine)}, seed_{seed},
        random_{random_stream{seed}.fork("simulation")} {
    rules_.allows_differences = options_.allows_differences;
    if (const auto wrong = complaints(options_.parts); !wrong.empty())
      throw run_failed{"part", "parts: " + wrong.front()};
  }

  using base::forge;
  using base::net;
  using base::now;
  using base::overflows;
  using base::release;
  using base::schedule;
  using base::trace;

  /// Returns true if a node whose leave timed out may end now. If unset, it ends at once.
  std::function<bool(member_id)> may_end = {};

  /// Restarts a node that asks to enter again. If unset, `restart` does it.
  std::function<void(member_id)> replace = {};

  /// Returns the newest state machine version that a starting node knows, given the content of its
  /// disk. If unset, the version is 1.
  std::function<std::uint32_t(member_id, const recovered_state&)> build = {};

  /// Returns the newest protocol version that a starting node knows. If unset, it knows all.
  std::function<std::uint32_t(const member&)> protocol = {};

  /// The zones of the nodes that start from now on, by their names.
  std::map<std::string, std::string> zones = {};

  /// Changes the options of a node that starts. If unset, all nodes have the same options.
  std::function<void(simulation_options&)> adapt = {};

  /// All new nodes get a directory, whatever `simulation_options::durable` is.
  bool gives_directories = false;

  // -- nodes and clients -----------------------------------------------------------------------

  /// Starts a node that founds a cluster.
  member_id found(const std::string& name, std::vector<member_id> contacts = {}) {
    return start(name, {.found = true, .contacts = std::move(contacts)});
  }

  /// Starts a node that founds a cluster together with the other nodes in `names`. Their addresses
  /// are its contacts, also after a restart.
  member_id expect(const std::string& name, const std::vector<std::string>& names) {
    return start(name, expected_with(names));
  }

  /// Starts a node as `expect` does, with a backup to restore. If the node is chosen, `replace`
  /// must end it and call `refound`.
  member_id restore(const std::string& name, const std::vector<std::string>& names,
                    backup_offer file) {
    auto how = expected_with(names);
    how.restore = std::move(file);
    return start(name, std::move(how));
  }

  /// Starts a node that enters the cluster of `contacts`. The default is all running nodes.
  member_id enter(const std::string& name, std::vector<member_id> contacts = {}) {
    return start(name, {.contacts = contacts.empty() ? nodes() : std::move(contacts)});
  }

  /// Starts the only member of a recovered cluster, whose first state is `first`. Its later starts
  /// have the options `later`.
  member_id refound(const member& founder, const recovered_state& first, start_order later = {}) {
    auto& own = lives_[names_.add(founder.name, founder.id)];
    own.self = founder;
    own.order = std::move(later);
    guarded([&] { own.use_files(options_.segment_bytes); });
    own.disk->begin_with(first);
    rules_.recovered(*first.base);
    return begin_process(own, {}, {});
  }

  /// Starts the durable member `self` with data that an earlier release has stored. `marks` are as
  /// in `replica::compare_replay`.
  member_id resume_from(const member& self, const recovered_state& kept,
                        std::vector<digest_sum> marks = {}) {
    auto& own = lives_[names_.add(self.name, self.id)];
    own.self = self;
    own.marks = std::move(marks);
    guarded([&] { own.use_files(options_.segment_bytes); });
    own.disk->begin_with(kept);
    return launch(own, {});
  }

  /// Makes the nodes that start from now on run the state machines of `make`, which are of `kind`.
  void use_build(machine_maker make, const machine_kind& kind) {
    make_machine_ = std::move(make);
    build = [version = kind.version](member_id, const recovered_state&) { return version; };
    options_.since_of = kind.since_in;
  }

  /// Sets the versions and the zone of a node that starts with the data `kept`.
  void choose_build(member& self, const recovered_state& kept) const {
    if (build)
      self.machine_version = build(self.id, kept);
    self.protocol_version = protocol ? protocol(self) : protocol_newest;
    if (const auto found = zones.find(self.name); found != zones.end())
      self.zone = found->second;
  }

  /// Starts a caller outside the cluster. It is notified of every node that starts later, unless
  /// `follow_members` is set.
  member_id add_client(const std::string& name) {
    const auto id = names_.add(name, random_);
    guarded([&] {
      client_host host{detail::with_lobby<client>{client{
          options_.client, nodes(), random_source{random_.next()}, options_.client_messages}}};
      base::add(id, name, std::move(host), draw_pace(options_, random_));
    });
    return id;
  }

  /// Ends a node's process. The node loses its memory and a random part of its unsynced writes.
  void crash(member_id node) {
    ++counters_.crashes;
    const bool silent = !random_.chance(options_.crash_noticed);
    counters_.crashes_unnoticed += silent ? 1 : 0;
    end_process(node, silent ? 0.0 : 1.0);
    guarded([&] { lives_.at(node).crash(random_, counters_); });
  }

  /// Restarts a node, and crashes it first if it still runs. A durable node keeps its id and its
  /// log. Any other node becomes a new incarnation with the old name.
  member_id restart(member_id node) {
    if (party_of(node).alive)
      crash(node);
    auto& own = lives_.at(node);
    auto how = own.next_order(nodes(), !rules_.clusters().empty());
    if (!how.returning)
      return start(names_.plain(node), std::move(how), &own);
    ++counters_.returns;
    rules_.returned(node);
    return launch(own, std::move(how));
  }

  /// Passes an operator's decision to a node: see `monitor::trust`.
  expected<void> trust(member_id node) {
    return party_of(node).as<node_host>()->get<monitor>().trust();
  }

  /// Passes an operator's request to a node that waits for it: see `monitor::bootstrap`.
  expected<void> bootstrap(member_id node) {
    return party_of(node).as<node_host>()->get<monitor>().bootstrap();
  }

  /// Erases the disk of a stopped node, which then restarts as a new incarnation.
  void wipe(member_id node) {
    UNDERSTUDY_ASSERT(!runs(node), "only the disk of a stopped node can be wiped");
    counters_.wipes += sleeps(node) ? 1 : 0;
    lives_.at(node).wipe();
  }

  void pause(member_id node) {
    ++counters_.pauses;
    base::pause(party_of(node));
  }
  void resume(member_id node) { base::resume(party_of(node)); }

  /// Stalls one component of a node. Models a hanging disk or a busy state machine.
  void stall(member_id node, place_of part, interval how_long) {
    base::stall(party_of(node), static_cast<std::size_t>(part), how_long);
  }

  /// Sets the capacity of a node or client, until it restarts.
  void set_rates(member_id of, const pace_options::rates& to) { party_of(of).pace.set(to); }

  /// Fills a node's disk so that its log cannot grow, or frees the space again.
  void fill_disk(member_id node, bool full) { lives_.at(node).disk->be_full(full); }

  /// Sets the rate of a node's clock. 1,000 is exact.
  void set_clock(member_id node, std::int64_t permille) {
    base::change_clock(party_of(node), [&](pace& p) { p.go_at(permille, now()); });
  }
  void reset_clock(member_id node) {
    base::change_clock(party_of(node), [&](pace& p) { p.go_as_before(now()); });
  }
  void jump_clock(member_id node, interval ahead) {
    base::change_clock(party_of(node), [&](pace& p) { p.jump(ahead, now()); });
  }

  /// Delivers a notice to a node or client, as its driver would.
  void tell(member_id to, sibling_message what) {
    guarded([&] { base::tell(party_of(to), std::move(what)); });
  }

  /// As `async_calls::reserve`, at a node. Both functions take effect with its next step.
  void reserve_space(member_id node, detail::space_wish wish) {
    lobby_of(node).reserve(std::move(wish));
  }
  void release_space(member_id node, std::size_t count) { lobby_of(node).release(count); }

  /// Records a requested eviction. Called by `ordering`.
  void eviction_requested(member_id whom) { rules_.evictions().ordered(whom); }

  // -- the network ------------------------------------------------------------------------------

  void cut(member_id a, member_id b) { net().cut(a, b), net().cut(b, a); }
  void partition(const std::vector<std::vector<member_id>>& sets) { net().partition(sets); }
  void heal() { net().heal(); }

  // -- time -------------------------------------------------------------------------------------

  void run_for(interval time) {
    guarded([&] { base::advance_until(now() + time); });
  }

  /// Lets time pass until `done`, for at most `limit`. Returns false on timeout.
  template <class Predicate> bool run_until(Predicate done, interval limit) {
    bool result = false;
    guarded([&] { result = base::advance_until(done, limit); });
    return result;
  }

  // -- inspection -------------------------------------------------------------------------------

  /// Returns the running nodes, in the order in which they were started.
  [[nodiscard]] std::vector<member_id> nodes() const {
    std::vector<member_id> running;
    for (const auto& p : base::parties())
      if (p->as<node_host>())
        running.push_back(p->id);
    return running;
  }

  /// Returns the leader with the highest term, or none if no node leads.
  [[nodiscard]] member_id leader() {
    member_id found;
    term_number highest;
    for (const auto id : nodes())
      if (const auto o = look(id); o.leads && o.vote.term >= highest) {
        found = id;
        highest = o.vote.term;
      }
    return found;
  }

  /// Returns true if there is one leader, and all nodes have committed and applied its whole log.
  [[nodiscard]] bool settled() {
    const auto first = leader();
    if (!first)
      return false;
    const auto lead = look(first);
    for (const auto id : nodes()) {
      const auto o = look(id);
      if (o.leads != (id == first) || o.log.last() != lead.log.last()
          || o.commit != o.log.last().index || o.applied != o.commit)
        return false;
    }
    return true;
  }

  /// Returns the identity and the disk of a node.
  [[nodiscard]] const incarnation& life_of(member_id node) const { return lives_.at(node); }

  /// Returns true if a stopped node would restart under its id.
  [[nodiscard]] bool sleeps(member_id node) const { return lives_.at(node).returns_as.has_value(); }

  /// Returns true if the log of a node names members that it can contact.
  [[nodiscard]] bool knows_others(member_id node) const {
    return !members_named_in(lives_.at(node).disk->recover()).empty();
  }

  /// Returns the stopped nodes that would restart under their ids.
  [[nodiscard]] std::vector<member_id> sleepers() const {
    std::vector<member_id> found;
    for (const auto& [id, own] : lives_)
      if (own.returns_as)
        found.push_back(id);
    return found;
  }

  /// Returns true if a running node would restart under its id after a crash now.
  [[nodiscard]] bool keeps_log(member_id node) {
    bool keeps = false;
    guarded([&] { keeps = lives_.at(node).keeps_log(); });
    return keeps;
  }

  [[nodiscard]] bool runs(member_id node) { return base::find(node) && base::find(node)->alive; }

  /// Returns true if another node runs under the name of `who`, and so may count as its restart.
  [[nodiscard]] bool has_namesake(member_id who) {
    return std::ranges::any_of(nodes(), [&](member_id other) {
      return other != who && names_.plain(other) == names_.plain(who);
    });
  }

  [[nodiscard]] bool paused(member_id node) { return party_of(node).paused; }

  [[nodiscard]] observation look(member_id node) {
    auto& p = party_of(node);
    return observe(*p.as<node_host>(), node, p.name, false);
  }

  /// Returns a component of a running node.
  template <class C> [[nodiscard]] const C& part(member_id node) {
    return party_of(node).as<node_host>()->get<C>();
  }

  /// Returns the time on the clock of a node or client.
  [[nodiscard]] instant clock_of(member_id who) { return party_of(who).pace.local(now()); }

  /// Returns the node to which a client sends its calls.
  [[nodiscard]] member_id node_of(member_id caller) {
    return party_of(caller).as<client_host>()->get<client>().node();
  }

  /// Returns the session that a client uses now, if any.
  [[nodiscard]] session_id session_of(member_id caller) {
    return party_of(caller).as<client_host>()->get<client>().session();
  }

  /// Compares the logs, states and configurations of all nodes. Call it when the nodes have
  /// settled.
  void check_all() {
    guarded([&] {
      for (const auto id : nodes()) {
        auto& p = party_of(id);
        const auto o = observe(*p.as<node_host>(), id, p.name, true);
        rules_.verify(o);
        rules_.compare_states(o);
      }
    });
  }

  /// Returns one row for each node: see `status_line`.
  [[nodiscard]] std::vector<std::string> status() {
    const auto name = [this](member_id id) { return name_of(id); };
    std::vector<std::string> rows;
    for (const auto& p : base::parties()) {
      if (std::holds_alternative<std::unique_ptr<client_host>>(p->parts))
        continue;
      auto* host = p->as<node_host>();
      if (base::find(p->id) != p.get())
        continue; // a previous incarnation
      if (!host) {
        rows.push_back("x " + p->name);
        continue;
      }
      const auto o = observe(*host, p->id, p->name, false);
      rows.push_back(status_line(o, p->paused ? 'z' : glyph_of(o), name));
    }
    return rows;
  }

  [[nodiscard]] const invariants& rules() const { return rules_; }
  [[nodiscard]] const node_counters& counters() const { return counters_; }
  [[nodiscard]] const simulation_options& options() const { return options_; }

  /// Returns the last reason that a node reported for failing to enter.
  [[nodiscard]] errc obstacle(member_id node) const { return notes_.obstacle(node); }

  [[nodiscard]] std::string name_of(member_id id) const { return names_.of(id); }

  /// Ends the run with a report.
  [[noreturn]] void fail_run(const std::string& rule, const std::string& seen) {
    auto report = formatted("seed {}: {}\n", seed_, seen);
    report += "last events:\n";
    for (const auto& line : trace().last([this](member_id id) { return name_of(id); }))
      report += "  " + line + "\n";
    report += "nodes:\n";
    for (const auto& line : status())
      report += "  " + line + "\n";
    throw run_failed{rule, report};
  }

private:
  // -- called by the world ----------------------------------------------------------------------

  /// Checks the rules after a step of the core, the log writer or the replica, and after any step
  /// that sent letters.
  void stepped(party& p, std::size_t component, std::span<const letter> sent) {
    auto* node = p.as<node_host>();
    if (!node)
      check_calls(p.id, p.as<client_host>()->get<client>());
    else if (component == static_cast<std::size_t>(place_of::forwarder))
      check_calls(p.id, node->get<forwarder>());
    if (!node || (component > static_cast<std::size_t>(place_of::replica) && sent.empty()))
      return;
    const bool look_inside
        = component == static_cast<std::size_t>(place_of::replica) && is_due(p.id, *node);
    rules_.check(observe(*node, p.id, p.name, look_inside, p.pace.local(base::now())), sent);
  }

  /// Checks all open calls (I28). With hundreds of them, it leaves out steps in proportion.
  void check_calls(member_id of, const auto& owner) {
    if (++call_steps_ % (1 + owner.open_calls() / 128 * 8) != 0)
      return;
    if (const auto* rule = owner.broken_rule())
      throw invariant_violated{"I28", of, std::string{"an open call breaks the rule: "} + rule};
  }

  /// Records a leader's decision to evict. Its event comes only after the rules have seen the mark.
  void told(const sibling_message& what) {
    const auto* change = what.as<change_roster>();
    const auto* mark = change ? std::get_if<mark_member>(&change->what) : nullptr;
    if (mark && mark->status == standing::evicted && !mark->by_operator)
      rules_.evictions().decided(mark->who, runs(mark->who) && !has_namesake(mark->who));
  }

  /// Lets the disk begin a write that a busy log writer takes only later.
  void postponed(party& p, std::size_t component, const sibling_message& what) {
    const auto* write = what.as<store_write>();
    if (write && component == static_cast<std::size_t>(place_of::writer))
      lives_.at(p.id).disk->begin(*write);
  }

  void observed(party& p, sibling_message&& what) {
    if (auto* a = what.as<local_answer>(); a && a->id != ticket{} && !is_part_ticket(a->id))
      base::after_step(calls_.end(a->id, std::move(a->result)));
    else if (auto* e = what.as<node_event>())
      note(p, *e);
    else if (auto* done = what.as<order_done>())
      ++(done->result ? counters_.orders : counters_.orders_refused);
    else if (auto* ended = what.as<leave_ended>())
      base::schedule(interval{0}, [this, &p, how = ended->how] { see_off(p, how); });
    else if (auto* again = what.as<enter_again>())
      base::schedule(interval{0}, [this, &p, how = *again] { renew(p, how); });
  }

  /// Replaces a node that asks to enter again with a new incarnation.
  void renew(party& p, const enter_again& how) {
    if (!p.alive)
      return;
    lives_.at(p.id).retired = true;
    lives_.at(p.id).reenters = how.cluster;
    lives_.at(p.id).reenters_pinned = how.pinned;
    replace ? replace(p.id) : static_cast<void>(restart(p.id));
  }

  /// Ends the process of a node that has left or stopped, and notifies all other nodes.
  void see_off(party& p, leave_outcome how) {
    if (!p.alive)
      return; // another process may run under its id by now
    if (how == leave_outcome::timed_out && may_end && !may_end(p.id))
      return base::schedule(std::chrono::milliseconds{100}, [=, &p, this] { see_off(p, how); });
    counters_.count(how);
    auto& own = lives_.at(p.id);
    own.retired = own.retired || how == leave_outcome::left;
    end_process(p.id, 1);
    guarded([&] { own.crash(random_, counters_); });
  }

  /// `noticed` is the probability that each other node is notified.
  void end_process(member_id node, double noticed) {
    if (auto* host = party_of(node).template as<node_host>(); host && options_.allows_differences) {
      auto& own = lives_.at(node);
      own.verdict = host->template get<monitor>().verdict();
      if (const auto* sums = host->template get<replica>().sums())
        sums->copy_marks(own.marks);
    }
    guarded([&] { base::kill(party_of(node), noticed); });
    notes_.ended(node);
    calls_.lose(node);
  }

  void note(party& p, const node_event& e) {
    base::note(p.id, to_string(e.what), e.detail);
    lives_.at(p.id).retired |= e.what == node_event::kind::evicted;
    if (e.what == node_event::kind::entered)
      lives_.at(p.id).entered = now();
    if (e.what != node_event::kind::diverged || !options_.allows_differences)
      notes_.note(p.id, e, counters_);
  }

  /// Returns true if the node's state is due for comparison with other nodes.
  bool is_due(member_id id, node_host& node) {
    const auto applied = node.get<replica>().applied();
    return !options_.allows_differences && applied.value % options_.digest_every == 0
           && std::exchange(digested_[id], applied) != applied;
  }

  // -- the rest ---------------------------------------------------------------------------------

  /// Runs `f`, and turns a broken rule into `run_failed` with a report.
  template <class F> void guarded(F&& f) {
    try {
      f();
    } catch (const invariant_violated& broken) {
      fail_run(broken.id(), std::string{broken.what()} + " (" + name_of(broken.who()) + ")");
    } catch (const invariant_broken& broken) {
      fail_run("assertion", broken.what());
    } catch (const part_failed& broken) {
      fail_run("part", broken.what());
    }
  }

  party& party_of(member_id id) {
    auto* p = base::find(id);
    UNDERSTUDY_ASSERT(p, "the simulator knows the node");
    return *p;
  }

  detail::with_lobby<with_part<forwarder>>& lobby_of(member_id node) {
    return party_of(node).as<node_host>()->get<detail::with_lobby<with_part<forwarder>>>();
  }

  /// Returns the clock of a node's replica, which advances with each query.
  [[nodiscard]] std::function<instant()> query_clock(member_id node) {
    return [this, node, charged = std::uint64_t{0}]() mutable {
      const auto count = part<replica>(node).counters().queries;
      return base::spend_on_queries(party_of(node), static_cast<std::size_t>(place_of::replica),
                                    count - std::exchange(charged, count));
    };
  }

  member_id start(const std::string& name, start_order how, const incarnation* before = nullptr) {
    const auto id = names_.add(name, random_);
    auto& own = lives_[id];
    own.self = {.id = id, .name = name, .address = name, .start = random_.next()};
    own.self.durable = random_.chance(options_.durable) || gives_directories;
    own.order = before ? before->order : how;
    guarded([&] { own.use_files(options_.segment_bytes); });
    return launch(own, std::move(how),
                  before && own.self.durable ? before->left_behind() : std::nullopt);
  }

  member_id launch(incarnation& own, start_order how,
                   const std::optional<retired_log>& before = {}) {
    choose_build(own.self, before ? before->kept : own.disk->recover());
    return begin_process(own, std::move(how), before);
  }

  member_id begin_process(incarnation& own, start_order how,
                          const std::optional<retired_log>& before) {
    const auto id = own.self.id;
    auto machine = make_machine_(id);
    ++own.starts;
    auto options = options_;
    if (adapt)
      adapt(options);
    guarded([&] { // both calls draw, so separate statements fix their order on every compiler
      auto host = make_node(std::move(options), own, own.plan(std::move(how), before),
                            std::move(machine), random_);
      host.get<replica>().use_clock(query_clock(id));
      host.get<replica>().begin_with(own.verdict);
      if (!own.marks.empty())
        host.get<replica>().compare_replay(own.marks);
      base::add(id, name_of(id), std::move(host), draw_pace(options_, random_),
                own.self.protocol_version);
    });
    introduce(own);
    for (const auto& p : base::parties())
      if (auto* c = p->as<client_host>(); c && !options_.client.follow_members)
        c->get<client>().update_nodes(nodes());
    return id;
  }

  /// Notifies nodes that found a cluster together of the ids at each other's addresses.
  void introduce(const incarnation& own) {
    base::answer_at(address_of(own.self.name), own.self.id);
    for (const auto id : nodes())
      if (const auto& other = lives_.at(id); own.order.expect > 0 && other.order.expect > 0) {
        tell(id, seed_met{address_of(own.self.name), own.self.id});
        tell(own.self.id, seed_met{address_of(other.self.name), id});
      }
  }

  simulation_options options_;
  machine_maker make_machine_;
  std::uint64_t seed_;
  random_stream random_;
  invariants rules_;
  node_counters counters_;
  name_book names_;
  std::map<member_id, incarnation> lives_;
  event_notes notes_;
  std::uint64_t call_steps_ = 0;
  std::unordered_map<member_id, log_index> digested_; ///< index of each node's last comparison
};

} // namespace understudy::testing
