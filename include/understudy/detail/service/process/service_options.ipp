// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The options that a service adds to those of its node, and their checks.

#include <understudy/detail/runtime/command_line/node_option_table.hpp>
#include <understudy/detail/service/http/port_checks.hpp>
#include <understudy/detail/service/process/config_check.hpp>
#include <understudy/detail/service/process/data_place.hpp>
#include <understudy/service/service_options.hpp>

#include <filesystem>

namespace understudy {

namespace detail {

inline constexpr char service_footer[] = R"(
SIGNALS
  SIGTERM, SIGINT   Fail /readyz for the time --drain, complete open requests, and stop. With
                    --in-memory the node leaves the cluster. Otherwise it stays a member.
  a second signal   Stop the node at once.
  SIGHUP            Read the certificates and tokens now. Changed files are also read without it.

EXIT STATUS
  0   The node stopped or left the cluster, or the program only printed text.
  1   The node failed, stays evicted, or stopped with an unfinished step. The log has the reason.
  2   The options are invalid. Nothing was started.
  3   The node cannot start, because a port is in use, its directory is unusable or similar.
)";

class service_option_table : public node_option_table {
public:
  explicit service_option_table(service_options& o) : node_option_table{o.node, o.tcp}, o_{o} {
    o.node.rejoin = o.rejoin;
    if (auto& most = o.admin.probe_limits.connections_max;
        !o.admin.offers.empty() && most == admin_options{}.probe_limits.connections_max)
      most = web::http_limits{}.connections_max; // the default is for probes
    summary = o.summary.empty() ? "Runs one node of a replicated service." : o.summary;
    footer = o.examples + service_footer;
    version = o.version.empty() ? version : o.version;
    for (std::ptrdiff_t at = 0; const auto& one : o.own)
      table.rows.insert(table.rows.begin() + at++, {one, "Application"});
    table.add("Memory", {{"in-memory", &o.in_memory,
                          "let the data end with the process. Without this or --data, a node on "
                          "loopback uses NAME.data, and any other node refuses to start"}});
    table.add(
        "Backups",
        {{"restore", &o.restore, "found a cluster with this backup, if the directory is empty",
          "FILE"},
         {"recover", &o.recover, "found a cluster with a lost cluster's file or directory", "PATH"},
         {"verify", &o.verify, "only check that this backup can be restored", "FILE"}});
    add_port("http", o.admin.probes, o.admin.probe_access,
             o.admin.routes || !o.admin.offers.empty() ? "the HTTP API" : "probes and metrics");
    table.add("HTTP", {{"http-connections", &o.admin.probe_limits.connections_max,
                        "maximum number of connections; others receive 503"}});
    add_port("admin", o.admin.listen, o.admin.access, "the admin API for nodectl");
    table.add(
        "Stopping",
        {{"drain", &o.drain, "time for which /readyz fails before the node stops"},
         {"stop-limit", &o.stop_limit, "time for the application's actors and threads to end"},
         {"leave-on-stop", &o.leave_on_stop, "leave at a signal, even with a directory"},
         {"leave-limit", &o.leave_limit,
          "maximum time to leave or to pass on the seat; 0: only stop"}});
    table.add(
        "The program",
        {{"log-level", &level_, "debug, info, warning or error", "LEVEL"},
         {"no-host", &o.no_host, "run no named actors, so that no handler can crash the node"},
         {"check-config", &only_checks_, "only check the options, files and certificates"}});
  }

  void refuse_as_empty(const std::string& flag) {
    const auto why = spelled(flag + ": must not be empty; set its variable, or remove the option");
    if (!std::ranges::contains(errors, why))
      errors.push_back(why);
  }

