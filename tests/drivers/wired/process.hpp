// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the components of a node behind a real switchboard, as the actors and the exchange do.

#include <understudy/detail/base/machine/typed_machine.hpp>
#include <understudy/detail/cluster/protocol/message_codec.hpp>
#include <understudy/detail/cluster/protocol/switchboard.hpp>
#include <understudy/detail/testing/simulator/simulated_node.hpp>
#include <understudy/detail/testing/simulator/workload.hpp>

#include "drivers/wired/sockets.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing::wired {

/// The directory of a node.
struct data_directory {
  incarnation life = {};
  start_list starts = {};
  bytes records = {};
  std::vector<process_start> history = {}; ///< all starts, for the rules

  /// Returns a copy as a volume snapshot makes it.
  [[nodiscard]] data_directory copy(random_stream& random) const {
    auto made = *this;
    made.life.disk = std::make_shared<simulated_disk>(dynamic_cast<simulated_disk&>(*life.disk));
    made.life.disk->crash(random);
    return made;
  }
};

class process;

/// Receives everything that processes do.
struct observer {
  virtual ~observer() = default;
  virtual void sent(const process& from, member_id to, const protocol::frame& what) = 0;
  /// `by` writes `what` to the connection `over`, including pings and news.
  virtual void wrote(const process& /*by*/, line_id /*over*/, const protocol::frame& /*what*/) {}
  virtual void taken(const process& by, line_id over, const peer_message& what) = 0;
  virtual void stepped(const process& who) = 0;
  virtual void answered(const local_answer& what) = 0;
  virtual void refused(const process& who, const failure& why) = 0;
};

/// One start of a node. The id of a seed is its port.
class process final : public socket_owner {
public:
  process(sockets& net, observer& rules, data_directory in, const simulation_options& options,
          const start_order& how, random_stream random)
      : data{std::move(in)}, net_{net}, rules_{rules}, random_{random},
        node_{make_node(options, data.life, how, make_port(tally{}), random_)},
        switchboard_{{.id = self().id, .start = self().start, .name = self().name},
                     {},
                     random_source{random_.next()},
                     {data.starts, self().address},
                     data.records} {
    port = protocol::endpoint_of(self().address)->port;
    for (const auto seed : how.contacts)
      links_[seed] = {"host", static_cast<port_number>(seed.value)};
    net_.listen(*this);
    if (how.returning)
      switchboard_.was_at(how.returning->self.address);
    step([&](auto&) {
      switchboard_.begin(how.voters, now());
      node_.start(now(), *this);
    });
  }

  [[nodiscard]] const member& self() const { return data.life.self; }
  [[nodiscard]] const raft_core& core() const { return node_.get<raft_core>(); }
  [[nodiscard]] member_id source() const { return node_.get<puller>().source(); }
  [[nodiscard]] bool is_connected(member_id who) const { return switchboard_.is_connected(who); }

  void call(ticket id, request_body what) {
    step([&](auto&) { tell(local_call{id, std::move(what), now() + 1s}); });
  }

  void crash(bool loses_power) {
    if (!runs)
      return;
    net_.end(*this, loses_power);
    data.life.disk->crash(random_);
  }

  // -- called by the network ----------------------------------------------------------------------

  void accepted(line_id id) override {
    step([&](auto& out) { switchboard_.accepted(id, now(), out); });
  }
  void dialed(const endpoint& where, line_id id) override {
    step([&](auto& out) { switchboard_.dialed(where, id, now(), out); });
  }
  void unreachable(const endpoint& where, bool refused) override {
    step([&](auto& out) { switchboard_.unreachable(where, refused, now(), out); });
  }
  void closed(line_id id) override {
    step([&](auto& out) { switchboard_.closed(id, now(), out); });
  }
  void received(line_id id, const std::vector<std::byte>& what) override {
    step([&](auto& out) {
      switchboard_.received(id, what, now(), out);
      for (const auto& m : out.messages)
        rules_.taken(*this, id, m.what);
    });
  }

  // -- called by the ensemble ---------------------------------------------------------------------

  void collect(outbox& out) {
    for (auto& one : out.letters)
      letters_.push_back(std::move(one));
  }
  void stepped(std::size_t) {}

  void observed(sibling_message&& what) {
    if (const auto* answer = what.as<local_answer>())
      rules_.answered(*answer);
    else if (const auto* e = what.as<node_event>())
      if (e->what == node_event::kind::evicted)
        retire();
  }

  /// Learns addresses from notices, and delays the writes to the disk.
  bool postponed(std::size_t component, sibling_message& what) {
    if (const auto* view = what.as<core_view>())
      learn(*view);
    else if (const auto* entered = what.as<entered_cluster>())
      link(entered->roster.content);
    if (component != static_cast<std::size_t>(place_of::writer))
      return false;
    if (const auto* write = what.as<store_write>())
      data.life.disk->begin(*write);
    disk_free_ = std::max(disk_free_, now() + random_.between(100us, 5ms));
    net_.at(disk_free_, [this, component, what] {
      step([&](auto&) { node_.tell_one(component, what, now(), *this); });
    });
    return true;
  }

