// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Copies and moves the nodes of a group at random while clients call.

#include <understudy/detail/testing/simulator/random.hpp>

#include "programs/processes/support/durable_group.hpp"
#include "programs/processes/support/http_clients.hpp"
#include "programs/processes/support/life_book.hpp"
#include <signal.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace identities {

using lives::random_stream;

/// One node at a time is copied. So a majority of the voters always has its own data.
class identity_troubles {
public:
  identity_troubles(durable_group& group, random_stream random) : group_{&group}, random_{random} {}

  /// Injects one fault, and ends it. Returns a description.
  std::string make_one() {
    using trouble = std::string (identity_troubles::*)();
    constexpr std::array<trouble, 6> all{
        &identity_troubles::copy_beside,    &identity_troubles::copy_in_place,
        &identity_troubles::copy_of_paused, &identity_troubles::put_back,
        &identity_troubles::move_some,      &identity_troubles::swap_two};
    return (this->*random_.pick(all))();
  }

  /// Restarts ended processes until the group is whole.
  [[nodiscard]] bool recover() {
    return await([&] {
      for (auto& one : group_->nodes)
        if (!one.process->is_running())
          group_->start(one);
      return are_whole(group_->nodes);
    });
  }

private:
  resident& draw() {
    return group_->nodes[static_cast<std::size_t>(random_.below(group_->nodes.size()))];
  }

  void let_pass() { lives::pause({}, std::chrono::milliseconds{random_.below(1'500)}); }

  std::string copy_beside() {
    auto& original = draw();
    auto copy = group_->start_copy(original);
    let_pass();
    return "a copy beside " + original.name;
  }

  std::string copy_in_place() {
    auto& original = draw();
    original.end(random_.chance(0.5) ? SIGKILL : SIGTERM);
    auto copy = group_->start_copy(original);
    let_pass();
    group_->start(original);
    let_pass();
    return "a copy in the place of " + original.name;
  }

  std::string copy_of_paused() {
    auto& original = draw();
    resident copy{.name = original.name, .data = group_->copy_data(original)};
    original.process->signal(SIGSTOP);
    group_->start(copy);
    let_pass();
    original.process->signal(SIGCONT);
    let_pass();
    return "a copy while " + original.name + " was paused";
  }

  std::string put_back() {
    auto& one = draw();
    auto old = group_->copy_data(one);
    let_pass();
    one.end(random_.chance(0.7) ? SIGKILL : SIGTERM);
    one.data = std::move(old);
    return "an old copy in the place of " + one.name;
  }

  std::string move_some() {
    std::string what = "moved:";
    for (auto& one : group_->nodes)
      if (random_.chance(0.5)) {
        one.end(SIGTERM);
        one.listen = {};
        one.host = random_.chance(0.5) ? "127.0.0.1" : "127.0.0.2";
        what += ' ' + one.name;
      }
    return what;
  }

  std::string swap_two() {
    auto& one = draw();
    auto& other = draw();
    one.end(SIGKILL);
    if (&one != &other)
      other.end(SIGKILL);
    std::swap(one.listen, other.listen);
    std::swap(one.host, other.host);
    return one.name + " and " + other.name + " at each other's address";
  }

  durable_group* group_;
  random_stream random_;
};

/// Clients of all nodes of a group. They end with this object.
class clients_of {
public:
  clients_of(const durable_group& group, lives::life_book& book, const random_stream& random) {
    std::vector<std::uint16_t> ports;
    for (const auto& one : group.nodes)
      ports.push_back(one.http.number());
    std::uint64_t number = 0;
    for (const auto port : ports) {
      ++number;
      all_.emplace_back(lives::local_client{number, port, book, random.fork("client", number)});
    }
    ++number;
    all_.emplace_back(lives::session_client{number, ports, book, random.fork("client", number)});
  }

private:
  std::vector<std::jthread> all_;
};

} // namespace identities
