// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/deferred_call.hpp>
#include <understudy/api/watch_cursor.hpp>
#include <understudy/change.hpp>
#include <understudy/detail/runtime/api/reply_slots.hpp>

#include <chrono>
#include <future>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

/// Passes the next batch of `cursor` to `then(expected<std::vector<change<M>>>)`.
template <class M, class Then>
void read_changes(watch_cursor& cursor, interval wait, Then then, bool sets_future = false) {
  const auto all = std::make_shared<std::vector<change<M>>>();
  const auto add = [all](const applied_command& encoded) {
    auto one = decode_change<M>(encoded);
    while (!one && !all->empty() && all->back().index == encoded.index)
      all->pop_back(); // a batch has all changes of an entry, or none
    return std::move(one).transform([&](change<M>&& read) { all->push_back(std::move(read)); });
  };
  const auto done = [all, to = std::make_shared<Then>(std::move(then))](expected<void> good) {
    (*to)(std::move(good).transform([&] { return std::move(*all); }));
  };
  cursor.next(wait, {add, done, sets_future});
}

} // namespace detail

/// Hands out the changes of a state machine in log order, each once. Made by `caller::watch`.
///
/// A watcher fetches changes only during `next`, so a slow watcher delays neither nodes nor other
/// watchers. It is a handle of its node or client. Copies share the position.
template <state_machine M> class watcher {
public:
  using batch = expected<std::vector<change<M>>>;

  static constexpr interval wait_default = std::chrono::seconds{10};

  watcher(std::shared_ptr<const node_body> body, log_index from, detail::member_route route = {},
          watch_options how = {})
      : body_{std::move(body)}, cursor_{std::make_shared<watch_cursor>(body_, from, route, how)} {}

  /// Returns the next changes as soon as there are any, or an empty batch after `wait`. A failure
  /// skips no change. docs/reference/state-machines.md lists the failures. The call continues if
  /// the watcher is destroyed, and ends with its node or client.
  [[nodiscard]] std::future<batch> next(any_interval wait = wait_default) {
    std::future<batch> result;
    detail::read_changes<M>(*cursor_, wait, detail::fulfiller_of(result), true);
    return result;
  }

  /// `next` for a callback or a coroutine, which runs on `on`.
  auto async_next(executor on, any_interval wait = wait_default) {
    auto begin = [cursor = cursor_, wait]<class Then>(Then then) {
      detail::read_changes<M>(*cursor, wait, std::move(then));
    };
    return deferred_call<batch, decltype(begin)>{
        on ? std::make_shared<const executor>(std::move(on)) : nullptr, std::move(begin)};
  }

  /// Returns the index at which the next batch begins. `watch(position())` continues there, at any
  /// node or client of the cluster.
  [[nodiscard]] log_index position() const { return cursor_->position(); }

private:
  std::shared_ptr<const node_body> body_;
  std::shared_ptr<watch_cursor> cursor_;
};

} // namespace understudy
