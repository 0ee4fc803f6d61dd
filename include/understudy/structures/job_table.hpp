// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the jobs of all queues, and finds them by their state.

#include <understudy/containers/cow_map.hpp>
#include <understudy/containers/cow_set.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/structures/deadline_index.hpp>
#include <understudy/structures/lease.hpp>
#include <understudy/structures/lease_table.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>

namespace understudy::structures {

/// Identifies a job. A later push has a higher id, also after a restore. 0 stands for "none".
using job_id = counter<struct job_tag>;

/// The numbers are part of commands and snapshots, and never change.
enum class job_state : std::uint8_t {
  delayed = 0,
  ready = 1,
  claimed = 2, ///< a worker has claimed the job, or it is reserved for a waiter
  failed = 3,  ///< the last attempt has ended. The job stays until `revive` or `erase`
};

namespace detail {

/// Copies share their memory. A change of the table invalidates the results of `at` and `find`.
template <class Key, class Payload> class job_table {
public:
  struct record {
    Key key = {};
    Payload payload = {};
    std::uint64_t bytes = 0; ///< of the encoded key and payload, at the time of the push
    std::uint32_t attempts_max = 0;
    std::uint32_t attempts = 0;
    job_state state = job_state::ready;
    log_time ready_at = {}; ///< of a delayed job
    holder_id worker = {};  ///< of a claimed job

    template <class Archive> void serialize(Archive& archive) {
      archive(key, payload, bytes, attempts_max, attempts, state, ready_at, worker);
    }
  };

  [[nodiscard]] std::size_t size() const { return jobs_.size(); }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

  [[nodiscard]] std::uint64_t count(const Key& key, job_state state) const {
    const auto* found = counts_.find_value({key, state});
    return found ? *found : 0;
  }

  /// Returns an existing job.
  [[nodiscard]] const record& at(job_id id) const { return jobs_.at(id); }

  /// Returns null unless the job is in the queue `key`.
  [[nodiscard]] const record* find(const Key& key, job_id id) const {
    const auto* found = jobs_.find_value(id);
    return found && order_.contains({key, found->state, id}) ? found : nullptr;
  }

  /// Returns the lowest id above `after` among the jobs of a queue in one state, or 0.
  [[nodiscard]] job_id next(const Key& key, job_state state, job_id after = {}) const {
    const auto found = order_.upper_bound({key, state, after});
    if (found == order_.end() || key < std::get<0>(*found) || std::get<1>(*found) != state)
      return {};
    return std::get<2>(*found);
  }

  /// Returns the earliest end of a delay.
  [[nodiscard]] std::optional<log_time> due() const { return delays_.due(); }

  /// Returns the job whose delay ends at `due()`.
  [[nodiscard]] job_id earliest() const { return delays_.earliest(); }

  job_id add(record added, const applied_at& at) {
    const job_id id{ids_.draw(at)};
    index(id, added);
    jobs_.try_emplace(jobs_.cend(), id, std::move(added));
    return id;
  }

  /// Calls `edit(record&)` for an existing job.
  template <class Edit> void change(job_id id, Edit edit) {
    auto& changed = jobs_.at(id);
    unindex(id, changed);
    edit(changed);
    index(id, changed);
  }

  void erase(job_id id) {
    unindex(id, at(id));
    jobs_.erase(id);
  }

  template <class Archive> void save(Archive& archive) const { archive(ids_, jobs_); }

  template <class Archive> void load(Archive& archive) {
    *this = {};
    archive(ids_, jobs_);
    for (const auto& [id, loaded] : std::as_const(jobs_))
      index(id, loaded);
  }

private:
  void index(job_id id, const record& job) {
    order_.insert({job.key, job.state, id});
    if (job.state == job_state::delayed)
      delays_.move(id, std::nullopt, job.ready_at);
    counts_.insert_or_assign({job.key, job.state}, count(job.key, job.state) + 1);
    bytes_ += job.bytes;
  }

  void unindex(job_id id, const record& job) {
    order_.erase({job.key, job.state, id});
    if (job.state == job_state::delayed)
      delays_.move(id, job.ready_at, std::nullopt);
    if (const auto left = count(job.key, job.state) - 1; left > 0)
      counts_.insert_or_assign({job.key, job.state}, left);
    else
      counts_.erase({job.key, job.state});
    bytes_ -= job.bytes;
  }

  rising_numbers ids_;
  cow_map<job_id, record> jobs_;

  // Derived from `jobs_`.
  cow_set<std::tuple<Key, job_state, job_id>> order_;
  deadline_index<job_id> delays_;
  cow_map<std::pair<Key, job_state>, std::uint64_t> counts_;
  std::uint64_t bytes_ = 0;
};

} // namespace detail

} // namespace understudy::structures
