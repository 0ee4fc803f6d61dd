// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Splits the byte stream between two processes into frames.
///
/// | bytes | content |
/// | --- | --- |
/// | 0-3 | `usdy` |
/// | 4 | format of the frame, 1 |
/// | 5 | kind (frame_kind.hpp) |
/// | 6-7 | zero |
/// | 8-11 | length of the body |
/// | 12-15 | check: XXH3 of bytes 0-11 and 16-23, cut to 32 bits |
/// | 16-23 | XXH3 of the body |
/// | 24- | body |
///
/// The reader verifies the whole header before it allocates memory for the body (SEC5). The digests
/// detect foreign and damaged data. Secrecy and protection from attackers require TLS. An invalid
/// frame ends the connection.

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/protocol/frame_kind.hpp>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

namespace understudy::protocol {

inline constexpr std::size_t frame_header_bytes = 24;

/// One frame. Several may share an allocation.
struct frame {
  frame_kind kind = {};
  bytes body = {};

  friend bool operator==(const frame&, const frame&) = default;
};

using frame_header = std::array<std::byte, frame_header_bytes>;

namespace detail {

inline constexpr std::array<std::byte, 5> frame_start{std::byte{'u'}, std::byte{'s'},
                                                      std::byte{'d'}, std::byte{'y'}, std::byte{1}};

template <class T> void put(frame_header& into, std::size_t at, T value) {
  for (std::size_t i = 0; i < sizeof(T); ++i)
    into[at + i] = static_cast<std::byte>(static_cast<std::uint64_t>(value) >> (8 * i));
}

template <class T> [[nodiscard]] T get(const frame_header& from, std::size_t at) {
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < sizeof(T); ++i)
    value |= std::to_integer<std::uint64_t>(from[at + i]) << (8 * i);
  return static_cast<T>(value);
}

[[nodiscard]] inline std::uint32_t check_of(const frame_header& header) {
  const auto body = get<std::uint64_t>(header, 16);
  return static_cast<std::uint32_t>(understudy::digest_of(std::span{header}.first(12), body));
}

/// Returns the error in a header, except for its length; null if there is none.
[[nodiscard]] inline const char* complaint(const frame_header& header) {
  if (!std::equal(frame_start.begin(), frame_start.end() - 1, header.begin()))
    return "the data is not an understudy frame: the peer may use TLS or another protocol";
  if (header[4] != frame_start[4])
    return "the format of a frame is not 1: the peer may run an incompatible release";
  if (get<std::uint32_t>(header, 12) != check_of(header) || get<std::uint16_t>(header, 6) != 0)
    return "the header of a frame is damaged";
  return nullptr;
}

} // namespace detail

/// Returns the header for `body`, whose size must fit into 32 bits.
[[nodiscard]] inline frame_header header_of(frame_kind kind, const bytes& body) {
  frame_header header{};
  std::ranges::copy(detail::frame_start, header.begin());
  detail::put(header, 5, static_cast<std::uint8_t>(kind));
  detail::put(header, 8, static_cast<std::uint32_t>(body.size()));
  detail::put(header, 16, understudy::digest_of(body.view()));
  detail::put(header, 12, detail::check_of(header));
  return header;
}

/// Reassembles frames from received pieces of any size.
///
/// Holds no more than one unfinished frame, whose body is within the limit.
class frame_reader {
public:
  /// Returns true if an oversized frame of this kind is cut, instead of being an error.
  using cut_rule = bool (*)(frame_kind);

  static constexpr std::size_t cut_bytes = 16; ///< size of a body after the cut
  static constexpr std::size_t cuttable_bytes_max = std::size_t{1} << 30;

  explicit frame_reader(std::size_t body_bytes_max) : body_bytes_max_{body_bytes_max} {}

  /// Returns the next frame, or none if more data is needed. Removes the consumed bytes from
  /// `data`. Fails with `undecodable` for an invalid frame, and with `too_large` for a body beyond
  /// the limit. Do not use the reader after an error.
  [[nodiscard]] expected<std::optional<frame>> next(std::span<const std::byte>& data) {
    if (!body_) {
      take(data, header_, header_held_);
      if (header_held_ < header_.size())
        return std::nullopt;
      if (auto good = begin_body(); !good)
        return std::unexpected<failure>{std::move(good.error())};
    }
    if (cut_digest_)
      skip(data);
    else
      take(data, {body_.get(), length_}, body_held_);
    if (body_held_ < length_)
      return std::nullopt;
    return finish();
  }

  /// Changes the limit for bodies once the peer is identified. A body that has begun keeps its
  /// limit.
  void allow(std::size_t body_bytes_max, cut_rule cuts = nullptr) {
    body_bytes_max_ = body_bytes_max;
    cuts_ = cuts;
  }

  /// Returns the whole size of the body that `next` has just returned. It is larger after a cut.
  [[nodiscard]] std::size_t length() const { return length_; }

  /// Returns true if a frame is partly received.
  [[nodiscard]] bool is_within_frame() const { return header_held_ > 0; }

private:
  static void take(std::span<const std::byte>& from, std::span<std::byte> into, std::size_t& held) {
    const auto part = from.first(std::min(from.size(), into.size() - held));
    std::ranges::copy(part, into.begin() + static_cast<std::ptrdiff_t>(held));
    held += part.size();
    from = from.subspan(part.size());
  }

  /// Keeps only the first bytes of the body, but verifies all.
  void skip(std::span<const std::byte>& from) {
    const auto part = from.first(std::min(from.size(), length_ - body_held_));
    cut_digest_->add(part);
    if (body_held_ < cut_bytes)
      std::copy_n(part.begin(), std::min(part.size(), cut_bytes - body_held_),
                  body_.get() + body_held_);
    body_held_ += part.size();
    from = from.subspan(part.size());
  }

  [[nodiscard]] frame_kind kind() const {
    return static_cast<frame_kind>(detail::get<std::uint8_t>(header_, 5));
  }

  [[nodiscard]] std::size_t kept_bytes() const {
    return cut_digest_ ? std::min(cut_bytes, length_) : length_;
  }

  expected<void> begin_body() {
    if (const auto* why = detail::complaint(header_))
      return fail(errc::undecodable, why);
    length_ = detail::get<std::uint32_t>(header_, 8);
    if (length_ > body_bytes_max_ && length_ <= cuttable_bytes_max && cuts_ && cuts_(kind()))
      cut_digest_ = std::make_shared<running_digest>();
    else if (length_ > body_bytes_max_)
      return fail(errc::too_large,
                  formatted("the body of a frame has {} bytes, but the limit is {}", length_,
                            body_bytes_max_));
    body_ = allocate_bytes(std::max<std::size_t>(kept_bytes(), 1));
    body_held_ = 0;
    return {};
  }

  expected<std::optional<frame>> finish() {
    frame done{kind(), bytes::adopt(std::exchange(body_, nullptr), kept_bytes())};
    header_held_ = 0;
    const auto digest = cut_digest_ ? std::exchange(cut_digest_, nullptr)->value()
                                    : understudy::digest_of(done.body.view());
    if (digest != detail::get<std::uint64_t>(header_, 16))
      return fail(errc::undecodable, "the body of a frame is damaged");
    return done;
  }

  std::size_t body_bytes_max_;
  frame_header header_{};
  std::size_t header_held_ = 0;
  std::size_t length_ = 0;
  std::size_t body_held_ = 0;
  std::shared_ptr<std::byte[]> body_;
  cut_rule cuts_ = nullptr;
  std::shared_ptr<running_digest> cut_digest_; ///< set while a body is being cut
};

} // namespace understudy::protocol
