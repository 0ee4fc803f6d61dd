// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// One connection between two processes, without access to the network.
///
/// First both peers identify themselves (introduction.hpp). Then messages flow in both directions.
/// An error of the peer closes its connection with a reason, and affects no other connection.
///
/// A connection ends if its peer is silent for too long. Any received byte counts as contact, and a
/// ping requests a reply. Two rules keep a slow connection alive, where a ping arrives late:
///
/// - Large amounts of data contain pings, so that the peer replies while it reads.
/// - A peer that only receives also sends pings. A single large frame can take long.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/messages.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/security/side.hpp>
#include <understudy/detail/cluster/protocol/connection_options.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/frame_kind.hpp>
#include <understudy/detail/cluster/protocol/hello.hpp>
#include <understudy/detail/cluster/protocol/introduction.hpp>
#include <understudy/detail/cluster/protocol/message_codec.hpp>
#include <understudy/detail/cluster/protocol/oversized_call.hpp>
#include <understudy/detail/cluster/protocol/send_queue.hpp>
#include <understudy/detail/cluster/protocol/start_report.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace understudy::protocol {

/// Requests to the driver, to carry out in this order.
struct connection_outbox {
  std::optional<start_report> starts = {};      ///< of the peer; reply with `accept` or `refuse`
  std::optional<hello> introduced = {};         ///< the peer, once identified and authenticated
  std::vector<peer_message> messages = {};      ///< from the peer
  std::vector<peer_news> news = {};             ///< from the peer
  std::vector<outlived_start> outlived = {};    ///< from the peer; take these before `news`
  refusal_force force = refusal_force::verdict; ///< if `end` is the peer's refusal of the starts
  std::vector<frame> write = {};   ///< the next write; report its progress to `written`
  std::optional<failure> end = {}; ///< close the connection after the write
  std::optional<instant> wake_at = {};
};

/// One side of a connection. Not thread-safe. Call `settle` after one or more other calls.
class connection {
public:
  /// With a key in `options.trust`, `own` needs a new nonce.
  connection(hello own, security::side which, const connection_inputs& options, instant now,
             start_report starts = {})
      : options_{options}, introduction_{std::move(own), which, options.trust, std::move(starts)},
        reader_{hello_bytes_max}, queue_{options.queue_bytes_max}, opened_{now}, heard_{now},
        wrote_{now}, probed_{now} {
    queue_.push(introduction_.opening());
  }

  /// Receives the names in the peer's TLS certificate (`tls_session::peer_names`). Call this before
  /// the first `received`.
  void certified(std::vector<std::string> names) { introduction_.certified(std::move(names)); }

  /// Receives bytes from the network.
  void received(std::span<const std::byte> data, instant now, connection_outbox& out) {
    if (!data.empty())
      heard_ = now;
    while (!ended_) {
      auto next = reader_.next(data);
      if (!next)
        return give_up(std::move(next.error()), out);
      if (!*next)
        return;
      take(std::move(**next), out);
    }
  }

  /// Accepts the starts of the peer. The connection can carry messages once both peers have done
  /// so.
  void accept(connection_outbox& out) {
    if (ended_)
      return;
    queue_.push(introduction_.accept());
    if (is_introduced())
      begin_messages(out);
  }

  /// Refuses the starts of the peer, and closes the connection.
  void refuse(const failure& why, refusal_force force = refusal_force::verdict) {
    if (!ended_)
      queue_.push(encode_verdict(why, force));
    close(why);
  }

  /// Pings the peer. `answers` has at least the returned value after the reply.
  [[nodiscard]] std::uint64_t ask() {
    const auto next = pings_ + 1; // if a full queue drops this ping, a later ping counts
    ping();
    return next;
  }
  [[nodiscard]] std::uint64_t answers() const { return pongs_; }

  /// Queues a message. Returns false if the message is dropped. Possible reasons are a peer that is
  /// not identified or too old for the message, a closed connection and a full queue.
  bool send(const peer_message& what) { return enqueue(protocol::encode(what, version())); }

  /// Queues a frame of the newest version. Senders encode messages in their own threads, before
  /// they know the connection. So a message for an older peer is encoded again.
  bool send(frame what) {
    if (version() == version_max || !message_index(what.kind))
      return enqueue(std::move(what));
    const auto message = decode(what);
    return message && send(*message);
  }

  /// The network has taken a part of the last write, and `left` bytes of it remain.
  void written(std::size_t left, instant now) {
    is_writing_ = left > 0;
    if (!listens()) // the peer's pongs are not read, but its buffers have space again
      heard_ = now;
  }

