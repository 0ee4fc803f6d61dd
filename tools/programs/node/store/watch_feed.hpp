// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the changes of a node once for all of its watchers, and makes the stream of each watcher.
///
/// A watcher that begins in the past, or falls behind, reads the node's history by itself until it
/// has caught up. The shared reader takes its whole backlog at once, because writers can add more
/// than one batch in the time of a read. So only the changes of its own keys can make a watcher
/// fall behind.
///
/// Three buffers absorb delays:
/// - The history's reserve holds the changes that the shared reader has not read yet. Beyond
///   `watch_backlog_bytes`, the history drops its oldest changes.
/// - The channels hold the events for slow watchers. Beyond `bytes_max`, the fullest channel drops
///   its oldest events, and its slow watchers read the history themselves.
/// - The shelf holds the events that are partly sent. A stream whose text was dropped reads it from
///   the history again. If it is gone there too, the stream breaks off.
///
/// A node reads missing history from the leader, but never from another follower.

#include <understudy/core/errors.hpp>

#include "../library.hpp"
#include "key_effects.hpp"
#include "service.hpp"
#include "text_shelf.hpp"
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

/// The shared reader. It runs from `start` until its first failure, or until it has no owner.
class watch_feed : public std::enable_shared_from_this<watch_feed> {
public:
  /// Maximum size of the events that wait for slow watchers, and of the texts on the shelf.
  static constexpr std::size_t bytes_max_default = std::size_t{32} << 20;
  /// Time after which each watcher receives its progress.
  static constexpr std::chrono::seconds beat{1};

  watch_feed(change_reader source, understudy::log_index from,
             std::size_t bytes_max = bytes_max_default)
      : read{std::move(source)}, channels{from, bytes_max}, shelf{bytes_max} {}

  void start() { read_next(); }

  [[nodiscard]] std::uint64_t beats() const { return beats_; }
  [[nodiscard]] const std::optional<understudy::failure>& failure() const { return failure_; }

  const change_reader read;
  watch_channels channels;
  text_shelf shelf;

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
///
/// It owns no events, so a stuck reader uses no memory of its own. If the shelf drops a text, the
/// stream reads the same changes again, and skips the bytes that it has sent.
class watch_subscription : public std::enable_shared_from_this<watch_subscription> {
public:
  /// Maximum size of the events in a part. So many connections do not each copy a large value.
  static constexpr std::size_t part_bytes = std::size_t{64} << 10;

  watch_subscription(std::shared_ptr<watch_feed> feed, const std::string& prefix,
                     understudy::log_index from, bool names_progress = false)
      : feed_{std::move(feed)}, place_{feed_->channels.join(prefix, from)}, beats_{feed_->beats()},
        names_progress_{names_progress} {}
  watch_subscription(const watch_subscription&) = delete;
  watch_subscription& operator=(const watch_subscription&) = delete;
  ~watch_subscription() { feed_->channels.leave(place_); }

  /// Continues with a batch that begins at the watcher's next index. Returns its first part.
  [[nodiscard]] std::string begin_batch(const table_changes& batch) {
    from_ = std::exchange(place_.self->next, batch.next);
    std::string part;
    add_piece(part, std::make_shared<std::string>(events_of(batch.changes, place_.prefix())));
    return sent_ > 0 ? part : part + progress_event(batch.next, names_progress_);
  }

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
  static constexpr std::size_t piece_bytes = part_bytes / 2;

  /// Appends the next piece of a text, and leaves any rest on the shelf.
  void add_piece(std::string& part, const text_shelf::shared_text& text) {
    const auto piece = std::string_view{*text}.substr(std::min(sent_, text->size()), piece_bytes);
    part += piece;
    sent_ += piece.size();
    if (sent_ >= text->size()) {
      sent_ -= text->size();
      current_ = nullptr;
    } else if (!current_) {
      current_ = feed_->shelf.keep(text);
    }
  }

  /// Returns the text to continue with, or null if none is at hand.
  [[nodiscard]] text_shelf::shared_text next_text() {
    if (current_ && *current_)
      return *current_;
    if (std::exchange(current_, nullptr))
      place_.self->next = from_;
    auto text = place_.take_event();
    from_ = place_.self->next.previous();
    return text;
  }

  /// Returns the text that is at hand.
  [[nodiscard]] std::string collect() {
    std::string part;
    while (const auto text = next_text()) {
      add_piece(part, text);
      if (part.size() > piece_bytes)
        return part;
    }
    if (sent_ > 0 || place_.is_behind())
      return part;
    auto& next = place_.self->next;
    next = std::max(next, feed_->channels.next());
    const bool has_beat = std::exchange(beats_, feed_->beats()) != feed_->beats();
    if (!part.empty() || (has_beat && !feed_->failure()))
      part += progress_event(next, names_progress_);
    return part;
  }

  void catch_up(part_taker take) {
    feed_->read({place_.self->next},
                [weak = weak_from_this(), take = std::move(take)](const auto& batch) {
                  if (const auto self = weak.lock())
                    batch ? take(self->begin_batch(*batch)) : self->fail(batch.error(), take);
                });
  }

  /// Any further text would complete an event that is cut off, so such a stream just ends.
  void fail(const understudy::failure& why, const part_taker& take) {
    has_failed_ = true;
    take(sent_ > 0 ? std::nullopt : std::optional{failure_event(error_answer(why))});
  }

  const std::shared_ptr<watch_feed> feed_;
  const watch_channels::place place_;
  text_shelf::slot current_;   ///< the text that is being sent
  understudy::log_index from_; ///< the index at which `current_` begins
  std::size_t sent_ = 0;       ///< bytes to skip in `current_`, or else in the next texts
  std::uint64_t beats_;        ///< of the feed, at the last progress
  const bool names_progress_;
  bool has_failed_ = false;
};

} // namespace node_program
