// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the file with a node's remains, which is also the format of a backup.
///
/// The content is encoded as by wire/: node, runs, committed, the ballot, a flag for the snapshot,
/// its position, log time, configuration index, configuration, image and digest, and the entries.
/// Each entry has the bytes of its record in a log (storage/entry_record.hpp).
/// If the cluster uses protocol version 7 or later, the name of its service may follow. From
/// version 12 on, the marks of replica/reply_sums.hpp may follow that name. From version 13 on,
/// `remains::state` and `remains::is_doubtful` may follow the marks.
///
/// `remains::failed` is the last entry, as a command of session 0. No release applies such a
/// command. Its `number` is the actual session, and its `answered_below` has all bits set.
///
/// | bytes | version 1 |
/// | --- | --- |
/// | 16 | `understudy rem 1` |
/// | 8 | XXH3 of the content |
/// | the rest | the content |
///
/// The library reads both versions, and writes version 2 in one pass. Its content begins with the
/// date, as 8 bytes of seconds since 1970. The content is cut into pieces of 256 KiB. The last
/// piece is shorter, or empty.
///
/// | bytes | version 2 |
/// | --- | --- |
/// | 16 | `understudy rem 2` |
/// | each piece and 8 | the piece and its XXH3, seeded with the XXH3 of the previous piece, or 0 |
/// | 8 | the end mark `the end\n` |
///
/// A sender that cannot complete version 2 ends with 504 bytes of its reason, and `failure\n`.
///
/// A node cannot resume from this file under its old id, because a copy must never vote again.

#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/enum_text.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace understudy {

enum class remains_version : std::uint8_t {
  first = 1,  ///< is only read
  second = 2, ///< has a date
};

[[nodiscard]] constexpr const char* enumerators(remains_version) {
  return "unlisted first second";
}

namespace detail {

inline constexpr std::string_view remains_magic = "understudy rem 1";
inline constexpr std::string_view remains_magic_2 = "understudy rem 2";
inline constexpr std::string_view remains_end_mark = "the end\n";
inline constexpr std::string_view remains_failure_mark = "failure\n";
inline constexpr std::size_t remains_head_bytes = 24; ///< of version 1
inline constexpr std::size_t remains_piece_bytes = std::size_t{256} << 10;
inline constexpr std::size_t remains_reason_bytes = 504;

/// Returns the entry that stands for `remains::failed` in a file.
[[nodiscard]] inline entry disarmed(entry failed) {
  if (const auto* c = failed.as<command>())
    failed.what = share(command{{}, {c->session.value}, {UINT64_MAX}, c->body});
  return failed;
}

/// Reverses `disarmed`. Returns none for any other entry.
[[nodiscard]] inline std::optional<entry> rearmed(entry stored) {
  const auto* c = stored.as<command>();
  if (!c || c->session || c->answered_below.value != UINT64_MAX)
    return std::nullopt;
  stored.what = share(command{.session = {c->number.value}, .body = c->body});
  return stored;
}

} // namespace detail

} // namespace understudy
