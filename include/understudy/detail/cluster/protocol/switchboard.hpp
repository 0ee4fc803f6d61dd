// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Manages all connections of a node, without access to the network.
///
/// The driver reports events of its sockets and the time. It receives messages from peers, and
/// requests to connect, write and close.
///
/// Two processes keep one connection, which carries messages in both directions. The sender of a
/// message is the node that the connection belongs to, whatever the message contains (T6).
///
/// A durable node shows its starts before its messages are taken (peer_register.hpp). A connected
/// process with an older start of that node is pinged first. A node that has moved looks for its
/// original before it accepts a peer (former_address.hpp).

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/random.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/cluster/protocol/channel.hpp>
#include <understudy/detail/cluster/protocol/connection_counters.hpp>
#include <understudy/detail/cluster/protocol/dial_plan.hpp>
#include <understudy/detail/cluster/protocol/disputes.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/first_contacts.hpp>
#include <understudy/detail/cluster/protocol/former_address.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/hello.hpp>
#include <understudy/detail/cluster/protocol/known_roster.hpp>
#include <understudy/detail/cluster/protocol/line.hpp>
#include <understudy/detail/cluster/protocol/line_table.hpp>
#include <understudy/detail/cluster/protocol/peer_register.hpp>
#include <understudy/detail/cluster/protocol/places.hpp>
#include <understudy/detail/cluster/protocol/start_report.hpp>
#include <understudy/detail/cluster/protocol/switchboard_options.hpp>
#include <understudy/detail/cluster/protocol/switchboard_outbox.hpp>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// All connections of a node. Not thread-safe. Call `settle` after one or more other calls.
class switchboard {
public:
  static constexpr const char* files_are_short = "the process is near its limit of open files";

  /// `starts` are those of this node, and `saved` is an earlier `peer_register::save`.
  switchboard(hello own, switchboard_inputs options, random_source random, start_report starts = {},
              const bytes& saved = {})
      : own_{std::move(own)}, options_{options}, random_{random}, lines_{options_},
        register_{own_.id, std::move(starts), saved}, plan_{own_.id, options_.dialing} {}

  /// Sets the address that the node's own log has for it. Call this before any connection.
  void was_at(const std::string& address) {
    if (address != register_.own().address && register_.own().starts.count() > 0)
      former_ = former_address{endpoint_of(address), options_.dialing.start_patience};
  }

  /// Sets the node's cluster and its members. `cluster` is none until the node has entered.
  void learn(cluster_id cluster, std::map<member_id, known_member> members, member_id leader = {}) {
    own_.cluster = cluster;
    leader_ = leader;
    roster_.learn(std::move(members));
  }

  /// Call this at startup. `voters` have received the node's starts before, and check them again.
  void begin(const std::vector<member_place>& voters, instant now) {
    contacts_.begin(voters, plan_, options_.dialing.start_patience, now);
  }

  /// Sends `what` to the node at `to`, and connects to it if necessary.
  void send(const endpoint& to, frame what, instant now) {
    const auto at = line_to(to);
    if (!to.who && !disowned_)
      look_behind(to, at, now);
    if (disowned_ || contacts_.withholds(what.kind, now)
        || (!at && (to.host.empty() || plan_.who_is(to) == own_.id)))
      ++lines_.counters.dropped;
    else if (at)
      lines_.send(*at, std::move(what));
    else
      plan_.want(to, std::move(what), now);
  }

  /// A peer has opened the connection `id`. See `line` for the two flags.
  void accepted(line_id id, instant now, switchboard_outbox& out, bool is_for_node = false,
                bool is_for_client = false) {
    if (lines_.is_full())
      return refuse(id, limit_is_reached, out);
    ++lines_.counters.accepted;
    lines_.add(id, std::nullopt, own_, register_.own(), now, out);
    lines_.at(id).is_for_node = is_for_node;
    lines_.at(id).is_for_client = is_for_client;
  }

