// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The options of a node and its network: their rows, their checks and their effects.

#include <understudy/api/node_options.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/engine/membership_monitor/option_checks.hpp>
#include <understudy/detail/runtime/command_line/option_reader.hpp>
#include <understudy/detail/runtime/transport/tcp_setup.hpp>
#include <understudy/options/tcp_network.hpp>

namespace understudy::detail {

/// Replaces the names of fields in an error with the names of their options.
[[nodiscard]] inline std::string
renamed(std::string text, std::initializer_list<std::pair<std::string_view, std::string>> names) {
  for (const auto& [field, name] : names)
    for (auto at = text.find(field); at != text.npos; at = text.find(field, at + name.size()))
      text.replace(at, field.size(), name);
  return text;
}

/// Call `read`, then the functions that complete the options, and then `outcome`.
class node_option_table : public option_reader {
public:
  node_option_table(node_options& node, tcp_options& tcp) : node_{node}, tcp_{tcp} {
    auto& core = node.core;
    auto& calls = node.forwarder.calls;
    table.add(
        "Cluster",
        {{"name", &node.name, "name for logs and /status", "NAME"},
         {"zone", &node.zone, "zone, rack or data center; voters spread over zones", "NAME"},
         {"found", &node.found, "found a new cluster, unless a seed belongs to one"},
         {"expect", &node.expect, "found a cluster with exactly N nodes that have the same seeds"},
         {"seed", &seeds, "a node to reach the cluster through", "HOST:PORT"},
         {"listener", &node.listener, "start pinned, so that this node does not vote"},
         {"rejoin", &node.rejoin, "enter the cluster again after an eviction, unless =false"},
         {"max-voters", &node.rules.max_voters, "maximum number of voters in a new cluster"},
         {"min-voters", &node.rules.min_voters,
          "voters that stops keep in a new cluster; 1 with --expect 1"},
         {"data", &node.directory, "existing directory for the data", "DIR"},
         {"accept-types", &node.accept_types,
          "run this build although its types differ from the stored ones", "DIGEST"},
         {"accept-replay", &node.accept_replay,
          "run this build although the log now gives other replies", "DIGEST"},
         {"log-bytes-max", &core.log_bytes_max, "size of the log while snapshots fail"}});
    table.add(
        "Between nodes",
        {{"listen", &tcp.listen, "address for connections from other nodes", "HOST:PORT"},
         {"advertise", &tcp.advertise, "address that other nodes connect to", "HOST:PORT"},
         {"certificate", &files_.certificate, "certificate of this process (PEM)", "FILE"},
         {"key", &files_.key, "private key of that certificate (PEM)", "FILE"},
         {"authority", &files_.authority, "authority that signs certificates (PEM)", "FILE"},
         {"cluster-name", &tcp.cluster_name, "DNS name that certifies any node", "NAME"},
         {"cluster-key", &key_file_, "file with a secret key that all nodes share", "FILE"},
         {"second-cluster-key", &second_key_file_, "a key that is also accepted, during a change",
          "FILE"},
         {"insecure", &tcp.insecure, "admit all peers"},
         {"no-polling", &no_polling_, "save processor time under load, and accept more latency"},
         {"tolerate-refusals", &tolerates_, "a refused connection does not mean a node's end"}});
    table.add("Times (seconds, or with a unit such as 50ms)",
              {{"timing", &timing_, "fast (one data center), standard or slow (200 ms)", "PROFILE"},
               {"heartbeat", &core.heartbeat, "time between heartbeats"},
               {"suspect-after", &core.suspect_after, "time until a silent leader is replaced"},
               {"election-timeout-min", &core.election_timeout_min, "shortest election timeout"},
               {"election-timeout-max", &core.election_timeout_max, "longest election timeout"},
               {"lag-max", &node.monitor.lag_max, "lag that ends readiness; 0: none does"},
               {"deadline", &calls.deadline_default, "deadline of calls without one"},
               {"waiting-max", &calls.waiting_max, "requests of actors that wait for space"}});
  }
  node_option_table(const node_option_table&) = delete;

  texts seeds;

  /// Returns false if an option is unreadable. Further checks would then mislead.
  [[nodiscard]] bool set_values() {
    const auto usual_name = node_.name;
    if (apply(); !errors.empty())
      return false;
    const auto profile = timing_named(timing_);
    refuse_if(!profile, "--timing must be fast, standard or slow, but is " + in_quotes(timing_));
    set_timing(node_, profile.value_or(node_.timing));
    apply(); // a written time wins over the profile
    if (node_.name.empty())
      node_.name = usual_name;
    return true;
  }

