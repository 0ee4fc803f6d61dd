// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/calls/http_caller.hpp>

#include <array>
#include <concepts>
#include <cstddef>
#include <memory>
#include <new>
#include <type_traits>
#include <utility>

namespace understudy {

/// Passes the result of one call to a function, exactly once. A slot that is destroyed without a
/// result reports that the node has stopped, so no caller waits forever.
///
/// A function of up to `inline_bytes` needs no allocation. `std::function` has less space, and
/// cannot hold a promise.
class call_slot {
public:
  static constexpr std::size_t inline_bytes = 64;

  call_slot() = default;

  template <std::invocable<expected<reply>&&> Then>
  call_slot(bool changes_data, Then then) : changes_data_{changes_data} {
    if constexpr (sizeof(Then) <= inline_bytes && alignof(Then) <= alignof(void*)
                  && std::is_nothrow_move_constructible_v<Then>)
      hold(std::move(then));
    else
      hold([large = std::make_unique<Then>(std::move(then))](expected<reply>&& result) {
        (*large)(std::move(result));
      });
  }

  call_slot(call_slot&& other) noexcept { take(other); }
  call_slot& operator=(call_slot&& other) noexcept {
    abandon();
    take(other);
    return *this;
  }
  ~call_slot() { abandon(); }

  /// Returns true if the call has no result yet.
  [[nodiscard]] explicit operator bool() const { return held_ != nullptr; }

  [[nodiscard]] bool changes_data() const { return changes_data_; }

  /// From here on the request may have an effect, even if its reply is lost.
  void in_flight() { in_flight_ = true; }

  /// Only the first result counts.
  void answer(expected<reply>&& result) {
    if (held_)
      std::exchange(held_, nullptr)->finish(std::move(result));
  }

  /// Returns true if the result goes to a future.
  [[nodiscard]] bool has_future() const { return has_future_; }

  /// Other nodes wait for the command: see `local_call::urgent`.
  void mark_urgent() { is_urgent_ = true; }
  [[nodiscard]] bool is_urgent() const { return is_urgent_; }

  void use_lane(detail::call_lane lane) { lane_ = lane; }
  [[nodiscard]] detail::call_lane lane() const { return lane_; }

  void come_from(detail::http_caller caller) { http_ = std::move(caller); }
  [[nodiscard]] const detail::http_caller& http() const { return http_; }

protected:
  void mark_future() { has_future_ = true; }

private:
  /// Both functions destroy the object.
  struct receiver {
    virtual receiver* move_to(void* memory) noexcept = 0;
    virtual void finish(expected<reply>&& result) = 0;

  protected:
    ~receiver() = default;
  };

  template <class Then> struct receiver_of final : receiver {
    explicit receiver_of(Then&& what) : then{std::move(what)} {}

    receiver* move_to(void* memory) noexcept override {
      auto* moved = ::new (memory) receiver_of{std::move(then)};
      std::destroy_at(this);
      return moved;
    }

    void finish(expected<reply>&& result) override {
      auto last = std::move(then);
      std::destroy_at(this);
      last(std::move(result));
    }

    Then then;
  };

  template <class Then> void hold(Then then) {
    static_assert(sizeof(receiver_of<Then>) <= sizeof space_);
    held_ = ::new (space_.data()) receiver_of<Then>{std::move(then)};
  }

  void take(call_slot& other) {
    if (other.held_)
      held_ = std::exchange(other.held_, nullptr)->move_to(space_.data());
    changes_data_ = other.changes_data_;
    in_flight_ = other.in_flight_;
    has_future_ = other.has_future_;
    is_urgent_ = other.is_urgent_;
    lane_ = other.lane_;
    http_ = std::move(other.http_);
  }

  void abandon() {
    if (held_)
      answer(
          in_flight_ && changes_data_
              ? fail_publicly(errc::outcome_unknown, "the node stopped with the request in flight")
              : fail_publicly(errc::stopped, "the node or client is stopped"));
  }

  alignas(void*) std::array<std::byte, sizeof(void*) + inline_bytes> space_;
  receiver* held_ = nullptr; ///< in `space_`
  bool changes_data_ = false;
  bool in_flight_ = false;
  bool has_future_ = false;
  bool is_urgent_ = false;
  detail::call_lane lane_ = {};
  detail::http_caller http_;
};

namespace detail {

/// Tells whether a command has passed the state machine's `check`. Only the typed calls pass `yes`,
/// for the result of `command_request`. The forwarder's actor checks every other command.
enum class checked : bool { no, yes };

/// Returns the error for a reply that the caller cannot decode. The command has been applied, so
/// its error must not be one that means "not applied".
[[nodiscard]] inline failure unreadable_reply(failure why, bool changes_data) {
  if (!changes_data)
    return why;
  return partly_public(errc::outcome_unknown,
                       "the command was applied, but its reply cannot be decoded",
                       ": " + why.detail);
}

} // namespace detail

/// A call from outside of any actor.
struct outside_call {
  request_body body = {};
  call_slot slot = {};
  instant deadline = {}; ///< none: the default of the options
  detail::checked checked = detail::checked::no;
};

/// An `outside_call` as a message to `node.actor()`, for programs that encode their own requests.
struct call_from_outside {
  request_body body = {};
  instant deadline = {};
  std::shared_ptr<call_slot> slot = nullptr;
};

} // namespace understudy
