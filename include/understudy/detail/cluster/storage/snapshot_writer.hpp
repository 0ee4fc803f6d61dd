// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Does all work on snapshots that takes time in proportion to their size.

#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/cluster/storage/chunk_receiver.hpp>
#include <understudy/detail/cluster/storage/image_stream.hpp>
#include <understudy/detail/cluster/storage/state_digest.hpp>
#include <understudy/storage/log_store.hpp>

#include <chrono>
#include <cstdint>
#include <exception>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

/// Encodes the state that the replica has frozen, receives snapshots from other nodes, and stores
/// snapshots before the log writer uses them. It also frees replaced data. Meanwhile the log, votes
/// and confirmations continue.
class snapshot_writer {
public:
  using peer_messages = type_list<>;
  using notices = type_list<write_down, stage_snapshot, store_chunk, drop_chunks, discard_later,
                            digest_state>;

  /// If `stage` is empty, the log writer stores the images that are in memory. If `drafts` is
  /// empty, a received image stays in memory, and may have at most `memory_bytes_max`.
  explicit snapshot_writer(snapshot_stager stage = {}, draft_maker drafts = {},
                           std::uint64_t memory_bytes_max = UINT64_MAX)
      : stage_{std::move(stage)}, receiver_{std::move(drafts), memory_bytes_max} {}

  void on(write_down& m, instant, outbox& out) {
    try {
      if (!m.draft)
        return out.tell(in_memory(m.head, storage::encode_image(m.write)));
      if (m.write)
        storage::encode_image(std::exchange(m.write, {}), *m.draft);
    } catch (const std::exception& e) {
      return out.tell(not_written{e.what()});
    } catch (...) {
      return out.tell(not_written{"an object that is not a std::exception"});
    }
    auto made = m.draft->finish();
    warn_once(made, m.head.at.index, out);
    if (made)
      out.tell(snapshot_taken{made->at, made->stamp, made->image, made->digest, made->file});
    else if (!stops_node(made.error(), out))
      out.tell(snapshot_taken{.at = m.head.at, .code = made.error().code});
  }

  void on(stage_snapshot& m, instant, outbox& out) {
    const auto done = stage_ ? stage_(*m.what) : expected<void>{};
    warn_once(done, m.what->at.index, out);
    if (done || !stops_node(done.error(), out))
      out.tell(snapshot_staged{m.what->key(), done ? errc::none : done.error().code});
  }

  void on(store_chunk& m, instant, outbox& out) {
    auto result = receiver_.take(m);
    if (result.why.code == errc::storage_failed)
      out.tell(store_failed{result.why.detail});
    else
      out.tell(std::move(result));
  }

  void on(drop_chunks&, instant, outbox&) { receiver_.drop(); }

  void on(discard_later& m, instant, outbox&) {
    std::erase(discarded_, m.what); // a second pointer here would count as another owner
    discarded_.push_back(std::move(m.what));
  }

  /// A replay can have many comparisons, of which only the newest counts.
  void on(digest_state& m, instant, outbox& out) {
    if (m.then)
      storage::detail::tell_digest(m, out);
    else
      to_digest_ = std::move(m);
  }

  void wake(instant, outbox&) {}

  void settle(instant now, outbox& out) {
    if (to_digest_.write)
      storage::detail::tell_digest(std::exchange(to_digest_, {}), out);
    std::erase_if(discarded_, [](const auto& one) { return one.use_count() == 1; });
    if (!discarded_.empty())
      out.wake(now + look_again_after);
  }

private:
  static constexpr interval look_again_after = std::chrono::milliseconds{250};

  [[nodiscard]] static snapshot_taken in_memory(const snapshot_head& head, bytes image) {
    const auto digest = digest_of(image.view());
    return {head.at, head.stamp, std::move(image), digest};
  }

  /// Emits a warning for the first of consecutive snapshots that have to wait.
  template <class T> void warn_once(const expected<T>& written, log_index at, outbox& out) {
    const bool waits = !written && written.error().code == errc::storage_full;
    if (!std::exchange(has_warned_, waits) && waits)
      out.tell(node_event{.what = node_event::kind::snapshot_warning,
                          .index = at,
                          .code = errc::storage_full,
                          .detail = "the snapshot has to wait: " + written.error().detail
                                    + "; the node keeps its log, and tries again"});
  }

  /// Reports an error that is final, and returns true. A full disk or a closed store is harmless.
  static bool stops_node(const failure& why, outbox& out) {
    if (why.code == errc::storage_full || why.code == errc::stopped)
      return false;
    out.tell(store_failed{why.detail});
    return true;
  }

  snapshot_stager stage_;
  storage::chunk_receiver receiver_;
  std::vector<std::shared_ptr<const void>> discarded_; ///< other components still own them
  digest_state to_digest_;
  bool has_warned_ = false;
};

} // namespace understudy
