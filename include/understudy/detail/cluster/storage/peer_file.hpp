// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Stores a node's records of other members' starts in `aside-0/peers`.
///
/// The file contains a digest and the result of `protocol::peer_register::save`. If the file is
/// damaged, the node starts without these records.

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/little_endian.hpp>
#include <understudy/detail/cluster/storage/new_file.hpp>
#include <understudy/detail/cluster/storage/service_mark.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::storage {

inline constexpr std::string_view peers_file = "aside-0/peers";

/// Returns the content of the file; empty if there is none, or if it is damaged.
[[nodiscard]] inline expected<bytes> peers_in(directory& in) {
  const auto opened = open_if_present(in, peers_file);
  if (!opened)
    return std::unexpected<failure>{opened.error()};
  if (!*opened)
    return bytes{};
  constexpr std::size_t digest_bytes = sizeof(std::uint64_t);
  constexpr std::uint64_t bytes_max = std::uint64_t{64} << 20;
  const auto size = (*opened)->size();
  if (!size)
    return std::unexpected<failure>{size.error()};
  if (*size < digest_bytes || *size > bytes_max)
    return bytes{};
  std::vector<std::byte> all(static_cast<std::size_t>(*size));
  const auto got = (*opened)->read(0, all);
  if (!got)
    return std::unexpected<failure>{got.error()};
  const auto content = std::span<const std::byte>{all}.subspan(digest_bytes);
  const bool whole
      = *got == all.size() && get<std::uint64_t>(all.data()) == understudy::digest_of(content);
  return whole ? bytes{content} : bytes{};
}

/// Replaces the content of the file.
[[nodiscard]] inline expected<void> store_peers(directory& in, const bytes& content) {
  if (auto done = make_side_directory(in); !done)
    return done;
  const auto made = make_file(in, peers_file, [&](file& into) {
    std::array<std::byte, sizeof(std::uint64_t)> digest{};
    put(digest.data(), understudy::digest_of(content.view()));
    auto done = into.write(0, digest);
    return done ? into.write(digest.size(), content.view()) : done;
  });
  return made ? expected<void>{} : std::unexpected<failure>{made.error()};
}

} // namespace understudy::storage
