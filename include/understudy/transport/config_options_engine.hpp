// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/membership/option_checks.hpp>
#include <understudy/transport/config_options.hpp>
#include <understudy/transport/option_group.hpp>
#include <understudy/transport/tcp_network.hpp>
#include <understudy/transport/tcp_setup.hpp>

#include <sys/stat.h>

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

/// The values of the group `understudy`.
struct configured {
  node_options node = {};
  tcp_options tcp = {};
  std::vector<std::string> seeds = {};
  security::tls_files files = {};
  std::string key_file = {};
  std::string timing{to_string(node.timing)};

  template <class Visit> void each_option(Visit& option) {
    option("name", node.name, "name of this node");
    option("zone", node.zone, "zone, rack or data center of this node");
    option("found", node.found, "found a cluster, unless a seed belongs to one");
    option("expect", node.expect, "number of nodes that found a cluster together");
    option("seeds", seeds, "HOST:PORT of other nodes");
    option("listener", node.listener, "start pinned, and so without a vote");
    option("rejoin", node.rejoin, "enter the cluster again after an eviction");
    option("directory", node.directory, "directory for this node's data");
    option("listen", tcp.listen, "HOST:PORT to listen on");
    option("advertise", tcp.advertise, "HOST:PORT at which other nodes reach this node");
    option("certificate", files.certificate, "PEM file with this node's certificate");
    option("key", files.key, "PEM file with the key of the certificate");
    option("authority", files.authority, "PEM file with the trusted authorities");
    option("cluster-name", tcp.cluster_name, "name in a certificate that is valid for any node");
    option("cluster-key", key_file, "file with a key that all nodes share");
    option("insecure", tcp.insecure, "listen beyond localhost without certificate or cluster key");
    option("timing", timing, "fast, standard or slow: adapts the times to the network");
    option("heartbeat", node.core.heartbeat, "time between heartbeats");
    option("suspect-after", node.core.suspect_after,
           "time after which a silent leader is replaced");
    option("election-timeout-min", node.core.election_timeout_min, "shortest election timeout");
    option("election-timeout-max", node.core.election_timeout_max, "longest election timeout");
    option("lag-max", node.monitor.lag_max, "lag behind the leader that ends readiness");
    option("deadline", node.forwarder.calls.deadline_default, "deadline of calls without one");
    option("waiting-max", node.forwarder.calls.waiting_max,
           "requests of actors that wait for space");
  }

  [[nodiscard]] expected<void> read(const caf::actor_system_config& from) {
    option_reader reader{from};
    each_option(reader);
    auto found = reader.complaints();
    if (const auto profile = timing_named(timing))
      set_timing(node, *profile);
    else
      found.push_back(option_name("timing: ") + timing + " is not fast, standard or slow");
    option_reader again{from}; // a written time wins over the profile
    each_option(again);
    return one_failure(found);
  }
};

/// Replaces the names of fields in an error with the names of their options.
[[nodiscard]] inline failure
as_written(failure why,
           std::initializer_list<std::pair<std::string_view, std::string_view>> names) {
  for (const auto& [field, option] : names) {
    const auto written = option_name(option);
    for (auto at = why.detail.find(field); at != std::string::npos;
         at = why.detail.find(field, at + written.size()))
      why.detail.replace(at, field.size(), written);
  }
  return why;
}

[[nodiscard]] inline failure network_error_as_written(failure why) {
  return as_written(std::move(why),
                    {{"listen: ", "listen: "},
                     {"advertise: ", "advertise: "},
                     {"certificates or key, or set insecure",
                      "certificate or understudy.cluster-key, or set understudy.insecure"}});
}

[[nodiscard]] inline tl::unexpected<failure> wrong_option(std::string_view name,
                                                          const std::string& why) {
  return fail(errc::invalid_option, option_name(name) + ": " + why);
}

[[nodiscard]] inline expected<security::credentials>
load_configured(const security::tls_files& files) {
  const std::pair<const char*, const std::string&> all[]{
      {"certificate", files.certificate}, {"key", files.key}, {"authority", files.authority}};
  for (const auto& [name, path] : all)
    if (path.empty())
      return wrong_option(name, "TLS needs the options certificate, key and authority together");
  auto loaded = security::credentials::load(files);
  if (loaded)
    return loaded;
  const auto& why = loaded.error().detail;
  for (const auto& [name, path] : all)
    if (why.find(path) != std::string::npos)
      return wrong_option(name, why);
  return wrong_option("certificate", why);
}

