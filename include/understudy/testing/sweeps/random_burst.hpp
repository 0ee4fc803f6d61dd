// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Offers a healthy cluster ten times its capacity, and checks the rules F1 to F4.

#include <understudy/testing/common/random.hpp>
#include <understudy/testing/simulator/typed_cluster.hpp>
#include <understudy/testing/simulator/workload.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace understudy::testing::detail {

/// A burst of writes at three durable voters and their listeners.
struct burst_plan {
  enum class limit : std::uint8_t { disk, link, machine };
  enum class entrance : std::uint8_t { leader, followers, listeners, all_nodes, clients };

  std::uint64_t seed = 1;
  limit bottleneck = limit::disk;
  entrance at = entrance::listeners;
  std::size_t value_bytes = 20'000;
  std::uint64_t capacity = 100;                    ///< writes a second that the bottleneck allows
  interval delay = std::chrono::microseconds{200}; ///< of a link, in one direction
  interval deadline = std::chrono::seconds{3};     ///< of each write
  std::size_t listeners = 2;
};

[[nodiscard]] inline burst_plan draw_burst(std::uint64_t seed) {
  using namespace std::chrono_literals;
  auto random = random_stream{seed}.fork("burst");
  burst_plan plan{.seed = seed};
  plan.bottleneck = static_cast<burst_plan::limit>(random.below(3));
  plan.at = static_cast<burst_plan::entrance>(random.below(5));
  const bool by_size = plan.bottleneck != burst_plan::limit::machine;
  plan.value_bytes = by_size ? random.between<std::size_t>(10'000, 50'000) : 10;
  // The first windows of all senders must fit into the deadline, and they count commands.
  plan.capacity = random.between<std::uint64_t>(200, 400) * (by_size ? 1 : 3);
  plan.delay = random.chance(0.8) ? 200us : 5ms;
  return plan;
}

/// The cluster of a plan, with its callers. A further listener has a bystander with small writes.
class burst_run {
public:
  explicit burst_run(const burst_plan& plan)
      : plan_{plan}, run_{options_for(plan), plan.seed},
        large_{encode_command<tally>(tally::bump{1, std::string(plan.value_bytes, 'b')})} {
    run_.found("n0");
    for (std::size_t i = 1; i < voters + plan.listeners + 1; ++i) {
      run_.run_for(std::chrono::milliseconds{300});
      bystander_ = run_.enter("n" + std::to_string(i));
    }
    run_.run_for(std::chrono::seconds{1});
    choose_entrances();
    run_.net().drop([this](member_id, member_id, const peer_message& what) {
      if (const auto* sent = what.as<append_entries>())
        count_copies(sent->entries);
      return false;
    });
  }

  /// Plays a burst that outlasts the deadline of its writes. Throws `run_failed`.
  void execute() {
    using namespace std::chrono_literals;
    const auto term = run_.look(run_.leader()).vote.term;
    begin();
    run_.run_for(1s);
    longest_wait_ = {}; // the first round has to measure the capacity
    const auto share = share_of_capacity(plan_.deadline + 1s);
    end();
    require("F1", copies_ == 0, std::to_string(copies_) + " commands are in the log twice");
    require("F2", share >= 0.8, "the rate is " + std::to_string(share) + " of the capacity");
    require("F3", failed_ == 0,
            std::to_string(failed_) + " writes have failed, the last with " + last_failure_);
    require("F3", run_.leader() && run_.look(run_.leader()).vote.term == term,
            "the burst has caused an election");
    require("F3", run_.overflows() == 0, "a send queue has dropped messages");
    require("F4", longest_wait_ <= 500ms + 4 * plan_.delay,
            "a small write has waited for " + std::to_string(longest_wait_ / 1ms) + " ms");
  }

  void begin() {
    is_on_ = true;
    offer();
    write_small();
  }

  /// Lets time pass, and returns the rate of acknowledged writes as a share of the capacity.
  double share_of_capacity(interval time) {
    const auto before = acknowledged_;
    run_.run_for(time);
    return static_cast<double>(acknowledged_ - before) / static_cast<double>(plan_.capacity)
           / std::chrono::duration<double>{time}.count();
  }

