// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds the data that a named actor shares with its host.

#include <understudy/coordination/singleton_lease.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/handler_trace.hpp>
#include <understudy/detail/named/host/host_driver.hpp>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

/// Measures the open message of an actor. Its host reads the times from another thread.
class handler_clock {
public:
  void reset() {
    began_.store(never, relaxed);
    entered_.store(never, relaxed);
    spent_.store({}, relaxed);
  }

  /// A blocking handler begins.
  void begin(instant now) { began_.store(now, relaxed); }

  /// Code of the application begins in a thread of CAF.
  void enter(instant now) {
    begin(now);
    entered_.store(now, relaxed);
  }

  void leave(instant now) {
    const auto spent = read(now).on_thread;
    entered_.store(never, relaxed);
    spent_.store(spent, relaxed);
  }

  [[nodiscard]] handler_times read(instant now) const {
    const auto began = began_.load(relaxed);
    const auto entered = entered_.load(relaxed);
    return {began == never ? std::nullopt : std::optional{began},
            spent_.load(relaxed) + (entered < now ? now - entered : interval{0})};
  }

private:
  static constexpr instant never = instant::max();
  static constexpr auto relaxed = std::memory_order_relaxed;

  std::atomic<instant> began_ = never;
  std::atomic<instant> entered_ = never;
  std::atomic<interval> spent_ = interval{0};
};

/// Passes the thread for a blocking handler from the host to the actor. Thread-safe.
class thread_grant {
public:
  struct thread {
    std::function<void(std::function<void()>)> run = {};
    std::stop_token stop = {};
  };

  [[nodiscard]] bool is_open() const {
    const std::lock_guard lock{mutex_};
    return granted_.has_value();
  }

  /// Returns the previous grant.
  std::optional<thread> exchange(std::optional<thread> next) {
    const std::lock_guard lock{mutex_};
    return std::exchange(granted_, std::move(next));
  }

private:
  mutable std::mutex mutex_;
  std::optional<thread> granted_;
};

/// Lets an actor reset the added fields that its handlers set before the switch.
struct field_resets {
  std::uint32_t until = 0; ///< the version of the service; 0: it declares none
  /// The fields up to this version stay in commands and replies, which had their own counts.
  std::uint32_t outside = 0;

  [[nodiscard]] static field_resets of(const mail::host_terms& terms, std::uint32_t cluster) {
    if (!terms.has_one_version)
      return {};
    return {terms.version, terms.common_from == 0 ? 0 : std::max(cluster, terms.common_from - 1)};
  }
};

/// Returns the name of a message's type. `names` has those of its kind.
[[nodiscard]] inline const char* type_in(const std::vector<std::string>& names,
                                         const mail::timed_work& of) {
  const auto parts = wire::split_request(of.body.view());
  return parts && parts->tag < names.size() ? names[parts->tag].c_str()
         : of.body.empty()                  ? "conversion"
                                            : "unknown";
}

class open_calls;

/// Only the open message and the fields from `is_discarded` on change.
struct host_link : understudy::detail::handler_trace {
  host_link(const mail::activation_start& of, singleton_lease own)
      : handler_trace{of.name}, number{of.number}, token{of.token}, lease{std::move(own)},
        first_entries{of.entries}, is_doubted{of.is_doubted} {}
  virtual ~host_link() = default;

  // These functions reach the host from any thread.
  virtual void report(mail::timed_result what) = 0;
  virtual void report_followed(mail::timed_result what, interval took) = 0;
  virtual void report_step(handler_step what) = 0;
  virtual void report_reset(const wire::detail::codec* of, std::uint32_t version, early_value rule)
      = 0;
  virtual void report_end(std::string reason) = 0;
  virtual void warn(std::string text) = 0;

  generation number;
  fencing_token token;
  singleton_lease lease;
  entry_store first_entries; ///< its actor takes them
  field_resets resets = {};
  /// Those of its messages. `type` points into them.
  std::shared_ptr<const std::vector<std::string>> type_names = nullptr;
  std::shared_ptr<open_calls> calls = nullptr;
  std::atomic<bool> is_discarded = false;
  std::atomic<bool> is_doubted;           ///< a silent host may still run this name
  std::atomic<bool> has_doubted = false;  ///< `is_sole` has shown that to the open message
  std::atomic<bool> is_trial = false;     ///< the open message is suspect
  std::atomic<bool> needs_keys = false;   ///< see `refusal_in_handler`
  std::atomic<bool> acts_outside = false; ///< the open message has prepared an outside effect
  handler_clock clock = {};
  thread_grant grant = {};
  /// The positions of the messages with blocking handlers. Only the actor uses them.
  std::vector<std::size_t> blocking_tags = {};
  std::set<std::size_t> promising_tags = {}; ///< likewise, for handlers that can return a promise

  /// Returns the actor whose message is open in the calling thread, or null.
  [[nodiscard]] static host_link* of_this_thread() {
    auto* running = understudy::detail::handler_scope::running();
    return running && running->message != 0 ? static_cast<host_link*>(running) : nullptr;
  }

  void note_handler(std::size_t tag, bool blocks, bool may_promise) {
    if (blocks && !is_blocking(tag))
      blocking_tags.push_back(tag);
    if (may_promise)
      promising_tags.insert(tag);
  }

  [[nodiscard]] bool is_blocking(std::size_t tag) const {
    return std::find(blocking_tags.begin(), blocking_tags.end(), tag) != blocking_tags.end();
  }

  /// Returns true if the handler of a message can end after it has left its thread of CAF.
  [[nodiscard]] bool may_wait(const mail::timed_work& of) const {
    const auto parts = wire::split_request(of.body.view());
    return parts && (is_blocking(parts->tag) || promising_tags.contains(parts->tag));
  }

  [[nodiscard]] bool is_held() const { return !is_discarded && lease.is_held(); }

  /// Implements `named::is_held`.
  [[nodiscard]] bool is_sole() {
    if (!is_doubted)
      return is_held();
    has_doubted = true;
    return false;
  }
};

/// Refuses a message without a key in the thread of a handler, whose attempts would each send it.
[[nodiscard]] inline std::optional<failure> refusal_in_handler(const mail::address& to) {
  auto* sender = host_link::of_this_thread();
  if (!sender || !sender->needs_keys.load(std::memory_order_relaxed))
    return std::nullopt;
  const auto why = "a handler can run again, so its named_client refuses a message without a key: "
                   "use me.request or me.send";
  sender->warn(formatted("{} has not sent its message to {}, because {}", sender->name, to, why));
  return failure{errc::rejected, why};
}

} // namespace understudy::structures::detail
