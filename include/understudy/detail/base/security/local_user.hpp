// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the user at the other end of a TCP connection within this computer (sock_diag(7)).

#include <understudy/detail/base/core/tools/descriptor.hpp>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <cstring>
#include <optional>

namespace understudy::security::detail {

/// Copies the port and the address of one end. `name` is `getsockname` or `getpeername`.
inline sa_family_t read_end(int socket, decltype(&::getsockname) name, __be16& port,
                            void* address) {
  ::sockaddr_in6 end{};
  ::socklen_t size = sizeof end;
  if (name(socket, reinterpret_cast<::sockaddr*>(&end), &size) != 0)
    return AF_UNSPEC;
  ::sockaddr_in version_4{};
  std::memcpy(&version_4, &end, sizeof version_4);
  port = end.sin6_port;
  if (end.sin6_family == AF_INET)
    std::memcpy(address, &version_4.sin_addr, sizeof version_4.sin_addr);
  else
    std::memcpy(address, &end.sin6_addr, sizeof end.sin6_addr);
  return end.sin6_family;
}

/// Returns none if the peer is on another computer or has closed its socket, or if the process
/// may not ask the kernel.
[[nodiscard]] inline std::optional<::uid_t> user_of_peer(int socket) {
  struct {
    ::nlmsghdr head;
    ::inet_diag_req_v2 body;
  } request{};
  request.head.nlmsg_len = sizeof request;
  request.head.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.head.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_protocol = IPPROTO_TCP;
  auto& id = request.body.id;
  id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  read_end(socket, ::getsockname, id.idiag_dport, id.idiag_dst);
  request.body.sdiag_family
      = static_cast<std::uint8_t>(read_end(socket, ::getpeername, id.idiag_sport, id.idiag_src));

  struct {
    ::nlmsghdr head;
    ::inet_diag_msg body;
  } reply{};
  const descriptor kernel{::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)};
  if (!kernel || ::send(kernel.get(), &request, sizeof request, 0) < 0
      || ::recv(kernel.get(), &reply, sizeof reply, MSG_DONTWAIT) != ::ssize_t{sizeof reply})
    return std::nullopt;
  // A closed socket has no inode, and seems to be root's. A listening socket has no remote port.
  if (reply.head.nlmsg_type != SOCK_DIAG_BY_FAMILY || reply.body.idiag_inode == 0
      || reply.body.id.idiag_dport != id.idiag_dport)
    return std::nullopt;
  return reply.body.idiag_uid;
}

/// Returns true if the peer belongs to root, or to the user of this process.
[[nodiscard]] inline bool is_own_user(int socket) {
  const auto user = user_of_peer(socket);
  return user && (*user == 0 || *user == ::geteuid());
}

} // namespace understudy::security::detail
