// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the message that a subscriber of a topic receives.

#include <understudy/detail/structures/topics/event_batch.hpp>
#include <understudy/structures/topics/requests.hpp>

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

namespace understudy::structures {

namespace detail {

/// Its copies and all subscribers of a process share the events.
template <class Payload> class event_range {
public:
  struct iterator {
    using value_type = topic_event<Payload>;
    using difference_type = std::ptrdiff_t;

    const value_type& operator*() const { return *operator->(); }
    const value_type* operator->() const {
      return static_cast<const value_type*>((*at)->decoded.get());
    }
    iterator& operator++() { return *this = {at + 1}; }
    iterator operator++(int) { return {at++}; }
    bool operator==(const iterator&) const = default;

    const understudy::detail::shared_events::value_type* at = nullptr;
  };

  event_range() = default;
  /// All events must be decoded.
  explicit event_range(std::shared_ptr<const understudy::detail::shared_events> all)
      : all_{std::move(all)} {}

  [[nodiscard]] std::size_t size() const { return all_ ? all_->size() : 0; }
  [[nodiscard]] bool empty() const { return size() == 0; }
  [[nodiscard]] iterator begin() const { return {all_ ? all_->data() : nullptr}; }
  [[nodiscard]] iterator end() const { return {begin().at + size()}; }

private:
  std::shared_ptr<const understudy::detail::shared_events> all_;
};

} // namespace detail

/// Consecutive events of one topic.
template <class Payload = std::string> struct topic_batch {
  std::string topic = {};
  detail::event_range<Payload> events = {}; ///< a range of `const topic_event<Payload>`
  topic_cursor next = {};                   ///< a new subscription continues after this cursor
  failure interrupted = {}; ///< the node receives no events at present; the subscription continues
  failure ended = {};       ///< set in the last batch
};

} // namespace understudy::structures
