// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes to the standard output, which may be a pipe.

#include <understudy/core/errors.hpp>
#include <understudy/detail/runtime/recovery/piped_backup.hpp>
#include <understudy/detail/runtime/recovery/remains_encoder.hpp>
#include <understudy/detail/runtime/recovery/remains_format.hpp>
#include <understudy/storage/remains_image.hpp>

#include "exit_code.hpp"
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>

namespace nodectl {

using understudy::detail::standard_stream;

/// Reports that the standard output has failed, and returns `status`. A reader such as `head` may
/// leave early, so that ends as quietly as SIGPIPE would.
[[nodiscard]] inline exit_code report_lost_output(std::ostream& err, exit_code status) {
  if (::pollfd output{STDOUT_FILENO, 0, 0};
      ::poll(&output, 1, 0) == 1 && (output.revents & POLLERR) != 0)
    return exit_code::reader_left;
  err << "nodectl: cannot write to the standard output\n";
  return status;
}

/// Passes the parts of a backup to the standard output.
class backup_stream {
public:
  explicit backup_stream(std::ostream& out) : out_{out} {}

  [[nodiscard]] understudy::expected<void> append(std::string_view part) {
    size_ += part.size();
    head_ += part.substr(0, second_head.size() - head_.size());
    tail_ += part.substr(part.size() - std::min(part.size(), second_end.size()));
    tail_.erase(0, tail_.size() - std::min(tail_.size(), second_end.size()));
    if (!out_.write(part.data(), static_cast<std::streamsize>(part.size())).flush())
      return fail(understudy::errc::storage_failed, "cannot write to the standard output");
    return {};
  }

  [[nodiscard]] std::uint64_t size() const { return size_; }

  /// Returns true if a complete response was a complete backup. Version 1 has a `Content-Length`,
  /// whereas a node ends version 2 with another mark if it cannot read its files.
  [[nodiscard]] bool is_complete() const {
    return head_ == first_head || (head_ == second_head && tail_ == second_end);
  }

private:
  static constexpr auto first_head = understudy::detail::remains_magic;
  static constexpr auto second_head = understudy::detail::remains_magic_2;
  static constexpr auto second_end = understudy::detail::remains_end_mark;

  std::ostream& out_;
  std::uint64_t size_ = 0;
  std::string head_, tail_;
};

/// Works like `save_remains`, but writes to `out` if `file` is the standard stream.
[[nodiscard]] inline understudy::expected<void> write_remains(const understudy::remains& what,
                                                              const std::string& file,
                                                              understudy::if_exists then,
                                                              std::ostream& out) {
  if (file != standard_stream)
    return save_remains(what, file, then);
  backup_stream to{out};
  return understudy::remains_encoder{what}.write_all(
      [&](const understudy::bytes& one) { return to.append(one.text()); });
}

} // namespace nodectl
