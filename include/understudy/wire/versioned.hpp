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
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/wire/added_in.hpp>
#include <understudy/wire/codec.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <utility>

namespace understudy::wire {

namespace detail {

// Few values have layers. So the engine handles them, through these references to values of any
// type.

class value_writer {
public:
  template <codable T>
  explicit value_writer(const T* value)
      : value_{value},
        write_{[](output_archive& to, const void* what) { to(*static_cast<const T*>(what)); }} {}

  void operator()(output_archive& to) const { write_(to, value_); }

private:
  const void* value_;
  void (*write_)(output_archive&, const void*);
};

class value_reader {
public:
  template <codable T>
  explicit value_reader(T* value)
      : value_{value},
        read_{[](input_archive& from, void* what) { from(*static_cast<T*>(what)); }} {}

  void operator()(input_archive& from) const { read_(from, value_); }

private:
  void* value_;
  void (*read_)(input_archive&, void*);
};

/// Decodes a value from `data` of `version`, and writes it to `to`. Writes nothing if it is
/// undecodable.
using value_copier
    = void (*)(std::span<const std::byte> data, std::uint32_t version, output_archive& to);

/// Writes the map of the added fields of `value`, unless it has none. `to` has its other fields.
UNDERSTUDY_SEAM void write_layers(output_archive& to, value_writer value, field_versions versions);

/// True once this process has skipped a layer.
inline std::atomic<bool> has_skipped_layers = false;

/// Reads `value` from `data`, whose last `layers_bytes` are the map. Throws `malformed`.
UNDERSTUDY_SEAM skipped_layers read_with_layers(std::span<const std::byte> data,
                                                std::size_t layers_bytes, value_reader value);

// See wire/partial_types.hpp.
UNDERSTUDY_SEAM void note_partial(value_writer value, skipped_layers skipped);
UNDERSTUDY_SEAM void refuse_partial(value_writer value);

/// Throws `malformed` if a caller's command or message could erase fields that its build lacks.
template <class T> void check_whole([[maybe_unused]] const T& request) {
  if constexpr (codable<T>)
    if (has_skipped_layers.load(std::memory_order_relaxed)) [[unlikely]]
      refuse_partial(value_writer{std::addressof(request)});
}

/// See `oldest_version_for`.
[[nodiscard]] UNDERSTUDY_SEAM std::uint32_t oldest_version(value_writer value, value_copier copy);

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
  input_archive archive{data};
  archive.select_protocol(protocol);
  archive.select({.used = version});
  auto done = read_all(archive, what, [&](input_archive& from) { from(value); });
  if (newest)
    *newest = archive.newest_field();
  return done;
}

/// Returns the oldest version in which `value` loses nothing: all later fields have their initial
/// values. Only a reader can construct those values, so this function decodes what it encodes.
template <codable T> [[nodiscard]] std::uint32_t oldest_version_for(const T& value) {
  return detail::oldest_version(
      detail::value_writer{std::addressof(value)},
      [](std::span<const std::byte> data, std::uint32_t version, output_archive& to) {
        if (T copy{}; decode_in(version, data, "value", copy))
          to(std::as_const(copy));
      });
}

/// Returns the layered bytes of `value`, with the fields up to `versions.used`.
template <codable T>
[[nodiscard]] bytes encode_layered(const T& value, field_versions versions = {},
                                   bytes_pool* pool = nullptr) {
  output_archive archive;
  archive.select({1, versions.known, versions.order});
  archive(value);
  if ((archive.skipped_fields() && versions.used > 1) || archive.missed_protocol() > 0)
    detail::write_layers(archive, detail::value_writer{std::addressof(value)}, versions);
  return archive.take(pool);
}

namespace detail {

/// Acts as `encode_layered`, but returns no bytes for a value that is nested too deep. The state
/// has changed by then, so an exception would stop the state machine.
template <codable T>
[[nodiscard]] bytes encode_result(const T& value, field_versions versions,
                                  bytes_pool* pool = nullptr) {
  try {
    return encode_layered(value, versions, pool);
  } catch (const too_deep&) {
    return {};
  }
}

/// Acts as `oldest_version_for`, but ignores the fields with `may_drop` after the version `used`.
template <codable T>
[[nodiscard]] std::uint32_t version_to_await(const T& value, std::uint32_t used) {
  struct scope {
    std::uint32_t outer;
    ~scope() { droppable_fields_max = outer; }
  } const hiding{std::exchange(droppable_fields_max, used)};
  return oldest_version_for(value);
}

/// Gives `older`, a new value, the fields of `value` up to `version`. Fails if two keys then merge.
template <codable T>
[[nodiscard]] expected<void> copy_as_of(std::uint32_t version, const T& value, T& older) {
  return decode_in(version, encode_in({version}, value).view(), "a value without its new fields",
                   older);
}

/// Returns the error of `decode_layered`, which has failed to read `data`.
[[nodiscard]] UNDERSTUDY_SEAM tl::unexpected<failure> unreadable(std::span<const std::byte> data,
                                                                 failure&& why);

} // namespace detail

/// Reads layered bytes. Skips the layers for which `T` has no fields. That counts for
/// `check_whole`, unless the writer `adds_all_layers`, whatever version is in use.
template <codable T>
[[nodiscard]] expected<T> decode_layered(std::span<const std::byte> data, std::string_view what,
                                         bool adds_all_layers = false) {
  expected<T> result{T{}};
  bool duplicates = false; // keys may differ only in their added fields
  auto done = read_all(data, what, [&](input_archive& archive) {
    archive.tolerate_duplicate_keys(duplicates);
    archive.select({.used = 1});
    archive(*result);
    if (archive.left() == 0 && !duplicates)
      return;
    // The first pass has found where the layers begin. The second pass reads them too.
    result.emplace();
    if (const auto skipped
        = detail::read_with_layers(data, archive.take(archive.left()).size(),
                                   detail::value_reader{std::addressof(*result)});
        skipped.first > 0 && !adds_all_layers)
      detail::note_partial(detail::value_writer{std::addressof(*result)}, skipped);
  });
  if (!done)
    return detail::unreadable(data, std::move(done.error()));
  return result;
}

} // namespace understudy::wire

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/base/wire/versioned.ipp>
#endif