  /// Call this at or after the time in `wake_at`.
  void wake(instant now, connection_outbox& out) {
    if (ended_)
      return;
    if (!is_introduced()) {
      if (now - opened_ >= options_.hello_patience)
        give_up({errc::timed_out, introduction_.has_met() ? "the peer has not proved its identity"
                                                          : "the peer has not identified itself"},
                out);
      return;
    }
    if (now >= heard_ + silence_limit())
      return give_up(listens() ? failure{errc::timed_out, "the peer is silent"} : unread(), out);
    if (listens() && now >= next_ping()) {
      probed_ = now;
      ping();
    }
  }

  /// Closes the connection, and queues a last frame with the reason for the peer.
  void close(const std::string& why) {
    if (ended_)
      return;
    queue_.push({frame_kind::goodbye, bytes{understudy::detail::cut_text(why, reason_bytes_max)}});
    says_goodbye_ = true;
  }

  void close(const failure& why) { close(std::string{to_string(why.code)} + ": " + why.detail); }

  /// Hands over the next write, and sets `wake_at`.
  void settle(instant now, connection_outbox& out) {
    if (!ended_ && has_too_many_replies())
      give_up(unread(), out);
    // The driver stops reporting progress once it closes a connection. So a goodbye frame is handed
    // over while the last write is still in progress.
    if ((!is_writing_ || says_goodbye_) && !queue_.empty()) {
      out.write = queue_.take(options_.write_bytes);
      add_ping(out.write);
      is_writing_ = true;
      wrote_ = now;
    }
    if (!ended_)
      out.wake_at = next_wake();
  }

  /// Returns false while the driver should not read from the peer, because too many replies wait
  /// for it.
  [[nodiscard]] bool listens() const { return !ended_ && !queue_.is_congested(); }

  [[nodiscard]] bool is_introduced() const { return introduction_.is_complete(); }
  [[nodiscard]] bool has_met() const { return introduction_.has_met(); }
  /// Returns the hello of the peer. Call this only if `has_met()`.
  [[nodiscard]] const hello& theirs() const { return introduction_.theirs(); }
  [[nodiscard]] bool is_ended() const { return ended_; }
  /// Returns the protocol version that both peers use; 0: not agreed yet.
  [[nodiscard]] std::uint32_t version() const { return introduction_.version(); }
  [[nodiscard]] std::uint64_t dropped() const { return queue_.dropped(); }

private:
  static constexpr std::size_t reason_bytes_max = 200;
  static constexpr std::size_t bytes_between_pings = std::size_t{64} << 10;

  bool enqueue(frame what) {
    if (ended_ || version() < version_of(what.kind))
      return false;
    if (what.kind == frame_kind_of<understudy::answers>
        && what.body.size() > options_.body_bytes_max)
      what = unless_hopeless(std::move(what));
    return what.kind == frame_kind::ping ? ping() : queue_.push(std::move(what));
  }

  void take(frame what, connection_outbox& out) {
    // The first frame must be a hello, so `introduce` rejects a goodbye there.
    if (what.kind == frame_kind::goodbye && introduction_.has_met()) {
      ended_ = true;
      // An acceptor says goodbye in place of its proof if it refuses this side's key.
      out.end = failure{introduction_.has_proved() ? errc::stopped : errc::not_trusted,
                        std::string{what.body.text().substr(0, reason_bytes_max)}};
      return;
    }
    if (what.kind == frame_kind::start_objection)
      out.force = refusal_force::objection;
    if (!is_introduced())
      return introduce(what, out);
    if (what.kind == frame_kind::ping) {
      queue_.push({frame_kind::pong, {}});
      return;
    }
    if (what.kind == frame_kind::pong) {
      ++pongs_;
      return;
    }
    if (!may_send(introduction_.theirs().role, what.kind))
      return give_up({errc::not_trusted, "the peer's role does not allow " + describe(what)}, out);
    if (version_of(what.kind) > version())
      return give_up(
          {errc::undecodable, formatted("the peer sent {}, which version {} does not have",
                                        describe(what), version())},
          out);
    if (what.body.size() < reader_.length())
      return take_oversized(what, out);
    if (what.kind == frame_kind::peer_news)
      return add(decode_peer_news(what), out.news, out);
    if (what.kind == frame_kind::outlived_starts)
      return add_all(decode_outlived(what), out.outlived, out);
    if (is_verdict(what.kind)) // the peer has detected a copy in the meantime
      if (auto good = decode_verdict(what); !good)
        return give_up(std::move(good.error()), out);
    auto message = decode(what, version());
    if (const auto* asked = message ? message->as<enter_request>() : nullptr;
        asked && asked->newcomer.id == introduction_.theirs().id
        && asked->newcomer.name != introduction_.theirs().name)
      return give_up({errc::not_trusted, "the peer asks to enter under another name"}, out);
    if (const auto* calls = message ? message->as<requests>() : nullptr;
        calls && theirs().role != peer_role::node && std::ranges::any_of(calls->batch, is_upkeep))
      return give_up({errc::not_trusted,
                      "only a node may request a purge, a comparison or a restart of the digests"},
                     out);
    add(std::move(message), out.messages, out);
  }

