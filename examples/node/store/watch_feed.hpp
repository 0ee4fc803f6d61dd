// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the changes of a node once for all of its watchers, and makes the stream of each watcher.
///
/// A watcher that begins in the past, or falls behind, reads the node's history by itself until it
/// has caught up. The shared reader takes its whole backlog at once, because writers can add more
/// than one batch in the time of a read. So only the changes of its own keys can make a watcher
/// fall behind.

#include <understudy/core/errors.hpp>

#include "../library.hpp"
#include "key_effects.hpp"
#include "service.hpp"
#include "watch_channels.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace node_program {

/// Returns a reader that repeats a read after `timed_out`. So a node that stalls for a few seconds
/// keeps its streams, and a stuck node still ends them.
[[nodiscard]] inline change_reader with_repeats(change_reader read, int repeats = 3) {
  if (repeats == 0)
    return read;
  return [read = std::move(read), repeats](const changes_wanted& what, changes_taker then) {
    read(what, [=, then = std::move(then)](understudy::expected<table_changes> batch) {
      if (!batch && batch.error().code == understudy::errc::timed_out)
        with_repeats(read, repeats - 1)(what, then);
      else
        then(std::move(batch));
    });
  };
}

/// The shared reader. It runs from `start` until its first failure, or until it has no owner.
class watch_feed : public std::enable_shared_from_this<watch_feed> {
public:
  /// Maximum size of the events that wait for slow watchers.
  static constexpr std::size_t bytes_max_default = std::size_t{32} << 20;
  /// Time after which each watcher receives its progress.
  static constexpr std::chrono::seconds beat{1};

  watch_feed(change_reader source, understudy::log_index from,
             std::size_t bytes_max = bytes_max_default)
      : read{std::move(source)}, channels{from, bytes_max} {}

  void start() { read_next(); }

  [[nodiscard]] std::uint64_t beats() const { return beats_; }
  [[nodiscard]] const std::optional<understudy::failure>& failure() const { return failure_; }

  const change_reader read;
  watch_channels channels;

private:
  using clock = std::chrono::steady_clock;

  void read_next() {
    read({channels.next(), beat, true}, [weak = weak_from_this()](const auto& batch) {
      if (const auto self = weak.lock())
        self->take(batch);
    });
  }

  void take(const understudy::expected<table_changes>& batch) {
    if (batch)
      ring(channels.add(batch->changes, batch->next));
    else
      failure_ = batch.error();
    if (!batch || batch->changes.empty() || clock::now() >= next_beat_) {
      ++beats_;
      next_beat_ = clock::now() + beat;
      ring(channels.take_all_alarms());
    }
    if (batch)
      read_next();
  }

  static void ring(const watch_channels::alarms& all) {
    for (const auto& wake : all)
      wake();
  }

  std::optional<understudy::failure> failure_;
  std::uint64_t beats_ = 0;
  clock::time_point next_beat_ = clock::now() + beat;
};

/// The stream of one watcher.
class watch_subscription : public std::enable_shared_from_this<watch_subscription> {
public:
  /// Size at which a part ends. So the connections of many watchers do not each copy a large value.
  static constexpr std::size_t part_bytes = std::size_t{64} << 10;

  watch_subscription(std::shared_ptr<watch_feed> feed, const std::string& prefix,
                     understudy::log_index from)
      : feed_{std::move(feed)}, place_{feed_->channels.join(prefix, from)}, beats_{feed_->beats()} {
  }
  watch_subscription(const watch_subscription&) = delete;
  watch_subscription& operator=(const watch_subscription&) = delete;
  ~watch_subscription() { feed_->channels.leave(place_); }

  /// Implements `http_answer::more`.
  void next_part(part_taker take) {
    if (has_failed_)
      return take(std::nullopt);
    if (auto part = collect(); !part.empty())
      return take(std::move(part));
    if (place_.is_behind())
      return catch_up(std::move(take));
    if (feed_->failure())
      return fail(*feed_->failure(), take);
    place_.self->wake = [weak = weak_from_this(), take = std::move(take)]() mutable {
      if (const auto self = weak.lock())
        self->next_part(std::move(take));
    };
  }

private:
  /// Returns the text that is at hand.
  [[nodiscard]] std::string collect() {
    std::string part;
    while (part.size() < part_bytes && (current_ || (current_ = place_.take_event()))) {
      const auto piece = std::string_view{*current_}.substr(offset_, part_bytes - part.size());
      part += piece;
      offset_ += piece.size();
      if (offset_ == current_->size()) {
        current_ = nullptr;
        offset_ = 0;
      }
    }
    if (part.size() == part_bytes || place_.is_behind())
      return part;
    auto& next = place_.self->next;
    next = std::max(next, feed_->channels.next());
    const bool has_beat = std::exchange(beats_, feed_->beats()) != feed_->beats();
    if (!part.empty() || (has_beat && !feed_->failure()))
      part += progress_event(next);
    return part;
  }

  void catch_up(part_taker take) {
    feed_->read({place_.self->next},
                [weak = weak_from_this(), take = std::move(take)](const auto& batch) {
                  if (const auto self = weak.lock())
                    batch ? self->continue_with(*batch, take) : self->fail(batch.error(), take);
                });
  }

  void continue_with(const table_changes& batch, const part_taker& take) {
    current_ = std::make_shared<std::string>(events_of(batch.changes, place_.prefix())
                                             + progress_event(batch.next));
    place_.self->next = batch.next;
    next_part(take);
  }

  void fail(const understudy::failure& why, const part_taker& take) {
    has_failed_ = true;
    take(failure_event(error_answer(why)));
  }

  const std::shared_ptr<watch_feed> feed_;
  const watch_channels::place place_;
  watch_channels::shared_text current_; ///< the text that is being sent
  std::size_t offset_ = 0;              ///< bytes of `current_` that were sent
  std::uint64_t beats_;                 ///< of the feed, at the last progress
  bool has_failed_ = false;
};

} // namespace node_program