  /// Closes the connection `id`, which a peer has just opened.
  void refuse(line_id id, const std::string& why, switchboard_outbox& out) {
    ++lines_.counters.accepted;
    turn_away(id, why, out);
  }

  /// The driver has opened the connection `id` to `where`.
  void dialed(const endpoint& where, line_id id, instant now, switchboard_outbox& out) {
    ++lines_.counters.dialed;
    auto own = own_;
    if (where.who == own_.id) {
      own.cluster = {}; // another cluster may use the former address now, and must not be disturbed
      former_.connected();
    }
    lines_.add(id, where, std::move(own), register_.own(), now, out);
    lines_.at(id).is_probe = plan_.end_probe(where);
  }

  /// The driver could not connect to `where`. `refused` is true if the host refused the connection.
  void unreachable(const endpoint& where, bool refused, instant now, switchboard_outbox& out) {
    if (where.who == own_.id) {
      refused ? report_move(out) : former_.try_again();
      return former_.ended(now);
    }
    if (plan_.end_probe(where))
      return;
    const auto was_connected = plan_.failed(where, now, random_);
    const auto who = plan_.who_is(where);
    contacts_.unreachable(who);
    if (was_connected && who && !peers_.contains(who))
      out.lost.push_back({who, refused && *was_connected && options_.refused_means_ended});
  }

  void received(line_id id, std::span<const std::byte> data, instant now, switchboard_outbox& out) {
    lines_.counters.received_bytes += data.size();
    use(id, now, out, [&](channel& end, channel_outbox& came) { end.received(data, now, came); });
  }

  /// The peer has taken a part of the last write, and `left` bytes of it remain.
  void written(line_id id, std::size_t left, instant now) {
    if (auto* l = lines_.find(id)) {
      l->end.written(left, now);
      lines_.touch(id);
    }
  }

  /// The socket of the connection `id` is closed.
  void closed(line_id id, instant now, switchboard_outbox& out) {
    if (lines_.find(id))
      remove(id, now, out);
  }

  /// Call this at or after the time in `wake_at`.
  void wake(instant now, switchboard_outbox& out) {
    lines_.wake_at.reset();
    for (const auto id : lines_.ids())
      use(id, now, out, [&](channel& end, channel_outbox& came) { end.wake(now, came); });
    plan_.tidy(now, [&](member_id who) { return peers_.contains(who); });
    register_.keep_only([&](auto who) { return roster_.may_have(who) || is_connected(who); }, now);
    register_.mark_listeners([&](auto who) { return roster_.is_listener(who); });
    moves_.pump(peers_, register_, roster_, plan_, now);
  }

  /// Writes queued frames, opens due connections, and sets `wake_at`.
  void settle(instant now, switchboard_outbox& out) {
    if (!former_.is_awaited(now))
      for (const auto id : std::exchange(unjudged_, {}))
        judge(id, now, out);
    for (const auto id : lines_.take_touched())
      if (auto* l = lines_.find(id)) {
        if (l->peer && l->starts)
          send_news(*l, now);
        if (const auto why = lines_.write(id, *l, now, out))
          end(id, *l, *why, now, out);
      }
    const auto newest = [&](member_id who) { return place_of(who, register_, roster_); };
    for (auto& call : plan_.due(now, lines_.wake_at, newest))
      if (is_taken(call, peers_, register_, roster_)) {
        unreachable(call.to, false, now, out);
        lines_.wake_at = now; // plans the next attempt
      } else {
        out.dial.push_back(std::move(call));
      }
    if (const auto at = former_.due(now, lines_.wake_at))
      out.dial.push_back({*at, *at});
    out.disowned = disowned_;
    out.wake_at = lines_.wake_at;
    lines_.counters.open = lines_.size();
  }

