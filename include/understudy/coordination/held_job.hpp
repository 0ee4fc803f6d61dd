// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides a job that this process has claimed, and whose claim extends itself.

#include <understudy/api/deferred_call.hpp>
#include <understudy/coordination/held_lock.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/library_message.hpp>
#include <understudy/detail/structures/leases/lease_calls.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/queue.hpp>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures {

namespace detail {

/// The command that ends a claim.
struct job_ending {
  enum class kind : std::uint8_t { acknowledge, retry, fail, put_back, withdraw };

  kind what = kind::withdraw;
  interval delay{0};
  std::string reason = {};
};

/// The state that a held job shares with its order. Thread-safe.
class job_news : public lock_news {
public:
  /// Returns false if an ending was chosen before.
  bool choose(job_ending how) {
    const std::lock_guard lock{mutex_};
    if (chosen_)
      return false;
    chosen_ = std::move(how);
    return true;
  }

  /// Returns the chosen ending. Without a choice, the attempt counts only if the job was read.
  [[nodiscard]] job_ending ending() {
    choose({is_read ? job_ending::kind::retry : job_ending::kind::withdraw});
    return *chosen_;
  }

  std::atomic<bool> is_read = false;

private:
  std::mutex mutex_;
  std::optional<job_ending> chosen_; ///< never changes once it is set
};

} // namespace detail

/// A claimed job, from `queue_client::take`. Its claim is extended up to the `limit` of its
/// request. Until the claim ends, it is a handle of its node or client. Thread-safe.
///
/// If its last copy is destroyed before the claim has ended, the job returns to its queue. That
/// costs an attempt only if the job was read. So a reply that no actor receives costs nothing.
///
/// A default-constructed `held_job` has an empty job, whose claim has ended.
template <class Payload = std::string, class Key = std::string> class held_job : private held_lock {
  using claimed_job = typename queue<Payload, Key>::claimed_job;
  using kind = detail::job_ending::kind;

  /// Returns the function that ends the claim, for the taker of the result.
  [[nodiscard]] auto ender(detail::job_ending how) const {
    return [news = news_, end = releaser(), how = std::move(how)](result_taker<void> then) {
      if (news && news->choose(how))
        end(std::move(then));
      else
        then(understudy::fail_publicly(errc::rejected, "the claim has already ended"));
    };
  }

public:
  using message_tag = library_message;

  held_job() = default;
  held_job(claimed_job claimed, std::shared_ptr<detail::job_news> news, held_lock lease)
      : held_lock{std::move(lease)}, job_{std::make_shared<const claimed_job>(std::move(claimed))},
        news_{std::move(news)} {}

  // Each of these four functions reads the job.
  [[nodiscard]] const Payload& payload() const { return read().what.payload; }
  [[nodiscard]] const Key& key() const { return read().key; }
  [[nodiscard]] job_id id() const { return read().what.id; }
  [[nodiscard]] std::uint32_t attempts() const { return read().what.attempts; }

  // A claim is a lease, like that of a lock.
  using held_lock::async_ended;
  using held_lock::ended;
  using held_lock::is_held;
  using held_lock::notify;
  using held_lock::time_left;
  using held_lock::token;

  // The first of the next calls ends the claim for all copies. Its command is repeated through
  // changes of the leader, so waiting for the result is optional. It fails with `rejected` if the
  // claim has ended before.

  /// Removes the job, because it is done.
  std::future<expected<void>> acknowledge() const {
    return detail::as_future<void>(ender({kind::acknowledge}));
  }
  auto async_acknowledge(executor on) const {
    return detail::as_deferred<void>(std::move(on), ender({kind::acknowledge}));
  }

  /// Counts the attempt. The next attempt can begin after `delay`, by default the job's backoff.
  std::future<expected<void>> retry(any_interval delay = {}) const {
    return detail::as_future<void>(ender({kind::retry, std::min<interval>(delay, duration_max)}));
  }
  auto async_retry(executor on, any_interval delay = {}) const {
    return detail::as_deferred<void>(std::move(on),
                                     ender({kind::retry, std::min<interval>(delay, duration_max)}));
  }

  /// Makes the job failed, and stores the first 4,096 bytes of the reason. In version 1 of the
  /// queue it acts as `retry`, and reports `version_not_in_use`.
  std::future<expected<void>> fail(std::string reason) const {
    return detail::as_future<void>(ender({kind::fail, {}, std::move(reason)}));
  }
  auto async_fail(executor on, std::string reason) const {
    return detail::as_deferred<void>(std::move(on), ender({kind::fail, {}, std::move(reason)}));
  }

  /// Returns the job without counting the attempt. A `delay` needs version 2 of the queue.
  std::future<expected<void>> put_back(any_interval delay = {}) const {
    return detail::as_future<void>(
        ender({kind::put_back, std::min<interval>(delay, duration_max)}));
  }
  auto async_put_back(executor on, any_interval delay = {}) const {
    return detail::as_deferred<void>(
        std::move(on), ender({kind::put_back, std::min<interval>(delay, duration_max)}));
  }

private:
  [[nodiscard]] const claimed_job& read() const {
    if (!news_) {
      static const claimed_job none;
      return none;
    }
    news_->is_read = true;
    return *job_;
  }

  std::shared_ptr<const claimed_job> job_;
  std::shared_ptr<detail::job_news> news_;
};

/// The reply to a `batch_request`. It has at least one job, and each job ends by itself.
template <class Payload = std::string, class Key = std::string> struct job_batch {
  using message_tag = library_message;
  std::vector<held_job<Payload, Key>> jobs = {};
};

} // namespace understudy::structures
