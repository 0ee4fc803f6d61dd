// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks one peer's log for the leader, and limits the data in flight to that peer.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/log/log_space.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/base/core/tools/flow_window.hpp>
#include <understudy/detail/engine/raft_core/chunk_window.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace understudy {

/// The mode in which a leader sends to a peer.
enum class flow : std::uint8_t {
  probe,     ///< the point of agreement is unknown: one message at a time
  replicate, ///< the logs agree: as much as the windows allow, without waiting
  snapshot,  ///< the peer needs compacted entries: chunks, as their window allows
};

/// The leader's state for one peer. Each leadership, and each new addition of the peer, starts a
/// new `stream`. So a late reply never counts for a later stream (R4).
class progress {
public:
  progress(generation stream, log_index last)
      : stream_{stream}, first_last_{last}, next_{last.next()} {}

  /// Returns the last index known to be stored at the peer. It never decreases, and is always less
  /// than `next()` (R5).
  [[nodiscard]] log_index match() const { return match_; }
  /// Returns the index of the next entry to send.
  [[nodiscard]] log_index next() const { return next_; }
  [[nodiscard]] generation stream() const { return stream_; }
  [[nodiscard]] flow mode() const { return mode_; }
  /// Returns the number of times that probing has restarted. Replies to earlier attempts do not
  /// change the mode. Otherwise the leader would resend a reordered window once for each message in
  /// it.
  [[nodiscard]] generation attempt() const { return attempt_; }

  /// Returns true if more entries may be sent now.
  [[nodiscard]] bool has_room(std::size_t window_entries, std::size_t window_bytes) const {
    switch (mode_) {
    case flow::probe:
      return !probing_;
    case flow::replicate:
      return entries_in_flight_ < window_entries && messages_.used().bytes < window_bytes
             && messages_.has_space();
    case flow::snapshot:
      return false;
    }
    return false;
  }

  /// Returns the messages with entries in flight. Heartbeats and replies to requests wait behind
  /// them, so a slow peer gets fewer.
  [[nodiscard]] detail::flow_window& messages() { return messages_; }

  /// Records that the entries up to `last` were sent.
  void sent(log_index last, std::size_t entries, std::size_t bytes) {
    if (mode_ == flow::probe) {
      probing_ = true;
      return;
    }
    if (entries == 0)
      return;
    in_flight_.push_back({last, entries, messages_.add(bytes)});
    entries_in_flight_ += entries;
    next_ = last.next();
  }

  /// Records that the peer holds everything up to `index`, which even a late reply proves. Only a
  /// reply to the current attempt ends probing.
  void accepted(log_index index, generation attempt) {
    if (index > match_)
      match_ = index;
    if (next_ <= match_)
      next_ = match_.next();
    while (!in_flight_.empty() && in_flight_.front().last <= match_) {
      entries_in_flight_ -= in_flight_.front().entries;
      messages_.remove(in_flight_.front().share, true);
      in_flight_.pop_front();
    }
    if (mode_ != flow::snapshot) {
      if (attempt != attempt_)
        return;
      probing_ = false;
      mode_ = flow::replicate;
    } else if (match_ >= image_->at.index) {
      snapshot_done(); // the peer caught up by pulling
    }
  }

  /// Resumes probing after a refusal. The logs may agree at `agreement`. Ignores refusals of
  /// earlier attempts, and never resends entries up to `match()`.
  void refused(log_index agreement, generation attempt) {
    if (mode_ == flow::snapshot || attempt != attempt_)
      return;
    probing_ = false;
    auto next = std::max(agreement, match_).next();
    if (next >= next_ && mode_ == flow::replicate)
      next = match_.next();
    next_ = std::min(next_, next);
    back_to_probing();
  }

  /// Resumes probing after the connection to the peer broke. A snapshot transfer continues.
  void lost_track() {
    if (mode_ == flow::snapshot)
      return;
    next_ = match_.next();
    back_to_probing();
  }

  /// Returns the index after which the peer still needs entries.
  [[nodiscard]] log_index needs_behind() const {
    return mode_ == flow::snapshot ? image_->at.index : match_;
  }

  // -- snapshot -----------------------------------------------------------------------------

