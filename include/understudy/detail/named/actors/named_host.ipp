// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a `mail::host` as a singleton whose lock is its own lease, which the keeper renews.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/cluster/replica/state_checks.hpp>
#include <understudy/detail/named/actors/actor_activation.hpp>
#include <understudy/detail/named/actors/handler_calls.ipp>
#include <understudy/detail/named/actors/host_terms.hpp>
#include <understudy/detail/named/actors/kind_counts.hpp>
#include <understudy/detail/named/host/host.hpp>
#include <understudy/detail/named/mailboxes/derived_version.hpp>
#include <understudy/detail/named/mailboxes/stored_kinds.hpp>
#include <understudy/detail/runtime/api/node_guests.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>
#include <understudy/detail/structures/polling/actor/driving_actor.hpp>
#include <understudy/named/named_host.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace understudy::structures {

namespace detail {

/// Records whether a host can join. Thread-safe.
class host_admission {
public:
  /// `result` has the code `none` if the host has joined. A service must be ready while `mailboxes`
  /// is not in use yet, or the update that adds it could never complete. Full disks leave it ready
  /// too.
  void on_join(const failure& result) {
    const std::lock_guard lock{mutex_};
    if (result.code == errc::rejected)
      obstacle_ = "the host of named actors is refused: " + result.detail;
    else if (result.code == errc::none || result.code == errc::storage_full
             || contender::is_final(result.code))
      obstacle_.clear();
  }

  const understudy::detail::node_guests::condition obstacle = [this] {
    const std::lock_guard lock{mutex_};
    return obstacle_;
  };
  std::vector<std::weak_ptr<const blocking_pool>> pools;
  understudy::detail::state_check kinds; ///< precedes each snapshot of the node

  /// Calls a member function of the `host_fitness`.
  auto tell_fitness(auto function, auto... arguments) {
    const std::lock_guard lock{mutex_};
    return (fitness_.*function)(arguments...);
  }

  [[nodiscard]] host_fitness::return_terms to_return() {
    const auto is_clogged = [](const auto& weak) {
      const auto one = weak.lock();
      return one && one->is_clogged();
    };
    return tell_fitness(&host_fitness::to_return, std::ranges::any_of(pools, is_clogged));
  }

private:
  std::mutex mutex_;
  host_fitness fitness_;
  std::string obstacle_ = "the host of named actors has not joined yet";
};

/// The data that all leases of a host share.
struct host_plan {
  understudy::detail::call_source source;
  served_kinds kinds;
  mail::host_terms terms;
  log_sink warn = {};
  understudy::detail::node_guests::debug_sink debug = {};
  bool stays_idle = false; ///< the host never joins, but its node still checks the kinds
  std::shared_ptr<cluster_port> port
      = std::make_shared<cluster_port>(source.body->system, source, terms.handle_limit);
  std::shared_ptr<std::atomic<std::uint64_t>> lapses
      = std::make_shared<std::atomic<std::uint64_t>>(0);
  std::shared_ptr<host_admission> admission = std::make_shared<host_admission>();
};

/// Writes the line of one attempt.
inline void log_attempt(const host_plan& plan, const served_kind& kind, const mail::timed_work& of,
                        const attempt_record& what) {
  const auto in_ms = [](interval time) {
    const auto micros = time / std::chrono::microseconds{1};
    return formatted("{}.{:03}", micros / 1'000, micros % 1'000);
  };
  const auto outcome = attempt_outcome_names[static_cast<std::size_t>(what.outcome)];
  plan.debug("attempt", {{"name", of.of.name},
                         {"type", kind.type_of(of)},
                         {"id", std::to_string(of.id.value)},
                         {"try", std::to_string(of.failures + of.deferrals + 1)},
                         {"wait_ms", in_ms(what.waited)},
                         {"handler_ms", in_ms(what.handled)},
                         {"commit_ms", in_ms(what.committed)},
                         {"outcome", std::string{outcome}}});
}

/// Exists for one lease. An exit message makes it hand over its names.
class host_actor final : public understudy::detail::driving_actor<mail::host_driver> {
public:
  host_actor(caf::actor_config& config, std::shared_ptr<const host_plan> plan,
             singleton_lease lease)
      : driving_actor{config, plan->source}, plan_{std::move(plan)}, lease_{std::move(lease)} {
    lane = understudy::detail::call_lane::hosts;
    auto terms = plan_->terms;
    terms.origin.node = source.body->lives ? source.body->id() : member_id{};
    resets_ = field_resets::of(terms, source.body->status().machine_version);
    host_.emplace(static_cast<mail::host_driver&>(*this), lease_.token(), std::move(terms));
  }

