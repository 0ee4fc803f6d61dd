// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/wire/archive.hpp>
#include <understudy/detail/base/wire/partial_types.hpp>
#include <understudy/wire/codec.hpp>
#include <understudy/wire/versioned.hpp>

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::wire::detail {

/// The bytes of added fields, by version.
using layer_map = std::map<std::uint32_t, bytes>;

/// Lets `layer` hold the fields of `version`, and pass later fields on to `all`.
template <class Archive>
void select_layer(Archive& layer, std::uint32_t version, field_versions of, layers<Archive>* all) {
  const bool is_of_protocol = version > protocol_layers;
  of.used = is_of_protocol ? 1 : version;
  layer.select(of, all);
  layer.select_protocol(is_of_protocol ? version - protocol_layers : 0);
}

class layer_writer final : public layers<output_archive> {
public:
  layer_writer(field_versions versions, std::uint32_t protocol)
      : versions_{versions}, protocol_{protocol} {}

  output_archive* archive_for(std::uint32_t version) override {
    if (version > protocol_layers ? version - protocol_layers > protocol_
                                  : version > versions_.used)
      return nullptr;
    auto& layer = archives_[version];
    select_layer(layer, version, versions_, this);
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
  std::uint32_t protocol_;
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
    select_layer(layer, version, {}, this);
    return &layer;
  }

  [[nodiscard]] skipped_layers skipped() const {
    skipped_layers found;
    for (const auto& one : all_)
      if (one.first < protocol_layers && !archives_.contains(one.first))
        found = {found.first > 0 ? found.first : one.first, one.first};
    return found;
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

/// Returns the added fields of the value that `write(output_archive&)` writes.
template <class Write>
[[nodiscard]] layer_map layers_of(field_versions versions, Write write,
                                  std::uint32_t protocol = 0) {
  layer_writer added{versions, protocol};
  output_archive first;
  first.select({1, versions.known, versions.order}, &added);
  write(first);
  return added.take();
}

UNDERSTUDY_SEAM void write_layers(output_archive& to, value_writer value, field_versions versions) {
  if (const auto added = layers_of(versions, value, to.missed_protocol()); !added.empty())
    to(added);
}

UNDERSTUDY_SEAM skipped_layers read_with_layers(std::span<const std::byte> data,
                                                std::size_t layers_bytes, value_reader value) {
  layer_map all;
  if (layers_bytes > 0
      && (!decode_into(data.last(layers_bytes), "layers", all) || all.empty()
          || all.begin()->first < 2))
    throw malformed{"extra bytes at the end: " + std::to_string(layers_bytes)};
  layer_reader added{all};
  input_archive first{data};
  first.select({.used = 1}, &added);
  value(first);
  added.finish();
  return added.skipped();
}

UNDERSTUDY_SEAM void note_partial(value_writer value, skipped_layers skipped) {
  read_in_part.add(value, skipped);
  has_skipped_layers = true;
}

UNDERSTUDY_SEAM void refuse_partial(value_writer value) {
  read_in_part.refuse(value);
}

UNDERSTUDY_SEAM tl::unexpected<failure> unreadable(std::span<const std::byte> data, failure&& why) {
  if (data.empty())
    why.detail += "; a reply is left out if its " + std::string{too_deep{depth_max}.what()};
  return tl::unexpected<failure>{std::move(why)};
}

UNDERSTUDY_SEAM std::uint32_t oldest_version(value_writer value, value_copier copy) {
  const trial_encoding trial;
  std::uint32_t needed = 1;
  for (const auto& [version, fields] : layers_of({}, value)) {
    output_archive older;
    older.select({.used = needed});
    value(older);
    auto kept = layers_of({.used = version},
                          [&](output_archive& to) { copy(older.flush(), needed, to); });
    if (const auto found = kept.find(version); found == kept.end() || found->second != fields)
      needed = version;
  }
  return needed;
}

} // namespace understudy::wire::detail
