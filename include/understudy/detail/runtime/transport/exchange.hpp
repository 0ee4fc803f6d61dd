// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides the broker that owns a node's sockets. It executes the switchboard's requests and
/// reports the results.
///
/// The broker does not use CAF's network protocol, and publishes no actor. It passes raw bytes to
/// the switchboard, which validates and decodes them (T1-T3).

#include <understudy/core/bytes.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/file_budget.hpp>
#include <understudy/detail/base/core/tools/polling_rule.hpp>
#include <understudy/detail/base/security/local_user.hpp>
#include <understudy/detail/base/security/tls_context.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/name_book.hpp>
#include <understudy/detail/cluster/protocol/switchboard.hpp>
#include <understudy/detail/runtime/actors/shell/alarm_clock.hpp>
#include <understudy/detail/runtime/actors/shell/control.hpp>
#include <understudy/detail/runtime/actors/shell/message_types.hpp>
#include <understudy/detail/runtime/actors/shell/network.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/detail/runtime/actors/shell/post.hpp>
#include <understudy/detail/runtime/actors/supervisor.hpp>
#include <understudy/detail/runtime/api/mistakes.hpp>
#include <understudy/detail/runtime/transport/errands.hpp>
#include <understudy/detail/runtime/transport/event_loop.hpp>
#include <understudy/detail/runtime/transport/exchange_messages.hpp>
#include <understudy/detail/runtime/transport/link.hpp>
#include <understudy/detail/runtime/transport/pausing_doorman.hpp>
#include <understudy/detail/runtime/transport/read_size.hpp>
#include <understudy/detail/runtime/transport/seed_name.hpp>
#include <understudy/detail/runtime/transport/socket_table.hpp>
#include <understudy/options/credentials.hpp>
#include <understudy/status/events.hpp>

#include <caf/io/broker.hpp>
#include <caf/io/system_messages.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <system_error>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// The components and options of an exchange.
struct exchange_parts {
  protocol::switchboard switchboard;
  caf::intrusive_ptr<detail::pausing_doorman> doorman = nullptr; ///< none: it only dials
  interval dial_limit{0};
  interval stall_max{0};      ///< see `connection_options`
  interval poll_limit{0};     ///< see `tcp_options`
  bool knows_by_seed = false; ///< identifies nodes by their `seed_name`, as clients do
  bool logs_name = true;      ///< see `network_wish`
  log_sink log = {};
  std::function<void(const bytes&)> store_records = {}; ///< see `network_wish`, also for `voters`
  std::vector<member_place> voters = {};
  std::optional<security::credentials> certificates = {}; ///< the status reports their dates
  std::shared_ptr<void> renewal = nullptr;                ///< follows the files of the certificates
  bool checks_users = false; ///< other users of this computer can connect only as clients
};

/// The state of the broker. All of it runs in the thread that has the sockets.
class exchange {
public:
  exchange(caf::io::broker& self, exchange_parts parts)
      : self_{&self}, parts_{std::move(parts)}, sockets_{self} {}
  exchange(const exchange&) = delete;
  exchange& operator=(const exchange&) = delete;
  ~exchange() {
    for (const auto& [who, guest] : guests_)
      kill(guest); // its queued messages can no longer be sent
    if (shared_)
      shared_->exits.leave();
  }

  caf::message_handler behavior() {
    return {[this](exchange_news& m) { std::visit([this](auto& what) { take(what); }, m.what); },
            [this](const caf::io::new_data_msg& m) { received(m.handle, m.buf); },
            [this](shell_control& control) { obey(control); },
            [this](connect_receivers& to) { open(to); },
            [this](const caf::io::new_connection_msg& m) { accepted(m.handle); },
            [this](const caf::io::data_transferred_msg& m) { written(m); },
            [this](const caf::io::connection_closed_msg& m) { closed(m.handle); },
            [](const caf::io::acceptor_closed_msg&) {}};
  }

private:
  using line_id = protocol::line_id;
  using outbox = protocol::switchboard_outbox;

  /// Frames up to this size wait for the other frames in the mailbox, and share a write.
  static constexpr std::size_t small_frame_max = 4'096;
  /// Minimum time between two log lines about a shortage.
  static constexpr interval shortage_pause = std::chrono::seconds{10};