  caf::behavior make_behavior() override {
    if (source.body->lives)
      source.body->subscribe(caf::actor_cast<caf::actor>(this));
    for (const auto& [name, one] : plan_->kinds)
      one.pool->notify(address());
    const auto hand_over = [this](caf::exit_msg&) {
      host_->stop(clock().now());
      plan_step();
    };
    return understudy::detail::exit_handler(*this, hand_over)
        .or_else(driving_actor::make_behavior());
  }

  void on_exit() override {
    host_.reset();
    show({});
    show_slots({});
    plan_ = nullptr;
    stay_ = nullptr;
    driving_actor::on_exit();
  }

  [[nodiscard]] const char* name() const override { return "understudy.host"; }

private:
  class actor_link final : public host_link {
  public:
    actor_link(host_actor& to, const mail::activation_start& of)
        : host_link{of, to.lease_}, to_{to}, address_{forget_type(to.ctrl())} {
      resets = to.resets_;
    }

    void report(mail::timed_result what) override {
      tell([&to = to_, actor = number, what = std::move(what)]() mutable {
        to.host_->on_handled(actor, std::move(what), to.clock().now());
      });
    }
    void report_followed(mail::timed_result what, interval took) override {
      tell([&to = to_, actor = number, what = std::move(what), took]() mutable {
        to.host_->on_followed(actor, std::move(what), took, to.clock().now());
      });
    }
    void report_step(handler_step what) override {
      tell([&to = to_, of = name, actor = number, what] {
        to.host_->on_step(of, actor, what, to.clock().now());
      });
    }
    void report_reset(const wire::detail::codec* of, std::uint32_t version,
                      early_value rule) override {
      tell([&to = to_, of, version, rule] { to.host_->on_reset(of, version, rule); });
    }
    void report_end(std::string reason) override {
      tell([&to = to_, of = name, actor = number, reason = std::move(reason)] {
        to.host_->on_ended(of, actor, reason, to.clock().now());
      });
    }
    void warn(std::string text) override {
      tell([&to = to_, text = std::move(text)] { to.warn(text); });
    }

  private:
    void tell(std::function<void()> task) const {
      post_from_outside(address_, actor_task{std::move(task)});
    }

    host_actor& to_; ///< only its own tasks use it
    any_actor address_;
  };

  instant step(instant now) override {
    const auto wake = host_->has_ended() ? instant::max() : host_->step_and_skip_pause(now);
    if (host_->has_ended())
      quit(as_caf_error({errc::rejected, "the lease has ended"}));
    return wake;
  }

  void on_event(const node_event& what) override {
    host_->on_event(what);
    plan_step();
  }

  [[nodiscard]] const served_kind& kind_of(const mail::address& name) const {
    return plan_->kinds.find(mail::kind_in(name))->second;
  }

  std::unique_ptr<mail::activation> start(const mail::activation_start& what) override {
    const std::shared_ptr<host_link> link = std::make_shared<actor_link>(*this, what);
    const auto& kind = kind_of(what.name);
    link->type_names = kind.type_names;
    link->calls = std::make_shared<open_calls>(plan_->port);
    const auto actor = system().spawn<serving_actor>(link, kind.given, what.state, what.version);
    actor->attach_functor(
        [link, stay = stay_](const caf::error& why) { link->report_end(reason_of(why)); });
    return std::make_unique<actor_activation>(actor, kind);
  }

  void probe_threads() override {
    understudy::detail::spawn_body(system(), [this, own = forget_type(ctrl())] {
      post_from_outside(own, actor_task{[this] { host_->on_probe(clock().now()); }});
    });
  }

  [[nodiscard]] lease_state lease() const override { return {lease_.time_left(), *plan_->lapses}; }

  void warn(const std::string& text) override { plan_->warn(text); }

  [[nodiscard]] std::string type_of(const mail::timed_work& message) const override {
    return kind_of(message.of.name).type_of(message);
  }

  void show(const std::vector<std::string>& remarks) override {
    if (source.body)
      source.body->note_host(this, remarks, resets_.until > 0);
  }

  void show_slots(const slot_set& owned) override {
    const auto slots = owned.count();
    if (slots == slots_)
      return;
    for (const auto& [name, one] : plan_->kinds)
      one.counts->slots = slots;
    source.body->note_slots(std::exchange(slots_, slots), slots);
  }

  [[nodiscard]] std::uint32_t cluster_version() const override {
    return source.body->service_version();
  }

  void record(const mail::timed_work& of, const attempt_record& what) override {
    const auto& kind = kind_of(of.of.name);
    kind.counts->add(of, what);
    if (plan_->debug)
      log_attempt(*plan_, kind, of, what);
  }

  void on_unfit(unfitness why) override {
    if (why == unfitness::machine_stopped && !source.body->lives)
      return; // a client continues at another node
    if (const auto* line = plan_->admission->tell_fitness(&host_fitness::give_up, why))
      warn(line);
    if (why == unfitness::lacks_threads)
      understudy::detail::spawn_body(system(), [admission = plan_->admission] {
        admission->tell_fitness(&host_fitness::on_free_thread);
      });
  }