  /// Waits for the open writes.
  void end() {
    is_on_ = false;
    require("I8", run_.run_until([&] { return run_.open_calls() == 0; }, std::chrono::seconds{20}),
            "writes stay open");
  }

  [[nodiscard]] typed_cluster<tally>& cluster() { return run_; }
  /// Returns the number of writes with another error than `overloaded`.
  [[nodiscard]] std::uint64_t failed() const { return failed_; }

private:
  static constexpr std::size_t voters = 3;
  static constexpr int overload = 10;

  [[nodiscard]] static simulation_options options_for(const burst_plan& plan) {
    simulation_options o{.rules = {.max_voters = voters}, .durable = 1};
    o.links = {.delay_min = plan.delay, .delay_max = plan.delay, .in_order = true};
    o.forwarder.wait_for_window = true;
    const auto size = plan.capacity * plan.value_bytes;
    auto& rates = o.pace.per_second;
    rates.disk_bytes = plan.bottleneck == burst_plan::limit::disk ? size : 0;
    rates.link_bytes = plan.bottleneck == burst_plan::limit::link ? size : 0;
    rates.applies = plan.bottleneck == burst_plan::limit::machine ? plan.capacity : 0;
    return o;
  }

  void choose_entrances() {
    using enum burst_plan::entrance;
    for (const auto id : run_.nodes()) {
      const auto role = id == run_.leader()                                        ? leader
                        : has_vote(*run_.part<raft_core>(id).newest().content, id) ? followers
                                                                                   : listeners;
      if (id != bystander_ && (plan_.at == role || plan_.at >= all_nodes))
        entrances_.push_back(plan_.at == clients ? client_of(id) : id);
    }
  }

  member_id client_of(member_id node) {
    const auto id = run_.add_client("client of " + run_.name_of(node));
    run_.tell(id, nodes_known{{node}});
    return id;
  }

  void offer() {
    if (!is_on_)
      return;
    const auto at = entrances_[offered_++ % entrances_.size()];
    for (int i = 0; i < overload && run_.runs(at); ++i)
      run_.call(
          at, command{.body = large_}, [this](const expected<reply>& got) { count(got); },
          run_.clock_of(at) + plan_.deadline);
    run_.schedule(time_for(1, plan_.capacity), [this] { offer(); });
  }

  void write_small() {
    if (!is_on_)
      return;
    run_.submit(bystander_, tally::bump{2}, [this, began = run_.now()](const expected<reply>& got) {
      longest_wait_ = got ? std::max(longest_wait_, run_.now() - began) : plan_.deadline;
      run_.schedule(std::chrono::milliseconds{100}, [this] { write_small(); });
    });
  }

  void count(const expected<reply>& got) {
    acknowledged_ += got ? 1 : 0;
    if (got || got.error().code == errc::overloaded)
      return;
    ++failed_;
    last_failure_ = std::string{to_string(got.error().code)} + ": " + got.error().detail;
  }

  void count_copies(const entry_run& entries) {
    for (const auto& e : entries)
      if (const auto* c = e.as<command>(); c && e.index > counted_) {
        counted_ = e.index;
        copies_ += logged_.emplace(c->session, c->number).second ? 0 : 1;
      }
  }

  void require(const std::string& rule, bool holds, const std::string& otherwise) {
    if (!holds)
      run_.fail_run(rule, "in a burst, " + otherwise);
  }

  burst_plan plan_;
  typed_cluster<tally> run_;
  bytes large_;
  member_id bystander_;
  std::vector<member_id> entrances_;
  bool is_on_ = false;
  std::uint64_t offered_ = 0;
  std::uint64_t acknowledged_ = 0;
  std::uint64_t failed_ = 0;
  std::string last_failure_;
  interval longest_wait_{0}; ///< of the bystander
  std::set<std::pair<session_id, request_number>> logged_;
  log_index counted_; ///< the last entry in `logged_`
  std::uint64_t copies_ = 0;
};

} // namespace understudy::testing::detail