  void begin_snapshot(std::shared_ptr<const snapshot> image) {
    UNDERSTUDY_ASSERT(image, "a log is compacted only after a snapshot");
    mode_ = flow::snapshot;
    image_ = std::move(image);
    chunks_ = {};
    probing_ = false;
    forget_in_flight();
  }

  [[nodiscard]] const std::shared_ptr<const snapshot>& image() const { return image_; }
  [[nodiscard]] chunk_window& chunks() { return chunks_; }
  [[nodiscard]] const chunk_window& chunks() const { return chunks_; }

  void snapshot_done() {
    const auto at = image_->at.index;
    image_.reset();
    mode_ = flow::probe;
    probing_ = false;
    match_ = std::max(match_, at);
    next_ = match_.next();
  }

  // -- contact ------------------------------------------------------------------------------

  instant last_answer = {}; ///< time of the peer's last reply in this stream
  instant last_sent = {};   ///< time of the last `append_entries`
  /// The commit index that the peer takes from the last message: at most the last entry that the
  /// message matches (R8).
  log_index commit_sent = {};
  generation round_sent = {}; ///< the newest round of heartbeats sent to the peer
  generation read_round = {}; ///< the newest round that the peer has echoed
  bool link_lost = false;     ///< the connection broke, and the peer has not replied since
  bool unfit = false;         ///< the peer's state machine has stopped
  bool loading = false;       ///< see `core_state::is_loading`
  std::optional<instant> busy_since = {}; ///< see `core_state::is_busy`
  bool full = false; ///< the peer has accepted entries that its full disk cannot store
  log_space space = log_space::ample;
  bool answered = false; ///< the peer has replied in this stream, which ends its grace period
  interval sync_time{0}; ///< as in `peer_progress`

  [[nodiscard]] bool in_contact(instant now, interval limit) const {
    return !link_lost && last_answer != instant{} && now - last_answer <= limit;
  }

  /// Returns true if the peer is in contact and has disk space.
  [[nodiscard]] bool is_of_use(instant now, interval limit) const {
    return !full && in_contact(now, limit);
  }

  /// Returns true if the peer has replied within `limit` and has disk space. The grace period of a
  /// new peer does not count, so use this for decisions that need a live peer.
  [[nodiscard]] bool has_answered(instant now, interval limit) const {
    return answered && is_of_use(now, limit);
  }

  /// Returns true if only early replies show that the peer is near the end of the log. Its disk may
  /// hang.
  [[nodiscard]] bool is_unproven() const { return sync_time > interval{0} && match_ < first_last_; }

  /// Returns true if the peer could vote without delaying commits. It must hold the leader's first
  /// entry, at index `term`, and lag `last` by at most `gap`.
  [[nodiscard]] bool caught_up(log_index term, log_index last, std::size_t gap) const {
    return !unfit && mode() == flow::replicate && match() >= term && last - match() <= gap;
  }

private:
  /// Small messages cause no delay. To hold them back would double the lag of a distant peer.
  static constexpr detail::flow_window::load least_in_flight{64, std::size_t{64} << 10};

  struct batch {
    log_index last;
    std::size_t entries;
    detail::flow_window::share share;
  };

  void back_to_probing() {
    mode_ = flow::probe;
    ++attempt_;
    forget_in_flight();
    UNDERSTUDY_ASSERT(next_ > match_, "entries that a peer holds are not sent again");
  }

  void forget_in_flight() {
    in_flight_.clear();
    entries_in_flight_ = 0;
    messages_ = detail::flow_window{least_in_flight};
  }

  generation stream_;
  generation attempt_;
  log_index first_last_; ///< the end of the leader's log when the stream began
  log_index match_;
  log_index next_;
  flow mode_ = flow::probe;
  bool probing_ = false; ///< a probe is in flight
  std::deque<batch> in_flight_;
  std::size_t entries_in_flight_ = 0;
  detail::flow_window messages_{least_in_flight};
  std::shared_ptr<const snapshot> image_;
  chunk_window chunks_;
};

/// The peers of a leader, ordered by id. They are few, so a linear search is faster than a map.
using progress_list = std::vector<std::pair<member_id, progress>>;

} // namespace understudy