  [[nodiscard]] instant now() const { return self_->clock().now(); }
  [[nodiscard]] bool is_deaf() const {
    return !shared_ || shared_->frozen.load(std::memory_order_relaxed);
  }

  void obey(shell_control& control) {
    auto& what = control.what;
    if (what.as<batch_over>()) {
      in_batch_ = false;
      flush();
    } else if (auto* siblings = what.as<connect_siblings>()) {
      table_ = std::move(siblings->table);
    } else if (what.as<finish_work>()) {
      flush();
      records_.finish(parts_.switchboard.records().save());
      detail::begin_lingering(*self_, sockets_.take_unsent());
      self_->quit();
    }
  }

  /// Starts to accept connections, once the node's actors can receive messages.
  void open(connect_receivers& to) {
    shared_ = std::move(to.shared);
    shared_->exits.enter();
    receivers_ = std::move(to.receivers);
    if (parts_.poll_limit > interval{0})
      polling_ = static_cast<detail::event_loop&>(detail::loop_of(*self_))
                     .begin_polling(parts_.poll_limit);
    if (parts_.certificates)
      shared_->board.update([&](status_notes& notes) {
        notes.add_certificates = [in_use = *parts_.certificates](node_status& status) {
          status.certificates = in_use.dates();
          if (in_use.renewal_is_refused())
            status.refused_renewals = {"node"};
        };
      });
    if (const auto doorman = std::exchange(parts_.doorman, nullptr)) {
      doorman->on_pause = [this](int why) {
        log_shortage("cannot accept connections: " + std::generic_category().message(why));
      };
      self_->add_doorman(caf::io::doorman_ptr{doorman});
    }
    use([&](auto& switchboard, outbox&) { switchboard.begin(parts_.voters, now()); });
  }

  // -- incoming events ----------------------------------------------------------------------------

  /// Runs one step of the switchboard, and executes the resulting requests.
  template <class Step> void use(Step step) {
    if (is_deaf())
      return;
    if (polling_)
      polling_->found_work(now());
    outbox out;
    const auto [confirmed, led_from] = shared_->board.confirmed();
    parts_.switchboard.records().confirm_own(confirmed, led_from);
    step(parts_.switchboard, out);
    for (bool has_written = true; has_written; out = {}) { // a write makes space for the next
      parts_.switchboard.settle(now(), out);
      carry_out(out);
      has_written = !out.write.empty();
    }
    if (auto unsaved = parts_.switchboard.records().take_unsaved(now()))
      records_.begin(*self_, std::move(*unsaved));
    if (shared_)
      shared_->board.update(
          [&](auto& notes) { notes.connections = parts_.switchboard.counters(); });
  }

  /// Sends a frame, but drops it if it is addressed to a seed's name. The sender then receives the
  /// addresses of that name, and sends to them.
  void take(outgoing_frame& m) {
    const bool is_served = parts_.knows_by_seed && parts_.switchboard.is_connected(m.to);
    if (!is_served) // a connected client needs no other addresses
      for (const auto& name : book_.use(m.to, now()))
        detail::begin_looking_up(*self_, name, shared_);
    if (protocol::is_name(m.to) || is_deaf())
      return;
    const bool is_large = m.what.body.size() > small_frame_max;
    parts_.switchboard.send(m.to, std::move(m.what), now());
    if (is_large || !has_mail(*self_))
      flush();
    else if (!std::exchange(in_batch_, true))
      post_from_outside(forget_type(self_->ctrl()), shell_control{batch_over{}});
  }

  /// Writes the frames that have arrived together.
  void flush() {
    use([](auto&, outbox&) {});
  }

  /// Makes each address of a seed's name a contact of its own.
  void take(const lookup_ended& m) {
    if (is_deaf())
      return;
    const auto found = book_.found(m.name, m.hosts, now(), [this](const protocol::endpoint& place) {
      return parts_.switchboard.is_connected(place);
    });
    if (!found)
      return;
    for (const auto& place : found->lost)
      std::erase_if(names_, [&](const auto& one) { return one.second == seed_name(place); });
    std::vector<member_place> all;
    for (const auto& place : book_.places())
      all.push_back({seed_name(place), protocol::to_address(place)});
    post_changes(origin_of(*self_), table_ ? table_->supervisor : nullptr,
                 shared_->peers.learn_places(all));
    seed_places news{.contact = seed_name(m.name)};
    std::ranges::transform(found->all, std::back_inserter(news.places), seed_name);
    tell(news);
  }

