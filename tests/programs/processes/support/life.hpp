// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Plays the life of one group of durable nodes: its founding, faults under client load, and its
/// end.

#include "programs/processes/support/supervised_group.hpp"
#include "programs/processes/support/troubles.hpp"
#include "support/scratch.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <fstream>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace lives {

class life {
public:
  life(std::uint64_t seed, life_totals& totals)
      : random_{seed}, report_{totals},
        group_{draw_group(disk_.path(), random_.fork("group")), disk_.path(), book_, report_} {}

  /// Runs for about `length`. Returns a failure report, or an empty string on success.
  [[nodiscard]] std::string live(std::chrono::seconds length) {
    std::string what;
    try {
      const auto end = clock::now() + length;
      start_clients();
      troubles all{group_, report_, random_.fork("troubles")};
      found(all);
      while (clock::now() < end) {
        all.make_some();
        recover();
      }
      stop_clients();
      compare_copies();
      stop_all();
    } catch (const finding& f) {
      what = f.what();
    }
    stop_clients();
    const auto judging = clock::now();
    if (const auto fault = book_.fault(); !fault.empty())
      what += (what.empty() ? "" : "; and ") + fault;
    report_.took("to judge the history", clock::now() - judging);
    return what.empty() ? what : explain(what);
  }

private:
  void found(troubles& all) {
    auto random = random_.fork("founding");
    for (std::size_t i = 0; i < group_.size(); ++i)
      group_.start(i, std::chrono::milliseconds{random.below(3) * random.below(700)});
    if (random.chance(0.3)) {
      group_.let_pass(std::chrono::milliseconds{random.below(1'500)});
      report_.count("trouble while founding");
      all.make_some();
    }
    await_ready("founding");
    const auto wanted
        = "{\"evict_after_ms\": " + std::to_string(group_.draft().evict_after.count()) + "}";
    test_support::http_caller to{group_.draft().nodes.front().admin.number(), 15s};
    if (const auto got = to.ask("PUT", "/admin/settings", wanted); got.status != 200)
      throw finding{"the settings cannot be changed: " + shown(got)};
    await_whole();
  }

  void start_clients() {
    std::vector<std::uint16_t> ports;
    for (const auto& n : group_.draft().nodes)
      ports.push_back(n.http.number());
    std::uint64_t number = 0;
    for (const auto port : ports) {
      ++number;
      clients_.emplace_back(local_client{number, port, book_, random_.fork("client", number)});
    }
    for (int i = 0; i < 2; ++i) {
      ++number;
      clients_.emplace_back(session_client{number, ports, book_, random_.fork("client", number)});
    }
  }

  void stop_clients() {
    for (auto& one : clients_)
      one.request_stop();
    clients_.clear();
  }

  void await_ready(const std::string& after) {
    if (!group_.wait(90s, [&] {
          return group_.all_ready()
                 || (group_.all_up() && clock::now() - group_.all_up_since() > ready_bound);
        }))
      throw finding{"some processes end again and again after " + after};
    if (!group_.all_ready())
      throw finding{"not all nodes are ready " + in_ms(ready_bound) + " after all run"};
    report_.took("until all nodes were ready after " + after, clock::now() - group_.all_up_since());
  }

  void await_whole() {
    const auto begun = clock::now();
    if (!group_.wait(group_.draft().evict_after + ready_bound, [&] { return group_.is_whole(); }))
      throw finding{"the group does not get all its members and voters back within "
                    + in_ms(clock::now() - begun)};
    report_.took("until the group was whole", clock::now() - begun);
  }

  void recover() {
    await_ready("a trouble");
    await_whole();
  }

  /// Checks that every node has the same value under every key.
  void compare_copies() {
    auto random = random_.fork("last readers");
    std::vector<test_support::http_caller> at;
    for (const auto& n : group_.draft().nodes)
      at.emplace_back(n.http.number(), reply_limit);
    for (std::uint64_t chapter = 0; chapter <= book_.chapter(); ++chapter)
      for (const auto* name : {"blue", "green", "red", "sum"})
        for (std::size_t i = 0; i < at.size(); ++i)
          compare(life_book::key(name, chapter), at[random.below(at.size())], at[i],
                  group_.name(i));
  }

  /// A write whose outcome is unknown may change the value between both reads, but not often.
  void compare(const std::string& key, test_support::http_caller& any,
               test_support::http_caller& at, const std::string& name) {
    std::string newest;
    std::string own;
    for (int tries = 0; tries < 5; ++tries) {
      std::uint64_t index = 0;
      const auto seen = look_up(book_, 0, any, key, &index);
      if (!seen)
        throw finding{"a read of " + key + " fails while all nodes run: " + seen.error().detail};
      const auto got = at.ask("GET", "/kv/" + key + "?consistency=session&at_least="
                                         + std::to_string(index) + "&" + std::string{call_limit});
      const auto copy = read_lookup(got);
      if (!copy)
        throw finding{"a read of " + key + " at " + name + " fails: " + shown(got)};
      newest = seen->value.value_or("nothing");
      own = copy->value.value_or("nothing");
      if (newest == own)
        return;
    }
    throw finding{name + " has another value under " + key + " than the cluster: " + own
                  + " instead of " + newest};
  }

  void stop_all() {
    report_.did("the end: all are told to stop");
    for (std::size_t i = 0; i < group_.size(); ++i)
      group_.end(i, SIGTERM, std::nullopt);
    static_cast<void>(group_.wait(60s, [&] { return group_.all_down(); }));
  }

  [[nodiscard]] std::string explain(const std::string& what) {
    disk_.keep();
    book_.write(disk_.path("history"), report_.begun());
    std::string all = what + "\n\nwhat was done, with seconds since the beginning:\n";
    for (const auto& n : group_.draft().nodes) {
      for (const auto& word : n.command)
        all += word + ' ';
      all += '\n';
    }
    all += report_.deeds();
    for (std::size_t i = 0; i < group_.size(); ++i)
      all += "\n" + group_.name(i) + ": " + group_.latest(i).text + "\n"
             + last_lines(group_.log(i), 12);
    return all + "\nThe directories, logs and the history of all requests are in " + disk_.path()
           + "\n";
  }

  [[nodiscard]] static std::string last_lines(const std::string& path, std::size_t count) {
    std::ifstream from{path};
    std::vector<std::string> lines;
    for (std::string line; std::getline(from, line);)
      lines.push_back(std::move(line));
    std::string all;
    for (auto i = lines.size() - std::min(lines.size(), count); i < lines.size(); ++i)
      all += "  " + lines[i] + '\n';
    return all;
  }

  random_stream random_;
  test_support::scratch disk_;
  life_book book_;
  life_report report_;
  supervised_group group_;
  std::vector<std::jthread> clients_;
};

} // namespace lives
