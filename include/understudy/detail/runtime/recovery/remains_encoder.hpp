// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes a node's remains piece by piece (remains_format.hpp has the format).

#include <understudy/core/bytes.hpp>
#include <understudy/core/digest.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
#include <understudy/detail/runtime/recovery/entry_reader.hpp>
#include <understudy/detail/runtime/recovery/remains_format.hpp>
#include <understudy/storage/entry_record.hpp>
#include <understudy/storage/remains.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy {

/// Returns the protocol version that a release must know to read `what`.
[[nodiscard]] inline std::uint32_t protocol_of(const remains& what) {
  const auto roster = what.members().content;
  return roster ? roster->protocol_version : 1;
}

namespace detail {

/// Encodes the content of a remains file, without checksums.
class content_encoder {
public:
  explicit content_encoder(remains what)
      : what_{std::make_shared<const remains>(std::move(what))},
        base_{what_->kept.base ? *what_->kept.base : snapshot{}}, log_{*what_} {}

  /// Returns the next part, which is empty at the end.
  [[nodiscard]] expected<bytes> next() {
    if (!std::exchange(has_begun_, true))
      return head();
    if (image_read_ < base_.size())
      return base_.read(image_read_).transform([&](bytes piece) {
        image_read_ += piece.size();
        return piece;
      });
    if (std::exchange(has_counted_, true))
      return log_.next().transform(
          [this](const auto& some) { return some.empty() ? tail() : encoded(some); });
    wire::output_archive to;
    to(base_.digest);
    to.write_size(log_.count() + (failed_ ? 1 : 0));
    return to.take();
  }

  [[nodiscard]] std::uint64_t estimated_size() const { return base_.size() + log_.bytes_total(); }

private:
  [[nodiscard]] bytes head() const {
    wire::output_archive to;
    to.select(wire::unversioned);
    to(static_cast<std::int64_t>(what_->taken.time_since_epoch().count()));
    to(what_->node, what_->runs, what_->committed, what_->kept.vote, what_->kept.base != nullptr,
       base_.at, base_.stamp, base_.members.index,
       base_.members.content ? *base_.members.content
                             : configuration{.cluster = {}, .protocol_version = 1});
    to.write_size(base_.size());
    return to.take();
  }

  /// Returns the failed entry. Then it returns the name of the service and the marks, if the
  /// protocol version in use lets the file have them.
  [[nodiscard]] bytes tail() {
    if (const auto last = std::exchange(failed_, std::nullopt))
      return encoded({disarmed(*last)});
    if (std::exchange(has_ended_, true))
      return {};
    if (protocol_of(*what_) >= state_verdicts_since
        && (what_->state != state_mark{} || what_->is_doubtful))
      return wire::encode(what_->service, what_->marks, what_->state, what_->is_doubtful);
    if (!what_->marks.empty() && protocol_of(*what_) >= proofs_since)
      return wire::encode(what_->service, what_->marks);
    if (what_->service.empty() || protocol_of(*what_) < named_backups_since)
      return {};
    return wire::encode(what_->service);
  }

  [[nodiscard]] static bytes encoded(const std::vector<entry>& entries) {
    wire::output_archive to;
    std::vector<std::byte> image;
    for (const auto& e : entries) {
      const storage::entry_record record{e};
      image.resize(record.size_bytes());
      record.write(image.data());
      to.write_size(image.size());
      to.write(image.data(), image.size());
    }
    return to.take();
  }

  std::shared_ptr<const remains> what_;
  snapshot base_;
  entry_reader log_;
  std::optional<entry> failed_ = what_->failed; ///< until it is encoded
  bool has_begun_ = false;
  std::uint64_t image_read_ = 0;
  bool has_counted_ = false;
  bool has_ended_ = false;
};

} // namespace detail

/// Produces a remains file in parts of about 1 MiB. Its functions wait for the disk.
class remains_encoder {
public:
  explicit remains_encoder(remains what) : content_{std::move(what)} {}

  [[nodiscard]] std::uint64_t estimated_size() const { return size_; }

  /// Returns the next part of the file, which is empty at the end and after an error.
  [[nodiscard]] expected<bytes> next() {
    if (!start_.empty())
      return std::exchange(start_, {});
    if (has_ended_)
      return bytes{};
    auto part = next_pieces();
    has_ended_ = has_ended_ || !part;
    return part;
  }

  /// Returns the bytes that end a transfer after an error. Its receiver then reports `why`.
  [[nodiscard]] static bytes failure_mark(const failure& why) {
    auto text = why.detail;
    text.resize(detail::remains_reason_bytes);
    return bytes{text += detail::remains_failure_mark};
  }

  /// Passes each part to `take`, which returns `expected<void>`. Stops at an error.
  template <class Take> [[nodiscard]] expected<void> write_all(Take take) {
    for (;;) {
      const auto part = next();
      if (!part)
        return std::unexpected<failure>{part.error()};
      if (part->empty())
        return {};
      if (auto done = take(*part); !done)
        return done;
    }
  }

private:
  /// Returns at least one piece.
  expected<bytes> next_pieces() {
    constexpr auto piece_bytes = detail::remains_piece_bytes;
    while (held_.size() < piece_bytes && !has_ended_) {
      auto part = content_.next();
      if (!part)
        return part;
      held_ += part->text();
      has_ended_ = part->empty();
    }
    wire::output_archive to;
    to.reserve(held_.size() + held_.size() / piece_bytes * sizeof chain_);
    std::string_view left = held_;
    for (; left.size() >= piece_bytes; left.remove_prefix(piece_bytes))
      write_piece(left.substr(0, piece_bytes), to);
    if (has_ended_) {
      write_piece(left, to);
      to.write(detail::remains_end_mark.data(), detail::remains_end_mark.size());
    }
    held_.erase(0, held_.size() - left.size());
    return to.take();
  }

  void write_piece(std::string_view piece, wire::output_archive& to) {
    chain_ = digest_of(std::as_bytes(std::span{piece}), chain_);
    to.write(piece.data(), piece.size());
    to(chain_);
  }

  detail::content_encoder content_;
  std::uint64_t size_ = content_.estimated_size();
  bytes start_{detail::remains_magic_2}; ///< until `next` has returned it
  std::string held_;                     ///< the content after the last whole piece
  std::uint64_t chain_ = 0;              ///< the digest of the last piece
  bool has_ended_ = false;
};

} // namespace understudy
