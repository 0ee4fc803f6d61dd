// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the user id that owns the peer socket of a local TCP connection.

#include <understudy/detail/base/core/tools/descriptor.hpp>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <cstring>
#include <format>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>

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

/// Asks sock_diag(7), which takes constant time.
[[nodiscard]] inline std::optional<::uid_t> user_by_netlink(int socket) {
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

/// Reads the tables of proc_net(5), which gVisor has too.
[[nodiscard]] inline std::optional<::uid_t> user_by_tables(int socket) {
  const auto mapped = std::format("{:024X}", htonl(0xffff)); // precedes an IPv4 address in IPv6
  const auto text_of = [&](decltype(&::getsockname) name) {
    __be16 port = 0;
    std::array<std::uint32_t, 4> a{};
    return (read_end(socket, name, port, a.data()) == AF_INET
                ? std::format("{}{:08X}", mapped, a[0])
                : std::format("{:08X}{:08X}{:08X}{:08X}", a[0], a[1], a[2], a[3]))
           + std::format(":{:04X}", ntohs(port));
  };
  const auto peer = text_of(::getpeername), own = text_of(::getsockname);
  for (const auto& [path, prefix] : {std::pair{"/proc/net/tcp", mapped}, {"/proc/net/tcp6", ""}}) {
    std::ifstream table{path};
    for (std::string row, skip, local, remote; std::getline(table, row);) {
      std::istringstream fields{row};
      std::uint64_t inode = 0;
      if (::uid_t user = 0;
          fields >> skip >> local >> remote >> skip >> skip >> skip >> skip >> user >> skip >> inode
          && inode != 0 && prefix + local == peer && prefix + remote == own)
        return user;
    }
  }
  return std::nullopt;
}

/// Returns none if the peer is on another computer or has closed its socket, or if the kernel does
/// not tell.
[[nodiscard]] inline std::optional<::uid_t> user_of_peer(int socket) {
  return user_by_netlink(socket).or_else([&] { return user_by_tables(socket); });
}

/// Returns true if the kernel also reports the user id of this process for all users that its
/// namespace does not map (user_namespaces(7)).
[[nodiscard]] inline bool shares_user_id() {
  ::uid_t unmapped = 65'534;
  std::ifstream{"/proc/sys/kernel/overflowuid"} >> unmapped;
  if (::geteuid() != unmapped)
    return false;
  std::ifstream ranges{"/proc/self/uid_map"};
  if (!ranges) // a kernel without user namespaces has no such file
    return ::access("/proc/self", F_OK) != 0;
  std::uint64_t all = 0;
  for (std::uint64_t inside = 0, outside = 0, count = 0; ranges >> inside >> outside >> count;)
    all += count;
  return all < UINT32_MAX;
}

/// Returns true if the peer belongs to root, or to the user of this process.
[[nodiscard]] inline bool is_own_user(int socket) {
  const auto user = user_of_peer(socket);
  return user && (*user == 0 || *user == ::geteuid()) && !shares_user_id();
}

/// Returns why this process trusts no local user, as the end of a sentence; empty if it does.
[[nodiscard]] inline std::string remark_on_users() {
  static const bool finds_users = [] {
    ::sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    auto* const name = reinterpret_cast<::sockaddr*>(&at);
    ::socklen_t size = sizeof at;
    const descriptor port{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    const descriptor caller{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    if (::bind(port.get(), name, size) != 0 || ::listen(port.get(), 1) != 0
        || ::getsockname(port.get(), name, &size) != 0 || ::connect(caller.get(), name, size) != 0)
      return true; // the trial shows nothing
    const descriptor accepted{::accept4(port.get(), nullptr, nullptr, SOCK_CLOEXEC)};
    return !accepted || user_of_peer(accepted.get());
  }();
  const std::string lead = "; this node trusts no local user, because ";
  return !finds_users       ? lead + "neither NETLINK_SOCK_DIAG nor /proc/net/tcp names them"
         : shares_user_id() ? lead + "its user namespace may give unmapped users the node's own id"
                            : "";
}

} // namespace understudy::security::detail
