// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a host and a sender on one `mailboxes`, without a cluster. The test plays the handlers.

#include <understudy/structures/mailboxes/host.hpp>
#include <understudy/structures/mailboxes/sender.hpp>

#include "structures/support/stepped.hpp"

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

class host_bench : public stepped<structures::mailboxes>, public mail::host_driver {
public:
  struct actor final : mail::activation {
    actor(host_bench& on, mail::activation_start what) : bench{on}, start{std::move(what)} {
      bench.actors[start.name] = this;
    }
    actor(const actor&) = delete;
    actor& operator=(const actor&) = delete;
    ~actor() override { bench.actors.erase(start.name); }

    void handle(const mail::timed_work& what, std::uint32_t) override { open = what; }
    [[nodiscard]] bool has_begun() const override { return !is_blocked; }
    void stop() override { stops = true; }

    host_bench& bench;
    mail::activation_start start;
    std::optional<mail::timed_work> open;
    bool is_blocked = false;
    bool stops = false;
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

  void start_host(std::uint32_t format = 2) {
    use_version(format);
    host.emplace(*this, apply(mail::join{{1}, terms.lease}), terms);
    run();
  }

  /// Answers calls until only those remain that wait for an entry, or that `delays` selects.
  void run(interval after = {}) {
    pass(after);
    tick();
    while (true) {
      step();
      const auto next = std::ranges::find_if(calls, [&](const open_call& one) {
        const auto* asked = std::get_if<query>(&one.what);
        return asked ? asked->at_least <= now.index : !delays(std::get<command>(one.what));
      });
      if (next == calls.end())
        return;
      next->then(answer(next->what), time());
      calls.erase(next);
    }
  }

  void step() {
    for (const auto& [name, one] : std::map{actors})
      if (one->stops)
        host->on_ended(name, one->start.number, "", time());
    if (host && !host->has_ended())
      static_cast<void>(host->step(time()));
    static_cast<void>(sender.step(time()));
  }

  void post(const std::string& name) {
    apply(mail::letter{name});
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
  void count_error(const mail::address&) override { ++errors; }
  void on_unfit(errc why) override { unfit = why; }

  mail::host_terms terms{std::chrono::hours{1},
                         std::chrono::seconds{30},
                         std::chrono::hours{1},
                         std::chrono::seconds{5},
                         1'000,
                         {},
                         {{"k", {3, {std::chrono::seconds{1}, std::chrono::seconds{5}}}}},
                         {{1}, 1}};
  std::function<bool(const command&)> delays = [](const command&) { return false; };
  errc next_error = errc::none; ///< fails one call
  std::list<open_call> calls;
  std::map<mail::address, actor*> actors;
  std::vector<std::string> warnings;
  int errors = 0;
  int oversized = 0; ///< commands
  errc unfit = errc::none;
  mail::sender sender{*this, {7}};
  std::optional<mail::host> host;

private:
  expected<reply> answer(const request_body& what) {
    const auto as_reply = [this](const bytes& body) { return reply{body, now.index}; };
    if (next_error != errc::none)
      return fail(std::exchange(next_error, errc::none), "from the test");
    if (const auto* asked = std::get_if<query>(&what))
      return answer_query(machine, asked->body, {now.index, now.stamp}).map(as_reply);
    const auto& body = std::get<command>(what).body;
    if (body.size() > std::size_t{1} << 20) {
      ++oversized;
      return fail(errc::too_large, "from the test");
    }
    ++now.index;
    return apply_command(machine, body, now).map(as_reply);
  }
};

} // namespace structure_support