[[nodiscard]] inline expected<tcp_options> network_of(const configured& all) {
  auto tcp = all.tcp;
  if (!all.files.certificate.empty() || !all.files.key.empty() || !all.files.authority.empty()) {
    auto loaded = load_configured(all.files);
    if (!loaded)
      return tl::unexpected<failure>{std::move(loaded.error())};
    tcp.certificates = std::move(*loaded);
  }
  if (!all.key_file.empty()) {
    auto loaded = security::cluster_key::load(all.key_file);
    if (!loaded)
      return wrong_option("cluster-key", loaded.error().detail);
    tcp.key = std::move(*loaded);
  }
  if (auto good = places_of(tcp); !good)
    return tl::unexpected<failure>{network_error_as_written(std::move(good.error()))};
  return tcp;
}

/// Makes the checks of `spawn_node` that concern the group's options.
[[nodiscard]] inline expected<void> check_configured(const node_options& o) {
  if (struct stat about{};
      !o.directory.empty() && (::stat(o.directory.c_str(), &about) != 0 || !S_ISDIR(about.st_mode)))
    return wrong_option("directory",
                        o.directory
                            + " is not a directory; mount its volume, or create it with: mkdir -p "
                            + o.directory);
  monitor_options entry;
  entry.self = {.id = {1}, .name = o.name, .zone = o.zone};
  entry.found = o.found;
  entry.expect = o.expect;
  entry.contacts.resize(o.seeds.size());
  if (!o.directory.empty() || o.store || o.recover) // it may need no seed
    entry.returning = own_record{.self = entry.self};
  auto found = complaints(entry);
  for (const auto& more : {complaints(o.core), complaints(o.forwarder.calls)})
    found.insert(found.end(), more.begin(), more.end());
  return one_failure(found).map_error([](failure why) {
    return as_written(std::move(why), {{"self: name", "name"},
                                       {"self: zone", "zone"},
                                       {"contacts", "seeds"},
                                       {"found", "found"},
                                       {"expect", "expect"},
                                       {"heartbeat", "heartbeat"},
                                       {"suspect_after", "suspect-after"},
                                       {"election_timeout_min", "election-timeout-min"},
                                       {"election_timeout_max", "election-timeout-max"},
                                       {"deadline_default", "deadline"}});
  });
}

} // namespace detail

UNDERSTUDY_SEAM void add_options(caf::actor_system_config& config) {
  detail::option_declarer declare{config};
  detail::configured{}.each_option(declare);
}

UNDERSTUDY_SEAM expected<tcp_options> tcp_options_from(const caf::actor_system_config& config,
                                                       tcp_options defaults) {
  detail::configured all{.tcp = std::move(defaults)};
  return all.read(config).and_then([&] { return detail::network_of(all); });
}

UNDERSTUDY_SEAM expected<node_options> node_options_from(const caf::actor_system_config& config,
                                                         node_options defaults) {
  tcp_options tcp;
  return node_options_from(config, std::move(defaults), tcp);
}

UNDERSTUDY_SEAM expected<remote_options> remote_options_from(const caf::actor_system_config& config,
                                                             remote_options defaults) {
  detail::configured all{.tcp = defaults.tcp, .seeds = defaults.seeds};
  all.node.forwarder.calls = defaults.client.calls;
  return all.read(config)
      .and_then([&] { return detail::network_of(all); })
      .map([&](tcp_options tcp) {
        tcp = detail::adapted(std::move(tcp), all.node.timing);
        defaults.client.calls = all.node.forwarder.calls;
        return remote_options{all.seeds, std::move(tcp), defaults.client};
      });
}

UNDERSTUDY_SEAM expected<node_options> node_options_from(const caf::actor_system_config& config,
                                                         node_options defaults, tcp_options& used) {
  detail::configured all{.node = std::move(defaults), .tcp = used};
  auto tcp = all.read(config).and_then([&] { return detail::network_of(all); });
  if (!tcp)
    return tl::unexpected<failure>{std::move(tcp.error())};
  used = *tcp;
  if (!all.seeds.empty())
    all.node.seeds.clear();
  for (const auto& address : all.seeds) {
    auto seed = tcp_seed(address);
    if (!seed)
      return detail::wrong_option("seeds", seed.error().detail);
    all.node.seeds.push_back(std::move(*seed));
  }
  all.node.network = [open = over_tcp(std::move(*tcp))](caf::actor_system& in, network_wish wish) {
    return open(in, std::move(wish)).map_error(detail::network_error_as_written);
  };
  return detail::check_configured(all.node).map([&] { return std::move(all.node); });
}

} // namespace understudy