  [[nodiscard]] bool is_connected(member_id who) const { return peers_.contains(who); }
  [[nodiscard]] bool is_connected(const endpoint& to) const {
    return peers_.contains(plan_.who_is(to));
  }
  [[nodiscard]] const connection_counters& counters() const { return lines_.counters; }
  [[nodiscard]] peer_register& records() { return register_; }

private:
  static constexpr const char* limit_is_reached = "connections_max is reached";

  /// Writes nothing more. So a client completes no introduction, and pauses before its next try.
  void turn_away(line_id id, const std::string& why, switchboard_outbox& out) {
    ++lines_.counters.refused;
    lines_.complain(out, "refused a connection, because " + why);
    lines_.remove(id);
    out.close.push_back(id);
  }

  [[nodiscard]] std::optional<line_id> line_to(const endpoint& where) const {
    const auto found = peers_.find(plan_.who_is(where));
    return found == peers_.end() ? std::nullopt : std::optional{found->second};
  }

  /// A load balancer can lead a new node to itself, or two new nodes to each other.
  void look_behind(const endpoint& seed, std::optional<line_id> at, instant now) {
    if (plan_.who_is(seed) == own_.id)
      plan_.doubt(seed, std::chrono::seconds{1}, now);
    else if (!own_.cluster && at && lines_.at(*at).starts) // a probe ends at the peer's starts
      plan_.doubt(seed, std::chrono::seconds{3}, now);     // a founder needs one peer for 2 s
  }

  // -- introductions ------------------------------------------------------------------------------

  template <class Step> void use(line_id id, instant now, switchboard_outbox& out, Step step) {
    auto* l = lines_.find(id);
    if (!l)
      return;
    channel_outbox came;
    step(l->end, came);
    if (is_new_client(*l) && (l->is_for_node || lines_.is_full_for_clients()))
      return turn_away(id, l->is_for_node ? files_are_short : limit_is_reached, out);
    lines_.touch(id);
    if (l->is_for_client && l->end.has_met() && l->end.theirs().role != peer_role::client)
      return refuse_other_user(id, *l, now, out);
    if (came.said.starts && l->end.theirs().id == own_.id && came.said.starts == register_.own())
      return end(id, *l, {errc::duplicate_id, "the peer is this process"}, now, out);
    if (came.said.starts && !came.said.end)
      return take_starts(id, *l, *came.said.starts, now, out);
    if (came.said.introduced && !introduce(id, *l, *came.said.introduced, now, out))
      return;
    if (l->peer && l->starts && !check_starts(id, now, out)) // the records may have changed
      return;
    if (l->peer && register_.is_void(l->peer))
      return refuse_starts(id, copied_directory_of(l->peer), refusal_force::verdict, now, out);
    for (auto& m : came.said.messages) {
      if (l->starts) // a client shows no starts
        register_.note(l->peer, m);
      out.messages.push_back({l->peer, std::move(m)});
    }
    for (const auto& one : came.said.outlived)
      register_.learn(one);
    for (const auto& news : came.said.news)
      take_news(l->peer, news, now);
    const auto answers = l->end.answers();
    if (came.said.end)
      end(id, *l, *came.said.end, now, out, came.said.force);
    for (const auto& one : disputes_.answered(id, answers))
      decide(one, now, out);
  }

  /// Checks an identified peer. Returns true if the connection continues.
  bool is_welcome(line_id id, line& l, const hello& theirs, instant now, switchboard_outbox& out) {
    lines_.identified(id);
    if (is_to_former_address(l) && theirs.id != own_.id) {
      refuse(id, l, "expected another node at this address", now, out);
      return false;
    }
    if (const auto good = roster_.check(theirs, own_); !good) {
      if (good.error().code == errc::cluster_mismatch && theirs.role == peer_role::node)
        out.clusters.push_back({theirs.cluster, l.dialed ? to_address(*l.dialed) : std::string{}});
      l.end.close(good.error());
      end(id, l, good.error(), now, out);
      return false;
    }
    if (!l.dialed || !l.dialed->who || l.dialed->who == theirs.id)
      return true;
    const auto wanted = l.dialed->who;
    if (own_.role == peer_role::client) // each attempt replaces its connection to the other node
      plan_.abandon(*l.dialed);
    refuse(id, l, "expected another node at this address", now, out);
    if (!peers_.contains(wanted))
      out.lost.push_back({wanted, false});
    return false;
  }

