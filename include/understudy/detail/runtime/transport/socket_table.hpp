// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the sockets of a broker, and writes to them.
///
/// CAF writes in the next round of its event loop, after three more system calls. So data goes
/// directly to the socket, and CAF only gets the part that does not fit there.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/switchboard_outbox.hpp>
#include <understudy/detail/runtime/transport/read_size.hpp>
#include <understudy/detail/runtime/transport/socket_switch.hpp>
#include <understudy/detail/runtime/transport/unsent_data.hpp>

#include <caf/io/broker.hpp>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <cstddef>
#include <map>
#include <span>
#include <vector>

namespace understudy {

/// Must not outlive the broker. Call it only from the broker.
class socket_table {
public:
  using line_id = protocol::line_id;
  using handle = caf::io::connection_handle;

  explicit socket_table(caf::io::broker& owner) : owner_{&owner}, switch_{owner} {}

  /// Returns an id that is never used again, unlike the handle. `stall_max` also limits how long a
  /// closed connection waits for a peer that does not take the last data.
  line_id add(handle at, interval stall_max) {
    lines_[at] = ++last_;
    sockets_[last_] = {at};
    owner_->ack_writes(at, true);
    const auto timeout_ms
        = static_cast<unsigned>(std::chrono::ceil<std::chrono::milliseconds>(stall_max).count());
    ::setsockopt(static_cast<int>(at.id()), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms,
                 sizeof timeout_ms);
    owner_->configure_read(at, read_after(0));
    return last_;
  }

  /// Returns the id of a connection; 0 if it is closed.
  [[nodiscard]] line_id line_of(handle at) const {
    const auto found = lines_.find(at);
    return found == lines_.end() ? 0 : found->second;
  }

  /// Returns true if everything is written. Otherwise CAF reports the progress or the error.
  [[nodiscard]] bool write(const protocol::switchboard_outbox::writing& what) {
    const auto found = sockets_.find(what.to);
    if (found == sockets_.end() || !owner_->valid(found->second.at))
      return false;
    auto& [at, backlog] = found->second;
    auto rest = join(what);
    if (backlog == 0) {
      const auto sent = ::send(static_cast<int>(at.id()), rest.data(), rest.size(),
                               MSG_NOSIGNAL | MSG_DONTWAIT);
      if (sent >= 0)
        rest = rest.subspan(static_cast<std::size_t>(sent));
      else if (errno == EPIPE || errno == ECONNRESET)
        return false; // CAF reads the peer's last data, and then reports the end
    }
    if (!rest.empty()) {
      backlog += rest.size();
      owner_->write(at, rest.size(), rest.data());
      owner_->flush(at);
    }
    return backlog == 0;
  }

  /// CAF has written `bytes` to an open connection. Returns the number of bytes that it still has.
  std::size_t written(line_id id, std::size_t bytes) { return sockets_.at(id).backlog -= bytes; }

  void change(line_id id, socket_change how) {
    const auto found = sockets_.find(id);
    if (found == sockets_.end())
      return;
    switch_.set(found->second.at, how);
    if (how == socket_change::close) {
      note_unsent(found->second);
      forget(found->second.at);
    }
  }

  /// Returns the open and the closed sockets that still have data to write, when the broker ends.
  [[nodiscard]] std::vector<descriptor> take_unsent() {
    for (const auto& [id, one] : sockets_)
      note_unsent(one);
    return unsent_.take();
  }

  /// CAF has closed a socket.
  void closed(handle at) {
    switch_.forget(at);
    forget(at);
  }

private:
  struct socket {
    handle at = {};
    std::size_t backlog = 0; ///< bytes that CAF has to write before any others
  };

  void note_unsent(const socket& one) {
    if (one.backlog > 0)
      unsent_.add(static_cast<int>(one.at.id()));
  }

  void forget(handle at) {
    sockets_.erase(line_of(at));
    lines_.erase(at);
  }

  std::span<const std::byte> join(const protocol::switchboard_outbox::writing& what) {
    if (what.what.empty())
      return what.sealed;
    joined_.clear();
    for (const auto& [kind, body] : what.what) {
      const auto header = protocol::header_of(kind, body);
      joined_.insert(joined_.end(), header.begin(), header.end());
      joined_.insert(joined_.end(), body.view().data(), body.view().data() + body.size());
    }
    return joined_;
  }

  caf::io::broker* owner_;
  socket_switch switch_;
  unsent_data unsent_;
  std::map<handle, line_id> lines_;
  std::map<line_id, socket> sockets_;
  std::vector<std::byte> joined_; ///< the current write, kept for its memory
  line_id last_ = 0;
};

} // namespace understudy
