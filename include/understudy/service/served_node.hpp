// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Routes the requests of both ports to one node.

#include <understudy/admin/admin_api.hpp>
#include <understudy/admin/probes.hpp>
#include <understudy/admin/process_metrics.hpp>
#include <understudy/admin/status_json.hpp>
#include <understudy/api/node_guests.hpp>
#include <understudy/http/http_routes.hpp>
#include <understudy/http/http_server.hpp>
#include <understudy/service/admin_options.hpp>
#include <understudy/service/any_node.hpp>
#include <understudy/service/node_admin.hpp>
#include <understudy/service/with_page.hpp>
#include <understudy/status/node_metrics.hpp>

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace understudy::web {

/// Returns the page of a node. Its viewers receive an error if the node's actors are stuck.
inline async_page page_of(const any_node& node, io_loop& loop, page::access how) {
  using survey = expected<cluster_survey>;
  const auto ask = [calls = node.async(loop.executor()), &loop](member_id without,
                                                                std::function<void(survey)> then) {
    calls.survey(without).then(loop.within<survey>(
        2 * async_page::period, fail(errc::timed_out, "the node did not reply in time"),
        std::move(then)));
  };
  return async_page{ask, how};
}

/// Runs in the thread of the loop.
class served_node {
public:
  served_node(const route_context& in, const admin_options& options, leave_wish& wish,
              const event_history& events)
      : node{in.body}, context_{in}, options_{options},
        admin_{node, in.loop, draining_, wish, events},
        admin_page_{admin_routes_, page_of(node, in.loop, page::access::admin)},
        own_{options.routes ? options.routes(in) : nullptr} {
    if (own_)
      own_page_.emplace(with_page<own_routes>{*own_, page_of(node, in.loop, page::access::open)});
  }

  /// The API of one port.
  struct port {
    served_node& of;
    bool is_admin;

    void answer(const http_request& asked, http_reply reply) const {
      if (!is_admin && of.own_page_)
        of.own_page_->answer(asked, std::move(reply));
      else if (is_probe(asked) || (is_admin && asked.method == "GET" && asked.path == "/status"))
        reply(or_internal_error([&] { return of.state_for(asked.path); }));
      else if (is_admin)
        of.admin_page_.answer(asked, std::move(reply));
      else
        reply(error_answer("no_such_route", "this port has only GET /livez, /readyz and /metrics"));
    }
  };

  /// Safe from any thread.
  void begin_to_drain() {
    draining_ = true;
    if (own_)
      own_->begin_to_drain();
  }

  /// Returns the cluster once the node knows it. Only a node with a new id can be in another one.
  [[nodiscard]] cluster_id cluster() {
    if (!cluster_ || context_.body->id() != member_) {
      const auto now = node.status(); // too costly for each response
      member_ = now.id;
      cluster_ = now.cluster;
    }
    return cluster_;
  }

  const any_node node;
  port at_admin{*this, true};
  port at_probes{*this, false};

private:
  [[nodiscard]] http_answer state_for(const std::string& path) const {
    auto now = node.status();
    if (path == "/livez")
      return live_answer(now);
    if (path == "/readyz" && now.ready && !draining_ && options_.is_ready && !options_.is_ready())
      return error_answer("not_ready", "the application is not ready");
    if (path == "/readyz") {
      const auto why = now.ready && !draining_ ? node.body().guests->obstacle() : std::string{};
      return why.empty() ? ready_answer(now, draining_) : error_answer("not_ready", why);
    }
    if (path == "/status")
      return {.body = dump(status_as_json(now, draining_))};
    now.ready = now.ready && !draining_;
    context_.add_port_dates(now.certificates);
    auto added = options_.metrics ? options_.metrics() : std::vector<metric>{};
    for (auto& one : process_metrics(measure_process(context_.counters.begun)))
      added.push_back(std::move(one));
    auto text = prometheus_text(now, added);
    if (!text)
      return error_answer("internal", text.error().detail);
    return {.type = "text/plain; version=0.0.4", .body = std::move(*text)};
  }

  route_context context_;
  const admin_options& options_;
  std::atomic<bool> draining_ = false;
  member_id member_;
  cluster_id cluster_; ///< of `member_`
  node_admin admin_;
  admin_api admin_routes_{admin_};
  with_page<admin_api> admin_page_;
  std::unique_ptr<own_routes> own_;
  std::optional<with_page<own_routes>> own_page_;
};

} // namespace understudy::web