  /// Both peers have accepted each other. Returns true if the connection continues.
  bool introduce(line_id id, line& l, const hello& theirs, instant now, switchboard_outbox& out) {
    if (l.starts ? !check_starts(id, now, out) : !is_welcome(id, l, theirs, now, out))
      return false;
    const auto before = line_to({.who = theirs.id});
    if (l.starts && before && has_fewer_starts(lines_.at(*before), l.starts->starts)) {
      refuse(id, l, "an older process has connected meanwhile", now, out); // the next try pings it
      return false;
    }
    if (l.starts) // only now, because a copy of another member refuses this node
      register_.accept(theirs.id, *l.starts);
    if (l.dialed && !l.dialed->who) {
      plan_.answered(*l.dialed, theirs.id);
      out.met.emplace_back(*l.dialed, theirs.id);
    }
    const auto recent = l.since - options_.connection.silence_max;
    if (before && outlives(lines_.at(*before), l, own_.id < theirs.id, recent)) {
      hand_over_held(theirs.id, *before);
      refuse(id, l, "the peers are already connected", now, out);
      return false;
    }
    if (l.dialed)
      plan_.succeeded(*l.dialed);
    l.peer = theirs.id;
    l.since = now;
    peers_[theirs.id] = id;
    contacts_.accepted(theirs.id);
    out.introduced.push_back(theirs.id);
    hand_over_held(theirs.id, id);
    if (before) // last, because this can end a dispute, whose winner replaces `id` in turn
      refuse(*before, lines_.at(*before), "a newer connection replaces this one", now, out);
    return lines_.find(id) != nullptr;
  }

  void hand_over_held(member_id peer, line_id to) {
    for (auto& f : plan_.connected(peer))
      lines_.send(to, std::move(f));
  }

  // -- starts -------------------------------------------------------------------------------------

  [[nodiscard]] bool is_to_former_address(const line& l) const {
    return l.dialed && l.dialed->who == own_.id;
  }

  /// Reports that this node is at its new address, unless its original has refused it.
  void report_move(switchboard_outbox& out) const {
    if (!disowned_)
      out.reached.push_back({own_.id, register_.own().address});
  }

  /// Takes the starts that the peer of a new connection has shown.
  void take_starts(line_id id, line& l, const start_report& shown, instant now,
                   switchboard_outbox& out) {
    const auto theirs = l.end.theirs();
    if (!is_welcome(id, l, theirs, now, out))
      return;
    l.starts = shown;
    contacts_.reached(theirs.id, id);
    if (theirs.id == own_.id) { // the copy waits for the refusal of the original
      if (precedes(register_.own().starts, shown.starts))
        refuse_copy(id, now, out);
    } else if (l.is_probe && l.dialed->who) {
      if (register_.address_of(theirs.id) == shown.address)
        out.reached.push_back({theirs.id, shown.address});
      refuse(id, l, "the address is right", now, out);
    } else if (l.is_probe && plan_.who_is(*l.dialed) == theirs.id && is_connected(theirs.id)) {
      refuse(id, l, "the peers are already connected", now, out);
    } else if (former_.is_awaited(now)) {
      unjudged_.push_back(id);
    } else {
      judge(id, now, out);
    }
  }

  /// Decides whether the process that has shown its starts may take part.
  void judge(line_id id, instant now, switchboard_outbox& out) {
    const auto* l = lines_.find(id);
    if (l && !disowned_ && !ask_older(l->starts->starts, {.who = l->end.theirs().id, .newer = id})
        && check_starts(id, now, out))
      use(id, now, out, [](channel& end, channel_outbox& came) { end.accept(came); });
  }

