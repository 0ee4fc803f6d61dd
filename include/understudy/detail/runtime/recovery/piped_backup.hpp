// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Opens a backup that may come through a pipe. Its checks need a file, so they get a copy.

#include <understudy/core/errors.hpp>
#include <understudy/detail/runtime/recovery/remains_draft.hpp>
#include <understudy/storage/remains_image.hpp>

#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <istream>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

namespace understudy::detail {

/// The path that stands for the standard input or output.
inline constexpr std::string_view standard_stream = "-";

/// Returns the path for a draft that is never kept.
[[nodiscard]] inline std::filesystem::path temporary_path() {
  const char* directory = std::getenv("TMPDIR");
  return std::filesystem::path{directory && *directory ? directory : "/tmp"} / "understudy-copy";
}

/// Explains a failure to write `temporary_path`. Its code is `storage_full`, which no backup
/// causes.
[[nodiscard]] inline failure without_temporary_space(const failure& why) {
  return {errc::storage_full, "cannot write a temporary copy of the backup (" + why.detail
                                  + "); set TMPDIR to a writable directory with enough space"};
}

[[nodiscard]] inline bool is_pipe(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::is_fifo(path, unknown);
}

/// Returns the name of a backup for human-readable texts.
[[nodiscard]] inline std::string backup_name(const std::string& path) {
  return path == standard_stream ? "the standard input" : path;
}

/// Works like `open_remains`, but also reads a pipe, or `input` for the standard stream.
[[nodiscard]] inline expected<remains> open_backup(const std::string& path, std::istream& input,
                                                   const load_hook& on_loading = {}) {
  if (path != standard_stream && !is_pipe(path))
    return open_remains(path, on_loading);
  std::ifstream pipe;
  if (path != standard_stream)
    pipe.open(path, std::ios::binary);
  auto& in = path == standard_stream ? input : pipe;
  remains_draft draft{temporary_path(), if_exists::replace};
  auto done = draft.begin();
  for (std::vector<char> part(64 << 10); done && in;) {
    in.read(part.data(), static_cast<std::streamsize>(part.size()));
    const auto size = static_cast<std::size_t>(in.gcount());
    done = draft.append(std::as_bytes(std::span{part}.first(size)));
  }
  if (done = done.and_then([&] { return draft.flush(); }); !done)
    return std::unexpected{without_temporary_space(done.error())};
  if (!in.eof())
    return fail(errc::storage_failed, "cannot read " + backup_name(path));
  return draft.verify(backup_name(path), on_loading);
}

} // namespace understudy::detail
