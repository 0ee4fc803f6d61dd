// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes and decodes commands, replies, snapshots and messages.
///
/// For any input, decoding returns a value or `errc::undecodable`. It never reads beyond the input,
/// and its memory use is proportional to the input (SEC6).

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/base/wire/containers.hpp>
#include <understudy/detail/base/wire/date.hpp>
#include <understudy/detail/base/wire/polymorphic.hpp>

#include <cereal/types/array.hpp>
#include <cereal/types/chrono.hpp>
#include <cereal/types/optional.hpp>
#include <cereal/types/string.hpp>
#include <cereal/types/tuple.hpp>
#include <cereal/types/utility.hpp>
#include <cereal/types/variant.hpp>

#include <concepts>
#include <cstddef>
#include <exception>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace understudy::wire {

/// A type that can be encoded and decoded. This covers numbers, enums, strings, standard containers
/// and vocabulary types, and plain structs. It also covers every type with cereal's `serialize`, or
/// `save` and `load`.
template <class T>
concept codable = std::is_empty_v<T>
                  || (cereal::traits::is_output_serializable<T, output_archive>::value
                      && cereal::traits::is_input_serializable<T, input_archive>::value)
                  || detail::plain_struct<T>;

/// Writes an `expected` as a flag, followed by the value or the error.
template <class T, class E>
  requires detail::plain_expected<T, E>
void save(output_archive& archive, const std::expected<T, E>& result) {
  save(archive, result.has_value());
  if (!result)
    archive(result.error());
  else if constexpr (!std::is_void_v<T>)
    archive(*result);
}
template <class T, class E>
  requires detail::plain_expected<T, E>
void load(input_archive& archive, std::expected<T, E>& result) {
  bool has_value = false;
  load(archive, has_value);
  if (has_value) {
    result = std::expected<T, E>{std::in_place};
    if constexpr (!std::is_void_v<T>)
      archive(*result);
  } else {
    result = std::expected<T, E>{std::unexpect};
    archive(result.error());
  }
}

/// Returns the bytes of `values`, one after the other. Throws what their `serialize` throws. Throws
/// `malformed` for nesting beyond `depth_max`, and for `added_in` fields (see wire/versioned.hpp).
template <codable... Ts> [[nodiscard]] bytes encode(const Ts&... values) {
  output_archive archive;
  archive.select(unversioned);
  archive(values...);
  return archive.take();
}

/// Calls `read(archive)`, which must read all of its bytes. The error begins with `what`.
template <std::invocable<input_archive&> Read>
[[nodiscard]] expected<void> read_all(input_archive& archive, std::string_view what, Read read) {
  std::string why;
  try {
    read(archive);
    if (archive.left() == 0)
      return {};
    why = formatted("extra bytes at the end: {}", archive.left());
  } catch (const std::exception& e) {
    why = e.what();
  } catch (...) {
    why = "decoding threw an unknown exception";
  }
  return fail(errc::undecodable, std::string{what} + ": " + why);
}

/// Calls `read(input_archive&)`, which must read all of `data`. The error begins with `what`.
template <std::invocable<input_archive&> Read>
[[nodiscard]] expected<void> read_all(std::span<const std::byte> data, std::string_view what,
                                      Read read) {
  input_archive archive{data};
  return read_all(archive, what, std::move(read));
}

/// Reads `values`, one after the other, from all of `data`. The error begins with `what`. After a
/// failure the values are unspecified. Refuses `added_in` fields (see wire/versioned.hpp).
template <codable... Ts>
[[nodiscard]] expected<void> decode_into(std::span<const std::byte> data, std::string_view what,
                                         Ts&... values) {
  return read_all(data, what, [&](input_archive& archive) {
    archive.select(unversioned);
    archive(values...);
  });
}

/// Reads a `T` from all of `data`.
template <codable T>
  requires std::default_initializable<T>
[[nodiscard]] expected<T> decode(std::span<const std::byte> data, std::string_view what = "value") {
  expected<T> result{T{}};
  if (auto done = decode_into(data, what, *result); !done)
    return std::unexpected<failure>{std::move(done.error())};
  return result;
}

} // namespace understudy::wire
