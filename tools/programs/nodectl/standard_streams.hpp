// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads a backup from the standard input, and writes one to the standard output.

#include <understudy/core/errors.hpp>
#include <understudy/recovery/remains_draft.hpp>
#include <understudy/recovery/remains_encoder.hpp>
#include <understudy/recovery/remains_format.hpp>
#include <understudy/recovery/remains_image.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <istream>
#include <ostream>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace nodectl {

/// The FILE that stands for the standard input or output.
inline constexpr std::string_view standard_stream = "-";

/// Returns the path for a draft that is never kept. The checks of a backup need a file.
[[nodiscard]] inline std::filesystem::path temporary_path() {
  const char* directory = std::getenv("TMPDIR");
  return std::filesystem::path{directory && *directory ? directory : "/tmp"} / "nodectl-temporary";
}

/// Copies `in` to a temporary file, and verifies it as `open_remains` does.
[[nodiscard]] inline understudy::expected<understudy::remains>
read_remains(std::istream& in, const understudy::load_hook& on_loading) {
  understudy::remains_draft draft{temporary_path(), understudy::if_exists::replace};
  auto done = draft.begin();
  for (std::vector<char> part(64 << 10); done && in;) {
    in.read(part.data(), static_cast<std::streamsize>(part.size()));
    done
        = draft.append(std::as_bytes(std::span{part}.first(static_cast<std::size_t>(in.gcount()))));
  }
  if (in.bad())
    return fail(understudy::errc::storage_failed, "cannot read the standard input");
  return done.and_then([&] { return draft.verify("the standard input", on_loading); });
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
  return understudy::remains_encoder::of(what, portable_version(what))
      .and_then([&](understudy::remains_encoder parts) {
        return parts.write_all([&](const understudy::bytes& one) { return to.append(one.text()); });
      });
}

} // namespace nodectl
