// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>
#include <understudy/detail/runtime/recovery/remains_decoder.hpp>
#include <understudy/detail/runtime/recovery/remains_draft.hpp>
#include <understudy/detail/runtime/recovery/remains_encoder.hpp>
#include <understudy/storage/remains_image.hpp>

#include <fcntl.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <system_error>
#include <utility>

namespace understudy {

namespace detail {

[[nodiscard]] inline expected<remains_source> source_at(const std::string& path) {
  std::error_code why;
  if (!std::filesystem::exists(path, why) && !why)
    return fail(errc::storage_missing, path + ": the file or directory does not exist");
  if (!std::filesystem::is_regular_file(path, why))
    return fail(errc::storage_failed,
                path + ": " + (why ? why.message() : "is neither a file nor a directory"));
  descriptor opened{::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!opened)
    return storage::detail::system_failure("open", path, errno);
  return source_in(std::make_shared<storage::posix_file>(std::move(opened), path), path);
}

} // namespace detail

UNDERSTUDY_SEAM expected<void> save_remains(const remains& what, const std::string& path,
                                            if_exists then) {
  remains_draft draft{path, then};
  return draft.begin()
      .and_then([&] {
        return remains_encoder{what}.write_all(
            [&](const bytes& part) { return draft.append(part.view()); });
      })
      .and_then([&] { return draft.keep(); });
}

UNDERSTUDY_SEAM expected<remains> open_remains(const std::string& path,
                                               const load_hook& on_loading) {
  std::error_code unknown;
  if (std::filesystem::is_directory(path, unknown))
    return detail::open_directory(path, on_loading, true);
  return detail::source_at(path).and_then([&](detail::remains_source from) {
    return detail::remains_from(std::move(from), on_loading);
  });
}

UNDERSTUDY_SEAM bytes encode_remains(const remains& what) {
  remains_encoder parts{what};
  wire::output_archive all;
  all.reserve(static_cast<std::size_t>(parts.estimated_size()));
  const auto done = parts.write_all([&](const bytes& part) {
    all.write(part.view().data(), part.size());
    return expected<void>{};
  });
  return done ? all.take() : bytes{};
}

UNDERSTUDY_SEAM expected<remains> decode_remains(std::span<const std::byte> from) {
  const auto read = [from](std::uint64_t offset, std::size_t length) -> expected<bytes> {
    return bytes{from.subspan(static_cast<std::size_t>(offset), length)};
  };
  return detail::remains_from({"remains", from.size(), read}).and_then([](const remains& found) {
    return found.loaded();
  });
}

} // namespace understudy
