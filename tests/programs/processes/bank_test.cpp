// SPDX-License-Identifier: BSL-1.0
//
// Runs the example `bank` as processes, and audits its accounts through a client.

#include <understudy/named.hpp>
#include <understudy/remote_client.hpp>

#include <doctest/doctest.h>

#include "support/eventually.hpp"
#include "support/free_port.hpp"
#include "support/logged_process.hpp"
#include "support/scratch.hpp"
#include <httplib.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdint>
#include <fstream>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

UNDERSTUDY_MESSAGES_OF(bank_test_messages, understudy::structures::mailboxes)

namespace bank_test {

using namespace understudy;
using namespace understudy::structures;
using namespace std::chrono_literals;

/// The state of the example's accounts.
struct account {
  static constexpr std::string_view kind_name = "account";
  using messages = commands<>;
  int balance = 1'000;
  std::vector<std::int64_t> statement;
  template <class Archive> void serialize(Archive& archive) { archive(balance, statement); }
};

void wait_until(const std::string& what, const std::function<bool()>& holds) {
  REQUIRE_MESSAGE(test_support::eventually(holds), what);
}

struct bank {
  struct process {
    std::string address = "127.0.0.1:" + std::to_string(test_support::free_port());
    int probes = test_support::free_port();
    std::unique_ptr<test_support::logged_process> running = nullptr;
  };

  /// Starts a process, or restarts it from its directory.
  void start(const std::string& name, const std::string& seed = "") {
    auto& own = all[name];
    own.running = nullptr;
    own.running = std::make_unique<test_support::logged_process>(
        std::vector<std::string>{UNDERSTUDY_BANK_PROGRAM, "--understudy.name=" + name,
                                 "--understudy.listen=" + own.address,
                                 "--understudy.probes=127.0.0.1:" + std::to_string(own.probes),
                                 "--understudy.directory=" + folder.make(name),
                                 "--understudy.leave-on-stop", "--understudy.drain=0s",
                                 seed.empty() ? "--understudy.found"
                                              : "--understudy.seeds=" + all.at(seed).address},
        folder.path(name + ".log"));
    await_transfers(name);
  }

  void leave(const std::string& name) {
    auto& own = *all.at(name).running;
    own.signal(SIGTERM);
    wait_until(name + " ends", [&] { return own.status().has_value(); });
    CHECK(own.status() == 0);
  }

  /// Returns the transfers whose replies a process has received.
  [[nodiscard]] std::vector<std::int64_t> confirmed(const std::string& name) const {
    std::vector<std::int64_t> ids;
    std::ifstream log{folder.path(name + ".log")};
    for (std::string line; std::getline(log, line) && !log.eof();)
      if (line.starts_with("transfer "))
        ids.push_back(std::stoll(line.substr(9)));
    return ids;
  }

  void await_transfers(const std::string& name) const {
    const auto before = confirmed(name).size();
    wait_until(name + " makes transfers", [&] { return confirmed(name).size() >= before + 40; });
  }

  [[nodiscard]] std::string metrics_of(const std::string& name) const {
    const auto got = httplib::Client{"127.0.0.1", all.at(name).probes}.Get("/metrics");
    return got ? got->body : "";
  }

  test_support::scratch folder;
  std::map<std::string, process> all;
};

/// Refuses further transfers, and lets the accepted messages run. Two deaths in a row can set a
/// harmless message aside.
void close_counters(const caller<mailboxes>& client) {
  REQUIRE(client.submit(mailboxes::set_limits{{.mailbox_max = 0}}, 1min).get());
  wait_until("the mailboxes drain", [&] {
    const auto aside = client.query(mailboxes::list_aside{}, {}, 1min).get().value();
    for (const auto& one : aside.items) {
      CHECK(one.reason.starts_with("two hosts have died with it"));
      client.submit(mailboxes::revive{one.id}).wait();
    }
    const auto left = client.query(mailboxes::get_usage{}).get();
    return left && left->waiting + left->set_aside == 0;
  });
}

TEST_CASE_FIXTURE(bank, "each transfer happens once while processes die, pause and are replaced") {
  start("a");
  start("b", "a");
  start("c", "a");
  networked_config config;
  caf::actor_system system{config};
  const auto client = connect_client<mailboxes>(system, {.seeds = {all["c"].address}}).value();
  const auto await_hosts = [&](std::uint64_t count) {
    wait_until(std::to_string(count) + " hosts run", [&] {
      return client.query(mailboxes::get_usage{}).get().transform([](const mail::usage& all) {
        return all.hosts;
      }) == count;
    });
  };

  await_hosts(3);
  wait_until("all three vote", [&] {
    const auto text = metrics_of("c");
    return text.find("\nunderstudy_voters 3\n") != text.npos
           && text.find("\nunderstudy_voters_changing 0\n") != text.npos;
  });
  all["a"].running = nullptr;
  await_hosts(2);
  start("a", "b");
  all["b"].running->signal(SIGSTOP);
  await_hosts(2);
  await_transfers("c");
  all["b"].running->signal(SIGCONT);
  await_hosts(3);
  start("d", "c");
  leave("a");
  start("e", "d");
  leave("b");
  start("c", "d"); // while the lease of its previous process lasts
  await_hosts(3);
  await_transfers("e");
  close_counters(client);

  const named_client names{system, client};
  std::multiset<std::int64_t> booked;
  int total = 0;
  for (int i = 0; i < 50; ++i) {
    const auto one = names.state<account>(std::to_string(i)).get().value();
    total += one.balance;
    booked.insert(one.statement.begin(), one.statement.end());
  }
  CHECK(total == 50'000);
  const auto is_once
      = [&](std::int64_t id) { return booked.count(id) == 1 && booked.count(-id) == 1; };
  CHECK(std::ranges::all_of(booked, is_once));
  for (const auto& one : all)
    CHECK(std::ranges::all_of(confirmed(one.first), is_once));
  MESSAGE("transfers: ", booked.size() / 2);

  const auto metrics = metrics_of("e");
  CHECK(metrics.find("understudy_named_actors{kind=\"account\"} ") != std::string::npos);
  CHECK(metrics.find("resource=\"set_aside\"} 0") != std::string::npos);
}

} // namespace bank_test