  void accepted(caf::io::connection_handle at) {
    learn_cluster();
    const auto id = sockets_.add(at, parts_.stall_max);
    use([&](auto& switchboard, outbox& out) {
      const detail::file_budget budget;
      if (std::cmp_less(at.id(), budget.end_for_nodes()))
        switchboard.accepted(id, now(), out, !std::cmp_less(at.id(), budget.end_for_clients()),
                             parts_.checks_users
                                 && !security::detail::is_own_user(static_cast<int>(at.id())));
      else
        switchboard.refuse(id, protocol::switchboard::files_are_short, out);
    });
  }

  void take(const dial_ended& m) {
    learn_cluster();
    auto& result = *m.result;
    if (result.is_shortage)
      log_shortage(
          formatted("cannot connect to {}: {}", protocol::host_and_port(m.where), result.why));
    if (!result.socket)
      return use([&](auto& switchboard, outbox& out) {
        switchboard.unreachable(m.where, result.refused, now(), out);
      });
    const auto connection = detail::loop_of(*self_).new_scribe(result.socket.release());
    self_->add_scribe(connection);
    const auto id = sockets_.add(connection->hdl(), parts_.stall_max);
    use([&](auto& switchboard, outbox& out) { switchboard.dialed(m.where, id, now(), out); });
  }

  /// Passes data to the switchboard, but drops it once the node stops. Another process may soon use
  /// the directory, so this process must no longer reply for it.
  void received(caf::io::connection_handle at, const auto& data) {
    self_->configure_read(at, read_after(data.size()));
    const auto id = sockets_.line_of(at);
    if (id != 0 && !(shared_ && shared_->closed))
      use([&](auto& switchboard, outbox& out) {
        switchboard.received(id, std::as_bytes(std::span{data}), now(), out);
      });
  }

  void written(const caf::io::data_transferred_msg& m) {
    if (const auto id = sockets_.line_of(m.handle))
      use([&](auto& switchboard, outbox&) {
        switchboard.written(id, sockets_.written(id, m.written), now());
      });
  }

  void closed(caf::io::connection_handle at) {
    const auto id = sockets_.line_of(at);
    sockets_.closed(at);
    if (id == 0)
      return;
    learn_cluster();
    use([&](auto& switchboard, outbox& out) { switchboard.closed(id, now(), out); });
  }

  void take(const exchange_alarm& m) {
    if (m.at != alarm_)
      return; // an earlier alarm has replaced this alarm
    alarm_.reset();
    learn_cluster();
    use([&](auto& switchboard, outbox& out) { switchboard.wake(now(), out); });
  }

  /// Passes the node's current cluster, members and leader to the switchboard.
  void learn_cluster() {
    if (!shared_)
      return;
    const auto now = shared_->board.read();
    std::map<member_id, protocol::known_member> members;
    for (const auto& m : now.members)
      members.emplace(m.id, protocol::known_member{m.name, protocol::endpoint_of(m.address),
                                                   m.role == role::listener});
    parts_.switchboard.learn(now.cluster, std::move(members), now.leader);
  }

  // -- requests of the switchboard ----------------------------------------------------------------

  void carry_out(outbox& out) {
    for (const auto& [where, who] : out.met)
      meet(where, who);
    for (const auto& [where, why] : out.refused)
      tell(seed_refused{where.who ? name_of(where.who) : seed_name(where), why});
    for (const auto& other : out.clusters)
      tell(other);
    for (const auto who : out.introduced) {
      add_guest(who);
      tell(peer_connected{name_of(who)});
    }
    for (auto& m : out.messages)
      deliver(m);
    for (const auto& lost : out.lost)
      tell(peer_lost{name_of(lost.who), lost.gone, lost.timed_out});
    for (const auto& one : out.reached)
      tell(one);
    for (const auto& call : out.dial)
      detail::begin_dialing(*self_, call, parts_.dial_limit, shared_);
    for (auto& w : out.write)
      if (sockets_.write(w))
        parts_.switchboard.written(w.to, 0, now());
    for (const auto& a : out.listen)
      sockets_.change(a.to, a.on ? socket_change::read : socket_change::halt);
    for (const auto id : out.close)
      sockets_.change(id, socket_change::close);
    for (const auto& text : out.complaints)
      log(text);
    if (out.disowned && table_)
      post(origin_of(*self_), table_->supervisor, supervisor_control{node_disowned{*out.disowned}});
    set_alarm(out.wake_at);
  }

