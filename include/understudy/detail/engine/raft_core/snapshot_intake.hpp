// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace understudy {

/// Passes the chunks of one snapshot to the snapshot writer, in order and each byte once.
///
/// Chunks may come from several sources, and may be duplicated, early or late. A newer snapshot
/// replaces a partial snapshot immediately. Any other snapshot replaces it after `patience` without
/// progress, because the remaining sources may have nothing newer (N4).
class snapshot_intake {
public:
  /// Maximum number of chunks that wait for an earlier chunk, and that wait for the writer.
  static constexpr std::size_t chunks_max = 64;

  explicit snapshot_intake(interval patience) : patience_{patience} {}

  void take(const snapshot_chunk& chunk, instant now, outbox& out) {
    if (pauses(now) || chunk.offset > chunk.size || chunk.data.size() > chunk.size - chunk.offset)
      return;
    if (chunk.key != key_ && !start(chunk, now))
      return;
    if (chunk.size != size_ || sent_ - answered_ >= chunks_max)
      return;
    if (chunk.offset > passed_ && early_.size() < chunks_max)
      early_.emplace(chunk.offset, chunk);
    pass(chunk, now, out);
    for (; !early_.empty() && early_.begin()->first <= passed_; early_.erase(early_.begin()))
      pass(early_.begin()->second, now, out);
    accept();
  }

  /// Takes the writer's reply. Returns the snapshot once it is whole and its digest is right.
  std::shared_ptr<const snapshot> on(chunk_stored& m, instant now, outbox& out) {
    ++answered_;
    if (m.attempt != attempt_ || key_ == snapshot_key{}) {
      if (m.whole)
        out.tell(discard_later{std::move(m.whole)});
      return nullptr;
    }
    stored_ = m.received;
    accept();
    grew_at_ = now;
    if (m.why.code != errc::none)
      give_up(m.why, now, out);
    else if (m.whole)
      reset();
    return std::move(m.whole);
  }

  /// Gives up a partial snapshot and its obstacle once the log has been committed up to it.
  void committed(log_index index, outbox& out) {
    if (obstacle_.code != errc::none && refused_ <= index) {
      obstacle_ = {};
      pause_ = {};
      paused_until_ = {};
    }
    if (key_ == snapshot_key{} || key_.at.index > index)
      return;
    reset();
    out.tell(drop_chunks{});
  }

  /// Returns the key of the partial snapshot; empty if there is none.
  [[nodiscard]] snapshot_key key() const { return key_; }

  /// Returns the number of bytes of the partial snapshot that the writer has taken.
  [[nodiscard]] std::uint64_t received() const { return stored_; }

  /// Returns the number of bytes to confirm to a leader. It is ahead of the writer by a few chunks.
  /// So a reply keeps its place before that to the next heartbeat, unless the disk is too slow.
  [[nodiscard]] std::uint64_t accepted() const { return accepted_; }

  /// Returns true during the pause after a snapshot that this node could not take.
  [[nodiscard]] bool pauses(instant now) const { return now < paused_until_; }

  [[nodiscard]] incoming_snapshot progress() const { return {stored_, size_, obstacle_}; }

  /// Returns the number of all chunks that were sent to the writer.
  [[nodiscard]] std::uint64_t sent() const { return sent_; }
  /// Returns the number of all replies from the writer.
  [[nodiscard]] std::uint64_t answered() const { return answered_; }

private:
  static constexpr std::size_t chunks_ahead = 8;
  static constexpr interval pause_min = std::chrono::milliseconds{250};
  static constexpr interval pause_max = std::chrono::seconds{4};

  bool start(const snapshot_chunk& chunk, instant now) {
    const bool newer = chunk.key.at.index > key_.at.index;
    const bool is_stuck = now - grew_at_ >= patience_ && sent_ == answered_;
    if (chunk.offset != 0 || is_complete_ || !(newer || is_stuck))
      return false;
    reset();
    ++attempt_;
    key_ = chunk.key;
    size_ = chunk.size;
    return true;
  }

  void accept() {
    if (sent_ - answered_ <= chunks_ahead)
      accepted_ = passed_;
  }

  /// Sends the part of `chunk` that continues the image, if there is one.
  void pass(snapshot_chunk chunk, instant now, outbox& out) {
    const auto end = chunk.offset + chunk.data.size();
    if (is_complete_ || chunk.offset > passed_ || (end <= passed_ && !chunk.last()))
      return;
    chunk.data = chunk.data.part(static_cast<std::size_t>(passed_ - chunk.offset), SIZE_MAX);
    chunk.offset = std::exchange(passed_, end);
    is_complete_ = chunk.last();
    grew_at_ = now;
    ++sent_;
    out.tell(store_chunk{attempt_, std::move(chunk)});
  }

  void give_up(const failure& why, instant now, outbox& out) {
    const bool is_news = why.code != obstacle_.code;
    obstacle_ = {why.code, formatted("cannot take the snapshot of {} bytes that it needs: {}",
                                     size_, why.detail)};
    refused_ = key_.at.index;
    if (is_news)
      out.tell(node_event{.what = node_event::kind::snapshot_warning,
                          .index = refused_,
                          .code = why.code,
                          .detail = "the node " + obstacle_.detail});
    pause_ = std::clamp(pause_ * 2, pause_min, pause_max);
    paused_until_ = now + pause_;
    reset();
  }

  void reset() {
    key_ = {};
    size_ = passed_ = accepted_ = stored_ = 0;
    is_complete_ = false;
    early_.clear();
  }

  interval patience_;
  instant grew_at_ = {};
  generation attempt_;
  snapshot_key key_;
  std::uint64_t size_ = 0;
  std::uint64_t passed_ = 0; ///< bytes that were sent to the writer
  std::uint64_t accepted_ = 0;
  std::uint64_t stored_ = 0;
  bool is_complete_ = false;                      ///< the writer has received the last chunk
  std::map<std::uint64_t, snapshot_chunk> early_; ///< by offset
  std::uint64_t sent_ = 0;
  std::uint64_t answered_ = 0;
  failure obstacle_;
  log_index refused_; ///< of the snapshot that caused the obstacle
  interval pause_{0};
  instant paused_until_ = {};
};

} // namespace understudy