  data_directory data;

private:
  using line_outbox = protocol::switchboard_outbox;

  [[nodiscard]] instant now() const { return net_.now(); }
  void tell(sibling_message what) { node_.tell(std::move(what), now(), *this); }

  /// Handles one event, and everything that follows from it within the process.
  void step(const std::function<void(line_outbox&)>& event) {
    if (!runs)
      return;
    line_outbox out;
    event(out);
    for (bool again = true; again; out = {}) {
      node_.settle(now(), *this);
      post_letters();
      switchboard_.settle(now(), out);
      notify(out);
      use_sockets(out);
      again = !node_.settled() || !out.write.empty();
    }
    if (auto unsaved = switchboard_.records().take_unsaved(now()))
      data.records = std::move(*unsaved);
    rules_.stepped(*this);
    set_alarm(node_alarm_, node_.next_wake(), [this](auto&) { node_.wake(now(), *this); });
  }

  void post_letters() {
    for (const auto& one : std::exchange(letters_, {})) {
      const auto known = links_.find(one.to);
      const auto to = known != links_.end() ? known->second : endpoint{.who = one.to};
      auto what = protocol::encode(one.what);
      rules_.sent(*this, to.who, what);
      switchboard_.send(to, std::move(what), now());
    }
  }

  void notify(line_outbox& out) {
    for (const auto& [where, who] : out.met) {
      links_.try_emplace(who, endpoint{where.host, where.port, who});
      tell(seed_met{{where.port}, who});
    }
    for (const auto who : out.introduced)
      tell(peer_connected{who});
    for (auto& m : out.messages) {
      if (const auto* census = m.what.as<census_reply>())
        link(census->leader_address);
      else if (const auto* entry = m.what.as<enter_reply>())
        link(entry->leader_address);
      node_.receive(m.from, m.what, now(), *this);
    }
    for (const auto& one : out.lost)
      tell(one);
    for (const auto& one : out.reached)
      tell(one);
    if (out.disowned && !data.life.retired) {
      rules_.refused(*this, *out.disowned);
      data.life.refused = true;
      retire();
    }
  }

  [[nodiscard]] static std::vector<std::byte> stream_of(const std::vector<protocol::frame>& all) {
    std::vector<std::byte> stream;
    for (const auto& one : all) {
      const auto header = protocol::header_of(one.kind, one.body);
      stream.insert(stream.end(), header.begin(), header.end());
      stream.insert(stream.end(), one.body.view().begin(), one.body.view().end());
    }
    return stream;
  }

  void use_sockets(const line_outbox& out) {
    for (const auto& call : out.dial)
      net_.dial(*this, call);
    for (const auto& w : out.write) {
      for (const auto& one : w.what)
        rules_.wrote(*this, w.to, one);
      net_.write(w.to, stream_of(w.what));
      switchboard_.written(w.to, 0, now());
    }
    for (const auto id : out.close)
      net_.close(id);
    set_alarm(switchboard_alarm_, out.wake_at,
              [this](auto& next) { switchboard_.wake(now(), next); });
  }

  void set_alarm(std::optional<instant>& alarm, std::optional<instant> when,
                 const std::function<void(line_outbox&)>& event) {
    if (!when || (alarm && *alarm <= *when))
      return;
    alarm = when;
    net_.at(*when, [this, &alarm, when, event] {
      if (alarm != when)
        return;
      alarm.reset();
      step(event);
    });
  }

  /// Ends the identity. The process needs a moment to stop.
  void retire() {
    data.life.retired = true;
    net_.at(now() + random_.between(1ms, 100ms), [this] { crash(false); });
  }

  void learn(const core_view& view) {
    switchboard_.records().confirm_own(view.confirmed, view.led_from);
    if (std::exchange(newest_, view.newest.content) != view.newest.content)
      link(newest_);
    const std::pair known{view.committed.content, view.leader};
    if (std::exchange(known_, known) == known || !known.first)
      return;
    std::map<member_id, protocol::known_member> members;
    const auto seating = seats(*known.first);
    for (const auto& m : known.first->members)
      members[m.id]
          = {m.name, protocol::endpoint_of(m.address),
             !has_vote(*known.first, m.id) && seating.claim_of(m.id) != claim::temporary_listener};
    switchboard_.learn(known.first->cluster, std::move(members), view.leader);
  }

  /// Keeps the first address of each member, as `directory` does.
  void link(const std::string& address) {
    if (const auto where = protocol::endpoint_of(address))
      links_.try_emplace(where->who, *where);
  }
  void link(const configuration_ptr& roster) {
    if (roster)
      for (const auto& m : roster->members)
        link(m.address);
  }

  sockets& net_;
  observer& rules_;
  random_stream random_;
  node_host node_;
  protocol::switchboard switchboard_;
  std::map<member_id, endpoint> links_;
  std::vector<letter> letters_;
  configuration_ptr newest_;
  std::pair<configuration_ptr, member_id> known_; ///< the committed roster, and the leader
  std::optional<instant> node_alarm_;
  std::optional<instant> switchboard_alarm_;
  instant disk_free_ = {};
};

} // namespace understudy::testing::wired
