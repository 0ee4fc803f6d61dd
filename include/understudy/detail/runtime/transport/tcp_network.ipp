// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/random.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/file_budget.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/security/tls_context.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/introduction.hpp>
#include <understudy/detail/cluster/protocol/start_report.hpp>
#include <understudy/detail/cluster/protocol/switchboard.hpp>
#include <understudy/detail/runtime/actors/shell/network.hpp>
#include <understudy/detail/runtime/transport/event_loop.hpp>
#include <understudy/detail/runtime/transport/exchange.hpp>
#include <understudy/detail/runtime/transport/link.hpp>
#include <understudy/detail/runtime/transport/pausing_doorman.hpp>
#include <understudy/detail/runtime/transport/tcp_setup.hpp>
#include <understudy/options/tcp_network.hpp>
#include <understudy/status/events.hpp>

#include <caf/io/broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>

#include <memory>
#include <string>
#include <utility>

namespace understudy {

namespace detail {

[[nodiscard]] inline expected<caf::intrusive_ptr<pausing_doorman>>
listen_at(event_loop& loop, const protocol::endpoint& where) {
  const auto made = caf::io::network::new_tcp_acceptor_impl(where.port, where.host.c_str(), true);
  if (!made)
    return fail(errc::invalid_option,
                formatted("listen: cannot listen on {}: {}", protocol::host_and_port(where),
                          caf::to_string(made.error())));
  return caf::make_counted<pausing_doorman>(loop, *made);
}

/// Checks that the certificates suit the node, and follows their files while the result exists.
[[nodiscard]] inline expected<std::shared_ptr<void>> use_certificates(const tcp_options& o,
                                                                      const network_wish& wish) {
  if (!o.certificates)
    return nullptr;
  if (!wish.is_client)
    if (auto good = o.certificates->accept_connections(); !good)
      return std::unexpected<failure>{std::move(good.error())};
  if (const auto names = o.certificates->current().names();
      wish.resumes && !protocol::detail::is_certificate_of(wish.name, names, o.cluster_name))
    return fail(
        protocol::detail::is_certificate_of(wish.new_name, names, {}) ? errc::not_trusted
                                                                      : errc::invalid_option,
        "the certificate is not for " + wish.name + ", the name of this node in the roster");
  const auto name = wish.is_client ? nullptr : o.certificates->keep_name(wish.name, o.cluster_name);
  // Several nodes can share the certificates, so the reports may outlast the log of this node.
  const auto watch = o.certificates->follow_files([](const expected<void>& done) {
    if (!done)
      log_to_stderr("understudy: not reloaded: " + done.error().detail);
  });
  using hold = std::shared_ptr<void>;
  return watch.transform([&](const hold& files) -> hold {
    return std::make_shared<std::pair<hold, hold>>(name, files);
  });
}

[[nodiscard]] inline expected<opened_network>
open_tcp(const tcp_options& o, caf::actor_system& system, network_wish wish) {
  if (!system.has_middleman())
    return fail(errc::invalid_option,
                "network: the actor system has no network layer; create it with networked_config");
  auto places = places_of(o);
  if (!places)
    return std::unexpected<failure>{std::move(places.error())};
  auto renewal = use_certificates(o, wish);
  if (!renewal)
    return std::unexpected<failure>{std::move(renewal.error())};
  auto limits = limits_of(o, wish.service);
  limits.trust.kinds = wish.kinds;
  leave_room_for_files(limits, files_max());
  const auto stall_max = limits.connection.stall_max;
  auto* const started = event_loop::of(system);
  if (!started)
    return fail(errc::overloaded, "network: the process has too few free file descriptors");
  auto& loop = *started;
  caf::intrusive_ptr<pausing_doorman> doorman;
  if (!wish.is_client) {
    auto made = listen_at(loop, places->listen);
    if (!made)
      return std::unexpected<failure>{std::move(made.error())};
    doorman = std::move(*made);
    if (places->advertise.port == 0)
      places->advertise.port = doorman->port();
  }
  places->advertise.who = wish.id;
  const protocol::start_report own{wish.starts, protocol::to_address(places->advertise)};
  auto parts = std::make_shared<exchange_parts>(
      exchange_parts{.switchboard = {hello_of(o, wish), std::move(limits), random_source{wish.seed},
                                     own, wish.records},
                     .doorman = std::move(doorman),
                     .dial_limit = o.connect_limit,
                     .stall_max = stall_max,
                     .poll_limit = o.poll_limit,
                     .knows_by_seed = wish.is_client,
                     .logs_name = wish.logs_name,
                     .log = wish.log,
                     .store_records = std::move(wish.store_records),
                     .voters = std::move(wish.voters),
                     .certificates = o.certificates,
                     .renewal = std::move(*renewal)});
  parts->checks_users = !o.key && !o.certificates && protocol::is_loopback(places->listen.host);
  if (parts->checks_users && !wish.is_client && wish.log)
    if (const auto why = security::detail::remark_on_users(); !why.empty())
      wish.log("other nodes need a cluster key, and nodectl needs a token" + why);
  parts->switchboard.was_at(wish.former_address);
  const auto exchange = loop_broker::start(
      loop, [parts](caf::io::broker* self) { return run_exchange(self, parts); });
  return opened_network{.address
                        = wish.is_client ? std::string{} : protocol::to_address(places->advertise),
                        .links = std::make_unique<tcp_links>(loop, exchange),
                        .exchange = exchange,
                        .protocol_version = o.protocol_max,
                        .loop = &loop,
                        .poll_limit = o.poll_limit,
                        .body_bytes_max = o.limits.connection.body_bytes_max,
                        .queue_bytes_max = o.limits.connection.queue_bytes_max};
}

} // namespace detail

UNDERSTUDY_SEAM networked_config::networked_config() {
  load<caf::io::middleman>();
}

UNDERSTUDY_SEAM network_opener over_tcp(tcp_options options) {
  return [options = std::move(options)](caf::actor_system& system, network_wish wish) {
    const auto adapted = detail::adapted(options, wish.timing);
    return detail::open_tcp(adapted, system, std::move(wish));
  };
}

} // namespace understudy
