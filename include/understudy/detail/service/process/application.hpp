// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The part of a service that belongs to the application, independent of its state machine's type.

#include <understudy/api/caf_version.hpp>
#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/detail/runtime/api/start.hpp>
#include <understudy/json/service_description.hpp>
#include <understudy/status/metric.hpp>

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <span>
#include <thread>
#include <utility>
#include <vector>

namespace understudy {
class admin_port;
} // namespace understudy

namespace understudy::detail {

/// Refers to the threads of one `service::keep`, and must be destroyed before them.
class kept_threads {
public:
  /// The application can add threads to a kept container, so `list` is called only at the stop.
  kept_threads(std::function<std::span<std::jthread>()> list, std::string place)
      : list_{std::move(list)}, place_{std::move(place)} {}

  /// Asks the threads to stop. Another thread calls `then` when all have ended. Call it once, and
  /// after the end of the actors, which may use the kept object.
  void stop(std::function<void()> then);

  [[nodiscard]] bool have_ended() const { return have_ended_; }

  /// Returns the file and the line of the call of `keep`.
  [[nodiscard]] const std::string& place() const { return place_; }

private:
  std::function<std::span<std::jthread>()> list_;
  std::string place_;
  std::atomic<bool> have_ended_ = false;
  std::jthread joiner_;
};

/// The actors and objects of an application, for one node.
struct application_run {
  std::shared_ptr<const node_body> body = nullptr;
  std::function<void()> stop = {};
  admin_port* port = nullptr;
  std::vector<caf::actor> actors = {};
  std::vector<std::shared_ptr<void>> kept = {};
  std::vector<kept_threads*> threads = {};         ///< not yet joined; `kept` owns them
  std::vector<std::stop_source> thread_stops = {}; ///< of the threads that are kept singly
};

/// The metrics of the objects that a service keeps. Thread-safe.
class kept_metrics {
public:
  using reader = std::function<std::vector<metric>()>;

  /// `read` counts while its object exists.
  void add(std::weak_ptr<const reader> read);

  /// Metrics with one name become one metric.
  void append_to(std::vector<metric>& all);

private:
  std::mutex mutex_;
  std::vector<std::weak_ptr<const reader>> readers_;
};

struct application {
  std::function<hosted_machine()> machine = {};
  std::function<void(application_run&)> start = {};
  std::shared_ptr<kept_metrics> metrics = nullptr;
  service_description outline = {};
};

/// A service in a thread of its own. `running_service` documents the functions.
class service_thread {
public:
  virtual ~service_thread() = default;

  [[nodiscard]] virtual std::shared_ptr<const node_body> body() const = 0;
  virtual void stop() = 0;
  [[nodiscard]] virtual std::shared_future<int> ended() const = 0;
};

} // namespace understudy::detail