  void log(const std::string& text) {
    if (shared_->closed) // this node drops all data, so every peer seems silent
      return;
    const auto own = shared_->board.read();
    post_log(origin_of(*self_), table_ ? table_->supervisor : nullptr, parts_.log,
             parts_.logs_name ? log_prefix(name_among(own.members, own.id, own.name)) + text
                              : text);
  }

  void log_shortage(const std::string& text) {
    if (is_deaf() || now() < log_shortage_at_)
      return;
    log_shortage_at_ = now() + shortage_pause;
    log(text + "; it keeps trying");
  }

  void meet(const protocol::endpoint& where, member_id who) {
    const auto contact = seed_name(where);
    if (parts_.knows_by_seed) {
      std::erase_if(names_, [&](const auto& named) { return named.second == contact; });
      names_[who] = contact;
      return tell(seed_met{contact, who});
    }
    auto known = where;
    known.who = who;
    post_changes(origin_of(*self_), table_ ? table_->supervisor : nullptr,
                 shared_->peers.learn_address(who, protocol::to_address(known)));
    tell(seed_met{contact, who});
  }

  [[nodiscard]] member_id name_of(member_id who) const {
    const auto found = names_.find(who);
    return found == names_.end() ? who : found->second;
  }

  /// Creates a link for replies over the peer's existing connection, because the peer may not be in
  /// the roster. The node may keep the link indefinitely, and use it for later connections.
  void add_guest(member_id who) {
    if (guests_.size() >= directory::guests_max)
      std::erase_if(
          guests_, [this](const auto& one) { return !parts_.switchboard.is_connected(one.first); });
    auto& guest = guests_[who];
    if (!guest)
      guest = spawn_link(detail::loop_of(*self_), forget_type(self_->ctrl()), {.who = who});
  }

  void deliver(outbox::arrival& m) {
    const auto guest = guests_.find(m.from);
    const origin from{guest == guests_.end() ? nullptr : guest->second, nullptr};
    post(from, receivers_.at(static_cast<std::size_t>(info_of(m.what).receiver)),
         from_peer{name_of(m.from), std::move(m.what)});
  }

  /// Sends a notice to all actors of the node that handle its type.
  template <class Notice> void tell(const Notice& what) {
    if (table_)
      for (const auto& actor : table_->notices[index_in<Notice, notice_types>])
        post(origin_of(*self_), actor, from_sibling{what});
  }

  void set_alarm(std::optional<instant> when) {
    if (!when || (alarm_ && *alarm_ <= *when))
      return;
    alarm_ = when;
    detail::set_alarm(*self_, *when, exchange_news{exchange_alarm{*when}});
  }

  caf::io::broker* self_;
  exchange_parts parts_;
  socket_table sockets_;
  std::shared_ptr<polling_rule> polling_;
  detail::record_writer records_{parts_.store_records};
  std::shared_ptr<node_context> shared_;
  member_actors receivers_;
  std::shared_ptr<const actor_table> table_;
  protocol::name_book book_;              ///< the places of seeds that are given by name
  std::map<member_id, any_actor> guests_; ///< the link for replies to each peer
  std::map<member_id, member_id> names_;  ///< see `exchange_parts::knows_by_seed`
  std::optional<instant> alarm_;
  instant log_shortage_at_ = {};
  bool in_batch_ = false; ///< a `batch_over` is in the mailbox
};

/// The broker's body.
inline caf::behavior run_exchange(caf::io::broker* self,
                                  const std::shared_ptr<exchange_parts>& parts) {
  auto state = std::make_shared<exchange>(*self, std::move(*parts));
  self->attach_functor([state] {}); // lives as long as the broker
  return state->behavior().or_else(understudy::detail::tolerate_mistakes(*self));
}

} // namespace understudy
