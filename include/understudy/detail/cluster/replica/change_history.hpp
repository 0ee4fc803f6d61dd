// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/applied_command.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/watch.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Keeps the newest changes of a replica, for watchers.
///
/// The raft log cannot serve them: it also has duplicates and refused commands, and no replies.
/// Changes are encoded once, in blocks. A reply to a watcher is a copy of whole blocks. The
/// changes of a large entry have their own block, and travel in parts.
class change_history {
public:
  /// Keeps about `bytes_max`, and at least one block. With 0 it keeps nothing. It grows by up to
  /// `reserve_bytes` for the changes that `keep_from` names.
  explicit change_history(std::size_t bytes_max, std::size_t reserve_bytes = 0)
      : bytes_max_{bytes_max}, reserve_bytes_{reserve_bytes} {}

  /// Uses the reserve for the changes from `needed` on, and only for them.
  void keep_from(log_index needed) {
    needed_ = needed;
    trim();
  }

  /// Adds `change`, with `body` in place of its own. So the caller need not copy the body into it.
  void add(const applied_command& change, const bytes& body) {
    add_entry(body.size() + change.reply.size(), [&] { write(change, body); });
  }

  /// Adds all changes of one entry. A watcher continues only at an index, so they share a block.
  void add(std::span<const applied_command> changes) {
    std::size_t size = 0;
    for (const auto& one : changes)
      size += one.body.size() + one.reply.size();
    add_entry(size, [&] {
      for (const auto& one : changes)
        write(one, one.body);
    });
  }

  /// Drops all changes, because a snapshot has replaced the state up to `through`.
  void skip(log_index through) {
    *this = change_history{bytes_max_, reserve_bytes_};
    lost_through_ = newest_ = through;
  }

  /// Makes the changes up to `through` unreadable, and frees the blocks that have no later change.
  void purge(log_index through) {
    close_block();
    lost_through_ = std::max(lost_through_, std::min(through, newest_));
    for (; !blocks_.empty() && blocks_.front().last <= through; blocks_.pop_front())
      size_ -= blocks_.front().weight_bytes();
    if (blocks_.empty() || blocks_.front().large_digest)
      return;
    // A watcher receives whole blocks, so the first block keeps only its later changes.
    auto& first = blocks_.front().changes;
    wire::input_archive from{first};
    auto later = from.left();
    for (applied_command one; from(one), one.index <= through;)
      later = from.left();
    first.erase(first.begin(), first.end() - static_cast<std::ptrdiff_t>(later));
  }

  /// Returns the index of the newest change or snapshot. A request up to it needs no wait.
  [[nodiscard]] log_index newest() const {
    return bytes_max_ == 0 ? log_index{UINT64_MAX} : newest_;
  }

  /// Returns the encoded reply, or `history_lost`.
  [[nodiscard]] expected<bytes> read(const wire::watch_request& asked, log_index applied) {
    if (bytes_max_ == 0)
      return fail_publicly(errc::history_lost,
                           "this node serves no watchers, because watch_bytes is 0");
    const auto from = std::max(asked.from, log_index{1});
    const auto bytes_max = std::max<std::uint64_t>(asked.bytes_max, block_bytes);
    close_block();
    if (from <= lost_through_)
      return fail_publicly(
          errc::history_lost,
          formatted("the watcher needs the changes from index {}, but this node has them from {}: "
                    "read the data again, and watch from the index after that read",
                    from.value, lost_through_.next().value));
    const auto first = std::ranges::lower_bound(blocks_, from, {}, &block::last);
    wire::output_archive reply;
    if (first != blocks_.end() && first->large_digest && first->changes.size() > bytes_max) {
      const auto begin = std::min<std::uint64_t>(asked.received, first->changes.size());
      reply(wire::watch_head{first->last, first->changes.size(), *first->large_digest});
      reply.write(first->changes.data() + begin,
                  std::min(bytes_max, first->changes.size() - begin));
      return reply.take();
    }
    auto end = first;
    std::size_t size = 0;
    for (; end != blocks_.end() && (size == 0 || size + end->changes.size() <= bytes_max); ++end)
      size += end->changes.size();
    reply.reserve(sizeof(wire::watch_head) + size);
    reply(wire::watch_head{end == blocks_.end() ? std::max(from, applied.next())
                                                : std::prev(end)->last.next()});
    for (auto i = first; i != end; ++i)
      reply.write(i->changes.data(), i->changes.size());
    return reply.take();
  }

private:
  static constexpr std::size_t block_bytes = 4'096;

  struct block {
    log_index last = {};
    std::vector<std::byte> changes = {};
    std::optional<std::uint64_t> large_digest = {}; ///< set if the block is one large entry

    [[nodiscard]] std::size_t weight_bytes() const { return changes.capacity() + 64; }
  };

  template <class Write> void add_entry(std::size_t size, Write write_changes) {
    if (bytes_max_ == 0)
      return;
    const bool is_large = size > block_bytes;
    if (is_large)
      close_block();
    write_changes();
    if (open_->size() >= block_bytes)
      close_block(is_large);
  }

  /// Writes the bytes of `applied_command::serialize`, with fewer checks for space.
  void write(const applied_command& change, const bytes& body) {
    open_->write_numbers(change.index.value, std::int64_t{change.stamp.since_founding.count()},
                         change.session.value, change.number.value);
    wire::save(*open_, body);
    wire::save(*open_, change.reply);
    open_->write_numbers(static_cast<std::uint8_t>(change.cause));
    newest_ = change.index;
  }

  void close_block(bool is_large = false) {
    const auto written = open_->flush();
    if (written.empty())
      return;
    auto memory = std::exchange(spare_, {});
    if (memory.capacity() > 2 * written.size())
      memory = std::vector<std::byte>{};
    memory.assign(written.begin(), written.end());
    blocks_.push_back({newest_, std::move(memory)});
    if (is_large)
      blocks_.back().large_digest = digest_of(blocks_.back().changes);
    size_ += blocks_.back().weight_bytes();
    trim();
  }

  [[nodiscard]] bool is_too_large() const {
    return size_ > bytes_max_
           && (blocks_.front().last < needed_ || size_ - bytes_max_ > reserve_bytes_);
  }

  void trim() {
    for (; blocks_.size() > 1 && is_too_large(); blocks_.pop_front()) {
      size_ -= blocks_.front().weight_bytes();
      lost_through_ = blocks_.front().last;
      spare_ = std::move(blocks_.front().changes);
    }
  }

  std::size_t bytes_max_;
  std::size_t reserve_bytes_;
  log_index needed_{UINT64_MAX};
  std::deque<block> blocks_;
  std::size_t size_ = 0;         ///< weight of `blocks_`
  std::vector<std::byte> spare_; ///< memory of the last dropped block, for the next block
  /// The changes after the last block.
  std::unique_ptr<wire::output_archive> open_ = std::make_unique<wire::output_archive>();
  log_index lost_through_;
  log_index newest_;
};

} // namespace understudy