  std::shared_ptr<const host_plan> plan_;
  singleton_lease lease_;
  /// Each named actor has a copy until its end, which follows that of its blocking handler.
  std::shared_ptr<const void> stay_ = source.body->guests->begin_stay();
  field_resets resets_;
  std::size_t slots_ = 0; ///< as in the metrics and the status
  std::optional<mail::host> host_;
};

/// Returns the function that takes the warnings of a host, from any thread.
[[nodiscard]] inline log_sink host_log(const log_sink& chosen, const node_body& on) {
  const auto* plain = chosen.target<decltype(&log_to_stderr)>();
  if (auto of_service = on.guests->log(); of_service && plain && *plain == log_to_stderr)
    return std::bind_front(std::move(of_service), "host_warning");
  return [log = chosen, mutex = std::make_shared<std::mutex>(),
          prefix = log_prefix(on.status().name) + "host: "](std::string_view text) {
    if (const std::lock_guard one_at_a_time{*mutex}; log)
      log(prefix + std::string{text});
  };
}

/// Calls `host_fitness::on_caught_up` if the node soon applies all entries that are committed now.
inline void look_for_progress(const understudy::detail::call_source& at,
                              const std::shared_ptr<host_admission>& admission, interval deadline) {
  const auto ask_node = [route = at.route, deadline](const node_body& body, consistency how,
                                                     log_index at_least, auto then) {
    expected<request_body> what
        = query{encode_query<mailboxes>(mail::read_states{}), how, at_least};
    if (route)
      understudy::detail::address_to(*route, what);
    body.call(std::move(what), deadline, {false, [then](expected<reply>&& got) {
                                            if (got)
                                              then(got->index);
                                          }});
  };
  ask_node(*at.body, consistency::linearizable, {},
           [=, weak = std::weak_ptr{at.body}](log_index last) {
             if (const auto body = weak.lock())
               ask_node(*body, consistency::session, last, [admission](log_index) {
                 admission->tell_fitness(&host_fitness::on_caught_up);
               });
           });
}

/// Calls `join` unless the host would misread the data of a kind.
inline void check_types(const std::shared_ptr<const host_plan>& plan, interval deadline,
                        const lease_link& own, const std::function<void()>& join) {
  own.call<mailboxes>(
      mail::read_layouts{}, deadline,
      [=](const expected<answered<mail::read_layouts::reply>>& got) {
        if (!got) {
          plan->admission->on_join(got.error());
          return own.take_result(std::unexpected{got.error()});
        }
        for (const auto& one : plan->terms.types)
          if (const auto good
              = check_structs(one, got->value)
                    .and_then([&] { return one.check_initial(got->value.recorded); })
                    .and_then([&] {
                      return one.check_rules(plan->terms.has_one_version ? got->value.census.version
                                                                         : UINT32_MAX);
                    })
                    .and_then([&] { return one.check(got->value); })
                    .and_then([&](const auto&) { return one.check_new_fields(got->value); });
              !good) {
            plan->admission->on_join({errc::rejected, good.error().detail});
            return own.take_result(fail(errc::rejected, good.error().detail));
          }
        join();
      });
}

/// Implements `lease_order::send` for a host.
inline void send_host_call(const std::shared_ptr<const host_plan>& plan, const lease_call& call,
                           const lease_link& own) {
  const auto& admission = plan->admission;
  const bool joins = call.what == lease_call::kind::ask;
  if (joins && plan->stays_idle)
    return own.refuse_call({errc::busy, "this service runs no host"});
  const auto take = [=](const expected<answered<fencing_token>>& result) {
    const auto got
        = result.transform_error([&](const failure& why) { return with_remedy(why, plan->terms); });
    if (joins)
      admission->on_join(got ? failure{} : got.error());
    own.take_result(got.transform(
        [](const auto& one) { return lease_reply{one.value, false, one.receipt.index}; }));
  };
  const auto send = [=] {
    mail::submit_lease_call(call, plan->terms.version, [&](const auto& what) {
      own.call<mailboxes>(what, call.deadline, take);
    });
  };
  if (!joins)
    return send();
  const auto terms = admission->to_return();
  const bool waits = terms.joins == host_fitness::return_terms::later;
  if (terms.checks_node)
    look_for_progress(plan->source, admission,
                      waits ? call.deadline : std::chrono::milliseconds{250});
  if (waits)
    return own.refuse_call({errc::rejected, terms.obstacle});
  if (terms.joins == host_fitness::return_terms::now)
    return check_types(plan, call.deadline, own, send);
  // A passing error makes the host ask again within a second.
  own.call<mailboxes>(mail::get_usage{}, call.deadline,
                      [=](const expected<answered<mail::usage>>& got) {
                        if (got && got->value.hosts == 0)
                          return check_types(plan, call.deadline, own, send);
                        own.take_result(fail(errc::busy, terms.obstacle));
                      });
}

} // namespace detail