  /// Refuses a peer whose starts contradict the records. Returns true if the connection continues.
  bool check_starts(line_id id, instant now, switchboard_outbox& out) {
    const auto& l = lines_.at(id);
    const auto who = l.end.theirs().id;
    const auto good = register_.check(who, l.starts->starts);
    if (good)
      return true;
    const auto force = register_.force_against(who, l.starts->starts);
    if (force == refusal_force::objection) // this node may be a copy among copies
      former_.try_again();
    refuse_starts(id, good.error(), force, now, out);
    return false;
  }

  /// If a process with an older start is connected, pings it and returns true.
  bool ask_older(const start_list& newer, dispute about) {
    const auto older = line_to({.who = about.who});
    return older && disputes_.open(lines_, *older, newer, std::move(about));
  }

  /// Ends a dispute whose older process has replied.
  void decide(const dispute& about, instant now, switchboard_outbox& out) {
    if (about.newer != 0)
      return refuse_copy(about.newer, now, out);
    register_.outlive(about.told);
    register_.learn(about.told);
  }

  /// Refuses a process whose original has just answered. A node without a leader only objects,
  /// because the majority may have replaced the original.
  void refuse_copy(line_id id, instant now, switchboard_outbox& out) {
    const bool has_leader = leader_ == own_.id ? roster_.size() == 1 || is_accepted({}, now)
                                               : has_accepted(leader_, now);
    if (const auto* l = lines_.find(id))
      refuse_starts(id, copied_directory_of(l->end.theirs().id),
                    has_leader ? refusal_force::verdict : refusal_force::objection, now, out);
  }

  void refuse_starts(line_id id, const failure& why, refusal_force force, instant now,
                     switchboard_outbox& out) {
    auto& l = lines_.at(id);
    lines_.complain(out, describe(l, roster_), why);
    l.end.refuse(why, force);
    close(id, l, now, out);
  }

  /// Returns true if the member `who` has been accepting this node for a while. A node that starts,
  /// or continues after a pause, has only new connections.
  [[nodiscard]] bool has_accepted(member_id who, instant now) {
    const auto at = line_to({.who = who});
    return at && roster_.may_have(who) && lines_.at(*at).starts
           && now - lines_.at(*at).since >= options_.connection.silence_max;
  }

  /// Returns true if any member except `without` has been accepting this node for a while.
  [[nodiscard]] bool is_accepted(member_id without, instant now) {
    return std::ranges::any_of(peers_, [&](const auto& peer) {
      return peer.first != without && has_accepted(peer.first, now);
    });
  }

  /// Takes a refusal of this node's starts. `by` is none if it came over a new connection.
  void take_refusal(member_id by, const failure& why, refusal_force force, instant now) {
    if (force == refusal_force::verdict || !is_accepted(by, now))
      disowned_ = why;
  }

  /// A leader with followers leaves it to them to tell the listeners what the voters have
  /// confirmed.
  void send_news(line& to, instant now) {
    const bool only_starts
        = leader_ == own_.id && roster_.has_followers() && roster_.is_listener(to.peer);
    const auto news = register_.news_for(to.told, now, only_starts);
    if (!news)
      return;
    if (const auto outlived = register_.outlived_in(*news); !outlived.empty())
      to.end.send(encode(outlived));
    to.end.send(encode(*news));
  }

  /// Merges a peer's records of starts into the register.
  void take_news(member_id from, const peer_news& news, instant now) {
    register_.confirm(from, news.confirmed);
    for (const auto& one : news.others)
      if (one.who == own_.id) {
        if (const auto good = register_.check_own(one); !good)
          take_refusal(from, good.error(), peer_register::force_of(one, register_.own().starts),
                       now);
      } else if (!ask_older(one.starts, {.who = one.who, .told = one})) {
        register_.learn(one);
      }
  }

  // -- the end of a connection --------------------------------------------------------------------

