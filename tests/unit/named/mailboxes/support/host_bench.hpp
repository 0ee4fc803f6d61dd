// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a host and a sender on one `mailboxes`, without a cluster. The test plays the handlers.

#include <understudy/detail/named/host/host.hpp>
#include <understudy/detail/named/sender/sender.hpp>

#include "unit/structures/support/stepped.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace structure_support {

using namespace understudy;
namespace mail = structures::mail;
using structures::detail::handler_step;
using structures::detail::unfitness;

class host_bench : public stepped<structures::mailboxes>, public mail::host_driver {
public:
  struct actor final : mail::activation {
    actor(host_bench& on, mail::activation_start what) : bench{on}, start{std::move(what)} {
      bench.actors[start.name] = this;
    }
    actor(const actor&) = delete;
    actor& operator=(const actor&) = delete;
    ~actor() override { bench.actors.erase(start.name); }

    void handle(const mail::timed_work& what, std::uint32_t in_use) override {
      version = in_use;
      open = what;
      began = bench.has_threads ? std::optional{bench.time()} : std::nullopt;
      bench.handled.push_back(start.name);
    }
    [[nodiscard]] bool take_thread() override {
      if (bench.pool_places == 0)
        return false;
      --bench.pool_places;
      began = bench.time();
      return has_thread = true;
    }
    [[nodiscard]] bool waits_in_vain() const override { return bench.is_clogged; }
    [[nodiscard]] structures::detail::handler_times times(instant) const override {
      return {began, on_thread};
    }
    [[nodiscard]] bool has_doubted() const override { return doubts; }
    [[nodiscard]] mail::address awaited() const override { return target; }
    void end_doubt() override { is_doubted = false; }
    void stop() override { stops = true; }

    host_bench& bench;
    mail::activation_start start;
    std::optional<mail::timed_work> open;
    std::optional<instant> began;
    mail::address target; ///< of its open request
    interval on_thread{0};
    bool has_thread = false;
    bool stops = false;
    bool is_doubted = start.is_doubted;
    bool doubts = false;       ///< its handler has seen the doubt
    std::uint32_t version = 0; ///< of the kinds, for the open message
  };

  struct open_call {
    request_body what;
    taker then;
  };

  virtual ~host_bench() = default;

  [[nodiscard]] instant time() const { return instant{now.stamp.since_founding}; }
  [[nodiscard]] mail::usage usage() const { return machine.query(mail::get_usage{}); }
  [[nodiscard]] bool runs(const std::string& name) const {
    return actors.contains(name) && actors.at(name)->open;
  }

  void start_host() {
    use_version(structures::mailboxes::version_in(protocol_newest));
    host.emplace(*this, apply(mail::join{{1}, terms.lease, terms.version}), terms);
    run();
  }

  /// Answers calls until only those remain that wait for an entry, or that `delays` selects.
  void run(interval after = {}) {
    pass(after);
    tick();
    while (true) {
      step();
      if (returns_at_once && std::exchange(is_probed, false)) {
        host->on_probe(time());
        continue;
      }
      const auto next = std::ranges::find_if(calls, [&](const open_call& one) {
        const auto* asked = std::get_if<query>(&one.what);
        const auto answers = encode_query<structures::mailboxes>(mail::read_answers{});
        if (asked && holds_answers && asked->body.text().front() == answers.text().front())
          return false;
        if (holds_leader && goes_to_leader(one))
          return false;
        return asked ? has_entry_for(*asked) && !is_stalled : !delays(std::get<command>(one.what));
      });
      if (next == calls.end())
        return;
      next->then(answer(next->what), time());
      calls.erase(next);
    }
  }

  /// Answers one query that `holds_leader` has held back.
  void answer_at_leader() {
    const auto next = std::ranges::find_if(calls, goes_to_leader);
    REQUIRE(next != calls.end());
    next->then(answer(next->what), time());
    calls.erase(next);
    run();
  }

  void step() {
    for (const auto& [name, one] : std::map{actors})
      if (one->stops && lets_actors_stop)
        host->on_ended(name, one->start.number, "", time());
    if (host && !host->has_ended())
      static_cast<void>(host->step(time()));
    static_cast<void>(sender.step(time()));
  }

