// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Routes the requests of both ports to one node.

#include <understudy/detail/cluster/replica/thrown_by.hpp>
#include <understudy/detail/runtime/api/node_guests.hpp>
#include <understudy/detail/runtime/observe/metric_check.hpp>
#include <understudy/detail/runtime/observe/metric_text.hpp>
#include <understudy/detail/service/admin/admin_api.hpp>
#include <understudy/detail/service/admin/http_metrics.hpp>
#include <understudy/detail/service/admin/probes.hpp>
#include <understudy/detail/service/admin/process_metrics.hpp>
#include <understudy/detail/service/admin/status_json.hpp>
#include <understudy/detail/service/http/event_stream.hpp>
#include <understudy/detail/service/http/http_routes.hpp>
#include <understudy/detail/service/http/http_server.hpp>
#include <understudy/detail/service/http/port_guard.hpp>
#include <understudy/detail/service/process/any_node.hpp>
#include <understudy/detail/service/process/data_routes.hpp>
#include <understudy/detail/service/process/handler_table.hpp>
#include <understudy/detail/service/process/node_admin.hpp>
#include <understudy/detail/service/process/offered_routes.hpp>
#include <understudy/page.hpp>
#include <understudy/service/admin_options.hpp>
#include <understudy/status/node_metrics.hpp>

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace understudy::web {

/// Returns the page of a node. Its viewers receive an error if the node's actors are stuck.
inline async_page page_of(const any_node& node, io_loop& loop, page::access how,
                          bool is_public = false) {
  using survey = expected<cluster_survey>;
  const auto ask = [calls = node.async(loop.executor()), &loop,
                    is_public](member_id without, std::function<void(survey)> then) {
    calls.survey(without).then(loop.within<survey>(
        2 * async_page::period, fail_publicly(errc::timed_out, "the node did not reply in time"),
        [is_public, then = std::move(then)](survey all) {
          then(all && is_public ? understudy::detail::public_view(std::move(*all))
                                : std::move(all));
        }));
  };
  return async_page{ask, how};
}

/// Runs in the thread of the loop.
class served_node {
public:
  served_node(const route_context& in, const admin_options& options, leave_wish& wish,
              const event_history& events, const service_description& api,
              const detail::offered_routes& offered, const port_guard& guard)
      : node{in.body}, handlers{in.loop.executor()}, context_{in}, options_{options},
        offered_{offered}, calls_{in.body, in.loop, api},
        admin_{node, in.loop, draining_, wish, events},
        data_{detail::catalog::of(api).value_or(detail::catalog{}), calls_, admin_, in.body->kind(),
              options},
        own_{options.routes ? options.routes(in) : nullptr} {
    for (const auto& path : offered.paths()) // a rate needs a sample before the first request
      by_route_.try_emplace(path);
    if (options.authorize)
      gate_ = std::make_shared<detail::caller_gate>(
          in, options, guard, [this] { return has_started_ = has_started_ || !may_lack_routes(); },
          actor_reader(api));
  }

  /// This object must exist until it has called `reply`.
  void answer(bool is_admin, const http_request& asked, http_reply reply) {
    if (is_admin)
      return answer_built_in(true, asked, detail::with_retry_event(asked, std::move(reply)));
    const auto* handler = handler_for(asked);
    const auto route = handler ? std::string_view{handler->path} : offered_.path_of(asked);
    if (!route.empty())
      reply = counted_reply(by_route_[std::string{route}], std::move(reply));
    else if (!own_) // `own_` counts its requests
      reply = counted_reply(context_.counters, std::move(reply));
    if (handler)
      handlers.answer(asked, reply);
    else if (is_probe(asked)
             || !(offered_.answer(calls_, asked, reply, gate_.get())
                  || handlers.answer(asked, reply)))
      answer_built_in(false, asked, std::move(reply));
  }

  /// Returns the application's route that receives a request of the second port, or null. The
  /// probes and the offers go first, except for the list at `/`.
  [[nodiscard]] const detail::handler_table::row* handler_for(const http_request& asked) const {
    const auto* found = is_probe(asked) ? nullptr : handlers.find(asked);
    return found && (asked.path == "/" || offered_.path_of(asked).empty()) ? found : nullptr;
  }

  /// Ends all calls of the application's functions, which may refer to its kept objects.
  void drop_routes() {
    handlers.clear();
    has_started_ = false;
  }

  /// Returns true while the application starts, and after the end of the node.
  [[nodiscard]] bool may_lack_routes() const {
    if (node.body().over.wait_for(interval{0}) == std::future_status::ready)
      return true;
    if (draining_) // the port then no longer calls `is_ready`
      return handlers.empty();
    bool is_ready = false;
    static_cast<void>(thrown_by([&] { is_ready = !options_.is_ready || options_.is_ready(); }));
    return !is_ready;
  }

  /// Keeps the status current for the surveys of other members, which pass no port.
  static void watch_readiness(const std::weak_ptr<served_node>& weak) {
    if (const auto self = weak.lock()) {
      self->note_readiness();
      self->context_.loop.after(std::chrono::milliseconds{200}, [weak] { watch_readiness(weak); });
    }
  }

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

  [[nodiscard]] const detail::data_routes& data() const { return data_; }

  const any_node node;
  detail::handler_table handlers;

private:
  /// Returns the function behind `offered_call::query`, which may outlive this object.
  [[nodiscard]] detail::actor_reader actor_reader(const service_description& api) {
    const auto member = api.open_letter_port ? data_.first_mailboxes() : std::nullopt;
    return [this, member, post = context_.loop.executor(), life = std::weak_ptr{life_}](auto what,
                                                                                        auto then) {
      post([=, this] {
        if (member && !life.expired())
          calls_.read_actor(*member, what, then);
        else
          static_cast<void>(thrown_by(
              [&] { then(fail(errc::stopped, "the service has stopped, or describes no kind")); }));
      });
    };
  }

  void answer_built_in(bool is_admin, const http_request& asked, http_reply reply) {
    const bool is_state = is_probe(asked) || (asked.method == "GET" && asked.path == "/status");
    if (is_admin || is_state)
      note_readiness();
    if ((is_admin || own_) && (asked.path == "/ui" || asked.path.starts_with("/ui/"))
        && (asked.method == "GET" || asked.method == "HEAD"))
      show(!is_admin                  ? open_page_
           : asked.hides_private_text ? reader_page_
                                      : admin_page_,
           asked.path.substr(3), detail::with_retry_event(asked, std::move(reply)));
    else if (!is_admin && own_)
      own_->answer(asked, std::move(reply));
    else if (is_admin ? is_state : is_probe(asked))
      reply(or_internal_error([&] { return state_for(asked); }));
    else if (is_admin)
      admin_routes_.answer(asked, std::move(reply));
    else
      reply(missing_route(may_be_retry(asked)));
  }

  static void show(const async_page& shown, const std::string& path, http_reply reply) {
    shown.get(path, [shown, reply = std::move(reply)](page::response got) {
      http_answer made{got.status, std::move(got.type), std::move(got.body),
                       std::move(got.headers)};
      if (made.is_event_stream()) {
        made.more = [shown](part_taker take) { shown.next_event(std::move(take)); };
        made.period = async_page::period;
      }
      reply(std::move(made));
    });
  }

  /// Writes the state of the application to the node's status, from which all replies take it.
  void note_readiness() const {
    auto why = node.body().guests->obstacle();
    const auto thrown = thrown_by([&] {
      if (!draining_ && options_.is_ready && !options_.is_ready())
        why = "the application is not ready";
    });
    node_status ports;
    context_.add_port_certificates(ports);
    node.body().note_service(draining_,
                             thrown ? understudy::detail::partly_public(
                                          errc::busy, "is_ready has thrown", ": " + *thrown)
                                    : public_failure(errc::busy, why),
                             ports.token_problem);
  }

  [[nodiscard]] http_answer missing_route(bool is_retry) const {
    note_readiness();
    if (const auto now = node.status();
        !now.application_problem.empty()) // it may add the route yet
      return error_answer("not_ready", now.public_application_problem, is_retry);
    if (may_lack_routes())
      return error_answer("not_ready", "the node is stopping", is_retry);
    return error_answer("no_such_route",
                        !offered_.empty()
                            ? "the service does not offer this path; GET / lists the offers"
                        : handlers.empty() ? "this port has only GET /livez, /readyz and /metrics"
                                           : "the service has no route with this path",
                        is_retry);
  }

  [[nodiscard]] http_answer state_for(const http_request& asked) {
    const auto& path = asked.path;
    auto now = node.status();
    if (path == "/livez")
      return live_answer(now);
    if (path == "/readyz")
      return ready_answer(now, draining_);
    if (path == "/status")
      return {
          .body = dump(status_as_json(
              asked.hides_private_text ? understudy::detail::public_view(now) : now, draining_))};
    context_.add_port_certificates(now);
    auto all = node_metrics(now, process_metrics(measure_process(context_.counters.begun)));
    std::ranges::move(http_metrics(context_.counters, &by_route_), std::back_inserter(all));
    return {.type = "text/plain; version=0.0.4", .body = with_own_metrics(std::move(all))};
  }

  /// Leaves out the application's invalid metrics, and logs them whenever their errors change.
  [[nodiscard]] std::string with_own_metrics(std::vector<metric> all) {
    auto errors = thrown_by([&] {
                    if (options_.metrics)
                      std::ranges::move(options_.metrics(), std::back_inserter(all));
                  }).value_or("");
    std::string text;
    for (std::set<std::string> used; const auto& one : all)
      if (const auto good = understudy::detail::metric_check::admit(one, used))
        text += prometheus_lines({&one, 1});
      else
        errors += (errors.empty() ? "" : "; ") + good.error().detail;
    if (std::exchange(metric_errors_, errors) != errors && !errors.empty())
      options_.log.warn("metrics_dropped", errors);
    return text;
  }

  std::string metric_errors_;
  std::shared_ptr<detail::caller_gate> gate_; ///< null without a hook
  bool has_started_ = false;                  ///< the application has been ready
  route_context context_;
  detail::counters_by_route by_route_;
  const admin_options& options_;
  const detail::offered_routes& offered_;
  detail::json_calls calls_;
  std::atomic<bool> draining_ = false;
  member_id member_;
  cluster_id cluster_; ///< of `member_`
  node_admin admin_;
  detail::data_routes data_;
  admin_api admin_routes_{admin_, data_.routes()};
  async_page admin_page_ = page_of(node, context_.loop, page::access::admin);
  async_page reader_page_ = page_of(node, context_.loop, page::access::admin, true);
  async_page open_page_ = page_of(node, context_.loop, page::access::open);
  std::unique_ptr<own_routes> own_;
  const std::shared_ptr<bool> life_ = std::make_shared<bool>();
};

} // namespace understudy::web
