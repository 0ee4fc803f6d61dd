// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements `admin_port`.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/file_budget.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/runtime/api/result_slot.hpp>
#include <understudy/detail/service/admin/leave_wish.hpp>
#include <understudy/detail/service/admin/load_state.hpp>
#include <understudy/detail/service/http/common_headers.hpp>
#include <understudy/detail/service/http/guarded_port.hpp>
#include <understudy/detail/service/http/port_checks.hpp>
#include <understudy/detail/service/json/obscure_parts.hpp>
#include <understudy/detail/service/process/served_node.hpp>
#include <understudy/service/admin_port.hpp>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

struct admin_port::parts {
  /// The node's threads write them, and may outlive the port.
  struct reports {
    web::event_history events;
    web::load_state loading;
  };

  parts(admin_options from, std::vector<web::detail::catalog_entry> offers)
      : options{std::move(from)}, offered{std::move(offers)} {
    probes.is_query = [this](const web::http_request& asked) { return offered.is_query(asked); };
    probes.is_open = std::bind_front(&parts::is_open, this);
    probes.needs_token = std::bind_front(&parts::needs_token, this);
    probes.awaits_route = std::bind_front(&parts::awaits_route, this);
    probes.takes_cookies = [this](const web::http_request& asked) {
      const auto* own = served ? served->handler_for(asked) : nullptr;
      return own ? own->options.takes_cookies : is_decided(asked);
    };
    probes.methods_of = [this](const web::http_request& asked) {
      const auto own = served ? served->handlers.methods_of(asked) : "";
      const auto offer = offered.methods_of(asked);
      return offer.empty() || (asked.path == "/" && !own.empty()) ? own : offer;
    };
    probes.scrapers = &admin.secrets;
    probes.insecure = admin.insecure = options.insecure;
  }
  parts(const parts&) = delete;
  parts& operator=(const parts&) = delete;

  ~parts() {
    loop.call([this] { drop_routes(); });
    wish.answer(fail(errc::stopped, "the node is stopping without leaving the cluster"));
    probes.server.reset();
    admin.server.reset();
    loop.finish();
  }

  [[nodiscard]] static auto offers_of(const admin_options& from) {
    return web::detail::catalog::of(from.api).and_then(
        [&](const auto& all) { return all.offer(from.offers); });
  }

  static void log_obscure_parts(const web::detail::catalog_entry& offer, const web::event_log& to) {
    for (const auto& [path, type] : {std::pair{"body", offer.fields}, {"reply", offer.reply}})
      if (const auto text = type ? web::detail::obscure_parts(*type, path) : ""; !text.empty())
        to.warn("request_opaque", offer.name + ": " + text);
  }

  [[nodiscard]] expected<void> bind() {
    constexpr std::size_t actor_path_max = 2'048; // an address alone has up to 1,024 bytes
    constexpr web::http_limits admin_limits{
        .connections_max = 256, .extra_max = 64, .path_bytes_max = actor_path_max};
    const detail::file_budget budget;
    limits = options.probe_limits.for_descriptors(budget.files);
    if (!offered.empty())
      limits.path_bytes_max = std::max(limits.path_bytes_max, actor_path_max);
    limits.descriptor_end = std::min(limits.descriptor_end, budget.end_for_callers());
    if (limits.connections_max < options.probe_limits.connections_max)
      options.log.line(web::level::info, "http_connections_lowered",
                       {{"connections", std::to_string(limits.connections_max)},
                        {"detail", formatted("the process can open only {} files", budget.files)}});
    return probes.bind(loop, options.probes, limits, options.host).and_then([&] {
      return admin.bind(loop, options.listen, admin_limits.for_descriptors(budget.files / 16),
                        options.host);
    });
  }

  [[nodiscard]] bool has_files() const {
    return probes.secrets.has_files() || admin.secrets.has_files();
  }

  void reload(bool only_renewed) {
    for (const auto& [name, port] : {std::pair{"http", &probes}, {"admin", &admin}}) {
      const auto report = [this, of = name](const expected<void>& done) {
        log_reload(options.log, "port_reloaded", of, done);
      };
      if (only_renewed)
        port->secrets.follow(report);
      else if (port->secrets.has_files())
        report(port->secrets.load());
    }
  }

