// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the jobs of all queues, and finds them by their state.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/cow_set.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/structures/deadline_index.hpp>
#include <understudy/structures/lease.hpp>
#include <understudy/structures/lease_table.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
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

[[nodiscard]] constexpr const char* enumerators(job_state) {
  return "delayed ready claimed failed";
}

/// The event that frees the unique id of a job. The numbers never change.
enum class unique_until : std::uint8_t {
  done = 0,    ///< the job is acknowledged, and `unique_for` has passed since its push
  failed = 1,  ///< the job is done, or it has failed
  claimed = 2, ///< the first attempt begins
};

[[nodiscard]] constexpr const char* enumerators(unique_until) {
  return "done failed claimed";
}

/// The pauses between the attempts of a job. Each is twice as long as the previous pause.
struct job_backoff {
  interval first{0};                     ///< 0: the next attempt can begin at once
  interval most = std::chrono::hours{1}; ///< a lower value than `first` counts as `first`

  /// Returns the pause after this many attempts.
  [[nodiscard]] interval after(std::uint32_t attempts) const {
    auto pause = first;
    for (; attempts > 1 && pause > interval{0} && pause < most; --attempts)
      pause = std::min(pause * 2, most);
    return pause;
  }

  template <class Archive> void serialize(Archive& archive) { archive(first, most); }
};

namespace detail {

/// The state of an acknowledged job that stays, without its payload, to keep its unique id taken.
inline constexpr job_state job_finished{4};

/// The state of a mark: a record that is not a job, and keeps its queue from handing out jobs.
/// So a snapshot without paused queues has the bytes of version 2.
inline constexpr job_state mark_paused{5};
/// The state of a mark after the pause, until the waiters have got their jobs. It is due at once.
inline constexpr job_state mark_resuming{6};

/// The parts of a job that version 2 has added.
struct job_extras {
  job_backoff backoff = {};
  std::string unique_id = {};
  log_time taken_until = {};
  std::string reason = {}; ///< of a failed job

  template <class Archive> void serialize(Archive& archive) {
    archive(backoff, unique_id, taken_until, reason);
  }
};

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
    unique_until until = unique_until::done;
    bool runs_alone = false; ///< a claim of the job has expired
    log_time ready_at = {};  ///< of a delayed or ready job. A finished job vanishes then
    holder_id worker = {};   ///< of a claimed job
    std::shared_ptr<const job_extras> extras = nullptr;

    [[nodiscard]] std::optional<log_time> deadline() const {
      const bool has_one
          = state == job_state::delayed || state == job_finished || state == mark_resuming;
      return has_one ? std::optional{ready_at} : std::nullopt;
    }
    [[nodiscard]] bool has_unique_id() const { return extras && !extras->unique_id.empty(); }
    [[nodiscard]] bool frees_unique_id() const {
      return until == unique_until::claimed
                 ? attempts > 0
                 : until == unique_until::failed && state == job_state::failed;
    }
    [[nodiscard]] std::uint64_t all_bytes() const {
      return bytes + (extras ? extras->unique_id.size() + extras->reason.size() : 0);
    }

    void set_reason(const std::string& reason) {
      if (extras || !reason.empty())
        set_extra(&job_extras::reason, reason);
    }

    void set_extra(std::string job_extras::* field, const std::string& text) {
      auto changed = extras ? *extras : job_extras{};
      changed.*field = text;
      extras = std::make_shared<const job_extras>(std::move(changed));
    }

    /// A job has the bytes of the oldest version that can describe it.
    template <class Archive> void save(Archive& archive) const {
      const auto flags = static_cast<std::uint8_t>(
          place_of(state) | static_cast<std::size_t>(until) << until_shift
          | (runs_alone ? alone_bit : 0) | (extras ? extras_follow : 0));
      archive(key, payload, bytes, attempts_max, attempts, flags, ready_at, worker);
      if (extras)
        archive(*extras);
    }

