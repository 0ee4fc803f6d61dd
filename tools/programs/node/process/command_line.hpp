// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The node program's command line and configuration file.

#include <understudy/version.hpp>

#include <CLI/CLI.hpp>

#include "config_file.hpp"
#include "program_options.hpp"
#include <unistd.h>

#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace node_program {

/// The parsed command line: options to run with, or a text to print before the program ends.
struct command_line {
  program_options options = {};
  bool metrics_help = false;
  bool over = false; ///< the program prints `text` and ends
  exit_code status = exit_code::left;
  std::string text = {};
};

namespace detail {

inline constexpr std::string_view footer = R"(
EXAMPLES
  A single node that keeps its data:
    mkdir -p /var/tmp/a
    node --name a --found --data /var/tmp/a --http 127.0.0.1:8080
    curl -X PUT --data hello http://127.0.0.1:8080/kv/greeting
    curl http://127.0.0.1:8080/kv/greeting

  The same options in a file, without the dashes:
    node --config a.toml
      name  = "a"
      found = true
      data  = "/var/tmp/a"
      drain = 10
  Options on the command line take precedence over the file.

  Another node, which enters the cluster through a running node:
    node --name b --seed 10.0.0.1:7000 --listen 10.0.0.2:7000 --cluster-key /etc/cluster.key

  Three nodes on one host:
    node --name a --found --listen 127.0.0.1:7001 --http 127.0.0.1:8001 &
    node --name b --seed 127.0.0.1:7001 --listen 127.0.0.1:7002 --http 127.0.0.1:8002 &
    node --name c --seed 127.0.0.1:7001 --listen 127.0.0.1:7003 --http 127.0.0.1:8003 &

  Three hosts with the same configuration file, for the first start and all later ones:
    node --config node.toml
      expect = 3
      seed   = ["a.example:7000", "b.example:7000", "c.example:7000"]

  A node with an admin API for nodectl:
    node --name a --found --admin 127.0.0.1:9080
    nodectl --admin 127.0.0.1:9080 status

  An admin API that other hosts can reach (docs/access.md):
    node --name a --found --admin 0.0.0.0:9080 --admin-token-file admin.token \
         --admin-certificate a.pem --admin-key a-key.pem

SIGNALS
  SIGTERM, SIGINT   Stop the node. For --drain seconds /readyz returns 503, and each connection
                    closes after its next response. Then the node closes the HTTP port, completes
                    open requests and hands over leadership. With --data it keeps its seat and
                    resumes at the next start. Without --data, or with --leave-on-stop, it leaves
                    the cluster within --leave-limit seconds.
  a second signal   Stop the node at once.
  SIGHUP            Read all certificates with their keys, --authority and the token files again.

EXIT STATUS
  0   The node stopped or left the cluster, or the program only printed text.
  1   The node failed, stays evicted, or stopped with an unfinished step. The log has the reason.
  2   The options are invalid. Nothing was started.
  3   The node cannot start, because a port is in use, a directory is missing or similar.

docs/operating.md is the complete manual.
)";

inline void add_cluster_options(CLI::App& app, program_options& o) {
  const std::string group = "Cluster";
  app.add_option("--name", o.name, "name for logs and /status; the default is the host name")
      ->type_name("NAME")
      ->group(group);
  app.add_flag("--listener", o.listener, "start pinned, so that this node does not vote")
      ->group(group);
  app.add_option("--lag-max", o.lag_max, "lag behind the leader that ends readiness; 0: none does")
      ->type_name("SECONDS")
      ->capture_default_str()
      ->group(group);
  app.add_option("--zone", o.zone,
                 "zone, rack or data center of this node; the cluster spreads its\n"
                 "voters over the zones")
      ->type_name("NAME")
      ->group(group);
  app.add_flag("--found", o.found, "found a new cluster, unless a seed already belongs to one")
      ->group(group);
  app.add_option("--expect", o.expect,
                 "found a new cluster when exactly N nodes with this option have\n"
                 "found each other; all N have the same --seed list")
      ->type_name("N")
      ->group(group);
  app.add_option("--recover", o.recover,
                 "found a new cluster with the data of a lost one: a file from\n"
                 "nodectl save, or a node's directory; see nodectl recover")
      ->type_name("PATH")
      ->group(group);
  app.add_option("--restore", o.restore,
                 "found a new cluster with a file from nodectl backup, if\n"
                 "--data is empty; later starts resume from --data; with\n"
                 "--expect, one node that has the file restores it for all")
      ->type_name("FILE")
      ->group(group);
  app.add_option("--seed", o.seeds, "a node to enter the cluster through; can be repeated")
      ->type_name("HOST:PORT")
      ->group(group);
  app.add_option("--max-voters", o.max_voters,
                 "maximum number of voters; all other nodes are listeners;\n"
                 "only used to found a cluster")
      ->type_name("N")
      ->capture_default_str()
      ->group(group);
  app.add_option("--data", o.data,
                 "existing directory to keep the data in; without it the\n"
                 "data ends with the process")
      ->type_name("DIR")
      ->group(group);
}