  [[nodiscard]] expected<void> follow_files() {
    if (!has_files())
      return {};
    return security::detail::start_file_watch([this] { reload(true); })
        .transform([this](std::jthread started) { renewal = std::move(started); });
  }

  void start(web::guarded_port& port, std::optional<web::admin_rules> rules) {
    const auto trouble = [this, &port](const std::string& why, bool for_good) {
      options.log.line(for_good ? web::level::error : web::level::warning, "http_trouble",
                       {{"at", port.address}, {"detail", why}});
      if (for_good && options.on_failure)
        options.on_failure();
    };
    const auto pass_on = [this, &port](const web::http_request& asked, web::http_reply reply) {
      if (!served)
        return news->loading.answer(asked, web::detail::with_retry_event(asked, std::move(reply)));
      // A node that is replaced still exists until it has replied.
      served->answer(&port == &admin, asked, [kept = served, reply = std::move(reply)](auto got) {
        reply(std::move(got));
      });
    };
    port.start(std::move(rules), pass_on, trouble, [this] { return cluster(); });
  }

  [[nodiscard]] bool is_decided(const web::http_request& asked) const {
    return options.authorize && offered.is_offer(asked);
  }

  /// A customer has no token. Status 401 for a path of another build would end her login.
  [[nodiscard]] bool is_unknown(const web::http_request& asked) const {
    return options.authorize && !options.routes && !web::is_probe(asked)
           && offered.path_of(asked).empty();
  }

  /// Customers reach a port with the hook, perhaps through a proxy on loopback.
  [[nodiscard]] bool needs_token(const web::http_request& asked) const {
    if (!options.authorize || (served && served->handler_for(asked)))
      return false;
    return asked.path == "/metrics"
           || (!offered.path_of(asked).empty() && !offered.is_offer(asked));
  }

  /// Returns true for the live page of the second port, and if the application checks the caller.
  [[nodiscard]] bool is_open(const web::http_request& asked, bool is_upload) const {
    if (const auto* own = served ? served->handler_for(asked) : nullptr)
      return own->options.checks_callers;
    return is_decided(asked) || is_unknown(asked)
           || (options.routes && !is_upload && (asked.path == "/ui" || asked.path == "/ui/")
               && (asked.method == "GET" || asked.method == "HEAD"));
  }

  [[nodiscard]] bool awaits_route(const web::http_request& asked) const {
    if (options.routes || web::is_probe(asked)
        || (asked.path != "/" && !offered.path_of(asked).empty()))
      return false;
    return !served || (!served->handler_for(asked) && served->may_lack_routes());
  }

  [[nodiscard]] cluster_id cluster() const { return served ? served->cluster() : cluster_id{}; }

  /// A handler can hold a reply, which keeps its node and its connection.
  void drop_routes() const {
    if (served)
      served->drop_routes();
  }

  void leave() {
    if (options.on_leave)
      return options.on_leave();
    if (!served)
      return report(fail(errc::stopped, "the node has stopped"));
    served->begin_to_drain();
    served->node.async(loop.executor()).leave().then([this](const auto& how) { report(how); });
  }

  void report(const expected<leave_result>& how) {
    wish.answer(
        how.transform([](const leave_result& end) { return leave_ended{end.how, end.detail}; }));
  }

  const admin_options options;
  const web::detail::offered_routes offered;
  const std::shared_ptr<reports> news = std::make_shared<reports>();
  web::http_limits limits; ///< of the second port
  web::io_loop loop;
  web::leave_wish wish{[this] { leave(); }};
  web::guarded_port probes{options.probe_access};
  web::guarded_port admin{options.access};
  std::shared_ptr<web::served_node> served; ///< changes only while the owner waits for the loop
  std::jthread renewal;
};

UNDERSTUDY_SEAM admin_port::admin_port(std::unique_ptr<parts> all) : parts_{std::move(all)} {}
UNDERSTUDY_SEAM admin_port::admin_port(admin_port&&) noexcept = default;
UNDERSTUDY_SEAM admin_port::~admin_port() = default;