  /// Closes a connection that is not needed.
  void refuse(line_id id, line& l, const char* why, instant now, switchboard_outbox& out) {
    l.end.close(why);
    close(id, l, now, out);
  }

  void refuse_other_user(line_id id, line& l, instant now, switchboard_outbox& out) {
    const failure why{
        errc::not_trusted,
        "without a cluster key, only the node's own user and root can connect a "
        "node, if it can recognize them: give all nodes a cluster key or certificates"};
    l.end.refuse(why, refusal_force::verdict);
    end(id, l, why, now, out);
  }

  /// Closes a connection that has failed, or that the peer has closed.
  void end(line_id id, line& l, const failure& why, instant now, switchboard_outbox& out,
           refusal_force force = refusal_force::verdict) {
    if (is_to_former_address(l)
        && (why.code == errc::timed_out || why.code == errc::directory_copied))
      former_.try_again();
    if (why.code == errc::duplicate_id && l.dialed && !l.dialed->who) {
      has_called_itself_ = true;
      if (!l.is_probe) { // a founder must keep waiting for the node that it has met there
        plan_.answered(*l.dialed, own_.id);
        out.met.emplace_back(*l.dialed, own_.id);
      }
    } else if (why.code == errc::duplicate_id && (lines_.is_calling() || has_called_itself_)) {
      // the node has accepted its own connection
    } else if (why.code == errc::directory_copied || why.code == errc::directory_outdated) {
      take_refusal(l.peer, why, force, now);
      if (!disowned_)
        lines_.complain(out, describe(l, roster_) + " refuses this node, but others accept it",
                        why);
    } else if (why.code != errc::stopped) {
      if (l.dialed
          && (why.code == errc::version_unsupported
              || (why.code == errc::service_mismatch && !l.dialed->who)))
        out.refused.emplace_back(*l.dialed, why);
      lines_.complain(out, describe(l, roster_), why);
    }
    const auto lost_before = out.lost.size();
    const bool timed_out = why.code == errc::timed_out;
    close(id, l, now, out);
    if (out.lost.size() > lost_before)
      out.lost[lost_before].timed_out = timed_out;
  }

  void close(line_id id, line& l, instant now, switchboard_outbox& out) {
    static_cast<void>(lines_.write(id, l, now, out));
    out.close.push_back(id);
    remove(id, now, out);
  }

  void remove(line_id id, instant now, switchboard_outbox& out) {
    const auto& l = lines_.at(id);
    const auto peer = l.peer;
    if (is_to_former_address(l)) {
      former_.ended(now);
      report_move(out);
    } else if (!peer && l.dialed && !l.is_probe) {
      static_cast<void>(plan_.failed(*l.dialed, now, random_));
    }
    contacts_.closed(id);
    lines_.remove(id);
    if (const auto known = peers_.find(peer); known != peers_.end() && known->second == id) {
      peers_.erase(known);
      const auto* listed = roster_.find(peer);
      plan_.broken(peer, listed ? listed->where : std::nullopt, now, random_);
      out.lost.push_back({peer, false});
    }
    std::erase(unjudged_, id);
    for (auto& one : disputes_.ended(id)) // the older process may have connected again
      if (one.newer != 0)
        judge(one.newer, now, out);
      else if (!ask_older(one.told.starts, one))
        register_.learn(one.told);
  }

  hello own_;
  switchboard_inputs options_;
  random_source random_;
  known_roster roster_;
  member_id leader_ = {};
  line_table lines_;
  std::map<member_id, line_id> peers_; ///< the connection to each identified peer
  peer_register register_;
  disputes disputes_;
  dial_plan plan_;
  first_contacts contacts_;
  move_probes moves_;
  former_address former_;
  std::vector<line_id> unjudged_;   ///< connections that wait for `former_`
  std::optional<failure> disowned_; ///< a member has refused this process, which sends no more
  bool has_called_itself_ = false;  ///< a seed has led to this node
};

} // namespace understudy::protocol