  /// Without `checks_ports`, the application can still change the ports until they open.
  [[nodiscard]] expected<service_options> finish(bool checks_ports) {
    add_value_warnings();
    for (const auto& one : warnings) // first, because they can explain an error
      web::event_log{o_.log_level}.warn("option_doubtful", one);
    refuse_empty_values();
    if (source_of("recover") > source::file)
      for (const std::string name : {"found", "expect", "seed"}) // the file is for the other starts
        if (source_of(name) == source::file)
          written.erase(table.find(our_prefix + name));
    if (!set_values() || !o_.verify.empty())
      return outcome(o_);
    refuse_if(source_of("verify") > source::file, "--verify: must not be empty");
    o_.in_memory = o_.in_memory && source_of("data") <= source_of("in-memory");
    complete_node(false);
    if (!o_.strict || only_checks_) // in the node program, the store reports it with status 3
      check_directory();
    o_.rejoin = o_.node.rejoin;
    o_.admin.insecure = o_.admin.insecure || o_.tcp.insecure;
    if (o_.admin.host == web::host_name())
      o_.admin.host = web::host_in(o_.tcp.advertise.empty() ? o_.tcp.listen : o_.tcp.advertise);
    if (source_of("leave-limit") != source::program && o_.leave_limit > interval{0})
      o_.node.monitor.leave_limit = o_.leave_limit;
    o_.log_level = web::level_named(level_).value_or(o_.log_level);
    check_beginning();
    if (o_.node.expect > 0 && !o_.restore.empty()) // an own main must not found an empty cluster
      o_.node.restore = o_.restore;
    check_values();
    for (const auto& one :
         checks_ports ? web::complaints_about_ports(o_.admin, "--", "http") : texts{})
      refuse_if(true, one);
    for (const auto& one : doubts)
      if (o_.strict)
        errors.push_back(one);
      else
        web::event_log{o_.log_level}.warn("option_doubtful", one);
    return only_checks_ && errors.empty() ? check_config() : outcome(o_);
  }

private:
  /// Ends like `--help`, so that no program starts a node.
  [[nodiscard]] expected<service_options> check_config() {
    for (const auto& one : complaints_about_files(o_.node, o_.tcp, o_.admin, o_.restore))
      refuse_if(true, one);
    if (const auto good = check_data_place(o_); !good)
      errors.push_back(good.error().detail);
    if (!errors.empty())
      return outcome(o_);
    std::cout << "the configuration is valid\n" << std::flush;
    return fail(errc::stopped, "the configuration is valid, and no node was started");
  }

  /// Warns of values that look like a mistake with a variable. Released scripts may rely on them.
  void add_value_warnings() {
    const auto has_variable = [](const std::string& text) { return text.find("${") != text.npos; };
    for (const auto& [row, given] : written)
      if (given.from == source::file && std::ranges::any_of(*given.values, has_variable))
        warnings.push_back(given.place + ": " + in_quotes(given.key)
                           + " has ${...}, which a file takes literally; pass the value as a flag");
  }

  /// An unset variable in one of these options would lead to an empty cluster.
  void refuse_empty_values() {
    for (const std::string name : {"name", "data", "seed", "restore", "recover"})
      if (source_of(name) != source::program
          && std::ranges::all_of(*written.at(table.find(our_prefix + name)).values,
                                 [](const std::string& text) { return text.empty(); }))
        refuse_as_empty("--" + name);
  }

  void add_port(const std::string& name, std::string& address, web::port_options& o,
                const std::string& use) {
    table.add(
        "HTTP",
        {{name, &address, "address of " + use, "HOST:PORT"},
         {name + "-certificate", &o.certificate, "demand TLS, with this certificate (PEM)", "FILE"},
         {name + "-key", &o.key, "private key of that certificate (PEM)", "FILE"},
         {name + "-token-file", &o.token_file, "demand a bearer token from this file", "FILE"},
         {name + "-read-token-file", &o.read_token_file, "tokens that only read", "FILE"},
         {name + "-url", &o.url, "URL at which browsers reach the port", "URL"},
         {name + "-allow-origin", &o.allowed_origins, "origin of web pages (CORS), or *", "URL"},
         {name + "-allow-host", &o.allowed_hosts, "further name of a port on loopback", "NAME"}});
  }

  void doubt_if(bool is_odd, const std::string& why) {
    if (is_odd)
      doubts.push_back(spelled(why));
  }

