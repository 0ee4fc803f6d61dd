// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Repeats the passes of `json_reader` and `json_writer` until their result is complete.

#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/service/http/json_check.hpp>
#include <understudy/detail/service/json/converter.hpp>
#include <understudy/detail/service/json/json_reader.hpp>
#include <understudy/detail/service/json/json_writer.hpp>
#include <understudy/wire/versioned.hpp>

#include <cstdint>
#include <exception>
#include <string>
#include <utility>

namespace understudy::web::detail {

UNDERSTUDY_SEAM expected<converted_value> bytes_from_json(const description& type,
                                                          const std::string& text, bool is_state) {
  const std::size_t values_max = json_values_max * (is_state ? 100 : 1);
  const auto given
      = text == "{}" ? json_tree{json_tree::kind::object} // the body of most queries
                     : check_json(text, values_max).and_then([&] { return parse_json_tree(text); });
  if (!given)
    return std::unexpected{given.error()};
  try {
    for (converted_value made;;) {
      json_reader reader{made.version, 10 * values_max};
      made.data = reader.read(type, *given);
      made.varying = std::move(reader.varying);
      if (reader.needed <= made.version)
        return made;
      made = {.version = reader.needed, .newest = reader.newest};
    }
  } catch (conversion_failure& failed) {
    return std::unexpected{std::move(failed.why)};
  } catch (...) {
    return fail_publicly(errc::undecodable, "a missing field has no usable initial value");
  }
}

/// Lets `wire::detail::read_with_layers` drive a pass, as if it read a value.
struct writer_pass {
  std::string_view name;
  const description& type;
  json_writer writer;
  bool is_complete = false;

  void serialize(wire::input_archive& from) { is_complete = writer.pass(name, type, from); }
  void serialize(wire::output_archive&) {}
};

/// Throws if the bytes contradict the description.
[[nodiscard]] inline std::string described_field(std::string_view name, const description& type,
                                                 std::span<const std::byte> data,
                                                 std::optional<std::uint32_t> version,
                                                 hidden_fields hidden) {
  std::size_t layers_bytes = 0;
  for (writer_pass plain{name, type, json_writer{hidden}}; layers_bytes == 0;) {
    wire::input_archive from{data};
    from.select({.used = version.value_or(1)});
    plain.serialize(from);
    layers_bytes = from.left();
    if (plain.is_complete && layers_bytes == 0)
      return std::move(plain.writer.text);
  }
  if (version)
    throw wire::malformed{"extra bytes at the end"};
  writer_pass layered{name, type, json_writer{hidden}};
  while (!layered.is_complete)
    wire::detail::read_with_layers(data, layers_bytes, wire::detail::value_reader{&layered});
  return std::move(layered.writer.text);
}

UNDERSTUDY_SEAM expected<std::string> json_field(std::string_view name, const description& type,
                                                 std::span<const std::byte> data,
                                                 std::optional<std::uint32_t> version,
                                                 hidden_fields hidden) {
  try {
    try {
      return described_field(name, type, data, version, hidden);
    } catch (const conversion_failure&) {
      throw;
    } catch (...) { // an opaque type can throw anything
      check_converted_size(data.size() / 3 * 4);
      return '"' + std::string{name} + "_bytes\":\"" + to_base64(bytes{data}.text()) + '"';
    }
  } catch (conversion_failure& failed) {
    return std::unexpected{std::move(failed.why)};
  }
}

UNDERSTUDY_SEAM expected<std::string>
json_of(const description& type, wire::detail::value_writer value, hidden_fields hidden) {
  wire::output_archive to;
  value(to);
  auto field = json_field("", type, to.flush(), UINT32_MAX, hidden);
  if (!field)
    return field;
  if (field->starts_with("\"_base64"))
    return fail_publicly(errc::undecodable, "a string is not UTF-8: make it a field of a struct");
  if (field->starts_with("\"_bytes") && type.form != form::record)
    return fail_publicly(errc::undecodable,
                         "the value does not fit its description: declare is_opaque in its type");
  return field->substr(field->find(':') + 1);
}

} // namespace understudy::web::detail
