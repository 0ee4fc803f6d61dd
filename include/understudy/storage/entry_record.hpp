// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes an entry as the payload of a record.
///
/// | bytes | content |
/// | --- | --- |
/// | 0-23 | index, term, log time in nanoseconds |
/// | 24 | the kind of the content, plus 1 |
/// | 25-31 | zero |
/// | 32- | a command: session, number, answered_below, and the body; else wire/entry_content.hpp |

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/containers.hpp>
#include <understudy/detail/base/wire/entry_content.hpp>
#include <understudy/detail/cluster/storage/little_endian.hpp>
#include <understudy/wire/codec.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <variant>

namespace understudy::storage {

namespace detail {
inline constexpr std::size_t entry_head_bytes = 32;
inline constexpr std::size_t command_head_bytes = entry_head_bytes + 24;
} // namespace detail

/// Writes an entry into a buffer, and copies the body of a command only once. The entry must
/// outlive this object.
class entry_record {
public:
  explicit entry_record(const entry& e) : entry_{&e}, command_{e.as<command>()} {
    if (command_ == nullptr)
      encoded_ = understudy::detail::encode_content(*e.what);
    tail_ = (command_ != nullptr ? command_->body : encoded_.body).view();
  }

  [[nodiscard]] std::size_t size_bytes() const { return head_bytes() + tail_.size(); }

  /// Writes the `size_bytes()` bytes at `to`.
  void write(std::byte* to) const {
    put(to, entry_->index.value);
    put(to + 8, entry_->term.value);
    put(to + 16, static_cast<std::uint64_t>(entry_->stamp.since_founding.count()));
    put(to + 24, std::uint64_t{encoded_.kind} + 1);
    if (command_ != nullptr) {
      put(to + 32, command_->session.value);
      put(to + 40, command_->number.value);
      put(to + 48, command_->answered_below.value);
    }
    std::ranges::copy(tail_, to + head_bytes());
  }

private:
  [[nodiscard]] std::size_t head_bytes() const {
    return command_ != nullptr ? detail::command_head_bytes : detail::entry_head_bytes;
  }

  const entry* entry_;
  const command* command_; ///< null if the entry is not a command
  understudy::detail::encoded_content encoded_{understudy::detail::command_kind};
  std::span<const std::byte> tail_;
};

namespace detail {

[[nodiscard]] inline expected<payload> command_from(const bytes& from) {
  if (from.size() < command_head_bytes)
    return fail(errc::undecodable, formatted("command: has {} bytes, but needs at least {}",
                                             from.size(), command_head_bytes));
  const auto* at = from.view().data();
  return command{.session = {get<std::uint64_t>(at + 32)},
                 .number = {get<std::uint64_t>(at + 40)},
                 .answered_below = {get<std::uint64_t>(at + 48)},
                 .body = from.part(command_head_bytes, from.size())};
}

[[nodiscard]] inline std::unexpected<failure> unknown_kind(std::uint64_t kind) {
  return fail(errc::undecodable, formatted("an entry has the unknown kind {}", kind));
}

[[nodiscard]] inline expected<payload> content_from(std::uint64_t tag, const bytes& from) {
  const auto kind = tag - 1;
  if (kind == understudy::detail::command_kind)
    return command_from(from);
  if (kind > 0xff || kind % understudy::detail::marked_kind >= std::variant_size_v<payload>)
    return unknown_kind(tag);
  payload content;
  const auto read = [&](wire::input_archive& rest) {
    content = understudy::detail::read_content<payload>(rest, static_cast<std::uint8_t>(kind));
  };
  if (auto done = wire::read_all(from.view().subspan(entry_head_bytes), "entry", read); !done)
    return std::unexpected<failure>{std::move(done.error())};
  return content;
}

} // namespace detail

/// Decodes the payload of a record. Fails with `undecodable` if this release does not know the
/// format. The body of a command shares the memory of `from`.
[[nodiscard]] inline expected<entry> entry_from(const bytes& from) {
  if (from.size() < detail::entry_head_bytes)
    return fail(errc::undecodable, formatted("an entry has {} bytes, but needs at least {}",
                                             from.size(), detail::entry_head_bytes));
  const auto* at = from.view().data();
  auto content = detail::content_from(get<std::uint64_t>(at + 24), from);
  if (!content)
    return std::unexpected<failure>{std::move(content.error())};
  return entry{
      .index = {get<std::uint64_t>(at)},
      .term = {get<std::uint64_t>(at + 8)},
      .stamp = {interval{static_cast<std::int64_t>(get<std::uint64_t>(at + 16))}},
      .what = share(std::move(*content)),
  };
}

} // namespace understudy::storage