  /// Checks the options that found, enter or recover a cluster.
  void check_beginning() {
    const auto& node = o_.node;
    const bool recovers = !o_.recover.empty(), restores = !o_.restore.empty();
    const bool founds = node.found || node.expect != 0, has_seeds = !node.seeds.empty();
    if (!node.found && node.expect != 1 && !has_seeds && !recovers && !restores && !node.recover)
      (node.directory.empty() && !node.store ? errors : doubts)
          .push_back(spelled(
              "set --found for the first node of a cluster, or --seed for all other nodes"));
    refuse_if(node.listener && (founds || recovers),
              "--listener cannot found a cluster: use it with --seed only");
    refuse_if(recovers && (founds || has_seeds),
              "--recover founds a new cluster, so remove --found, --expect and --seed");
    std::error_code unknown;
    refuse_if(recovers && !std::filesystem::exists(o_.recover, unknown),
              "--recover: the file or directory " + in_quotes(o_.recover) + " does not exist");
    refuse_if(std::filesystem::equivalent(o_.recover, node.directory, unknown),
              "--recover and --data are the same directory; set --data to an empty directory");
    refuse_if(restores && (node.found || recovers),
              "--restore founds a new cluster, so remove --found and --recover");
    refuse_if(restores && has_seeds && node.expect == 0,
              "--restore with --seed needs --expect, so that only one node restores");
    refuse_if(restores && node.directory.empty(),
              "--restore needs --data, or each restart would return to the backup");
  }

  void check_values() {
    for (const auto& [row, given] : written) // an unset variable must not turn a protection off
      refuse_if(row->is_ours() && row->value_name == "FILE" && row->group != "Backups"
                    && row->text().empty(),
                "--" + row->name + ": must not be empty");
    for (const auto& [name, time, to] : {std::tuple{"--drain", o_.drain, &errors},
                                         {"--stop-limit", o_.stop_limit, &errors},
                                         {"--leave-limit", o_.leave_limit, &errors},
                                         {"--lag-max", o_.node.monitor.lag_max, &doubts}})
      if (time < interval{0} || time > std::chrono::hours{1})
        to->push_back(
            spelled(name + (" must be from 0 to 3600 seconds, but is " + time_as_option(time))));
    refuse_if(!web::level_named(level_) && !level_.empty(),
              "--log-level must be debug, info, warning or error, but is " + in_quotes(level_));
    if (source_of("http-connections") != source::program)
      check_count("--http-connections", o_.admin.probe_limits.connections_max, 1'000'000);
    const auto& tcp = o_.tcp;
    doubt_if(tcp.advertise.ends_with(":0"), "--advertise: the port should not be 0");
    doubt_if(tcp.insecure && (tcp.certificates || tcp.key),
             "--insecure should not be used with --certificate or --cluster-key");
    doubt_if(!tcp.cluster_name.empty() && !tcp.certificates,
             "--cluster-name needs --certificate, because it is a name in certificates");
    const web::port_options for_metrics{.read_token_file = o_.admin.access.read_token_file};
    doubt_if(o_.admin.listen.empty() && o_.admin.access != for_metrics,
             "the options of the admin port need --admin");
    doubt_if(o_.admin.probes.empty()
                 && (o_.admin.routes || o_.admin.probe_access != web::port_options{}),
             "--http must not be empty");
    doubt_if(o_.leave_on_stop && o_.leave_limit == interval{0},
             "--leave-on-stop has no effect with --leave-limit 0, which turns leaving off");
  }

  service_options& o_;
  bool only_checks_ = false;
  std::string level_{web::level_names.at(static_cast<std::size_t>(o_.log_level))};
};

} // namespace detail

UNDERSTUDY_SEAM void add_service_options(caf::actor_system_config& config) {
  service_options all;
  declare_options(detail::service_option_table{all}.table, config);
}

UNDERSTUDY_SEAM expected<service_options>
service_options_from(const caf::actor_system_config& config, service_options defaults) {
  detail::service_option_table all{defaults};
  all.read(config, true);
  return all.finish(false);
}

UNDERSTUDY_SEAM expected<service_options> service_options_from(caf::actor_system_config& config,
                                                               int argc, const char* const* argv,
                                                               service_options defaults) {
  detail::service_option_table all{defaults};
  defaults.directory_option = "--data";
  defaults.restore_option = "--restore";
  return all.read(config, argc, argv).and_then([&] {
    for (int at = 2; at < argc; ++at) // the table does not see these, or only the other seeds
      if (const std::string flag = argv[at - 1];
          *argv[at] == '\0' && (flag == "--config" || flag == "--config-file" || flag == "--seed"))
        all.refuse_as_empty(flag);
    return all.finish(true);
  });
}

} // namespace understudy
