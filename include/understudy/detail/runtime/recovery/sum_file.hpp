// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the marks of replica/reply_sums.hpp in `aside-0/sums`.
///
/// The file has a digest, and then the encoded marks with their length. The node's id is the seed
/// of that digest. The `state_mark` follows in the same form, seeded with the first digest. So it
/// becomes invalid when an older release changes the marks. A lost or torn write costs only one
/// comparison, so the file needs no sync.

#include <understudy/core/digest.hpp>
#include <understudy/core/text_file.hpp>
#include <understudy/detail/cluster/replica/reply_sums.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/wire/codec.hpp>

#include <cstdint>
#include <mutex>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Without a directory, it keeps the marks only for backups. Thread-safe. Only `read` and `store`
/// wait for the disk.
class sum_file {
public:
  static constexpr const char* name = "aside-0/sums";

  struct content {
    std::vector<digest_sum> marks = {};
    state_mark state = {};
    friend bool operator==(const content&, const content&) = default;
  };

  sum_file(member_id self, std::string directory) : self_{self}, directory_{std::move(directory)} {}

  [[nodiscard]] bool has_directory() const { return !directory_.empty(); }

  /// Returns no marks if the file is missing or damaged, or belongs to another id.
  [[nodiscard]] content read() const {
    const auto whole = read_whole_file(directory_ + '/' + name).value_or("");
    std::uint64_t digest = 0, state_digest = 0;
    bytes marks, state;
    static_cast<void>( // the rest of a longer content may follow
        wire::decode_into(std::as_bytes(std::span{whole}), name, digest, marks, state_digest,
                          state));
    if (digest != digest_of(marks.view(), self_.value))
      return {};
    content found{
        wire::decode<std::vector<digest_sum>>(marks.view()).value_or(std::vector<digest_sum>{})};
    if (state_digest == digest_of(state.view(), digest))
      found.state = wire::decode<state_mark>(state.view()).value_or(state_mark{});
    return found;
  }

  void offer(const reply_sums& now) {
    const std::lock_guard lock{offer_mutex_};
    now.copy_marks(offered_.marks);
    offered_.state = now.copy_state();
  }

  void offer(state_mark last) {
    const std::lock_guard lock{offer_mutex_};
    offered_.state = std::move(last);
  }

  [[nodiscard]] content offered() const {
    std::unique_lock lock{offer_mutex_};
    auto now = offered_;
    lock.unlock();
    return {std::move(now.marks), with_build(std::move(now.state))};
  }

  /// Writes the newest offer. After a failure, the next call tries again.
  void store() {
    const std::lock_guard lock{store_mutex_};
    if (!has_directory())
      return;
    if (auto next = offered(); next != stored_ && write(next))
      stored_ = std::move(next);
  }

private:
  [[nodiscard]] bool write(const content& next) const {
    const auto in = storage::posix_directory::open(directory_, storage::access::look);
    if (!in)
      return false;
    auto file = storage::open_if_present(**in, name);
    if (file && !*file)
      file = (*in)->create(name);
    const auto marks = wire::encode(next.marks), state = wire::encode(next.state);
    const auto digest = digest_of(marks.view(), self_.value);
    return file
           && (*file)->write(
               0, wire::encode(digest, marks, digest_of(state.view(), digest), state).view());
  }

  const member_id self_;
  const std::string directory_;
  mutable std::mutex offer_mutex_;
  content offered_;
  std::mutex store_mutex_;
  content stored_;
};

} // namespace understudy::detail
