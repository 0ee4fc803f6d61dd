// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads and writes the 128 bytes at the beginning of every file.
///
/// The header identifies the kind, format and owner of a file. The store rejects a file of another
/// cluster, node or incarnation before it reads the content (B14). All releases use the same
/// layout, so an older release recognizes a newer file and does not report damage.
///
/// | bytes | content |
/// | --- | --- |
/// | 0-7 | "ustudy\r\n", which a transfer that converts line ends would damage |
/// | 8-11 | format version |
/// | 12-15 | kind of file |
/// | 16-23 | cluster; 0 before the node has entered one |
/// | 24-39 | the node: its id and its start |
/// | 40-103 | eight numbers, whose meaning depends on the kind |
/// | 104-119 | zero |
/// | 120-127 | XXH3 of the bytes before |
///
/// All numbers are little-endian. The kinds use these numbers, and the rest are zero:
///
/// - ballot: count of writes, term, vote
/// - segment: sequence, index and term of the log's end when the segment was created, 1 if a
///   snapshot replaced the log before it, offset and chain digest of the log's end in the previous
///   segment, random mark
/// - snapshot: index, term, log time in nanoseconds, index of the configuration, size and digest of
///   the image, 1 if the log in the same directory has the entry at that index
/// - synced mark: sequence of the segment, offset and chain digest of what is synced, last index,
///   index and term of a committed entry or zero
/// - start: position in the list, number, and the term, vote and last index that it found

#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/little_endian.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::storage {

/// The format version that this release writes. It reads all versions up to this one.
inline constexpr std::uint32_t format_version = 1;

/// Part of the format: never reused.
enum class file_kind : std::uint32_t {
  ballot = 1,
  segment = 2,
  snapshot = 3,
  synced_mark = 4,
  start = 5,
};

/// The owner of a file.
struct file_owner {
  cluster_id cluster = {}; ///< none: the node has not entered a cluster yet
  member_id node = {};
  std::uint64_t start = 0; ///< as in `member`

  friend bool operator==(const file_owner&, const file_owner&) = default;
};

/// The decoded header of a file.
struct file_header {
  static constexpr std::size_t size_bytes = 128;
  using image = std::array<std::byte, size_bytes>;

  file_kind kind = {};
  file_owner owner = {};
  std::array<std::uint64_t, 8> numbers = {}; ///< their meaning depends on the kind

  friend bool operator==(const file_header&, const file_header&) = default;
};

namespace detail {
inline constexpr std::string_view file_magic{"ustudy\r\n", 8};
inline constexpr std::size_t header_digest_at = file_header::size_bytes - 8;

[[nodiscard]] inline std::string owner_text(const file_owner& who) {
  return formatted("node {} (start {})", who.node.value, who.start);
}
} // namespace detail

/// Encodes `header`.
[[nodiscard]] inline file_header::image to_bytes(const file_header& header) {
  file_header::image at{};
  std::memcpy(at.data(), detail::file_magic.data(), detail::file_magic.size());
  put(at.data() + 8, format_version);
  put(at.data() + 12, static_cast<std::uint32_t>(header.kind));
  put(at.data() + 16, header.owner.cluster.value);
  put(at.data() + 24, header.owner.node.value);
  put(at.data() + 32, header.owner.start);
  for (std::size_t i = 0; i < header.numbers.size(); ++i)
    put(at.data() + 40 + 8 * i, header.numbers[i]);
  put(at.data() + detail::header_digest_at,
      understudy::digest_of(std::span{at}.first<detail::header_digest_at>()));
  return at;
}

/// Returns the digest of a header, with which the chain of records begins.
[[nodiscard]] inline std::uint64_t digest_in(const file_header::image& at) {
  return get<std::uint64_t>(at.data() + detail::header_digest_at);
}
[[nodiscard]] inline std::uint64_t digest_of(const file_header& header) {
  return digest_in(to_bytes(header));
}

/// Decodes a header. `name` is the file's name for the error text. Fails with `storage_damaged`, or
/// with `format_unsupported` if the header is intact but of a newer format.
[[nodiscard]] inline expected<file_header> header_from(const file_header::image& at, file_kind kind,
                                                       const std::string& name) {
  const auto damaged = [&](const std::string& why) {
    return fail(errc::storage_damaged, formatted("{}: the header {}", name, why));
  };
  if (std::memcmp(at.data(), detail::file_magic.data(), detail::file_magic.size()) != 0)
    return damaged("does not begin with the signature of understudy");
  if (digest_in(at) != understudy::digest_of(std::span{at}.first<detail::header_digest_at>()))
    return damaged("does not match its checksum");
  if (const auto version = get<std::uint32_t>(at.data() + 8); version != format_version)
    return fail(errc::format_unsupported,
                formatted("{}: has format {}, but this release supports only format {}; start the "
                          "release that wrote the file",
                          name, version, format_version));
  if (get<std::uint32_t>(at.data() + 12) != static_cast<std::uint32_t>(kind))
    return damaged("belongs to another kind of file");
  file_header found{.kind = kind,
                    .owner = {.cluster = {get<std::uint64_t>(at.data() + 16)},
                              .node = {get<std::uint64_t>(at.data() + 24)},
                              .start = get<std::uint64_t>(at.data() + 32)}};
  for (std::size_t i = 0; i < found.numbers.size(); ++i)
    found.numbers[i] = get<std::uint64_t>(at.data() + 40 + 8 * i);
  return found;
}

/// Fails if `found` is not a file of `owner`. Ignores the cluster if either has none yet.
[[nodiscard]] inline expected<void> check_owner(const file_owner& found, const file_owner& owner,
                                                const std::string& name) {
  if (owner.cluster && found.cluster && found.cluster != owner.cluster)
    return fail(errc::cluster_mismatch, formatted("{}: belongs to cluster {}, but the directory to "
                                                  "cluster {}; give each node its own directory",
                                                  name, found.cluster.value, owner.cluster.value));
  if (found.node != owner.node || found.start != owner.start)
    return fail(
        errc::storage_foreign,
        formatted("{}: belongs to {}, but the directory to {}; give each node its own directory",
                  name, detail::owner_text(found), detail::owner_text(owner)));
  return {};
}

/// An open file with a valid header.
struct headed_file {
  file_header header = {};
  std::unique_ptr<file> content = nullptr;
};

/// Opens the file `name` and decodes its header.
[[nodiscard]] inline expected<headed_file> open_headed(directory& in, std::string_view name,
                                                       file_kind kind) {
  const auto path = in.path() + "/" + std::string{name};
  auto opened = in.open(name);
  if (!opened)
    return std::unexpected<failure>{opened.error()};
  file_header::image at{};
  const auto got = (*opened)->read(0, at);
  if (!got)
    return std::unexpected<failure>{got.error()};
  if (*got != at.size())
    return fail(errc::storage_damaged,
                formatted("{}: has {} bytes, but its header needs {}", path, *got, at.size()));
  auto header = header_from(at, kind, path);
  if (!header)
    return std::unexpected<failure>{header.error()};
  return headed_file{std::move(*header), std::move(*opened)};
}

/// Opens the file `name`, decodes its header, and fails if the file does not belong to `owner`.
[[nodiscard]] inline expected<headed_file> open_headed(directory& in, std::string_view name,
                                                       file_kind kind, const file_owner& owner) {
  auto opened = open_headed(in, name, kind);
  if (!opened)
    return opened;
  const auto path = in.path() + "/" + std::string{name};
  if (auto ours = check_owner(opened->header.owner, owner, path); !ours)
    return std::unexpected<failure>{ours.error()};
  return opened;
}

} // namespace understudy::storage
