// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Notices that certificates or tokens were renewed.
///
/// It looks at the files through their paths, so it also sees an exchange of symbolic links.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/thread_room.hpp>

#include <sys/stat.h>

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <string>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>
#include <vector>

namespace understudy::security::detail {

/// The versions of files that belong together. Thread-safe.
class file_changes {
public:
  explicit file_changes(std::vector<std::string> paths) : paths_{std::move(paths)} {}

  /// Call it before the files are read.
  void note_reading() {
    const std::lock_guard lock{mutex_};
    read_ = look();
  }

  /// Returns true if the files have changed since they were read, but not since the previous call.
  /// So a writer has the time between two calls to complete them.
  [[nodiscard]] bool are_renewed() {
    const std::lock_guard lock{mutex_};
    const auto before = std::exchange(seen_, look());
    return seen_ == before && seen_ != read_;
  }

  /// Call it after the files are read.
  void note_outcome(const expected<void>& done) {
    const std::lock_guard lock{mutex_};
    refusal_ = done ? std::string{} : done.error().detail;
  }

  /// Returns why the last reading has failed; empty if it has succeeded.
  [[nodiscard]] std::string refusal() {
    const std::lock_guard lock{mutex_};
    return refusal_;
  }

  /// Calls `load` for renewed files, and passes its result to `report`. It also retries refused
  /// files, because a certificate may have become valid. Then it reports only a new result.
  template <class Load, class Report> void follow(const Load& load, const Report& report) {
    if (are_renewed())
      report(load());
    else if (const auto before = refusal(); !before.empty() && are_unchanged())
      if (const auto done = load(); done || done.error().detail != before)
        report(done);
  }

private:
  using version = std::tuple<::dev_t, ::ino_t, ::off_t, ::time_t, long>;

  [[nodiscard]] bool are_unchanged() {
    const std::lock_guard lock{mutex_};
    return seen_ == read_;
  }

  [[nodiscard]] std::vector<version> look() const {
    std::vector<version> all;
    for (const auto& path : paths_) {
      struct stat found{};
      ::stat(path.c_str(), &found); // a missing file has zeros
      all.emplace_back(found.st_dev, found.st_ino, found.st_size, found.st_ctim.tv_sec,
                       found.st_ctim.tv_nsec);
    }
    return all;
  }

  const std::vector<std::string> paths_;
  std::mutex mutex_;
  std::vector<version> read_;
  std::vector<version> seen_;
  std::string refusal_;
};

/// Calls `look` once a second in a new thread, where it may wait for the disk.
[[nodiscard]] inline expected<std::jthread> start_file_watch(std::function<void()> look) try {
  const auto alone = understudy::detail::thread_room::lock();
  return std::jthread{[look = std::move(look)](const std::stop_token& stop) {
    std::mutex mutex;
    std::unique_lock lock{mutex};
    std::condition_variable_any pause;
    while (
        !pause.wait_for(lock, stop, std::chrono::seconds{1}, [&] { return stop.stop_requested(); }))
      look();
  }};
} catch (const std::system_error& e) {
  return fail(errc::overloaded,
              std::string{"cannot start the thread that renews certificates and tokens: "}
                  + e.what());
}

} // namespace understudy::security::detail
