// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the marks of replica/reply_sums.hpp in `aside-0/sums`.
///
/// The file has a digest, and then the encoded marks with their length. The node's id is the seed
/// of that digest. A lost or torn write costs only one comparison, so the file needs no sync.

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

  sum_file(member_id self, std::string directory) : self_{self}, directory_{std::move(directory)} {}

  /// Returns no marks if the file is missing or damaged, or belongs to another id.
  [[nodiscard]] std::vector<digest_sum> read() const {
    const auto content = read_whole_file(directory_ + '/' + name).value_or("");
    std::uint64_t digest = 0;
    bytes marks;
    static_cast<void>( // the rest of a longer list may follow
        wire::decode_into(std::as_bytes(std::span{content}), name, digest, marks));
    if (digest != digest_of(marks.view(), self_.value))
      return {};
    return wire::decode<std::vector<digest_sum>>(marks.view()).value_or(std::vector<digest_sum>{});
  }

  void offer(const reply_sums& now) {
    const std::lock_guard lock{offer_mutex_};
    now.copy_marks(offered_);
  }

  [[nodiscard]] std::vector<digest_sum> offered() const {
    const std::lock_guard lock{offer_mutex_};
    return offered_;
  }

  /// Writes the newest offer. After a failure, the next call tries again.
  void store() {
    const std::lock_guard lock{store_mutex_};
    if (auto next = offered(); !directory_.empty() && next != stored_ && write(wire::encode(next)))
      stored_ = std::move(next);
  }

private:
  [[nodiscard]] bool write(const bytes& marks) const {
    const auto in = storage::posix_directory::open(directory_, storage::access::look);
    if (!in)
      return false;
    auto file = storage::open_if_present(**in, name);
    if (file && !*file)
      file = (*in)->create(name);
    return file
           && (*file)->write(0, wire::encode(digest_of(marks.view(), self_.value), marks).view());
  }

  const member_id self_;
  const std::string directory_;
  mutable std::mutex offer_mutex_;
  std::vector<digest_sum> offered_;
  std::mutex store_mutex_;
  std::vector<digest_sum> stored_;
};

} // namespace understudy::detail
