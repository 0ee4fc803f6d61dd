// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/wire/request.hpp>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::wire::detail {

UNDERSTUDY_SEAM bytes encode_tagged(std::size_t tag, value_view what, std::uint32_t known,
                                    bytes_pool* pool, item_order order) {
  output_archive archive;
  archive.select({1, known, order});
  archive.write_size(tag);
  what.code->write(archive, what.at);
  const std::uint32_t version = archive.skipped_fields() ? oldest_version(what) : 1;
  const auto protocol = what.code->layout->is_foreign ? 0 : archive.missed_protocol();
  if (version == 1 && protocol == 0)
    return archive.take(pool);
  output_archive marked;
  marked.select({version, known, order});
  marked.select_protocol(protocol);
  write_head(marked, {.tag = tag, .version = version, .protocol = protocol});
  what.code->write(marked, what.at);
  return marked.take();
}

UNDERSTUDY_SEAM expected<request_parts> split_listed(std::span<const std::byte> encoded,
                                                     std::string_view what, std::uint32_t version,
                                                     std::size_t count) {
  const auto parts = split_request(encoded);
  if (!parts)
    return fail_publicly(errc::undecodable, std::string{what} + ": has no tag");
  if (parts->version > version)
    return fail_publicly(errc::version_not_in_use,
                         formatted("the {} sets fields of version {} of the state machine, but its "
                                   "receiver uses version {}",
                                   what, parts->version, version));
  if (parts->tag < count)
    return *parts;
  using understudy::detail::cause;
  return std::unexpected{understudy::detail::caused_by(
      what == "query" ? cause::unknown_query : cause::none, errc::undecodable,
      formatted("{}: tag {}, and this version knows {}", what, parts->tag, count))};
}

UNDERSTUDY_SEAM expected<void> read_fields(const request_parts& parts, std::string_view what,
                                           value_reader to, bool demands_version) {
  std::uint32_t newest = 1;
  auto read = decode_value_in(parts.version, parts.body, what, to, &newest, parts.protocol);
  if (demands_version && newest < parts.version)
    return fail_publicly(
        errc::version_not_in_use,
        formatted("the {} sets fields of version {}, which this build lacks", what, parts.version));
  if (!read)
    return std::unexpected{understudy::detail::published(std::move(read.error()))};
  return {};
}

} // namespace understudy::wire::detail