  /// Reads the files of the credentials.
  void complete_network() {
    if (no_polling_)
      tcp_.poll_limit = {};
    tcp_.limits.refused_means_ended = !tolerates_;
    const auto before = errors.size();
    if (!(files_.certificate + files_.key + files_.authority).empty())
      load_certificates();
    if (!key_file_.empty())
      tcp_.key = checked("--cluster-key", security::cluster_key::load(key_file_));
    if (!second_key_file_.empty()) {
      refuse_if(!tcp_.key && key_file_.empty(), "--second-cluster-key needs --cluster-key");
      tcp_.second_key
          = checked("--second-cluster-key", security::cluster_key::load(second_key_file_));
    }
    if (const auto good = places_of(tcp_); !good && !tcp_.listen.empty() && errors.size() == before)
      refuse_if(true, renamed(good.error().detail, {{"listen: ", "--listen: "},
                                                    {"advertise: ", "--advertise: "},
                                                    {"certificates or key, or set ",
                                                     "--certificate or --cluster-key, or --"}}));
  }

  /// Makes the checks of `spawn_node` that concern the options.
  void complete_node(bool needs_seed) {
    complete_network();
    if (!seeds.empty())
      node_.seeds.clear();
    for (const auto& address : seeds)
      node_.seeds.push_back(checked("--seed", tcp_seed(address)).value_or(contact{}));
    refuse_if(tcp_.listen.empty() && !seeds.empty(),
              "--seed needs --listen, because nodes connect to each other");
    refuse_if(tcp_.listen.empty() && !tcp_.advertise.empty(), "--advertise needs --listen");
    if (!tcp_.listen.empty())
      node_.network = [open = over_tcp(tcp_), name = spelled("--listen: ")](caf::actor_system& in,
                                                                            network_wish wish) {
        return open(in, std::move(wish)).transform_error([&](const failure& why) {
          return failure{why.code, renamed(why.detail, {{"listen: ", name}})};
        });
      };
    check_count("--max-voters", node_.rules.max_voters, voters_limit);
    complete_min_voters();
    monitor_inputs entry;
    entry.self = {.id = {1}, .name = node_.name, .zone = node_.zone};
    entry.found = node_.found;
    entry.expect = node_.expect;
    entry.contacts.resize(std::max<std::size_t>(node_.seeds.size(), needs_seed ? 0 : 1));
    for (const auto& all :
         {complaints(entry), complaints(node_.core), complaints(node_.forwarder.calls)})
      for (const auto& one : all)
        refuse_if(true, renamed(one, {{"self: ", "--"},
                                      {"contacts", "--seed"},
                                      {"found", "--found"},
                                      {"expect", "--expect"},
                                      {"heartbeat", "--heartbeat"},
                                      {"suspect_after", "--suspect-after"},
                                      {"election_timeout_", "--election-timeout-"},
                                      {"deadline_default", "--deadline"}}));
  }

  void check_directory() {
    std::error_code unknown;
    const auto& path = node_.directory;
    refuse_if(
        !path.empty() && !std::filesystem::is_directory(path, unknown),
        formatted("--data: {} is not a directory; mount its volume, or create it with: mkdir -p {}",
                  path, path));
  }

  template <class T> [[nodiscard]] expected<T> outcome(T& options) const {
    return one_failure(errors).transform([&] { return std::move(options); });
  }

protected:
  void refuse_if(bool is_wrong, const std::string& why) {
    if (is_wrong)
      errors.push_back(spelled(why));
  }

  void check_count(const std::string& name, std::size_t count, std::size_t most) {
    refuse_if(count < 1 || count > most,
              formatted("{} must be from 1 to {}, but is {}", name, most, count));
  }

private:
  template <class T> std::optional<T> checked(const std::string& name, expected<T> made) {
    if (made)
      return std::move(*made);
    refuse_if(true, name + ": " + made.error().detail);
    return std::nullopt;
  }

  /// A cluster that one node founds must be able to shrink to one node again.
  void complete_min_voters() {
    auto& rules = node_.rules;
    if (source_of("min-voters") != source::program)
      return check_count("--min-voters", rules.min_voters, rules.max_voters);
    if (rules.min_voters == settings{}.min_voters) {
      node_.monitor.compares_min_voters = false;
      rules.min_voters = node_.expect == 1 ? 1 : rules.min_voters;
    }
    rules.min_voters = std::min(rules.min_voters, rules.max_voters);
  }

  void load_certificates() {
    const std::string missing = files_.certificate.empty() ? "--certificate"
                                : files_.key.empty()       ? "--key"
                                : files_.authority.empty() ? "--authority"
                                                           : "";
    refuse_if(!missing.empty(), missing + ": certificate, key and authority must be set together");
    if (missing.empty()) // an error names its file
      tcp_.certificates = checked("--certificate", security::credentials::load(files_));
  }

  node_options& node_;
  tcp_options& tcp_;
  security::tls_files files_;
  std::string key_file_;
  std::string second_key_file_;
  std::string timing_{to_string(node_.timing)};
  bool no_polling_ = false;
  bool tolerates_ = !tcp_.limits.refused_means_ended;
};

} // namespace understudy::detail
