// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The node program's options, and their validation.

#include <understudy/core/text_file.hpp>
#include <understudy/core/timing.hpp>
#include <understudy/membership/options.hpp>
#include <understudy/protocol/endpoint.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/roster/settings.hpp>

#include "../http/port_options.hpp"
#include "log.hpp"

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

using complaint_list = std::vector<std::string>;

/// Returns user input in quotes, without control characters and cut after 80 bytes.
[[nodiscard]] inline std::string in_quotes(std::string_view text) {
  constexpr std::size_t shown_max = 80;
  std::string result{"'"};
  while (!text.empty() && result.size() <= shown_max) {
    const auto length = std::max<std::size_t>(understudy::utf8_length(text), 1);
    const auto first = static_cast<unsigned char>(text[0]);
    const bool is_control = length == 1 ? first < ' ' || first > '~' : text < "\u00a0";
    result += is_control ? "?" : text.substr(0, length);
    text.remove_prefix(length);
  }
  return result + (text.empty() ? "'" : "...'");
}

/// Parses an address. Adds a complaint if it is invalid. Returns nothing if the option is not set.
[[nodiscard]] inline std::optional<understudy::protocol::endpoint>
address_of(std::string_view option, const std::string& text, complaint_list& found) {
  if (text.empty())
    return std::nullopt;
  auto read = understudy::protocol::parse_host_and_port(text);
  if (read)
    return std::move(*read);
  found.push_back(std::string{option} + ": " + read.error().detail);
  return std::nullopt;
}

inline void check_seconds(std::string_view option, double value, complaint_list& found) {
  // The negation also rejects NaN.
  if (!(value >= 0 && value <= seconds_limit))
    found.push_back(std::string{option} + " must be from 0 to 3600 seconds, but is "
                    + std::to_string(value));
}

inline void check_file(std::string_view option, const std::string& path, complaint_list& found) {
  std::error_code why;
  if (!path.empty() && !std::filesystem::is_regular_file(path, why))
    found.push_back(std::string{option} + ": the file " + in_quotes(path) + " does not exist");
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

/// Checks the options of a port, whose names begin with `prefix`.
inline void check_port(const std::string& prefix, const port_options& port, complaint_list& found) {
  if (port.certificate.empty() != port.key.empty())
    found.push_back(prefix + "-certificate and " + prefix + "-key must be set together");
  check_file(prefix + "-certificate", port.certificate, found);
  check_file(prefix + "-key", port.key, found);
  check_file(prefix + "-token-file", port.token_file, found);
  check_file(prefix + "-read-token-file", port.read_token_file, found);
  if (!port.read_token_file.empty() && port.token_file.empty())
    found.push_back(prefix + "-read-token-file needs " + prefix
                    + "-token-file, or callers without a token could write");
  for (const auto& url : port.allowed_origins)
    if (url != cors_rules::any && !origin_of(url))
      found.push_back(
          prefix + "-allow-origin must be http://HOST[:PORT], https://HOST[:PORT] or *, but is "
          + in_quotes(url));
  if (!port.url.empty() && !origin_of(port.url))
    found.push_back(prefix + "-url must be http://HOST[:PORT] or https://HOST[:PORT], but is "
                    + in_quotes(port.url));
}

/// Checks that other hosts can only reach the admin API with TLS and a token.
inline void check_admin(const program_options& o, complaint_list& found) {
  const auto admin = address_of("--admin", o.admin, found);
  check_port("--admin", o.admin_port, found);
  if (o.admin.empty() && o.admin_port != port_options{})
    found.emplace_back("the options that begin with --admin- need --admin");
  if (!o.admin_port.allowed_origins.empty() && o.admin_port.token_file.empty())
    found.emplace_back("--admin-allow-origin needs --admin-token-file");
  const bool is_protected = !o.admin_port.certificate.empty() && !o.admin_port.token_file.empty();
  if (admin && !understudy::protocol::is_loopback(admin->host) && !is_protected && !o.insecure)
    found.push_back("--admin " + in_quotes(o.admin)
                    + " is reachable from other hosts; set --admin-certificate, --admin-key and "
                      "--admin-token-file, or use an address such as 127.0.0.1:9080 "
                      "(--insecure admits all peers)");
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
    found.push_back("--timing must be fast, standard or slow, but is "
                    + detail::in_quotes(o.timing));
  if (const auto good = understudy::validate_zone(o.zone); !good)
    found.push_back("--" + good.error().detail);
  detail::check_beginning(o, found);
  detail::check_restore(o, found);
  within("--max-voters", o.max_voters, understudy::voters_limit);
  detail::check_links(o, found);
  if (o.http.empty())
    found.emplace_back("--http must not be empty");
  static_cast<void>(detail::address_of("--http", o.http, found));
  detail::check_port("--http", o.http_port, found);
  detail::check_admin(o, found);
  within("--http-connections", o.http_connections, http_connections_limit);
  detail::check_seconds("--leave-limit", o.leave_limit, found);
  if (o.leave_on_stop && o.leave_limit == 0)
    found.emplace_back(
        "--leave-on-stop cannot be used with --leave-limit 0, which turns leaving off");
  detail::check_seconds("--lag-max", o.lag_max, found);
  detail::check_seconds("--drain", o.drain, found);
  if (!level_named(o.log_level))
    found.push_back("--log-level must be debug, info, warning or error, but is "
                    + detail::in_quotes(o.log_level));
  return found;
}

} // namespace node_program