    template <class Archive> void load(Archive& archive) {
      std::uint8_t flags = 0;
      archive(key, payload, bytes, attempts_max, attempts, flags, ready_at, worker);
      state = static_cast<job_state>(flags & state_bits);
      until = static_cast<unique_until>((flags & until_bits) >> until_shift);
      runs_alone = (flags & alone_bit) != 0;
      if (state > mark_resuming || until > unique_until::claimed)
        throw wire::malformed{formatted("a job has the unknown state {}", flags)};
      if (job_extras added; flags & extras_follow) {
        archive(added);
        extras = std::make_shared<const job_extras>(std::move(added));
      }
    }
  };

  [[nodiscard]] std::size_t size() const { return jobs_.size() - marks(); }
  [[nodiscard]] std::uint64_t marks() const { return count(mark_paused) + count(mark_resuming); }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

  /// Returns the id of the newest push.
  [[nodiscard]] job_id last_id() const { return {ids_.last()}; }

  /// Returns the number of jobs in one state, in all queues.
  [[nodiscard]] std::uint64_t count(job_state state) const { return totals_[place_of(state)]; }

  [[nodiscard]] std::uint64_t count(const Key& key, job_state state) const {
    const auto* found = counts_.find_value(key);
    return found ? found->at(place_of(state)) : 0;
  }

  /// Returns an existing job.
  [[nodiscard]] const record& at(job_id id) const { return jobs_.at(id); }

  /// Returns null unless the job is in the queue `key`.
  [[nodiscard]] const record* find(const Key& key, job_id id) const {
    const auto* found = jobs_.find_value(id);
    return found && found->state < job_finished && !(key < found->key) && !(found->key < key)
               ? found
               : nullptr;
  }

  /// Returns the job with this unique id, even if it is finished, or 0.
  [[nodiscard]] job_id with_unique_id(const Key& key, const std::string& unique_id) const {
    const auto* found = unique_id.empty() ? nullptr : unique_ids_.find_value({key, unique_id});
    return found ? *found : job_id{};
  }

  /// Returns the lowest key above `after` that has a job or a mark, or null.
  [[nodiscard]] const Key* next_key(const std::optional<Key>& after) const {
    const auto found
        = after ? order_.upper_bound({*after, mark_resuming, {UINT64_MAX}}) : order_.begin();
    return found == order_.end() ? nullptr : &std::get<0>(*found);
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

  /// Calls `edit(record&)` for an existing job. It must keep the key and the unique id.
  /// Frees the unique id if the job has then reached its `until`.
  template <class Edit> void change(job_id id, Edit edit) {
    auto& job = jobs_.at(id);
    const auto state = job.state;
    const auto deadline = job.deadline();
    bytes_ -= job.all_bytes();
    edit(job);
    if (job.frees_unique_id() && job.has_unique_id()) {
      unique_ids_.erase({job.key, job.extras->unique_id});
      job.set_extra(&job_extras::unique_id, {});
    }
    bytes_ += job.all_bytes();
    delays_.move(id, deadline, job.deadline());
    if (job.state != state) {
      list(id, job.key, job.state);
      unlist(id, job.key, state);
    }
    jobs_.share();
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
  using by_state = std::array<std::uint64_t, static_cast<std::size_t>(mark_resuming) + 1>;

  // The parts of a record's byte `flags`.
  static constexpr std::size_t state_bits = 0x0f;
  static constexpr std::size_t until_bits = 0x30;
  static constexpr std::size_t until_shift = 4;
  static constexpr std::size_t alone_bit = 0x40;
  static constexpr std::size_t extras_follow = 0x80;

  [[nodiscard]] static constexpr std::size_t place_of(job_state state) {
    return static_cast<std::size_t>(state);
  }

  void index(job_id id, const record& job) {
    list(id, job.key, job.state);
    delays_.move(id, std::nullopt, job.deadline());
    if (job.has_unique_id())
      unique_ids_.insert_or_assign({job.key, job.extras->unique_id}, id);
    bytes_ += job.all_bytes();
  }

  void unindex(job_id id, const record& job) {
    unlist(id, job.key, job.state);
    delays_.move(id, job.deadline(), std::nullopt);
    if (job.has_unique_id())
      unique_ids_.erase({job.key, job.extras->unique_id});
    bytes_ -= job.all_bytes();
  }

  void list(job_id id, const Key& key, job_state state) {
    order_.insert({key, state, id});
    ++counts_[key][place_of(state)];
    counts_.share();
    ++totals_[place_of(state)];
  }

  void unlist(job_id id, const Key& key, job_state state) {
    order_.erase({key, state, id});
    if (auto& left = counts_.at(key); --left[place_of(state)] == 0 && left == by_state{})
      counts_.erase(key);
    counts_.share();
    --totals_[place_of(state)];
  }

  rising_numbers ids_;
  cow_map<job_id, record> jobs_;

  // Derived from `jobs_`.
  cow_set<std::tuple<Key, job_state, job_id>> order_;
  deadline_index<job_id> delays_;
  cow_map<Key, by_state> counts_;
  cow_map<std::pair<Key, std::string>, job_id> unique_ids_;
  by_state totals_ = {};
  std::uint64_t bytes_ = 0;
};

} // namespace detail

} // namespace understudy::structures