  [[nodiscard]] static bool is_upkeep(const request& one) {
    return std::visit([]<class T>(const T&) { return understudy::detail::upkeep<T>; }, one.body);
  }

  /// Replaces a reply beyond `body_bytes_max` with its error. Only a client may have a higher
  /// limit, so it gets the reply if that fits into the queue.
  [[nodiscard]] frame unless_hopeless(frame large) const {
    const auto size = large.body.size();
    const bool to_node = introduction_.theirs().role == peer_role::node;
    if (!to_node && queue_.bytes_waiting() + frame_header_bytes + size <= options_.unread_bytes_max)
      return large;
    const auto refusal
        = detail::refusal_of(large, size, "the node's body_bytes_max", options_.body_bytes_max);
    return refusal ? protocol::encode(peer_message{*refusal}, version()) : std::move(large);
  }

  void take_oversized(const frame& cut, connection_outbox& out) {
    auto refusal = detail::refusal_of(cut, reader_.length(), "the receiver's body_bytes_max",
                                      options_.body_bytes_max);
    if (!refusal)
      give_up(std::move(refusal.error()), out);
    else if (cut.kind == frame_kind_of<understudy::answers>)
      out.messages.emplace_back(std::move(*refusal));
    else
      send(peer_message{std::move(*refusal)});
  }

  template <class T> void add(expected<T> read, std::vector<T>& to, connection_outbox& out) {
    if (!read)
      return give_up(std::move(read.error()), out);
    to.push_back(std::move(*read));
  }

  template <class T>
  void add_all(expected<std::vector<T>> read, std::vector<T>& to, connection_outbox& out) {
    if (!read)
      return give_up(std::move(read.error()), out);
    to.insert(to.end(), read->begin(), read->end());
  }

  /// Counts every ping, so that `ask` can tell which ping a pong belongs to.
  bool ping() {
    const bool queued = queue_.push({frame_kind::ping, {}});
    pings_ += queued ? 1 : 0;
    return queued;
  }

  [[nodiscard]] static std::string describe(const frame& what) {
    return formatted("a message of kind {}", static_cast<unsigned>(what.kind));
  }

  void introduce(const frame& what, connection_outbox& out) {
    auto answer = introduction_.received(what);
    if (!answer)
      return give_up(std::move(answer.error()), out);
    for (auto& f : *answer)
      queue_.push(std::move(f));
    if (what.kind == frame_kind::start_report)
      out.starts = *introduction_.undecided();
    if (is_introduced())
      begin_messages(out);
    else if (introduction_.has_proved())
      reader_.allow(start_report_bytes_max);
  }

  void begin_messages(connection_outbox& out) {
    reader_.allow(options_.body_bytes_max, detail::carries_calls);
    out.introduced = introduction_.theirs();
  }

  /// Puts a ping before `frames` if the peer has received many bytes since the last one.
  void add_ping(std::vector<frame>& frames) {
    for (const auto& f : frames)
      bytes_since_ping_ += f.body.size();
    if (!is_introduced() || bytes_since_ping_ < bytes_between_pings)
      return;
    frames.insert(frames.begin(), frame{frame_kind::ping, {}});
    ++pings_;
    bytes_since_ping_ = 0;
  }

  [[nodiscard]] interval silence_limit() const {
    return listens() ? options_.silence_max : options_.stall_max;
  }

  [[nodiscard]] instant next_ping() const {
    return std::max(std::min(heard_, wrote_), probed_)
           + std::min(options_.probe_after, options_.silence_max / 2);
  }

  [[nodiscard]] instant next_wake() const {
    if (!is_introduced())
      return opened_ + options_.hello_patience;
    const auto limit = heard_ + silence_limit();
    return listens() ? std::min(next_ping(), limit) : limit;
  }

  [[nodiscard]] bool has_too_many_replies() const {
    return queue_.bytes_waiting() > options_.unread_bytes_max && is_introduced()
           && introduction_.theirs().role != peer_role::node;
  }

  [[nodiscard]] static failure unread() {
    return {errc::overloaded, "the peer is not reading its replies"};
  }

  /// Ends the connection, and sends the peer the reason.
  void give_up(failure why, connection_outbox& out) {
    close(why);
    ended_ = true;
    out.end = std::move(why);
  }

  connection_inputs options_;
  introduction introduction_;
  frame_reader reader_;
  send_queue queue_;
  instant opened_;
  instant heard_;  ///< last contact with the peer
  instant wrote_;  ///< start of the last write
  instant probed_; ///< last ping after silence
  std::size_t bytes_since_ping_ = 0;
  std::uint64_t pings_ = 0;
  std::uint64_t pongs_ = 0;
  bool is_writing_ = false;
  bool says_goodbye_ = false;
  bool ended_ = false;
};

} // namespace understudy::protocol