inline void add_link_options(CLI::App& app, program_options& o) {
  const std::string group = "Between nodes";
  app.add_option("--listen", o.listen, "address for connections from other nodes")
      ->type_name("HOST:PORT")
      ->group(group);
  app.add_option("--advertise", o.advertise, "address that other nodes connect to, if not --listen")
      ->type_name("HOST:PORT")
      ->group(group);
  app.add_option("--certificate", o.certificate, "certificate of this node (PEM)")
      ->type_name("FILE")
      ->group(group);
  app.add_option("--key", o.key, "private key of this node (PEM)")->type_name("FILE")->group(group);
  app.add_option("--authority", o.authority, "authority that signs the nodes' certificates (PEM)")
      ->type_name("FILE")
      ->group(group);
  app.add_option("--cluster-name", o.cluster_name,
                 "DNS name that is valid in the certificate of any node")
      ->type_name("NAME")
      ->group(group);
  app.add_option("--cluster-key", o.cluster_key, "file with a secret key that all nodes share")
      ->type_name("FILE")
      ->group(group);
  app.add_flag("--insecure", o.insecure, "admit all peers")->group(group);
  app.add_option("--timing", o.timing,
                 "fast: one data center; standard (default); slow: round trips of\n"
                 "up to 200 ms")
      ->type_name("PROFILE");
  app.add_flag("--no-polling", o.no_polling,
               "save processor time under load, and accept more latency")
      ->group(group);
  app.add_flag("--tolerate-refusals", o.tolerate_refusals,
               "do not take a refused connection for the end of a node, as behind a proxy")
      ->group(group);
}

/// Adds the options of a port, whose names begin with `prefix`.
inline void add_port_options(CLI::App& app, const std::string& prefix, port_options& port) {
  const auto add = [&](const char* name, const char* type, std::string& to, const char* help) {
    // An unset variable in a script must not turn the protection off.
    app.add_option(prefix + name, to, help)
        ->check([](const std::string& value) { return value.empty() ? "must not be empty" : ""; })
        ->type_name(type)
        ->group("HTTP");
  };
  add("-certificate", "FILE", port.certificate, "demand TLS, with this certificate (PEM)");
  add("-key", "FILE", port.key, "private key of that certificate (PEM)");
  add("-token-file", "FILE", port.token_file,
      "demand a bearer token; the file has one on each line");
  add("-read-token-file", "FILE", port.read_token_file,
      "also admit these tokens, but only to read");
  add("-url", "URL", port.url, "URL at which browsers reach the port, if not its address");
  app.add_option(prefix + "-allow-origin", port.allowed_origins,
                 "let web pages of this origin use the port (CORS); * is\n"
                 "any origin; can be repeated")
      ->type_name("URL")
      ->group("HTTP");
}