UNDERSTUDY_SEAM expected<named_host> spawn_host(caf::actor_system& system,
                                                const caller<mailboxes>& from,
                                                std::vector<hosted_kind> kinds,
                                                const host_options& options) {
  using namespace detail;
  using namespace std::chrono_literals;
  auto& guests = *from.body().guests;
  const auto service = guests.service();
  auto terms = terms_for(kinds, options, from.body().kind(), service.stop_limit);
  if (!terms)
    return std::unexpected{std::move(terms.error())};
  terms->origin = {{}, guests.start, from.body().status().name, options.keeps_lease};
  terms->contact_limit = from.body().election_timeout();
  terms->threads = std::max<std::size_t>(terms->threads, std::thread::hardware_concurrency());
  const auto warn = host_log(options.log, from.body());
  auto types = types_of(kinds, terms->version, from.body().accepts_types(), warn);
  if (!types)
    return std::unexpected{std::move(types.error())};
  terms->types = std::move(*types);
  const auto plan
      = std::make_shared<const host_plan>(host_plan{{from.body().shared_from_this(), from.route()},
                                                    serve_kinds(system, kinds, true, warn),
                                                    std::move(*terms),
                                                    warn,
                                                    service.debug,
                                                    service.no_host});
  if (plan->stays_idle) {
    plan->admission->on_join({});
    from.body().note_host(plan.get(), {}, plan->terms.has_one_version);
  }
  for (const auto& [name, one] : plan->kinds)
    plan->admission->pools.push_back(one.pool);
  guests.add(std::shared_ptr<const understudy::detail::node_guests::condition>{
      plan->admission, &plan->admission->obstacle});
  const auto member = from.route().value_or(0);
  plan->admission->kinds = check_of_kinds(plan->terms.types, member);
  if (const auto checks = from.body().checks()) {
    checks->add(std::shared_ptr<const understudy::detail::state_check>{plan->admission,
                                                                       &plan->admission->kinds});
    if (plan->terms.common_from > 0) // otherwise the kinds have their own switch
      for (const auto& one : plan->terms.types)
        checks->add_draft(one.draft_in(plan->terms.version, from.body().kind(), member));
  }
  singleton_lock lock{handler_for(system, lease_source{from}), options.lease,
                      std::bind_front(send_host_call, plan), host_lapse_limit, plan->lapses};
  const auto spawn = [&system, plan](singleton_lease lease) {
    return understudy::detail::spawn_in_thread<host_actor>(system, plan, std::move(lease));
  };
  const auto stop_limit = plan->terms.stop_limit + 1s;
  auto part = run_singleton(system, from.body(), {stop_limit, 100ms, 5s}, std::move(lock),
                            {spawn, plan->warn});
  const auto stopper = std::make_shared<const understudy::detail::node_guests::stopper>(
      understudy::detail::node_guests::stopper{
          stop_limit, [part](interval limit) { part.stop().wait_for(limit); }});
  guests.add(stopper);
  counts_by_kind counts;
  for (const auto& [name, one] : plan->kinds)
    counts[name] = one.counts;
  return named_host{std::move(part), std::move(counts), stopper};
}

UNDERSTUDY_SEAM expected<named_host> detail::spawn_tables(const caller<mailboxes>& from,
                                                          std::span<const kind_table* const> kinds,
                                                          std::span<void* const> shared,
                                                          const host_options& options) {
  std::vector<hosted_kind> all;
  all.reserve(kinds.size());
  for (const auto* one : kinds)
    all.emplace_back(*one, std::vector<void*>{shared.begin(), shared.end()});
  return spawn_host(from.body().system, from, std::move(all), options);
}

UNDERSTUDY_SEAM std::uint32_t detail::version_of_tables(const caller<mailboxes>& at,
                                                        std::span<const kind_table* const> kinds) {
  std::vector<kind_types> all;
  all.reserve(kinds.size());
  for (const auto* one : kinds)
    all.emplace_back(std::string{one->name}, *one->types);
  const auto got = at.query(mail::read_layouts{}, {consistency::local}).get();
  return derived_version(all, got.value_or(mail::read_layouts::reply{}));
}

UNDERSTUDY_SEAM std::size_t named_host::actors() const {
  return std::ranges::fold_left(counts_, std::size_t{0}, [](std::size_t sum, const auto& one) {
    return sum + one.second->actors;
  });
}

UNDERSTUDY_SEAM std::vector<metric> named_host::metrics() const {
  return detail::host_metrics(counts_);
}

} // namespace understudy::structures
