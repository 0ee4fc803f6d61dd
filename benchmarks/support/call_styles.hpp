// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps a number of commands open at a node, in each of the ways that an application can.

#include <understudy/understudy.hpp>

#include "figures.hpp"
#include "parcel.hpp"

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace benchmarks {

using parcel_node = understudy::node<parcel_counter>;
using call_style = round_figures (*)(const parcel_node&, std::size_t outstanding, seconds length);

inline void note(round_figures& in, const understudy::expected<parcel>& result,
                 std::chrono::nanoseconds wait) {
  if (result)
    in.waits.push_back(wait);
  else if (in.failed++ == 0)
    in.why = result.error().detail;
}

inline void note(round_figures& in, const std::vector<understudy::expected<parcel>>& results,
                 std::chrono::nanoseconds wait) {
  for (const auto& one : results)
    note(in, one, wait);
}

/// Keeps `count` futures of `begin()` open for `length`, and waits for them in their order.
template <class Begin>
[[nodiscard]] round_figures keep_open(std::size_t count, seconds length, Begin begin) {
  using clock = std::chrono::steady_clock;
  round_figures seen;
  std::deque<std::pair<clock::time_point, decltype(begin())>> open;
  const auto began = clock::now();
  for (auto now = began;; open.pop_front()) {
    while (now < began + length && open.size() < count)
      open.emplace_back(now, begin());
    seen.took = now - began;
    if (open.empty())
      return seen;
    const auto result = open.front().second.get();
    now = clock::now();
    note(seen, result, now - open.front().first);
  }
}

/// Up to 8 threads wait for futures. Each has an equal share of the commands.
[[nodiscard]] inline round_figures with_futures(const parcel_node& at, std::size_t outstanding,
                                                seconds length) {
  std::vector<round_figures> parts(std::min<std::size_t>(outstanding, 8));
  std::vector<std::jthread> threads;
  const auto began = std::chrono::steady_clock::now();
  for (auto& part : parts)
    threads.emplace_back([&] {
      part = keep_open(outstanding / parts.size(), length, [&] { return at.submit(parcel{}); });
    });
  threads.clear();
  round_figures all{.took = std::chrono::steady_clock::now() - began};
  for (const auto& part : parts) {
    all.waits.insert(all.waits.end(), part.waits.begin(), part.waits.end());
    all.failed += part.failed;
    all.why += part.why;
  }
  return all;
}

/// One thread submits 64 commands at a time.
[[nodiscard]] inline round_figures with_batches(const parcel_node& at, std::size_t outstanding,
                                                seconds length) {
  const std::vector<parcel> batch(64);
  return keep_open(outstanding / batch.size(), length, [&] { return at.submit_all(batch); });
}

/// One thread submits, and callbacks without an executor count the results.
[[nodiscard]] inline round_figures with_callbacks(const parcel_node& at, std::size_t outstanding,
                                                  seconds length) {
  using clock = std::chrono::steady_clock;
  const auto calls = at.async({});
  round_figures seen;
  std::mutex mutex;
  std::condition_variable has_space;
  std::size_t space = outstanding;
  const auto done = [&](const understudy::expected<parcel>& result, clock::time_point sent) {
    const std::lock_guard lock{mutex};
    note(seen, result, clock::now() - sent);
    ++space;
    has_space.notify_one();
  };
  const auto take_space = [&](std::size_t least) {
    std::unique_lock lock{mutex};
    has_space.wait(lock, [&] { return space >= least; });
    return std::exchange(space, 0);
  };
  const auto began = clock::now();
  while (clock::now() < began + length)
    for (auto count = take_space(1); count > 0; --count)
      calls.submit(parcel{}, [&done, sent = clock::now()](const auto& is) { done(is, sent); });
  take_space(outstanding);
  seen.took = clock::now() - began;
  return seen;
}

} // namespace benchmarks