UNDERSTUDY_SEAM expected<void> admin_port::check(const admin_options& options) {
  return detail::one_failure(web::complaints_about_ports(options, "understudy.", "probes"))
      .and_then([&] { return web::port_secrets{options.probe_access}.load(); })
      .and_then([&] { return web::port_secrets{options.access}.load(); })
      .and_then([&] { return parts::offers_of(options).transform([](const auto&) {}); });
}

UNDERSTUDY_SEAM expected<admin_port> admin_port::open(admin_options options) {
  auto offers = check(options).and_then([&] { return parts::offers_of(options); });
  if (!offers)
    return std::unexpected{std::move(offers.error())};
  for (const auto& one : *offers)
    parts::log_obscure_parts(one, options.log);
  auto all = std::make_unique<parts>(std::move(options), std::move(*offers));
  if (auto done = all->bind().and_then([&] { return all->follow_files(); }); !done)
    return std::unexpected{std::move(done.error())};
  all->start(all->probes, {});
  all->start(all->admin, {{all->admin.url, web::is_open_to_readers}});
  return admin_port{std::move(all)};
}

UNDERSTUDY_SEAM void admin_port::prepare(node_options& of) const {
  const auto page_at = [](const std::string& url) { return url.empty() ? url : url + "/ui"; };
  of.pages
      = {parts_->options.routes ? page_at(parts_->probes.url) : "", page_at(parts_->admin.url)};
  of.on_event = [news = parts_->news, next = std::move(of.on_event)](const node_event& what) {
    news->events.add(what);
    if (next)
      next(what);
  };
  of.on_loading = [news = parts_->news, next = std::move(of.on_loading)](const load_progress& now) {
    news->loading.report(now);
    if (next)
      next(now);
  };
}

UNDERSTUDY_SEAM void admin_port::serve_body(std::shared_ptr<const node_body> of,
                                            const service_description& outline) {
  auto& all = *parts_;
  const auto& api = all.options.api.machine ? all.options.api : outline;
  if (const auto good = web::detail::check_description(api, outline); !good) {
    all.options.log.line(web::level::error, "can_not_start", {{"detail", good.error().detail}});
    of = nullptr; // its requests would be encoded as those of another state machine
  }
  const auto add_dates = [&all](std::vector<certificate_dates>& to) {
    all.probes.secrets.add_dates("http", to);
    all.admin.secrets.add_dates("admin", to);
  };
  const auto add_certificates = [&all, add_dates](node_status& to) {
    add_dates(to.certificates);
    if (all.probes.secrets.renewal_is_refused())
      to.refused_renewals.emplace_back("http");
    if (all.admin.secrets.renewal_is_refused())
      to.refused_renewals.emplace_back("admin");
    for (const auto& [name, port] : {std::pair{"http", &all.probes}, {"admin", &all.admin}}) {
      const auto why = port->secrets.token_problem();
      to.invalid_token_files.emplace_back(name, !why.empty());
      if (!why.empty())
        to.token_problem = formatted("its {} port refuses tokens: {}", name, why);
    }
  };
  const web::route_context in{std::move(of), all.loop,         all.probes.counters,
                              add_dates,     add_certificates, all.limits};
  all.loop.call([&] { // only the loop knows that none of its tasks is using the previous node
    all.wish.reset();
    all.drop_routes();
    all.served
        = in.body ? std::make_shared<web::served_node>(in, all.options, all.wish, all.news->events,
                                                       api, all.offered, all.probes.guard())
                  : nullptr;
    web::served_node::watch_readiness(all.served);
  });
}

UNDERSTUDY_SEAM void admin_port::route(std::string method, std::string path,
                                       web::route_handler handler, web::route_options options) {
  parts_->loop.call([&] {
    const auto& all = parts_->options;
    if (!options.checks_callers && parts_->probes.guard().is_exposed
        && all.probe_access.token_file.empty()) {
      all.log.line(web::level::error, "can_not_start",
                   {{"detail", formatted("the route {} would be open to other hosts at {}; set "
                                         "--http-token-file, or checks_callers if the handler "
                                         "authenticates its callers (--insecure admits all peers)",
                                         path, all.probes)}});
      if (all.on_failure)
        all.on_failure();
    } else if (parts_->served)
      parts_->served->handlers.add(std::move(method), std::move(path), std::move(handler), options);
    else
      parts_->options.log.warn("route_ignored", "the route " + path + " was added before serve");
  });
}

