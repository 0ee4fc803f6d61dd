// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Declares the host as the handlers of one named actor see it. It needs no CAF.

#include <understudy/api/calls.hpp>
#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/task.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/machine/kind_outline.hpp>
#include <understudy/structures/mailboxes/kind.hpp>

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <typeinfo>

namespace understudy::structures {

struct request_options;

namespace detail {

using understudy::detail::kind_outline;
using understudy::detail::open_call;
using wire::detail::value_view;

/// A command or a query for the combined machine of a host.
struct machine_request {
  value_view fields = {};
  expected<bytes> (*encode)(const void* fields) = nullptr;
};

/// `named` documents the functions.
class handler_context {
public:
  using call = std::shared_ptr<open_call>;

  /// Returns a pointer that keeps this object, for the copies of `me`.
  [[nodiscard]] virtual std::shared_ptr<handler_context> share() = 0;

  [[nodiscard]] virtual void* state() = 0;
  virtual void send(std::string_view to, const kind_request& what, delay_or_date when) = 0;

  // With `waits`, each of the next three functions returns only once its call is done.
  [[nodiscard]] virtual call request(std::string_view to, const kind_request& what,
                                     const kind_outline& types, const request_options& how,
                                     bool waits)
      = 0;
  [[nodiscard]] virtual call
  query(std::string_view of, const kind_request& what, const kind_outline& types,
        understudy::detail::state_answerer answer, const read_options& how, bool waits)
      = 0;
  [[nodiscard]] virtual call query(std::uint16_t member, const machine_request& what,
                                   const read_options& how, bool waits)
      = 0;
  /// Returns the function that completes `waiting`, or null unless the handler is a task.
  [[nodiscard]] virtual understudy::detail::value_taker callback(const call& waiting) = 0;

  /// `lasting` is the type of the command if it cannot be undone, and null otherwise.
  virtual void submit(const machine_request& what, const std::type_info* lasting, bool must_be_met)
      = 0;
  virtual void set_timer(std::string_view key, const kind_request& what, delay_or_date when) = 0;
  virtual void set_periodic_timer(std::string_view key, const kind_request& what, interval period,
                                  interval first)
      = 0;
  virtual void cancel_timer(std::string_view key) = 0;
  virtual void erase() = 0;
  virtual void retry_later(interval pause) = 0;
  virtual void decline(std::string_view text, std::string_view code, refusal_status status) = 0;

  [[nodiscard]] virtual std::stop_token stop_token() const = 0;
  [[nodiscard]] virtual calendar_time now() = 0;
  [[nodiscard]] virtual interval age() const = 0;
  [[nodiscard]] virtual std::uint64_t tries() const = 0;
  [[nodiscard]] virtual std::string caller() const = 0;
  [[nodiscard]] virtual std::string_view name() const = 0;
  [[nodiscard]] virtual mail::message_number message_id() const = 0;
  [[nodiscard]] virtual std::string message_key() = 0;
  [[nodiscard]] virtual fencing_token token() = 0;
  [[nodiscard]] virtual bool is_held() = 0;
  [[nodiscard]] virtual std::uint32_t version() const = 0;

  /// Takes the coroutine of the open message, which has not begun.
  virtual void take_task(task<> handler) = 0;
  /// Takes the reply to the open message, which commits after the handler has ended.
  virtual void take_reply(value_view reply) = 0;
  /// Sets the open message aside, because its `reply` cannot hold the number of its handler.
  virtual void reject_narrowed(const std::string& from, const std::string& to) = 0;

protected:
  ~handler_context() = default;
};

} // namespace detail

} // namespace understudy::structures
