// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Verifies the checksums of a remains file, and reads its content at any offset.

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/storage/directory.hpp>
#include <understudy/detail/cluster/storage/little_endian.hpp>
#include <understudy/detail/runtime/recovery/remains_format.hpp>
#include <understudy/storage/load_progress.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy::detail {

/// The bytes of a remains file, on a disk or in memory.
struct remains_source {
  std::string name = {}; ///< for error texts
  std::uint64_t size = 0;
  /// Returns exactly the requested bytes, which are within `size`.
  std::function<expected<bytes>(std::uint64_t offset, std::size_t length)> read = {};
};

[[nodiscard]] inline expected<remains_source> source_in(const std::shared_ptr<storage::file>& from,
                                                        const std::string& name) {
  const auto read = [from, name](std::uint64_t offset, std::size_t length) -> expected<bytes> {
    const auto buffer = allocate_bytes(length);
    const auto got = from->read(offset, {buffer.get(), length});
    if (!got)
      return std::unexpected<failure>{got.error()};
    if (*got < length)
      return fail(errc::storage_damaged, name + ": the file has shrunk while it was read");
    return bytes::adopt(buffer, length);
  };
  return from->size().transform(
      [&](std::uint64_t size) { return remains_source{name, size, read}; });
}

/// The content of a file of either version. It remembers a digest for each piece, and verifies each
/// piece that it reads. So it also notices a file that is overwritten later.
class remains_content final : public image_file {
public:
  explicit remains_content(remains_source from) : from_{std::move(from)} {}

  /// Finds the digests. Call it once, before all other functions.
  [[nodiscard]] expected<void> open(const load_hook& on_loading) {
    const auto magic = from_.size < remains_magic.size() ? expected<bytes>{}
                                                         : from_.read(0, remains_magic.size());
    if (!magic)
      return std::unexpected<failure>{magic.error()};
    if (magic->text() == remains_magic)
      return open_first(on_loading);
    if (magic->text() == remains_magic_2)
      return open_second();
    if (magic->text().starts_with(remains_magic.substr(0, remains_magic.size() - 1)))
      return refusal("the file has an unknown version; read it with the release that wrote it");
    return refusal("this is not a remains file or a backup");
  }

  [[nodiscard]] remains_version version() const { return version_; }
  [[nodiscard]] const std::string& name() const { return from_.name; }
  std::uint64_t size() const override { return size_; }

  expected<bytes> read(std::uint64_t offset) const override {
    return piece(offset / remains_piece_bytes).transform([&](const bytes& whole) {
      return whole.part(offset % remains_piece_bytes, whole.size());
    });
  }

private:
  static constexpr std::size_t digest_bytes = sizeof(std::uint64_t);

  expected<void> open_first(const load_hook& on_loading) {
    if (from_.size < remains_head_bytes)
      return incomplete();
    size_ = from_.size - remains_head_bytes;
    storage::load_meter meter{on_loading, size_};
    running_digest whole;
    for (std::uint64_t i = 0; i * remains_piece_bytes < size_; ++i) {
      const auto data = from_.read(start_of(i), length_of(i));
      if (!data)
        return std::unexpected<failure>{data.error()};
      whole.add(data->view());
      digests_.push_back(understudy::digest_of(data->view(), seed_of(i)));
      meter.read_up_to(i * remains_piece_bytes);
    }
    return number_at(remains_magic.size()).and_then([&](std::uint64_t stated) -> expected<void> {
      if (stated == whole.value())
        return {};
      return refusal("the content does not match its checksum, so it is damaged or incomplete");
    });
  }

  expected<void> open_second() {
    version_ = remains_version::second;
    if (auto good = check_end_mark(); !good)
      return good;
    const auto between = from_.size - remains_magic_2.size() - remains_end_mark.size();
    const auto last = between / (remains_piece_bytes + digest_bytes);
    if (between % (remains_piece_bytes + digest_bytes) < digest_bytes)
      return refusal("the last piece is missing, so the file is damaged");
    size_ = between - (last + 1) * digest_bytes;
    for (std::uint64_t i = 0; i <= last; ++i) {
      const auto stated = number_at(start_of(i) + length_of(i));
      if (!stated)
        return std::unexpected<failure>{stated.error()};
      digests_.push_back(*stated);
    }
    return piece(last).transform([](const bytes&) {}); // no later call reads an empty piece
  }

  [[nodiscard]] expected<void> check_end_mark() const {
    const auto length = static_cast<std::size_t>(std::min<std::uint64_t>(
        from_.size - remains_magic_2.size(), remains_reason_bytes + remains_failure_mark.size()));
    const auto end = from_.read(from_.size - length, length);
    if (!end)
      return std::unexpected<failure>{end.error()};
    if (end->text().ends_with(remains_end_mark))
      return {};
    if (!end->text().ends_with(remains_failure_mark))
      return incomplete();
    const auto reason
        = end->text().substr(0, std::min(end->text().find('\0'), remains_reason_bytes));
    return refusal("the file is incomplete, because its sender failed: " + std::string{reason});
  }

  [[nodiscard]] expected<bytes> piece(std::uint64_t i) const {
    auto data = from_.read(start_of(i), length_of(i));
    if (data && understudy::digest_of(data->view(), seed_of(i)) != digests_[i])
      return refusal(formatted(
          "the piece at byte {} does not match its checksum, so the file is damaged", start_of(i)));
    return data;
  }

  /// Returns the offset of a piece in the file.
  [[nodiscard]] std::uint64_t start_of(std::uint64_t i) const {
    return version_ == remains_version::first
               ? remains_head_bytes + i * remains_piece_bytes
               : remains_magic_2.size() + i * (remains_piece_bytes + digest_bytes);
  }

  [[nodiscard]] std::size_t length_of(std::uint64_t i) const {
    return static_cast<std::size_t>(
        std::min<std::uint64_t>(remains_piece_bytes, size_ - i * remains_piece_bytes));
  }

  [[nodiscard]] std::uint64_t seed_of(std::uint64_t i) const {
    return i == 0 ? 0 : digests_[i - 1];
  }

  [[nodiscard]] expected<std::uint64_t> number_at(std::uint64_t offset) const {
    return from_.read(offset, digest_bytes).transform([](const bytes& data) {
      return storage::get<std::uint64_t>(data.view().data());
    });
  }

  [[nodiscard]] std::unexpected<failure> incomplete() const {
    return refusal(formatted(
        "the end is missing after {} bytes, so the file is damaged or incomplete", from_.size));
  }

  [[nodiscard]] std::unexpected<failure> refusal(const std::string& why) const {
    return fail(errc::undecodable, from_.name + ": " + why);
  }

  remains_source from_;
  remains_version version_ = remains_version::first;
  std::uint64_t size_ = 0;
  std::vector<std::uint64_t> digests_;
};

} // namespace understudy::detail