inline void add_service_options(CLI::App& app, program_options& o) {
  app.add_option("--http", o.http, "address of the HTTP API; port 0 selects a free port")
      ->type_name("HOST:PORT")
      ->capture_default_str()
      ->group("HTTP");
  app.add_option("--http-connections", o.http_connections,
                 "maximum number of connections; others receive 503")
      ->type_name("N")
      ->capture_default_str()
      ->group("HTTP");
  add_port_options(app, "--http", o.http_port);
  app.add_option("--admin", o.admin,
                 "address of the admin API for nodectl; by default there is none")
      ->type_name("HOST:PORT")
      ->group("HTTP");
  add_port_options(app, "--admin", o.admin_port);
  app.add_option("--drain", o.drain, "time from the signal until the HTTP port closes")
      ->type_name("SECONDS")
      ->capture_default_str()
      ->group("Stopping");
  app.add_flag("--leave-on-stop", o.leave_on_stop,
               "leave the cluster for good at SIGTERM, even with --data")
      ->group("Stopping");
  app.add_option("--leave-limit", o.leave_limit, "maximum time to leave the cluster; 0: only stop")
      ->type_name("SECONDS")
      ->capture_default_str()
      ->group("Stopping");
  app.add_option("--log-level", o.log_level, "lowest level to log: debug, info, warning or error")
      ->type_name("LEVEL")
      ->capture_default_str()
      ->group("The program");
}

[[nodiscard]] inline std::vector<std::string> names_of(const CLI::App& app) {
  std::vector<std::string> names;
  for (const auto* option : app.get_options())
    for (const auto& name : option->get_lnames())
      names.push_back("--" + name);
  return names;
}

/// Returns the text for a parse error, with the nearest valid name if a name is wrong.
[[nodiscard]] inline std::string explain(const CLI::App& app, const CLI::ParseError& e) {
  if (!dynamic_cast<const CLI::ExtrasError*>(&e))
    return e.what();
  for (const auto& extra : app.remaining())
    if (extra.starts_with('-')) {
      const auto name = extra.substr(0, extra.find('='));
      return "unknown option " + in_quotes(name) + understudy::hint_at(name, names_of(app));
    }
  return "unexpected argument " + in_quotes(app.remaining().empty() ? "" : app.remaining().front());
}

} // namespace detail

/// Returns the host at which other nodes reach this node, or the host name if they cannot.
[[nodiscard]] inline std::string advertised_host(const program_options& o) {
  return host_in(o.advertise.empty() ? o.listen : o.advertise);
}

/// Reads the command line, and the configuration file if `--config` is set.
[[nodiscard]] inline command_line read_command_line(int argc, const char* const* argv) {
  command_line result;
  auto& o = result.options;
  CLI::App app{"Runs one node of a replicated key-value store with an HTTP API.", "node"};
  app.get_formatter()->column_width(33);
  app.set_help_flag(""); // added again below, so that its group is the last one
  detail::add_cluster_options(app, o);
  detail::add_link_options(app, o);
  detail::add_service_options(app, o);
  app.set_help_flag("--help", "print this help")->group("The program");
  std::string config;
  app.add_option("--config", config, "read options from this file (TOML or INI)")
      ->type_name("FILE")
      ->configurable(false)
      ->group("The program");
  app.add_flag("--metrics-help", result.metrics_help, "print a table of all metrics")
      ->configurable(false)
      ->group("The program");
  app.set_version_flag("--version", understudy::library_version(), "print the version")
      ->group("The program");
  app.footer(std::string{detail::footer});

  const auto end = [&](exit_code status, std::string text) {
    result.over = true;
    result.status = status;
    result.text = std::move(text);
  };
  try {
    app.parse(argc, argv);
    if (!config.empty())
      read_config_file(app, config);
  } catch (const CLI::CallForHelp&) {
    end(exit_code::left, app.help());
  } catch (const CLI::CallForVersion&) {
    end(exit_code::left, understudy::library_version() + '\n');
  } catch (const CLI::ParseError& e) {
    end(exit_code::bad_options, "node: " + detail::explain(app, e) + "\nnode: see --help\n");
  }
  if (result.over || result.metrics_help)
    return result;
  if (o.name.empty())
    o.name = host_name();
  std::string text;
  for (const auto& complaint : complaints(o))
    text += "node: " + complaint + '\n';
  if (!text.empty())
    end(exit_code::bad_options, text + "node: see --help\n");
  return result;
}

} // namespace node_program
