// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/engine/raft_core/core.hpp>
#include <understudy/detail/testing/simulator/rehearsal.hpp>
#include <understudy/detail/testing/simulator/simulated_cluster.hpp>
#include <understudy/detail/testing/simulator/simulated_run.hpp>

#include <cstdio>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing {

UNDERSTUDY_SEAM simulated_run::simulated_run(simulation_options options, std::uint64_t seed,
                                             machine_maker make_machine)
    : owned_{std::make_unique<simulated_cluster>(std::move(options), seed,
                                                 std::move(make_machine))},
      all_{owned_.get()} {}

UNDERSTUDY_SEAM simulated_run::simulated_run(simulated_cluster& existing) : all_{&existing} {}

UNDERSTUDY_SEAM simulated_run::~simulated_run() = default;

UNDERSTUDY_SEAM member_id simulated_run::found(const std::string& name,
                                               std::vector<member_id> contacts) {
  return all_->found(name, std::move(contacts));
}

UNDERSTUDY_SEAM member_id simulated_run::expect(const std::string& name,
                                                const std::vector<std::string>& names) {
  return all_->expect(name, names);
}

UNDERSTUDY_SEAM member_id simulated_run::enter(const std::string& name,
                                               std::vector<member_id> contacts) {
  return all_->enter(name, std::move(contacts));
}

UNDERSTUDY_SEAM member_id simulated_run::add_client(const std::string& name) {
  return all_->add_client(name);
}

UNDERSTUDY_SEAM void simulated_run::crash(member_id node) {
  all_->crash(node);
}

UNDERSTUDY_SEAM member_id simulated_run::restart(member_id node) {
  return all_->restart(node);
}

UNDERSTUDY_SEAM void simulated_run::set_zone(const std::string& name, std::string zone) {
  all_->zones[name] = std::move(zone);
}

UNDERSTUDY_SEAM void simulated_run::wipe(member_id node) {
  all_->wipe(node);
}

UNDERSTUDY_SEAM void simulated_run::pause(member_id node) {
  all_->pause(node);
}

UNDERSTUDY_SEAM void simulated_run::resume(member_id node) {
  all_->resume(node);
}

UNDERSTUDY_SEAM void simulated_run::stall(member_id node, place_of part, any_interval how_long) {
  all_->stall(node, part, how_long);
}

UNDERSTUDY_SEAM void simulated_run::fill_disk(member_id node, bool full) {
  all_->fill_disk(node, full);
}

UNDERSTUDY_SEAM void simulated_run::set_clock(member_id node, std::int64_t permille) {
  all_->set_clock(node, permille);
}

UNDERSTUDY_SEAM void simulated_run::jump_clock(member_id node, any_interval ahead) {
  all_->jump_clock(node, ahead);
}

UNDERSTUDY_SEAM void simulated_run::leave(member_id node, any_interval limit) {
  all_->leave(node, limit);
}

UNDERSTUDY_SEAM void simulated_run::shut_down(member_id node, any_interval limit) {
  all_->shut_down(node, limit);
}

UNDERSTUDY_SEAM void simulated_run::step_aside(member_id node, any_interval limit) {
  all_->step_aside(node, limit);
}

UNDERSTUDY_SEAM void simulated_run::give_order(member_id at, order what) {
  all_->give_order(at, std::move(what));
}

UNDERSTUDY_SEAM void simulated_run::snapshot_now(member_id node) {
  all_->snapshot_now(node);
}

UNDERSTUDY_SEAM void simulated_run::cut(member_id a, member_id b) {
  all_->cut(a, b);
}

UNDERSTUDY_SEAM void simulated_run::partition(const std::vector<std::vector<member_id>>& sets) {
  all_->partition(sets);
}

UNDERSTUDY_SEAM void simulated_run::heal() {
  all_->heal();
}

UNDERSTUDY_SEAM network& simulated_run::net() {
  return all_->net();
}

UNDERSTUDY_SEAM instant simulated_run::now() const {
  return all_->now();
}

UNDERSTUDY_SEAM void simulated_run::run_for(any_interval time) {
  all_->run_for(time);
}

UNDERSTUDY_SEAM bool simulated_run::run_until(const std::function<bool()>& done,
                                              any_interval limit) {
  return all_->run_until(done, limit);
}

UNDERSTUDY_SEAM void simulated_run::schedule(any_interval delay, std::function<void()> what) {
  all_->schedule(delay, std::move(what));
}

UNDERSTUDY_SEAM ticket simulated_run::call(member_id at, request_body what, then next) {
  return all_->call(at, std::move(what), std::move(next));
}

UNDERSTUDY_SEAM std::optional<expected<reply>> simulated_run::answer(ticket id) const {
  return all_->answer(id);
}

UNDERSTUDY_SEAM expected<bytes> simulated_run::encoded_result(ticket id) const {
  return all_->encoded_result(id);
}

UNDERSTUDY_SEAM std::size_t simulated_run::open_calls() const {
  return all_->open_calls();
}

UNDERSTUDY_SEAM std::vector<member_id> simulated_run::nodes() const {
  return all_->nodes();
}

UNDERSTUDY_SEAM bool simulated_run::runs(member_id node) {
  return all_->runs(node);
}

UNDERSTUDY_SEAM bool simulated_run::paused(member_id node) {
  return all_->paused(node);
}

UNDERSTUDY_SEAM member_id simulated_run::leader() {
  return all_->leader();
}

UNDERSTUDY_SEAM bool simulated_run::settled() {
  return all_->settled();
}

namespace detail {

/// Prints each warning once, although a test makes many runs.
inline void warn_of_omitted_fields(const machine_port& blank) {
  static thread_local std::set<std::string> printed;
  for (const auto& line : wire::detail::types_of(blank).omitted_fields())
    if (printed.insert(line).second)
      std::fprintf(stderr, "understudy: %s\n", line.c_str());
}

} // namespace detail

UNDERSTUDY_SEAM void simulated_run::check_all() {
  all_->check_all();
  std::set<cluster_id> seen;
  for (const auto id : all_->nodes()) {
    const auto& in = all_->part<raft_core>(id).committed().content;
    if (!in || !seen.insert(in->cluster).second)
      continue;
    detail::warn_of_omitted_fields(all_->part<replica>(id).first_machine());
    rehearsal again{all_->rules().past(in->cluster), all_->part<replica>(id).first_machine()};
    if (const auto fault = again.find_fault())
      all_->fail_run(fault->rule, fault->rule + ": " + fault->seen);
  }
}

UNDERSTUDY_SEAM std::vector<std::string> simulated_run::status() {
  return all_->status();
}

UNDERSTUDY_SEAM errc simulated_run::obstacle(member_id node) const {
  return all_->obstacle(node);
}

UNDERSTUDY_SEAM std::string simulated_run::name_of(member_id id) const {
  return all_->name_of(id);
}

UNDERSTUDY_SEAM void simulated_run::fail_run(const std::string& rule, const std::string& seen) {
  all_->fail_run(rule, seen);
}

UNDERSTUDY_SEAM const class trace& simulated_run::trace() const {
  return all_->trace();
}

UNDERSTUDY_SEAM const machine_port& simulated_run::port_of(member_id node) {
  return all_->part<replica>(node).machine();
}

UNDERSTUDY_SEAM void simulated_run::use_build(machine_maker make, const machine_kind& kind) {
  all_->use_build(std::move(make), kind);
}

} // namespace understudy::testing
