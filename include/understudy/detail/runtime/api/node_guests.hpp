// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Connects a service with the helpers that run beside its node, such as hosts of named actors.

#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/tools/fresh_seed.hpp>

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Thread-safe.
class node_guests {
public:
  using warning_sink = std::function<void(std::string_view event, std::string_view text)>;
  /// Returns the reason why a helper cannot serve, or an empty text.
  using condition = std::function<std::string()>;
  using debug_sink = std::function<void(
      std::string_view event, std::initializer_list<std::pair<std::string_view, std::string>>)>;

  /// All fields are empty outside a service.
  struct service_terms {
    std::optional<interval> stop_limit = {};
    debug_sink debug = {}; ///< set only at the level `debug`
    bool no_host = false;
  };

  /// A helper that needs time to stop.
  struct stopper {
    interval needs{0};
    std::function<void(interval limit)> stop = {}; ///< waits at most `limit` for the helper's end
  };

  /// Identifies this start of the node.
  const std::uint64_t start = fresh_seed();

  void set_log(warning_sink to) {
    const std::lock_guard lock{mutex_};
    log_ = std::move(to);
  }

  /// Returns an empty function outside a service.
  [[nodiscard]] warning_sink log() const {
    const std::lock_guard lock{mutex_};
    return log_;
  }

  void set_service(service_terms terms) {
    const std::lock_guard lock{mutex_};
    service_ = std::move(terms);
  }

  [[nodiscard]] service_terms service() const {
    const std::lock_guard lock{mutex_};
    return service_;
  }

  /// `added` counts while it exists.
  void add(std::weak_ptr<const stopper> added) {
    const std::lock_guard lock{mutex_};
    std::erase_if(stoppers_, [](const auto& one) { return one.expired(); });
    stoppers_.push_back(std::move(added));
  }

  [[nodiscard]] std::vector<stopper> stoppers() const {
    const std::lock_guard lock{mutex_};
    std::vector<stopper> all;
    for (const auto& weak : stoppers_)
      if (const auto one = weak.lock())
        all.push_back(*one);
    return all;
  }

  /// Hold the result while functions of the application may run.
  [[nodiscard]] std::shared_ptr<const void> begin_stay() const {
    const std::lock_guard lock{stays_->mutex};
    ++stays_->open;
    return {nullptr, [all = stays_](const void*) {
              const std::lock_guard alone{all->mutex};
              --all->open;
              all->changed.notify_all();
            }};
  }

  /// Returns true if all stays end within `limit`.
  [[nodiscard]] bool await_departure(interval limit) const {
    std::unique_lock lock{stays_->mutex};
    return stays_->changed.wait_for(lock, limit, [this] { return stays_->open == 0; });
  }

  /// `added` counts while it exists.
  void add(std::weak_ptr<const condition> added) {
    const std::lock_guard lock{mutex_};
    std::erase_if(conditions_, [](const auto& one) { return one.expired(); });
    conditions_.push_back(std::move(added));
  }

  /// Returns the first reason why the service is not ready, or an empty text.
  [[nodiscard]] std::string obstacle() const {
    const std::lock_guard lock{mutex_};
    for (const auto& weak : conditions_)
      if (const auto one = weak.lock())
        if (auto why = (*one)(); !why.empty())
          return why;
    return {};
  }

private:
  struct stays {
    std::mutex mutex;
    std::condition_variable changed;
    std::size_t open = 0;
  };

  const std::shared_ptr<stays> stays_ = std::make_shared<stays>();
  mutable std::mutex mutex_;
  warning_sink log_;
  service_terms service_;
  std::vector<std::weak_ptr<const stopper>> stoppers_;
  std::vector<std::weak_ptr<const condition>> conditions_;
};

} // namespace understudy::detail
