// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/bytes.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/core/versions/protocol_version.hpp>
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
        throw malformed{formatted("extra bytes after the fields of version {}", version)};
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

UNDERSTUDY_SEAM skipped_layers read_with_layers(std::span<const std::byte> data,
                                                std::size_t layers_bytes, value_reader value) {
  layer_map all;
  if (layers_bytes > 0
      && (!decode_into(data.last(layers_bytes), "layers", all) || all.empty()
          || all.begin()->first < 2))
    throw malformed{formatted("extra bytes at the end: {}", layers_bytes)};
  layer_reader added{all};
  input_archive first{data};
  first.select({.used = 1}, &added);
  value(first);
  added.finish();
  return added.skipped();
}

UNDERSTUDY_SEAM void refuse_partial(value_writer value) {
  read_in_part.refuse(value);
}

UNDERSTUDY_SEAM bytes encode_value_in(field_versions versions, value_writer value) {
  output_archive archive;
  archive.select(versions);
  value(archive);
  return archive.take();
}

UNDERSTUDY_SEAM expected<void> decode_value_in(std::uint32_t version,
                                               std::span<const std::byte> data,
                                               std::string_view what, value_reader value,
                                               std::uint32_t* newest, std::uint32_t protocol) {
  input_archive archive{data};
  archive.select_protocol(protocol);
  archive.select({.used = version});
  auto done = read_all(archive, what, value);
  if (newest)
    *newest = archive.newest_field();
  return done;
}

UNDERSTUDY_SEAM bytes encode_layers(value_writer value, field_versions versions, bytes_pool* pool) {
  // The replies of hosts often have fields of the library, so those need no second pass.
  const field_versions first{1, versions.known, versions.order};
  layer_writer own{first, protocol_newest};
  output_archive archive;
  archive.select(first, &own);
  value(archive);
  const auto protocol = archive.missed_protocol();
  const bool has_own = protocol == protocol_newest;
  if (const bool has_others = archive.skipped_fields() && versions.used > 1;
      has_others || protocol > 0)
    if (const auto added
        = has_own && !has_others ? own.take() : layers_of(versions, value, protocol);
        !added.empty())
      archive(added);
  return archive.take(pool);
}

UNDERSTUDY_SEAM bytes encode_or_omit(value_writer value, field_versions versions,
                                     bytes_pool* pool) {
  try {
    return encode_layers(value, versions, pool);
  } catch (const too_deep&) {
    return {};
  }
}

UNDERSTUDY_SEAM expected<void> decode_layers(std::span<const std::byte> data, std::string_view what,
                                             const codec& code, void* value, bool adds_all_layers) {
  bool duplicates = false; // keys may differ only in their added fields
  auto done = read_all(data, what, [&](input_archive& archive) {
    archive.tolerate_duplicate_keys(duplicates);
    archive.select({.used = 1});
    code.read(archive, value);
    if (archive.left() == 0 && !duplicates)
      return;
    // The first pass has found where the layers begin. The second pass reads them too.
    code.reset(value);
    const auto skipped = read_with_layers(data, archive.take(archive.left()).size(), {code, value});
    if (skipped.first > 0 && !adds_all_layers) {
      read_in_part.add(value_writer{value_view{&code, value}}, skipped);
      has_skipped_layers = true;
    }
  });
  if (!done && data.empty())
    done.error().detail
        += "; a reply is left out if its " + std::string{too_deep{depth_max}.what()};
  return done;
}

UNDERSTUDY_SEAM std::uint32_t oldest_version(value_view value) {
  const trial_encoding trial;
  std::uint32_t needed = 1;
  for (const auto& [version, fields] : layers_of({}, value_writer{value})) {
    const auto older = encode_value_in({.used = needed}, value);
    auto kept = layers_of({.used = version}, [&](output_archive& to) {
      if (const any_value copy{*value.code};
          decode_value_in(needed, older.view(), "value", copy.reader()))
        copy.code().write(to, copy.get());
    });
    if (const auto found = kept.find(version); found == kept.end() || found->second != fields)
      needed = version;
  }
  return needed;
}

UNDERSTUDY_SEAM std::uint32_t version_to_await(value_view value, std::uint32_t used) {
  struct scope {
    std::uint32_t outer;
    ~scope() { droppable_fields_max = outer; }
  } const hiding{std::exchange(droppable_fields_max, used)};
  return oldest_version(value);
}

UNDERSTUDY_SEAM expected<void> copy_as_of(std::uint32_t version, value_writer value,
                                          value_reader older) {
  return decode_value_in(version, encode_value_in({version}, value).view(),
                         "a value without its new fields", older);
}

} // namespace understudy::wire::detail
