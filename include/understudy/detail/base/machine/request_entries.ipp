// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/detail/base/machine/request_entries.hpp>
#include <understudy/detail/base/wire/request.hpp>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::detail {

UNDERSTUDY_SEAM void list_initial(const wire::detail::codec* type,
                                  wire::detail::layout_writer& to) {
  if (type && type->make)
    to.visit(wire::detail::any_value{*type}.get(), type->size, *type->layout);
}

UNDERSTUDY_SEAM void list_requests(std::span<const request_entry> all,
                                   wire::detail::layout_writer& to, std::uint32_t version) {
  to.open();
  for (const auto& one : all) {
    if (one.since > version) {
      to.skip();
      continue;
    }
    to.open(one.type);
    list_initial(one.fields, to);
    list_initial(one.reply, to);
    to.close();
  }
  to.close();
}

UNDERSTUDY_SEAM expected<decoded_request>
decode_request(std::span<const request_entry> all, const bytes& encoded, std::string_view what) {
  auto parts = wire::detail::split_listed(encoded.view(), what, any_fields, all.size());
  if (!parts)
    return std::unexpected{std::move(parts.error())};
  const auto& entry = all[parts->tag];
  if (!entry.fields)
    return fail_publicly(errc::rejected, "the message " + std::string{entry.name} + " is retired");
  wire::detail::any_value fields{*entry.fields};
  if (auto read = wire::detail::read_fields(*parts, what, fields.reader(), true); !read)
    return std::unexpected{std::move(read.error())};
  return decoded_request{parts->tag, std::move(fields)};
}

} // namespace understudy::detail
