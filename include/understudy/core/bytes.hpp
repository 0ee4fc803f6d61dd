// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Shares encoded data without copying it.
///
/// The node that takes a command encodes it once. Within a process, the log, the messages to
/// followers and the state machine's inbox share that allocation. Copying a `bytes` copies a
/// pointer.

#include <understudy/detail/base/core/tools/seam.hpp>

#include <cstddef>
#include <cstring>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

namespace understudy {

/// Returns `size` uninitialized bytes, which share one allocation with their reference count.
[[nodiscard]] UNDERSTUDY_SEAM std::shared_ptr<std::byte[]> allocate_bytes(std::size_t size);

/// An immutable, shared run of bytes. Safe to copy and read from any thread.
class bytes {
public:
  bytes() = default;

  /// Copies `from`: the only time that the data is copied.
  explicit bytes(std::span<const std::byte> from) : size_{from.size()} {
    if (from.empty())
      return;
    auto storage = allocate_bytes(from.size());
    std::memcpy(storage.get(), from.data(), from.size());
    const auto* first = storage.get();
    data_ = std::shared_ptr<const std::byte>{std::move(storage), first};
  }

  explicit bytes(std::string_view from) : bytes(std::as_bytes(std::span{from})) {}

  /// Takes over `size` bytes of `storage` without a copy. They must not change afterwards.
  [[nodiscard]] static bytes adopt(const std::shared_ptr<std::byte[]>& storage, std::size_t size,
                                   std::size_t offset = 0) {
    bytes result;
    if (size == 0)
      return result;
    result.data_ = std::shared_ptr<const std::byte>{storage, storage.get() + offset};
    result.size_ = size;
    return result;
  }

  /// Returns a slice of the same allocation, clamped to the available bytes.
  [[nodiscard]] bytes part(std::size_t offset, std::size_t length) const {
    bytes result;
    if (offset >= size_)
      return result;
    result.size_ = length < size_ - offset ? length : size_ - offset;
    result.data_ = std::shared_ptr<const std::byte>{data_, data_.get() + offset};
    return result;
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] std::span<const std::byte> view() const { return {data_.get(), size_}; }
  [[nodiscard]] std::string_view text() const {
    return {reinterpret_cast<const char*>(data_.get()), size_};
  }

  /// Compares the contents.
  friend bool operator==(const bytes& a, const bytes& b) { return a.text() == b.text(); }

private:
  std::shared_ptr<const std::byte> data_;
  std::size_t size_ = 0;
};

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/core/tools/bytes.ipp>
#endif
