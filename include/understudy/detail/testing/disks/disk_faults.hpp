// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Schedules failures of disk calls.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::testing {

/// The calls of `storage::file` and `storage::directory`.
enum class disk_call : std::uint8_t {
  write,
  allocate,
  truncate,
  sync,
  create,
  make_subdirectory,
  rename,
  remove,
  sync_directory,
  // These calls only read. A `call_fault` without `call` ignores them.
  read,
  size,
  open,
  list,
};

inline constexpr std::size_t disk_call_count = static_cast<std::size_t>(disk_call::list) + 1;

/// Returns true if the call changes the disk. A sync counts as a change.
[[nodiscard]] constexpr bool is_change(disk_call call) {
  return call <= disk_call::sync_directory;
}

/// Returns the name of the call in error texts, such as "write to".
[[nodiscard]] constexpr std::string_view to_string(disk_call call) {
  constexpr std::string_view names[disk_call_count] = {"write to",
                                                       "allocate space for",
                                                       "truncate",
                                                       "sync",
                                                       "create",
                                                       "make directory",
                                                       "rename",
                                                       "remove",
                                                       "sync directory",
                                                       "read from",
                                                       "read the size of",
                                                       "open",
                                                       "list"};
  return names[static_cast<std::size_t>(call)];
}

/// A call that will fail.
struct call_fault {
  std::uint64_t nth = 1;              ///< 1 is the next matching call
  std::optional<disk_call> call = {}; ///< none: any call that changes the disk
  std::string name = {};              ///< only calls on this file; empty: any file
  errc code = errc::storage_failed;   ///< `storage_failed` or `storage_full`
  std::uint64_t written = 0;          ///< bytes that the first failing write still writes
  bool lasts = false;                 ///< all later matching calls fail too
  bool is_kill = false;               ///< the process ends during the call; the disk is intact
};

/// Holds the scheduled faults and counts calls.
class disk_faults {
public:
  void add(call_fault fault) {
    UNDERSTUDY_ASSERT(fault.nth != 0, "the first call is number 1");
    UNDERSTUDY_ASSERT(fault.code == errc::storage_failed || fault.code == errc::storage_full,
                      "a file system has no other errors");
    faults_.push_back(std::move(fault));
  }

  void clear() { faults_.clear(); }

  /// Counts the call. Returns the fault that it triggers, if any.
  std::optional<call_fault> meet(disk_call call, std::string_view name) {
    ++calls_[static_cast<std::size_t>(call)];
    std::optional<call_fault> met;
    std::erase_if(faults_, [&](call_fault& f) {
      const bool is_meant = f.call ? *f.call == call : is_change(call);
      if (!is_meant || (!f.name.empty() && f.name != name))
        return false;
      if (f.nth > 1) {
        --f.nth;
        return false;
      }
      met = f;
      f.written = 0; // only the first failing call writes data
      return !f.lasts;
    });
    return met;
  }

  /// Returns the number of calls of this kind. Without a kind, counts all changing calls.
  [[nodiscard]] std::uint64_t calls(std::optional<disk_call> call) const {
    if (call)
      return calls_[static_cast<std::size_t>(*call)];
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < disk_call_count; ++i)
      sum += is_change(static_cast<disk_call>(i)) ? calls_[i] : 0;
    return sum;
  }

private:
  std::vector<call_fault> faults_;
  std::array<std::uint64_t, disk_call_count> calls_{};
};

} // namespace understudy::testing
