// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes values with `added_in` fields for readers of other versions.
///
/// A reader must never drop a field of a command or a snapshot. Their added fields stand in place,
/// and the reader receives the version separately.
///
/// A reader may drop fields of a reply, because clients can be older than the cluster. So a reply
/// is layered: the fields of version 1 come first. If it has added fields, a map follows, from each
/// version to the bytes of its fields. The library's own fields have layers in that map too: see
/// versions/protocol_fields.hpp.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/wire/any_value.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/wire/added_in.hpp>
#include <understudy/wire/codec.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <utility>

namespace understudy::wire {

namespace detail {

/// True once this process has skipped a layer.
inline std::atomic<bool> has_skipped_layers = false;

/// Reads `value` from `data`, whose last `layers_bytes` are the map. Throws `malformed`.
UNDERSTUDY_SEAM skipped_layers read_with_layers(std::span<const std::byte> data,
                                                std::size_t layers_bytes, value_reader value);

/// See wire/partial_types.hpp.
UNDERSTUDY_SEAM void refuse_partial(value_writer value);

/// Throws `malformed` if a caller's command or message could erase fields that its build lacks.
inline void check_whole(value_view request) {
  if (has_skipped_layers.load(std::memory_order_relaxed)) [[unlikely]]
    refuse_partial(request);
}

template <class T> void check_whole([[maybe_unused]] const T& request) {
  if constexpr (codable<T>)
    check_whole(view_of(request));
}

// The templates below document these functions.

[[nodiscard]] UNDERSTUDY_SEAM expected<void>
decode_value_in(std::uint32_t version, std::span<const std::byte> data, std::string_view what,
                value_reader value, std::uint32_t* newest = nullptr, std::uint32_t protocol = 0);

[[nodiscard]] UNDERSTUDY_SEAM std::uint32_t oldest_version(value_view value);

[[nodiscard]] UNDERSTUDY_SEAM bytes encode_layers(value_writer value, field_versions versions = {},
                                                  bytes_pool* pool = nullptr);

/// `value` must be the initial value of its type.
[[nodiscard]] UNDERSTUDY_SEAM expected<void> decode_layers(std::span<const std::byte> data,
                                                           std::string_view what, const codec& code,
                                                           void* value,
                                                           bool adds_all_layers = false);

/// Acts as `encode_in`.
[[nodiscard]] UNDERSTUDY_SEAM bytes encode_value_in(field_versions versions, value_writer value);

/// Acts as `encode_layers`, but returns no bytes for a value that is nested too deep. The state
/// has changed by then, so an exception would stop the state machine.
[[nodiscard]] UNDERSTUDY_SEAM bytes encode_or_omit(value_writer value, field_versions versions,
                                                   bytes_pool* pool);

/// Acts as `oldest_version`, but ignores the fields with `may_drop` after the version `used`.
[[nodiscard]] UNDERSTUDY_SEAM std::uint32_t version_to_await(value_view value, std::uint32_t used);

/// Gives `older`, a new value, the fields of `value` up to `version`. Fails if two keys then merge.
[[nodiscard]] UNDERSTUDY_SEAM expected<void> copy_as_of(std::uint32_t version, value_writer value,
                                                        value_reader older);

template <codable T>
[[nodiscard]] bytes encode_result(const T& value, field_versions versions,
                                  bytes_pool* pool = nullptr) {
  return encode_or_omit(value_writer{__builtin_addressof(value)}, versions, pool);
}

} // namespace detail

/// Returns the bytes of `values`, with the fields up to `versions.used` in place.
template <codable... Ts>
[[nodiscard]] bytes encode_in(field_versions versions, const Ts&... values) {
  output_archive archive;
  archive.select(versions);
  archive(values...);
  return archive.take();
}

/// Reads what `encode_in` has written in `version`. Later fields keep their values. `newest`
/// receives the version of the newest field that was read.
template <codable T>
[[nodiscard]] expected<void>
decode_in(std::uint32_t version, std::span<const std::byte> data, std::string_view what, T& value,
          std::uint32_t* newest = nullptr, std::uint32_t protocol = 0) {
  return detail::decode_value_in(
      version, data, what, detail::value_reader{__builtin_addressof(value)}, newest, protocol);
}

/// Returns the oldest version in which `value` loses nothing: all later fields have their initial
/// values. Only a reader can construct those values, so this function decodes what it encodes.
template <codable T> [[nodiscard]] std::uint32_t oldest_version_for(const T& value) {
  return detail::oldest_version(detail::view_of(value));
}

/// Returns the layered bytes of `value`, with the fields up to `versions.used`.
template <codable T>
[[nodiscard]] bytes encode_layered(const T& value, field_versions versions = {},
                                   bytes_pool* pool = nullptr) {
  return detail::encode_layers(detail::value_writer{__builtin_addressof(value)}, versions, pool);
}

/// Reads layered bytes. Skips the layers for which `T` has no fields. That counts for
/// `check_whole`, unless the writer `adds_all_layers`, whatever version is in use.
template <codable T>
[[nodiscard]] expected<T> decode_layered(std::span<const std::byte> data, std::string_view what,
                                         bool adds_all_layers = false) {
  expected<T> result{T{}};
  if (auto done = detail::decode_layers(data, what, detail::codec_of<T>,
                                        __builtin_addressof(*result), adds_all_layers);
      !done)
    return std::unexpected{std::move(done.error())};
  return result;
}

} // namespace understudy::wire

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/wire/versioned.ipp>
#endif
