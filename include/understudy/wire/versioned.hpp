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
/// version to the bytes of its fields.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/wire/added_in.hpp>
#include <understudy/wire/archive.hpp>
#include <understudy/wire/codec.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::wire {

namespace detail {

/// The bytes of added fields, by version.
using layer_map = std::map<std::uint32_t, bytes>;

class layer_writer final : public layers<output_archive> {
public:
  explicit layer_writer(field_versions versions) : versions_{versions} {}

  output_archive* archive_for(std::uint32_t version) override {
    if (version > versions_.used)
      return nullptr;
    auto& layer = archives_[version];
    layer.select({version, versions_.known}, this);
    return &layer;
  }

  [[nodiscard]] layer_map take() {
    layer_map all;
    for (auto& [version, layer] : archives_)
      all.emplace(version, layer.take());
    return all;
  }

private:
  field_versions versions_;
  std::map<std::uint32_t, output_archive> archives_;
};

class layer_reader final : public layers<input_archive> {
public:
  explicit layer_reader(const layer_map& all) : all_{all} {}

  input_archive* archive_for(std::uint32_t version) override {
    const auto found = all_.find(version);
    if (found == all_.end())
      return nullptr;
    auto& layer = archives_.try_emplace(version, found->second.view()).first->second;
    layer.select({.used = version}, this);
    return &layer;
  }

  /// Throws if a layer was read only in part.
  void finish() const {
    for (const auto& [version, layer] : archives_)
      if (layer.left() != 0)
        throw malformed{"extra bytes after the fields of version " + std::to_string(version)};
  }

private:
  const layer_map& all_;
  std::map<std::uint32_t, input_archive> archives_;
};

template <class T> [[nodiscard]] layer_map layers_of(const T& value, field_versions versions) {
  layer_writer added{versions};
  output_archive first;
  first.select({1, versions.known}, &added);
  first(value);
  return added.take();
}

/// Reads the layers that follow the fields of version 1.
[[nodiscard]] inline layer_map read_layers(input_archive& archive) {
  const auto rest = archive.take(archive.left());
  if (rest.empty())
    return {};
  auto all = decode<layer_map>(rest);
  if (!all || all->empty() || all->begin()->first < 2)
    throw malformed{"extra bytes at the end: " + std::to_string(rest.size())};
  return std::move(*all);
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

/// Reads what `encode_in` has written in `version`. Later fields keep their values.
template <codable T>
[[nodiscard]] expected<void> decode_in(std::uint32_t version, std::span<const std::byte> data,
                                       std::string_view what, T& value) {
  return read_all(data, what, [&](input_archive& archive) {
    archive.select({.used = version});
    archive(value);
  });
}

/// Returns the oldest version in which `value` loses nothing: all later fields have their initial
/// values. Only a reader can construct those values, so this function decodes what it encodes.
template <codable T> [[nodiscard]] std::uint32_t oldest_version_for(const T& value) {
  std::uint32_t needed = 1;
  for (const auto& [version, fields] : detail::layers_of(value, {})) {
    T copy{};
    if (!decode_in(needed, encode_in({.used = needed}, value).view(), "value", copy)
        || detail::layers_of(copy, {.used = version})[version] != fields)
      needed = version;
  }
  return needed;
}

/// Returns the layered bytes of `value`, with the fields up to `versions.used`.
template <codable T>
[[nodiscard]] bytes encode_layered(const T& value, field_versions versions = {},
                                   bytes_pool* pool = nullptr) {
  output_archive archive;
  archive.select({1, versions.known});
  archive(value);
  if (archive.skipped_fields() && versions.used > 1)
    detail::write_layers(archive, detail::value_writer{std::addressof(value)}, versions);
  return archive.take(pool);
}

/// Reads layered bytes. Skips the layers for which `T` has no fields.
template <codable T>
[[nodiscard]] expected<T> decode_layered(std::span<const std::byte> data, std::string_view what) {
  expected<T> result{T{}};
  bool duplicates = false; // keys may differ only in their added fields
  auto done = read_all(data, what, [&](input_archive& archive) {
    archive.tolerate_duplicate_keys(duplicates);
    archive.select({.used = 1});
    archive(*result);
    if (archive.left() == 0 && !duplicates)
      return;
    // The first pass has found where the layers begin. The second pass reads them too.
    const auto all = detail::read_layers(archive);
    detail::layer_reader added{all};
    input_archive again{data};
    again.select({.used = 1}, &added);
    result.emplace();
    again(*result);
    added.finish();
  });
  if (!done)
    return tl::unexpected<failure>{std::move(done.error())};
  return result;
}

} // namespace understudy::wire
