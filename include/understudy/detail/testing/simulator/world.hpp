// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Hosts on one timeline, joined by one network: a whole cluster in one thread.
///
/// Every event is on the timeline and every draw comes from one seed, so a run can be repeated bit
/// for bit. The components are the real ones. Only their environment is simulated.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/runtime/parts/ensemble.hpp>
#include <understudy/detail/testing/simulator/capacity.hpp>
#include <understudy/detail/testing/simulator/network.hpp>
#include <understudy/detail/testing/simulator/pace.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/detail/testing/simulator/timeline.hpp>
#include <understudy/detail/testing/simulator/trace.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::testing {

/// Timeline, network and hosts. Each of `Hosts` is an `ensemble`. `Self` derives from it and has
/// - `stepped(party&, std::size_t component, std::span<const letter>)`: called after every call of
///   a component, with what it sent; throws to end the run;
/// - `told(const sibling_message&)`: called with each notice of a component, before its delivery;
/// - `postponed(party&, std::size_t component, const sibling_message&)`: called when a component
///   gets a notice later;
/// - `observed(party&, sibling_message&&)`: called with each notice that no component takes.
template <class Self, class... Hosts> class world {
public:
  /// One host and its surroundings.
  struct party {
    member_id id = {};
    std::string name = {};
    bool alive = true;
    bool paused = false;
    class pace pace = {};
    std::uint32_t protocol = protocol_newest; ///< the newest version that its build knows
    std::variant<std::unique_ptr<Hosts>...> parts = {};

    /// Returns the host, or null if it is of another kind or has crashed.
    template <class Host> [[nodiscard]] Host* as() const {
      const auto* held = std::get_if<std::unique_ptr<Host>>(&parts);
      return held ? held->get() : nullptr;
    }

  private:
    friend world;
    std::optional<instant> timer = {};
    bool batch_open = false;
    std::vector<instant> mailboxes = {}; ///< time until which each component is busy
    instant sync_begins = {};            ///< the time until which a write joins the newest sync
    instant replies_leave = {};          ///< the end of the queries that have run
    std::vector<std::function<void()>> backlog = {};
    std::unordered_map<member_id, detail::narrow_link> links = {};
  };

  /// `events_kept` is the number of recent events that the trace can show.
  world(network_options links, std::uint64_t seed, std::size_t events_kept)
      : trace_{events_kept}, random_{random_stream{seed}.fork("world")},
        network_{links, random_stream{seed}.fork("network")} {}

  world(const world&) = delete;
  world& operator=(const world&) = delete;

  [[nodiscard]] instant now() const { return timeline_.now(); }
  [[nodiscard]] network& net() { return network_; }
  [[nodiscard]] const class trace& trace() const { return trace_; }
  [[nodiscard]] const std::vector<std::unique_ptr<party>>& parties() const { return parties_; }

  /// Returns the number of messages that full send queues have dropped.
  [[nodiscard]] std::uint64_t overflows() const { return overflows_; }

  /// Adds a host and wakes it for the first time. It may take over the id of an ended process.
  template <class Host>
  party& add(member_id id, std::string name, Host what, class pace speed,
             std::uint32_t protocol = protocol_newest) {
    auto p = std::make_unique<party>();
    p->id = id;
    p->name = std::move(name);
    p->pace = std::move(speed);
    p->protocol = protocol;
    p->mailboxes.resize(Host::size);
    p->parts = std::make_unique<Host>(std::move(what));
    UNDERSTUDY_ASSERT(!find(id) || !find(id)->alive, "one process for each id");
    positions_[id] = parties_.size();
    parties_.push_back(std::move(p));
    auto& added = *parties_.back();
    trace_.add({now(), step::fault, id, {}, {.name = "starts"}});
    act(added, [](auto& parts, instant at, auto& driver) { parts.start(at, driver); });
    return added;
  }

  [[nodiscard]] party* find(member_id id) {
    const auto at = positions_.find(id);
    return at == positions_.end() ? nullptr : parties_[at->second].get();
  }

  /// Ends a process and destroys its state. Notifies each other party independently, with the
  /// probability `noticed`.
  void kill(party& p, double noticed) {
    UNDERSTUDY_ASSERT(p.alive, "only a running process can end");
    trace_.add({now(), step::fault, p.id, {}, {.name = "crashes"}});
    p.alive = p.paused = false;
    p.backlog.clear();
    std::visit([](auto& parts) { parts.reset(); }, p.parts);
    for (const auto& other : parties_)
      if (other->alive && random_.chance(noticed))
        notify(*other, peer_lost{p.id, true},
               random_.between(interval{0}, network_.options().delay_max));
  }

  /// Pauses a process. Its events wait until it resumes.
  void pause(party& p) {
    trace_.add({now(), step::fault, p.id, {}, {.name = "pauses"}});
    p.paused = true;
  }

  void resume(party& p) {
    trace_.add({now(), step::fault, p.id, {}, {.name = "resumes"}});
    p.paused = false;
    // New notices must not overtake the backlog.
    for (auto& busy_until : p.mailboxes)
      busy_until = std::max(busy_until, now());
    for (auto& late : std::exchange(p.backlog, {}))
      timeline_.add(now(), action{std::move(late)});
  }

  /// Stalls one component of a party. Models a hanging disk or a busy state machine.
  void stall(party& p, std::size_t component, interval how_long) {
    trace_.add({now(), step::fault, p.id, {}, {.name = "stalls"}, std::to_string(component)});
    auto& busy_until = p.mailboxes.at(component);
    busy_until = std::max(busy_until, now() + how_long);
  }

  /// Keeps a component busy with the queries that it has just run, and delays their replies.
  /// Returns the time on the party's clock at which they end.
  instant spend_on_queries(party& p, std::size_t component, std::uint64_t count) {
    if (const auto work = detail::time_for(count, p.pace.per_second().queries); work > interval{0})
      p.replies_leave = p.mailboxes[component] = std::max(p.mailboxes[component], now()) + work;
    return p.pace.local(std::max(p.replies_leave, now()));
  }

  /// Applies `change` to the clock of a party, and sets its timer again.
  template <class Change> void change_clock(party& p, Change change) {
    trace_.add({now(), step::fault, p.id, {}, {.name = "clock changes"}});
    change(p.pace);
    p.timer.reset();
    if (p.alive)
      arm(p);
  }

  /// Delivers a notice to a party, as its driver.
  void tell(party& p, sibling_message what) {
    trace_.add({now(), step::notice, p.id, {}, summary_of(what)});
    if (!runs(p, [this, &p, what] { tell(p, what); }))
      return;
    act(p, [&](auto& parts, instant at, auto& driver) {
      static_cast<void>(parts.tell(std::move(what), at, driver));
    });
  }

  /// Delivers a notice to a party after a delay.
  void notify(party& p, sibling_message what, interval after) {
    schedule(after, [this, &p, what = std::move(what)] { tell(p, what); });
  }

  /// Calls `what` after a delay.
  void schedule(interval after, std::function<void()> what) {
    timeline_.add(now() + after, action{std::move(what)});
  }

  /// Calls `what`, if it is set, when the present step of a party has ended. Only then can a party
  /// be told something, or be killed.
  void after_step(std::function<void()> what) {
    if (what)
      after_step_.push_back(std::move(what));
  }

  /// Routes messages for `address` to the party `who`. `address` is not the id of a party.
  void answer_at(member_id address, member_id who) { addresses_[address] = who; }

  /// Releases the held messages that match `about`.
  void release(const network::predicate& about) {
    network_.release(about, now(), [&](instant when, in_flight letter) {
      const auto* meant = find(letter.to);
      timeline_.add(when, arrival{std::move(letter), meant});
    });
  }

  /// Puts a message on the network as if `from` had sent it.
  void forge(member_id from, member_id to, peer_message what) {
    post(from, letter{to, std::move(what)});
  }

  /// Adds a custom line to the trace.
  void note(member_id who, std::string_view name, std::string text = {}) {
    trace_.add({now(), step::fault, who, {}, {.name = name}, std::move(text)});
  }

  /// Lets the next event happen. Returns false if there is none.
  bool advance() {
    if (timeline_.empty())
      return false;
    auto next = timeline_.take();
    std::visit([this](auto& what) { this->happen(what); }, next);
    return true;
  }

  /// Executes all events that are due by `when`.
  void advance_until(instant when) {
    while (!timeline_.empty() && timeline_.next() <= when)
      advance();
    timeline_.pass_until(when);
  }

  /// Executes events until `done`, for at most `limit`. Returns true if `done` held.
  template <class Predicate> bool advance_until(Predicate done, interval limit) {
    const auto end = now() + limit;
    while (!done()) {
      if (timeline_.empty() || timeline_.next() > end)
        return false;
      advance();
    }
    return true;
  }

private:
  struct arrival {
    in_flight letter;
    const party* meant; ///< the party that had the receiver's id when the letter was sent
  };
  struct late_notice {
    party* to;
    std::size_t component;
    sibling_message what;
  };
  struct timer {
    party* of;
  };
  struct batch_end {
    party* of;
  };
  struct action {
    std::function<void()> run;
  };
  using event = std::variant<arrival, late_notice, timer, batch_end, action>;

  /// The driver that a host uses while it handles one event.
  struct surroundings {
    world& around;
    party& who;
    std::size_t seen = 0; ///< number of letters already passed to `stepped`

    void collect(outbox& out) {
      for (auto& one : out.letters)
        around.sent_.push_back(std::move(one));
      for (const auto& one : out.notices)
        static_cast<Self&>(around).told(one);
    }
    void observed(sibling_message&& what) {
      around.trace_.add({around.now(), step::event, who.id, {}, summary_of(what)});
      static_cast<Self&>(around).observed(who, std::move(what));
    }
    void stepped(std::size_t component) {
      auto& sent = around.sent_;
      static_cast<Self&>(around).stepped(who, component,
                                         std::span<const letter>{sent}.subspan(seen));
      seen = sent.size();
    }
    bool postponed(std::size_t component, sibling_message& what) {
      return around.postpone(who, component, what);
    }
  };

  /// Minimum delay of a timer. Keeps a component that always asks for "now" from stopping time.
  static constexpr interval timer_resolution = std::chrono::microseconds{10};

  /// Runs `what` in a party. Then settles or batches, sets the timer and posts the letters.
  template <class F> void act(party& p, F&& what) {
    sent_.clear();
    surroundings d{*this, p, 0};
    const auto at = p.pace.local(now());
    std::visit(
        [&](auto& parts) {
          what(*parts, at, d);
          if (p.batch_open)
            return;
          if (const auto batch = p.pace.batch(random_); batch > interval{0}) {
            p.batch_open = true;
            timeline_.add(now() + batch, batch_end{&p});
          } else {
            parts->settle(at, d);
          }
        },
        p.parts);
    arm(p);
    for (auto& letter : sent_)
      post(p.id, std::move(letter));
    sent_.clear();
    for (const auto& next : std::exchange(after_step_, {}))
      next();
  }

  void post(member_id from, letter what) {
    if (const auto known = addresses_.find(what.to); known != addresses_.end())
      what.to = known->second;
    const auto* meant = find(what.to);
    auto* sender = find(from);
    const auto version
        = sender && meant ? std::min(sender->protocol, meant->protocol) : protocol_newest;
    if (version < protocol_newest)
      what.what = detail::as_received(what.what, version);
    const auto leaves_at = departure(sender, meant, what.what, version);
    if (!leaves_at) {
      ++overflows_;
      return;
    }
    network_.post({from, what.to, std::move(what.what)}, *leaves_at,
                  [&](instant when, in_flight letter) {
                    timeline_.add(when, arrival{std::move(letter), meant});
                  });
  }

  /// Queues a message on its link, which has the lower rate of the two parties.
  std::optional<instant> departure(party* from, const party* to, const peer_message& what,
                                   std::uint32_t version) {
    if (!from || !to)
      return now();
    const auto [low, high]
        = std::minmax(from->pace.per_second().link_bytes, to->pace.per_second().link_bytes);
    return high == 0 ? now() : from->links[to->id].send(what, version, low > 0 ? low : high, now());
  }

  void arm(party& p) {
    const auto wish = std::visit([](const auto& parts) { return parts->next_wake(); }, p.parts);
    if (!wish)
      return;
    const auto when = std::max(p.pace.global(*wish), now() + timer_resolution);
    if (p.timer && *p.timer <= when)
      return;
    const auto fires = when + p.pace.lateness(random_);
    p.timer = fires;
    timeline_.add(fires, timer{&p});
  }

  /// Delays a notice for a busy component, in order. Returns true if it was delayed.
  bool postpone(party& p, std::size_t component, sibling_message& what) {
    if (what.is<replica_answer>() && p.replies_leave > now()) {
      timeline_.add(p.replies_leave, late_notice{&p, component, std::move(what)});
      return true;
    }
    auto& busy_until = p.mailboxes[component];
    const auto delay = p.pace.mailbox(component, random_);
    const auto& rates = p.pace.per_second();
    auto work = detail::work_of(what, rates);
    if (what.is<store_write>() && rates.sync_max > interval{0} && p.sync_begins < now()) {
      p.sync_begins = std::max(busy_until, now());
      const auto syncs = what.get<store_write>().vote ? 2 : 1; // a ballot has two copies
      work += syncs * random_.between(rates.sync_min, rates.sync_max);
    }
    if (busy_until < now() && delay + work == interval{0})
      return false;
    busy_until = std::max(busy_until, now() + delay) + work;
    static_cast<Self&>(*this).postponed(p, component, what);
    timeline_.add(busy_until, late_notice{&p, component, std::move(what)});
    return true;
  }

  /// Returns true if a party can act now. A paused party runs `later` when it resumes.
  template <class F> bool runs(party& p, F&& later) {
    if (!p.alive)
      return false;
    if (p.paused)
      p.backlog.push_back(std::forward<F>(later));
    return !p.paused;
  }

  void happen(arrival& a) {
    auto* to = find(a.letter.to);
    const auto from = a.letter.from;
    const bool too_late = to != a.meant
                          && (a.letter.what.template is<requests>()
                              || a.letter.what.template is<relayed_requests>());
    const bool arrives = to && to->alive && !too_late && network_.admits(a.letter);
    trace_.add({now(), arrives ? step::arrival : step::lost, a.letter.to, from,
                summary_of(a.letter.what)});
    if (!arrives)
      return;
    if (to->paused) {
      to->backlog.push_back([this, late = std::move(a)]() mutable { happen(late); });
      return;
    }
    act(*to, [&](auto& parts, instant at, auto& d) {
      static_cast<void>(parts.receive(from, a.letter.what, at, d));
    });
  }

  void happen(late_notice& n) {
    if (!runs(*n.to, [this, copy = n]() mutable { happen(copy); }))
      return;
    trace_.add({now(), step::notice, n.to->id, {}, summary_of(n.what)});
    if (n.what.template is<store_write>() && n.to->pace.per_second().sync_max > interval{0}
        && !std::exchange(n.to->batch_open, true)) // the writes of one sync have one confirmation
      timeline_.add(now(), batch_end{n.to});
    act(*n.to, [&](auto& parts, instant at, auto& d) {
      parts.tell_one(n.component, std::move(n.what), at, d);
    });
  }

  void happen(timer& t) {
    auto& p = *t.of;
    if (!p.alive || p.timer != now())
      return; // an earlier wake time has replaced this timer
    if (!runs(p, [this, copy = t]() mutable {
          copy.of->timer = now();
          happen(copy);
        }))
      return;
    p.timer.reset();
    trace_.add({now(), step::wake, p.id, {}, {}});
    act(p, [](auto& parts, instant at, auto& d) { parts.wake(at, d); });
  }

  void happen(batch_end& b) {
    auto& p = *b.of;
    if (!runs(p, [this, copy = b]() mutable { happen(copy); }))
      return;
    trace_.add({now(), step::settle, p.id, {}, {}});
    p.batch_open = false;
    act(p, [](auto& parts, instant at, auto& d) { parts.settle(at, d); });
  }

  void happen(action& a) { a.run(); }

  class trace trace_;
  random_stream random_;
  network network_;
  timeline<event> timeline_;
  std::vector<std::unique_ptr<party>> parties_;
  std::unordered_map<member_id, std::size_t> positions_;
  std::unordered_map<member_id, member_id> addresses_; ///< the party at each address
  std::vector<letter> sent_;
  std::vector<std::function<void()>> after_step_;
  std::uint64_t overflows_ = 0;
};

} // namespace understudy::testing
