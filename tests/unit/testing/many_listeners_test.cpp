// SPDX-License-Identifier: BSL-1.0

// Counts the frames and bytes of durable nodes on simulated sockets, by the number of members.
// UNDERSTUDY_MEMBERS=10,100,300 measures other sizes, and prints the table.

#include <doctest/doctest.h>

#include "drivers/wired/process.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <iostream>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

namespace many_listeners_test {

using namespace understudy;
using namespace understudy::testing;
using namespace understudy::testing::wired;

namespace {

struct traffic {
  double frames = 0;
  double bytes = 0;
};

/// The traffic of one second.
struct rates {
  traffic leader = {};    ///< sent by the leader
  traffic follower = {};  ///< sent by the first follower
  traffic listener = {};  ///< sent by the last listener
  double with_source = 0; ///< frames between the last listener and its source, in both directions
};

/// Five voters and their listeners, with default options.
class counted_cluster final : public observer {
public:
  counted_cluster() {
    options_.election_timeout = options_.core.election_timeout_max;
    options_.membership.compares_digests = true;
    options_.core.snapshot_after_bytes = 256 << 10;
  }

  void grow_to(std::size_t members) {
    while (all_.size() < members) {
      const auto port = static_cast<port_number>(all_.size() + 1);
      data_directory in{.life = {.self = {.id = {random_.next()},
                                          .name = "n" + std::to_string(port),
                                          .start = random_.next(),
                                          .durable = true,
                                          .protocol_version = protocol_newest}}};
      in.life.self.address = protocol::to_address({"host", port, in.life.self.id});
      in.starts = with_start({}, {.since_1970 = port * 1us, .random = random_.next()});
      const start_order how{.found = port == 1,
                            .contacts
                            = port == 1 ? std::vector<member_id>{} : std::vector{member_id{1}}};
      all_.emplace_back(net_, *this, std::move(in), options_, how, random_stream{random_.next()});
      run_for(port <= 6 ? 1s : 5ms);
    }
    run_for(3s);
    REQUIRE(all_.front().core().leads());
    REQUIRE(all_.back().core().committed().content->members.size() == members);
  }

  /// Runs for some seconds, each with `writes` writes of 1,000 bytes at the leader.
  [[nodiscard]] rates measure(int writes) {
    constexpr int seconds = 5;
    rates_ = {};
    const auto before = replies_;
    for (int i = 0; i < seconds * writes; ++i)
      net_.at(net_.now() + interval{1s} * i / writes, [this] {
        const tally::bump what{.who = 1, .ballast = std::string(1'000, 'x')};
        all_.front().call({++calls_}, command{.body = encode_command<tally>(what)});
      });
    share_ = 1.0 / seconds;
    run_for(1s * seconds);
    share_ = 0;
    run_for(2s);
    REQUIRE(replies_ - before == seconds * writes);
    return rates_;
  }

  void wrote(const process& by, line_id over, const protocol::frame& what) override {
    const auto& listener = all_.back();
    const auto& peer = dynamic_cast<const process&>(net_.peer_at(over));
    if (&peer == &listener && what.kind == protocol::frame_kind_of<pull_reply>)
      last_to_reply_ = &by;
    if (share_ == 0)
      return;
    const auto& other = &by == &listener ? peer : by;
    // Until a new source has replied, the pings are still those of an unused connection.
    const bool is_probe
        = what.kind == protocol::frame_kind::ping || what.kind == protocol::frame_kind::pong;
    const bool counts
        = protocol::message_index(what.kind) || (is_probe && &other == last_to_reply_);
    if (counts && (&by == &listener || &peer == &listener) && other.self().id == listener.source())
      rates_.with_source += share_;
    for (auto [who, sent] :
         {std::pair{&all_[0], &rates_.leader}, std::pair{&all_[1], &rates_.follower},
          std::pair{&all_.back(), &rates_.listener}})
      if (who == &by) {
        sent->frames += share_;
        sent->bytes += share_
                       * static_cast<double>(protocol::header_of(what.kind, what.body).size()
                                             + what.body.size());
      }
  }

  void answered(const local_answer& what) override { replies_ += what.result ? 1 : 0; }
  void refused(const process&, const failure& why) override { FAIL(why); }
  void sent(const process&, member_id, const protocol::frame&) override {}
  void taken(const process&, line_id, const peer_message&) override {}
  void stepped(const process&) override {}

private:
  void run_for(interval time) {
    net_.run_until([] { return false; }, time);
  }

  random_stream random_{1};
  sockets net_{random_.fork("network")};
  simulation_options options_;
  std::deque<process> all_;
  rates rates_;
  const process* last_to_reply_ = nullptr; ///< to a pull of the last listener
  double share_ = 0;                       ///< of one frame in the rates; 0: nothing is counted
  std::uint64_t calls_ = 0;
  int replies_ = 0;
};

constexpr int writes_a_second = 20;

/// Returns what one write adds to the traffic of an idle node.
traffic for_a_write(traffic idle, traffic busy) {
  return {(busy.frames - idle.frames) / writes_a_second,
          (busy.bytes - idle.bytes) / writes_a_second};
}

std::ostream& operator<<(std::ostream& out, traffic t) {
  return out << t.frames << " frames, " << static_cast<std::int64_t>(t.bytes) << " bytes";
}

} // namespace

TEST_CASE(
    "an idle listener costs its source five frames a second, and the leader nothing for a write") {
  const auto* asked = std::getenv("UNDERSTUDY_MEMBERS");
  std::istringstream sizes{asked ? asked : "8,24"};
  counted_cluster cluster;
  double first = 0;
  for (std::string size; std::getline(sizes, size, ',');) {
    CAPTURE(size);
    cluster.grow_to(std::stoul(size));
    static_cast<void>(cluster.measure(1)); // the listeners learn which entries the others have
    const auto idle = cluster.measure(0);
    const auto busy = cluster.measure(writes_a_second);
    const auto leader = for_a_write(idle.leader, busy.leader);
    if (asked)
      std::cout << size << " members\n  idle, a second: leader " << idle.leader << "; follower "
                << idle.follower << "; listener " << idle.listener << "; with its source "
                << idle.with_source << " frames\n  a write: leader " << leader << "; follower "
                << for_a_write(idle.follower, busy.follower) << "; listener "
                << for_a_write(idle.listener, busy.listener) << std::endl;
    first = first > 0 ? first : leader.bytes;
    CHECK(idle.with_source <= 5.1);
    CHECK(leader.bytes <= 1.05 * first);
  }
}

} // namespace many_listeners_test