UNDERSTUDY_SEAM web::topic_streamer admin_port::topic_streamer(std::uint16_t member) const {
  const auto open = [member, all = parts_.get(), post = parts_->loop.executor()](
                        web::detail::streamed_topics topics, const web::http_request& asked,
                        web::http_reply reply) {
    post([member, all, topics = std::move(topics), asked,
          reply = web::detail::with_retry_event(asked, std::move(reply))] {
      if (all->served)
        all->served->data().stream(member, topics, asked, reply);
      else
        reply(web::error_answer("stopped", "the node has stopped"));
    });
  };
  return {
      [open](std::string topic, const web::http_request& asked, web::http_reply reply) {
        open({{std::move(topic)}}, asked, std::move(reply));
      },
      [open](std::vector<std::string> topics, const web::http_request& asked,
             web::http_reply reply) { open({std::move(topics), true}, asked, std::move(reply)); }};
}

UNDERSTUDY_SEAM void admin_port::drop_routes() {
  parts_->loop.call([&] { parts_->drop_routes(); });
}

UNDERSTUDY_SEAM void web::router::route(std::string method, std::string path, route_handler handler,
                                        route_options options) const {
  port_->route(std::move(method), std::move(path), std::move(handler), options);
}

UNDERSTUDY_SEAM web::http_answer web::failure_response(const failure& why) {
  return error_answer(why);
}

UNDERSTUDY_SEAM void admin_port::answer(web::http_request asked, web::http_reply reply) const {
  using namespace web;
  if (!parts_->admin.secrets.demands_token() && !parts_->options.insecure && !is_probe(asked))
    return reply(error_answer("forbidden", "a request from the application's server needs "
                                           "admin_options::access.token_file, or insecure"));
  // A slot also reports a task that the loop has dropped at its end.
  const failure closed{errc::stopped, "the admin port is closed"};
  const auto from_any_thread = [closed, post = parts_->loop.executor()](http_answer got) {
    if (got.more)
      got.more = [=, more = std::make_shared<decltype(got.more)>(got.more)](part_taker take) {
        const auto part = std::make_shared<result_slot<std::optional<std::string>>>(
            closed,
            [take = std::move(take)](auto next) { take(std::move(next).value_or(std::nullopt)); });
        post([more, part] { (*more)([part](auto next) { part->answer(std::move(next)); }); });
      };
    return got;
  };
  // The node can execute a request whose reply the loop drops.
  const bool changes_data = asked.method != "GET" && asked.method != "HEAD";
  const failure lost{changes_data ? errc::outcome_unknown : errc::stopped, closed.detail};
  const auto slot
      = std::make_shared<result_slot<http_answer>>(lost, [=, reply = std::move(reply)](auto got) {
          reply(got ? from_any_thread(std::move(*got)) : error_answer(got.error()));
        });
  parts_->loop.post(
      [&all = *parts_, slot, kept = std::make_shared<http_request>(std::move(asked))] {
        all.admin.answer(*kept, [&all, kept, slot](http_answer got) {
          add_common_headers(got, all.cluster());
          slot->answer(std::move(got));
        });
      });
}

UNDERSTUDY_SEAM std::string admin_port::address() const {
  return parts_->admin.address;
}

UNDERSTUDY_SEAM std::string admin_port::probe_address() const {
  return parts_->probes.address;
}

UNDERSTUDY_SEAM void admin_port::begin_to_drain(bool for_good) {
  if (parts_->served)
    parts_->served->begin_to_drain();
  if (for_good && parts_->probes.server)
    parts_->probes.server->begin_to_drain();
}

UNDERSTUDY_SEAM void admin_port::close_probes() {
  if (parts_->probes.server)
    parts_->probes.server->close();
}

UNDERSTUDY_SEAM void admin_port::report_leave(const expected<leave_result>& how) {
  parts_->report(how);
}

UNDERSTUDY_SEAM bool admin_port::reload() {
  parts_->reload(false);
  return parts_->has_files();
}

} // namespace understudy
