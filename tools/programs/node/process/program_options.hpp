// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The node program's options, and their validation.

#include <understudy/core/timing.hpp>
#include <understudy/membership/options.hpp>

#include "../library.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

namespace node_program {

/// The options as given on the command line or in the configuration file.
///
/// Numbers are wide and signed, so that an error text can repeat an invalid value.
struct program_options {
  std::string name = {};
  std::string zone = {};
  bool listener = false;
  double lag_max = 10;

  bool found = false;
  std::int64_t expect = 0; ///< 0: not set
  std::string recover = {};
  std::string restore = {};
  std::vector<std::string> seeds = {};
  std::int64_t max_voters = 5;

  std::string listen = {};
  std::string advertise = {};
  std::string certificate = {};
  std::string key = {};
  std::string authority = {};
  std::string cluster_name = {};
  std::string cluster_key = {};
  bool insecure = false;
  std::string timing = "standard";
  bool no_polling = false;
  bool tolerate_refusals = false;

  std::string data = {};

  std::string http = "127.0.0.1:8080";
  std::int64_t http_connections = 10'000;
  std::string admin = {};
  port_options http_port = {};
  port_options admin_port = {};

  bool leave_on_stop = false;
  double leave_limit = 10;
  double drain = 5;

  std::string log_level = "info";
};

inline constexpr std::int64_t http_connections_limit = 1'000'000;
inline constexpr double seconds_limit = 3'600;

namespace detail {

inline void check_seconds(std::string_view option, double value, complaint_list& found) {
  // The negation also rejects NaN.
  if (!(value >= 0 && value <= seconds_limit))
    found.push_back(std::string{option} + " must be from 0 to 3600 seconds, but is "
                    + std::to_string(value));
}

/// Checks the options that found, enter or recover a cluster.
inline void check_beginning(const program_options& o, complaint_list& found) {
  if (!o.found && o.expect != 1 && o.seeds.empty() && o.recover.empty() && o.restore.empty())
    found.emplace_back("set --found for the first node of a cluster, or --seed HOST:PORT for all "
                       "other nodes");
  if (!o.recover.empty() && (o.found || o.expect != 0 || !o.seeds.empty()))
    found.emplace_back("--recover founds a new cluster, so remove --found, --expect and --seed");
  if (o.listener && (o.found || o.expect != 0 || o.seeds.empty()))
    found.emplace_back("--listener cannot found a cluster: use it with --seed only");
  if (o.found && o.expect != 0)
    found.emplace_back("--found and --expect cannot be used together; use --expect on all nodes");
  if (o.expect < 0 || o.expect > std::int64_t{understudy::contacts_limit})
    found.push_back("--expect must be from 1 to " + std::to_string(understudy::contacts_limit)
                    + ", but is " + std::to_string(o.expect));
  std::error_code why;
  if (!o.recover.empty() && !std::filesystem::exists(o.recover, why))
    found.push_back("--recover: the file or directory " + in_quotes(o.recover) + " does not exist");
  // At the next start, the node would mistake its new data for the data of the lost cluster.
  if (!o.recover.empty() && std::filesystem::equivalent(o.recover, o.data, why))
    found.emplace_back(
        "--recover and --data are the same directory; set --data to an empty directory");
}

/// Checks `--restore`. The file may be missing, because only the first start reads it.
inline void check_restore(const program_options& o, complaint_list& found) {
  if (o.restore.empty())
    return;
  if (o.found || !o.recover.empty())
    found.emplace_back("--restore founds a new cluster, so remove --found and --recover");
  if (!o.seeds.empty() && o.expect == 0)
    found.emplace_back("--restore with --seed needs --expect, so that only one node restores");
  if (o.data.empty())
    found.emplace_back("--restore needs --data, or each restart would return to the backup; "
                       "--recover works without a directory");
}

/// Checks the options for connections between nodes.
inline void check_links(const program_options& o, complaint_list& found) {
  const auto listen = address_of("--listen", o.listen, found);
  const auto advertise = address_of("--advertise", o.advertise, found);
  for (const auto& seed : o.seeds)
    if (const auto at = address_of("--seed", seed, found); at && at->port == 0)
      found.push_back("--seed " + in_quotes(seed) + ": the port must not be 0");
  if (!o.seeds.empty() && o.listen.empty())
    found.emplace_back("--seed needs --listen, because nodes connect to each other");
  if (!o.advertise.empty() && o.listen.empty())
    found.emplace_back("--advertise needs --listen");
  if (advertise && advertise->port == 0)
    found.push_back("--advertise " + in_quotes(o.advertise) + ": the port must not be 0");
  if (listen && o.advertise.empty() && understudy::protocol::is_any_address(listen->host))
    found.push_back(
        "--listen " + in_quotes(o.listen)
        + " means all addresses of this host; set --advertise to the address that other "
          "nodes connect to");

  const bool any = !o.certificate.empty() || !o.key.empty() || !o.authority.empty();
  if (any && (o.certificate.empty() || o.key.empty() || o.authority.empty()))
    found.emplace_back("--certificate, --key and --authority must be set together");
  if (o.insecure && (any || !o.cluster_key.empty()))
    found.emplace_back("--insecure cannot be used with --certificate or --cluster-key");
  if (!o.cluster_name.empty() && !any)
    found.emplace_back("--cluster-name needs --certificate, because it is a name in certificates");
  if (listen && !understudy::protocol::is_loopback(listen->host) && !any && o.cluster_key.empty()
      && !o.insecure)
    found.push_back(
        "--listen " + in_quotes(o.listen)
        + " is reachable from other hosts; set --certificate, --key and --authority, or "
          "--cluster-key (--insecure admits all peers)");
  check_file("--certificate", o.certificate, found);
  check_file("--key", o.key, found);
  check_file("--authority", o.authority, found);
  check_file("--cluster-key", o.cluster_key, found);
}

} // namespace detail

/// Returns one text for each invalid option, with its name and value. Empty if all are valid.
[[nodiscard]] inline std::vector<std::string> complaints(const program_options& o) {
  std::vector<std::string> found;
  constexpr std::size_t name_max = 255;
  const auto within = [&](std::string_view option, std::int64_t value, std::int64_t most) {
    if (value < 1 || value > most)
      found.push_back(std::string{option} + " must be from 1 to " + std::to_string(most)
                      + ", but is " + std::to_string(value));
  };
  if (o.name.empty())
    found.emplace_back("--name must not be empty");
  if (o.name.size() > name_max)
    found.push_back("--name has " + std::to_string(o.name.size()) + " bytes; the maximum is 255");
  if (!understudy::timing_named(o.timing))
    found.push_back("--timing must be fast, standard or slow, but is " + in_quotes(o.timing));
  if (const auto good = understudy::validate_zone(o.zone); !good)
    found.push_back("--" + good.error().detail);
  detail::check_beginning(o, found);
  detail::check_restore(o, found);
  within("--max-voters", o.max_voters, understudy::voters_limit);
  detail::check_links(o, found);
  if (o.http.empty())
    found.emplace_back("--http must not be empty");
  static_cast<void>(address_of("--http", o.http, found));
  check_port("--http", o.http_port, found);
  check_admin("--", o.admin, o.admin_port, o.insecure, found);
  if (o.admin.empty() && o.admin_port != port_options{})
    found.emplace_back("the options that begin with --admin- need --admin");
  within("--http-connections", o.http_connections, http_connections_limit);
  detail::check_seconds("--leave-limit", o.leave_limit, found);
  if (o.leave_on_stop && o.leave_limit == 0)
    found.emplace_back(
        "--leave-on-stop cannot be used with --leave-limit 0, which turns leaving off");
  detail::check_seconds("--lag-max", o.lag_max, found);
  detail::check_seconds("--drain", o.drain, found);
  if (!level_named(o.log_level))
    found.push_back("--log-level must be debug, info, warning or error, but is "
                    + in_quotes(o.log_level));
  return found;
}

} // namespace node_program
