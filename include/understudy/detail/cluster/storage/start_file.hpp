// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores the list of a node's starts in `aside-0/starts`.
///
/// The file has a slot for each of the newest starts, and a new start overwrites the oldest one.
/// So a torn write damages no start that other nodes may know, and a full disk prevents no restart.
/// Each slot is a file header. Its first two numbers are the start's position in the list and its
/// number. The next three are the term, the vote and the last index of that term.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/members/starts.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/file_header.hpp>
#include <understudy/detail/cluster/storage/new_file.hpp>
#include <understudy/detail/cluster/storage/service_mark.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::storage {

inline constexpr std::string_view starts_file = "aside-0/starts";

namespace detail {

/// Each start has a sector of its own.
inline constexpr std::uint64_t start_spacing = 4096;

[[nodiscard]] inline std::uint64_t offset_of_start(std::uint64_t ordinal) {
  return ordinal % start_list::listed_max * start_spacing;
}

/// A start and its position in the list.
struct listed_start {
  std::uint64_t ordinal = 0;
  process_start what = {};
};

/// Returns the start of the node `who` in one slot of the file; none if there is no valid one.
[[nodiscard]] inline expected<std::optional<listed_start>>
start_at(file& in, const node_identity& who, std::uint64_t offset) {
  file_header::image image{};
  const auto got = in.read(offset, image);
  if (!got)
    return std::unexpected<failure>{got.error()};
  if (*got != image.size())
    return std::nullopt;
  const auto found = header_from(image, file_kind::start, std::string{starts_file});
  if (!found || found->owner.node != who.id || found->owner.start != who.start)
    return std::nullopt;
  const auto& n = found->numbers;
  return listed_start{n[0], {.number = n[1], .found = {.vote = {{n[2]}, {n[3]}}, .last = {n[4]}}}};
}

/// Opens the file. Creates it only if it is missing.
[[nodiscard]] inline expected<std::unique_ptr<file>> open_starts(directory& in) {
  if (auto opened = open_if_present(in, starts_file); !opened || *opened)
    return opened;
  if (auto done = make_side_directory(in); !done)
    return std::unexpected<failure>{std::move(done.error())};
  return make_file(in, starts_file, [](file& made) {
    return made.allocate(start_list::listed_max * start_spacing);
  });
}

} // namespace detail

/// Returns the starts of the node `who`; empty if it has not listed any.
[[nodiscard]] inline expected<start_list> starts_in(directory& in, const node_identity& who) {
  const auto opened = open_if_present(in, starts_file);
  if (!opened)
    return std::unexpected<failure>{opened.error()};
  if (!*opened)
    return start_list{};
  std::vector<detail::listed_start> found;
  for (std::uint64_t ordinal = 0; ordinal < start_list::listed_max; ++ordinal) {
    const auto read = detail::start_at(**opened, who, detail::offset_of_start(ordinal));
    if (!read)
      return std::unexpected<failure>{read.error()};
    if (const auto& one = *read)
      found.push_back(*one);
  }
  std::ranges::sort(found, {}, &detail::listed_start::ordinal);
  start_list all;
  for (const auto& one : found) {
    if (one.ordinal != all.count()) // a start in between is damaged, so only the newer ones count
      all = {.forgotten = one.ordinal};
    all.listed.push_back(one.what);
  }
  return all;
}

/// Stores the newest start in `all`, the list of the node `who`. It is durable then.
[[nodiscard]] inline expected<void> store_newest_start(directory& in, const node_identity& who,
                                                       const start_list& all) {
  auto opened = detail::open_starts(in);
  if (!opened)
    return std::unexpected<failure>{std::move(opened.error())};
  const auto ordinal = all.count() - 1;
  const auto& [number, found] = all.listed.back();
  const file_header header{
      .kind = file_kind::start,
      .owner = {.node = who.id, .start = who.start},
      .numbers = {ordinal, number, found.vote.term.value, found.vote.vote.value, found.last.value}};
  auto done = (*opened)->write(detail::offset_of_start(ordinal), to_bytes(header));
  return done ? (*opened)->sync() : done;
}

} // namespace understudy::storage
