// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records the position up to which the log has been synced, and a committed entry in that part.
///
/// The store writes the mark after each sync of the log. This is cheap, because the mark itself is
/// synced only for a new segment and at a clean stop.
///
/// After a clean stop or a killed process the mark is exact. A log that ends or is invalid before
/// the mark is certainly damaged. After a power failure the mark may be outdated or torn.
/// Recovery then cuts off any damage that it cannot distinguish from a torn write.

#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/cluster/storage/file_header.hpp>
#include <understudy/detail/cluster/storage/file_names.hpp>
#include <understudy/detail/cluster/storage/record.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

namespace understudy::storage {

/// The end of the part of the log that is known to be synced.
struct synced_position {
  std::uint64_t segment = 0; ///< the sequence number of the segment
  chain_end end = {};
  log_index last = {};      ///< the last entry at that position, for diagnostics
  log_position commit = {}; ///< a committed entry; index 0: none is known

  friend bool operator==(const synced_position&, const synced_position&) = default;
};

/// The mark's file, open for writing. Writes alternate between two copies, so a torn write leaves
/// the previous mark intact.
class synced_mark {
public:
  /// Returns the last recorded position; none if the file is missing or damaged.
  [[nodiscard]] static expected<std::optional<synced_position>> read(directory& in,
                                                                     const file_owner& owner) {
    const auto opened = open_if_present(in, mark_name);
    if (!opened)
      return std::unexpected<failure>{opened.error()};
    if (!*opened)
      return std::nullopt;
    return newest(**opened, owner).transform([](const recorded& last) { return last.at; });
  }

  /// Opens the file if it `exists`, and creates it otherwise.
  [[nodiscard]] static expected<synced_mark> open(directory& in, bool exists,
                                                  const file_owner& owner) {
    auto opened = exists ? in.open(mark_name) : in.create(mark_name);
    if (!opened)
      return std::unexpected<failure>{opened.error()};
    // Reserves the space now, so that recording works on a full disk. A full XFS refuses even to
    // allocate the space that a file has.
    if (const auto size = offsets.back() + file_header::size_bytes;
        (*opened)->size().value_or(0) < size)
      if (auto done = (*opened)->allocate(size); !done)
        return std::unexpected<failure>{done.error()};
    const auto last = newest(**opened, owner);
    if (!last)
      return std::unexpected<failure>{last.error()};
    return synced_mark{std::move(*opened), *last};
  }

  [[nodiscard]] expected<void> record(const synced_position& at, const file_owner& owner) {
    last_ = {at, (last_.copy + 1) % offsets.size()};
    return file_->write(
        offsets[last_.copy],
        to_bytes({.kind = file_kind::synced_mark,
                  .owner = owner,
                  .numbers = {at.segment, at.end.offset, at.end.chain, at.last.value,
                              at.commit.index.value, at.commit.term.value}}));
  }

  /// Records the last position again, with another committed entry.
  [[nodiscard]] expected<void> record_commit(log_position commit, const file_owner& owner) {
    auto at = last_.at;
    if (!at)
      return {};
    at->commit = commit;
    return record(*at, owner);
  }

  /// Returns the committed entry of the last position.
  [[nodiscard]] log_position commit() const { return last_.at ? last_.at->commit : log_position{}; }

  [[nodiscard]] expected<void> sync() { return file_->sync(); }

private:
  /// Offsets of the two marks, each in its own sector.
  static constexpr std::array<std::uint64_t, 2> offsets{0, 4096};

  struct recorded {
    std::optional<synced_position> at = {};
    std::size_t copy = 0;
  };

  synced_mark(std::unique_ptr<file> opened, const recorded& last)
      : file_{std::move(opened)}, last_{last} {}

  static expected<recorded> newest(file& from, const file_owner& owner) {
    recorded best;
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      file_header::image image{};
      const auto got = from.read(offsets[i], image);
      if (!got)
        return std::unexpected<failure>{got.error()};
      const auto found = *got == image.size() ? position_in(image, owner) : std::nullopt;
      if (found && (!best.at || is_behind(*best.at, *found)))
        best = {found, i};
    }
    return best;
  }

  static std::optional<synced_position> position_in(const file_header::image& image,
                                                    const file_owner& owner) {
    const std::string name{mark_name};
    const auto header = header_from(image, file_kind::synced_mark, name);
    if (!header || !check_owner(header->owner, owner, name))
      return std::nullopt;
    const auto& n = header->numbers;
    return synced_position{
        .segment = n[0], .end = {n[1], n[2]}, .last = {n[3]}, .commit = {{n[4]}, {n[5]}}};
  }

  static bool is_behind(const synced_position& a, const synced_position& b) {
    return std::tuple{a.segment, a.end.offset, a.commit.index}
           < std::tuple{b.segment, b.end.offset, b.commit.index};
  }

  std::unique_ptr<file> file_;
  recorded last_; ///< the mark that was written last
};

} // namespace understudy::storage