  void post(const std::string& name) {
    apply(mail::letter{name});
    run();
  }

  void report(const std::string& name, handler_step what) {
    host->on_step(name, actors.at(name)->start.number, what, time());
    run();
  }

  /// Ends the open message of a name.
  void end(const std::string& name, mail::timed_result how = {}) {
    auto& one = *actors.at(name);
    how.of = std::exchange(one.open, std::nullopt).value().of;
    host->on_handled(one.start.number, std::move(how), time());
  }

  void call(request_body what, interval, taker then) override {
    calls.push_back({std::move(what), std::move(then)});
  }
  std::unique_ptr<mail::activation> start(const mail::activation_start& what) override {
    return std::make_unique<actor>(*this, what);
  }
  void warn(const std::string& line) override { warnings.push_back(line); }
  [[nodiscard]] std::uint32_t cluster_version() const override { return is_on_client ? 0 : used; }
  void show_slots(const structures::detail::slot_set& owned) override { share = owned.count(); }
  void probe_threads() override { is_probed = true; }
  [[nodiscard]] structures::detail::lease_state lease() const override { return own_lease; }
  void record(const mail::timed_work&, const structures::detail::attempt_record& what) override {
    records.push_back(what);
  }
  void on_unfit(unfitness why) override { unfit = why; }

  mail::host_terms terms{std::chrono::hours{1},
                         std::chrono::seconds{30},
                         std::chrono::hours{1},
                         std::chrono::seconds{5},
                         1'000,
                         {},
                         {{"k", {3, {std::chrono::seconds{1}, std::chrono::seconds{5}}}}},
                         {{1}, 1}};
  std::function<bool(const command&)> delays = [](const command&) { return false; };
  std::function<bool(const command&)> gate = [](const command&) { return true; };
  errc next_error = errc::none; ///< fails one call
  std::list<open_call> calls;
  std::map<mail::address, actor*> actors;
  std::vector<std::string> warnings;
  std::vector<mail::address> handled; ///< in the order of `activation::handle`
  std::vector<structures::detail::attempt_record> records;
  structures::detail::lease_state own_lease{std::chrono::hours{1}};
  bool has_threads = true;     ///< false: no handler begins
  bool returns_at_once = true; ///< false: the handlers hold their threads, so a probe waits
  bool is_probed = false;
  bool is_clogged = false; ///< abandoned handlers hold all threads of the pool
  errc gate_error = errc::rejected;
  bool is_stalled = false;    ///< no query gets a reply
  bool holds_answers = false; ///< only the queries of the sender get no reply
  bool holds_leader = false;  ///< only the queries to the leader get no reply
  bool lets_actors_stop = true;
  std::uint64_t lag = 0; ///< entries by which the replies to queries are older than the log
  bool is_on_client = false;
  std::uint32_t used = 1; ///< the version of the service
  std::size_t share = 0;  ///< the slots that the host reports
  int pool_places = 0;
  int oversized = 0; ///< commands
  std::optional<unfitness> unfit;
  mail::sender sender{*this, {7}};
  std::optional<mail::host> host;

private:
  [[nodiscard]] static bool goes_to_leader(const open_call& one) {
    const auto* asked = std::get_if<query>(&one.what);
    return asked && asked->at_least == understudy::detail::only_at_leader;
  }

  [[nodiscard]] bool has_entry_for(const query& asked) const {
    return asked.consistency == consistency::linearizable || asked.at_least + lag <= now.index;
  }

  expected<reply> answer(const request_body& what) {
    const auto as_reply = [this](const bytes& body) { return reply{body, now.index}; };
    if (next_error != errc::none)
      return fail(std::exchange(next_error, errc::none), "from the test");
    if (const auto* asked = std::get_if<query>(&what)) {
      return answer_query(machine, asked->body, {now.index, now.stamp}, used)
          .transform([this](const bytes& body) { return reply{body, {now.index.value - lag}}; });
    }
    const auto& body = std::get<command>(what).body;
    if (body.size() > std::size_t{1} << 20) {
      ++oversized;
      return fail(errc::too_large, "from the test");
    }
    if (!gate(std::get<command>(what)))
      return fail(gate_error, "from the test");
    ++now.index;
    return apply_command(machine, body, now).transform(as_reply);
  }
};

} // namespace structure_support
