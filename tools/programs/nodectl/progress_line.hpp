// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Shows the progress of a long step on a terminal.

#include <understudy/storage/load_progress.hpp>

#include <algorithm>
#include <cstdint>
#include <format>
#include <ostream>
#include <string>
#include <utility>

namespace nodectl {

/// One line such as `receiving: 150 of 412 MB (36 %)`. The destructor erases it.
class progress_line {
public:
  /// Without a `terminal`, the line shows nothing.
  explicit progress_line(std::ostream* terminal) : terminal_{terminal} {}
  progress_line(const progress_line&) = delete;
  progress_line& operator=(const progress_line&) = delete;
  ~progress_line() { replace_by({}); }

  /// Returns a function that shows the progress of `step`. It must not outlive this object.
  [[nodiscard]] understudy::load_hook of(std::string step) {
    return [this, step = std::move(step)](const understudy::load_progress& now) {
      const auto read = now.read_bytes / 1'000'000;
      const auto total = std::max(now.total_bytes / 1'000'000, read);
      if (terminal_ && total > 0)
        replace_by(std::format("{}: {} of {} MB ({} %)", step, read, total, read * 100 / total));
    };
  }

private:
  void replace_by(std::string text) {
    if (text == shown_)
      return;
    shown_ = std::move(text);
    *terminal_ << '\r' + shown_ + "\033[K" << std::flush;
  }

  std::ostream* terminal_;
  std::string shown_;
};

} // namespace nodectl
