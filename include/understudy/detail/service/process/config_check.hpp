// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the files of a service for `--check-config`. It opens no port and locks no directory, so
/// it can run beside the node. Unlike a start, it refuses a certificate that has expired, or that
/// does not match `--name` or `--authority`.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/detail/runtime/transport/dialer.hpp>
#include <understudy/detail/service/http/port_checks.hpp>
#include <understudy/detail/service/http/port_secrets.hpp>
#include <understudy/options/tcp_options.hpp>
#include <understudy/service/admin_port.hpp>

#include <unistd.h>

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Returns why other nodes would refuse the node's certificate; empty if they would accept it.
[[nodiscard]] inline std::string complaint_about_certificate(const tcp_options& tcp,
                                                             const node_options& node) {
  const auto own = tcp.certificates->current();
  for (const auto& why : {own.complaint_about_dates(), own.complaint_about_accepting()})
    if (!why.empty())
      return why;
  if (const auto why = own.complaint_about_issuer(security::side::acceptor); !why.empty())
    return "has no valid chain to --authority (" + why + ')';
  const auto is_own = [&](const std::string& name) {
    return security::is_same_name(name, node.name)
           || security::is_same_name(name, tcp.cluster_name);
  };
  if (node.name.empty() || std::ranges::any_of(own.names(), is_own))
    return {};
  return "is not for " + node.name + ", the name of this node; add it as a DNS name";
}

/// Returns true if it is certain that a process cannot listen at both addresses.
[[nodiscard]] inline bool collide(const std::string& first, const std::string& second) {
  web::complaint_list reported; // by the check of each option
  const auto a = web::address_of({}, first, reported);
  const auto b = web::address_of({}, second, reported);
  if (!a || !b || a->port == 0 || a->port != b->port)
    return false;
  const auto only_address = [](const std::string& host) {
    const auto found = look_up(host);
    return found && found->size() == 1 ? found->front() : host;
  };
  const auto covers = [](const std::string& all, const std::string& part) {
    const bool is_version_4 = part.find_first_not_of("0123456789.") == part.npos;
    return all == part || (all == "0.0.0.0" && is_version_4)
           || (all == "::" && part.find(':') != part.npos);
  };
  const auto one = only_address(a->host);
  const auto other = only_address(b->host);
  return covers(one, other) || covers(other, one);
}

/// Returns why the files in `directory` keep a node from using it; empty if they do not.
[[nodiscard]] inline std::string complaint_about_content(const std::string& directory) {
  const auto opened = storage::posix_directory::open(directory, storage::access::look);
  if (!opened)
    return {};
  const auto files = storage::survey_of(**opened);
  return !files && files.error().code == errc::storage_foreign ? files.error().detail : "";
}

/// Returns true if `directory` exists, and has no data of a node.
[[nodiscard]] inline bool is_unused(const std::string& directory) {
  const auto opened = storage::posix_directory::open(directory, storage::access::look);
  return opened && storage::survey_of(**opened).transform(&storage::survey::empty).value_or(false);
}

/// Returns the faults that a valid command line would show only during or after the start.
[[nodiscard]] inline std::vector<std::string> complaints_about_files(const node_options& node,
                                                                     const tcp_options& tcp,
                                                                     admin_options ports,
                                                                     const std::string& restore) {
  std::vector<std::string> found;
  const auto add = [&](const std::string& lead, const std::string& why) {
    if (!why.empty())
      found.push_back(lead + why);
  };
  if (!ports.api.machine) // a program with its own main may describe its requests later
    ports.offers.clear();
  if (const auto good = admin_port::check(ports); !good)
    found.push_back(good.error().detail);
  for (const auto& [name, port] :
       {std::pair{"--http", ports.probe_access}, {"--admin", ports.access}})
    if (web::port_secrets files{port}; files.load() && files.demands_tls())
      add(name + ("-certificate: " + port.certificate + ' '),
          files.certificate()->complaint_about_dates());
  const std::array<std::pair<std::string, std::string>, 3> addresses{
      {{"--listen", tcp.listen}, {"--http", ports.probes}, {"--admin", ports.listen}}};
  for (auto one = addresses.begin(); one != addresses.end(); ++one)
    for (const auto& [name, address] : std::span{addresses.begin(), one})
      if (collide(address, one->second))
        found.push_back(formatted("{} {} has the same port as {}", one->first, one->second, name));
  if (tcp.certificates)
    add("--certificate: ", complaint_about_certificate(tcp, node));
  const auto& data = node.directory;
  if (!data.empty() && ::access(data.c_str(), R_OK | W_OK | X_OK) != 0)
    found.push_back("--data: this user cannot write to " + data);
  else if (!data.empty())
    add("--data: ", complaint_about_content(data));
  if (!restore.empty() && node.expect <= 1 && is_unused(data)
      && ::access(restore.c_str(), R_OK) != 0)
    found.push_back("--restore: cannot read " + restore);
  return found;
}

} // namespace understudy::detail
