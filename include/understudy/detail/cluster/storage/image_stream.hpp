// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes and decodes the image of a snapshot without holding all of it in memory.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/snapshot.hpp>
#include <understudy/detail/base/core/log/snapshot_draft.hpp>
#include <understudy/detail/base/core/tools/deep_stack.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace understudy::storage {

namespace detail {

/// A type's `load` can take more levels than its `save`, and must read all that was written.
inline constexpr int loaded_depth_max = 2 * wire::state_depth_max;

/// Drops all bytes.
struct null_sink final : wire::byte_sink {
  void take(std::span<const std::byte>) override {}
};

/// Calls `write(to)`, and allows the depth that all members can load.
template <class Write> void write_loadable(wire::output_archive& to, const Write& write) {
  to.allow_depth(wire::state_depth_max);
  understudy::detail::deep_stack::run([&] { write(to); });
}

/// Calls `read`, which reads a state from `from`. Each level of a state can hold an element on the
/// stack, so the stack grows with the image.
inline void read_state(wire::input_archive& from, const std::function<void()>& read) {
  from.allow_depth(loaded_depth_max);
  understudy::detail::deep_stack::run(read, 4 * std::uint64_t{from.left()});
}

/// Ends the encoding for a draft that has failed.
struct draft_failed {};

class draft_sink final : public wire::byte_sink {
public:
  explicit draft_sink(snapshot_draft& to) : to_{&to} {}

  void take(std::span<const std::byte> piece) override {
    if (!to_->append(piece))
      throw draft_failed{};
  }

private:
  snapshot_draft* to_;
};

class file_source final : public wire::byte_source {
public:
  explicit file_source(const image_file& from) : from_{&from} {}

  std::span<const std::byte> extend(std::span<const std::byte> rest, std::size_t size) override {
    held_.erase(held_.begin(), held_.end() - static_cast<std::ptrdiff_t>(rest.size()));
    while (held_.size() < size) {
      const auto piece = from_->read(offset_);
      if (!piece) {
        error_ = piece.error();
        throw wire::malformed{piece.error().detail};
      }
      held_.insert(held_.end(), piece->view().begin(), piece->view().end());
      offset_ += piece->size();
    }
    return held_;
  }

  [[nodiscard]] const std::optional<failure>& error() const { return error_; }

private:
  const image_file* from_;
  std::uint64_t offset_ = 0;
  std::vector<std::byte> held_;
  std::optional<failure> error_;
};

} // namespace detail

/// Returns the bytes that `write(wire::output_archive&)` writes. Throws what `write` throws.
template <class Write> [[nodiscard]] bytes encode_image(Write write) {
  wire::output_archive archive;
  archive.allow_depth(wire::state_depth_max);
  write(archive);
  return archive.take();
}

/// Appends the bytes that `write(wire::output_archive&)` writes to `to`. Throws what `write`
/// throws. Stops at an error of the draft, which its `finish` reports.
template <class Write> void encode_image(Write write, snapshot_draft& to) {
  detail::draft_sink sink{to};
  wire::output_archive archive{sink};
  archive.allow_depth(wire::state_depth_max);
  try {
    write(archive);
    archive.drain();
  } catch (const detail::draft_failed&) {
    return;
  }
}

/// Calls `read(wire::input_archive&)`, which must read the whole image of `from`. Fails with
/// `undecodable`, or with the error of the file.
template <class Read> [[nodiscard]] expected<void> decode_image(const snapshot& from, Read read) {
  const auto read_state
      = [&](wire::input_archive& archive) { detail::read_state(archive, [&] { read(archive); }); };
  if (!from.file)
    return wire::read_all(from.image.view(), "image", read_state);
  detail::file_source source{*from.file};
  wire::input_archive archive{source, static_cast<std::size_t>(from.size())};
  auto done = wire::read_all(archive, "image", read_state);
  if (source.error())
    return std::unexpected<failure>{*source.error()};
  return done;
}

} // namespace understudy::storage
