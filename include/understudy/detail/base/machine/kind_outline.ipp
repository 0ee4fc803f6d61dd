// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/machine/entry_fields.hpp>
#include <understudy/detail/base/machine/kind_outline.hpp>
#include <understudy/detail/base/wire/request.hpp>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace understudy::detail {

UNDERSTUDY_SEAM void list_kind(const kind_outline& kind, wire::detail::layout_writer& to,
                               std::uint32_t version) {
  const auto& own = kind.in(version);
  to.select({version});
  list_requests(own.messages, to, version);
  list_requests(own.queries, to, version);
  list_initial(own.state, to);
}

UNDERSTUDY_SEAM std::pair<bytes, std::uint32_t> encode_kind_state(wire::detail::value_view state) {
  wire::output_archive first;
  first.select({1});
  state.code->write(first, state.at);
  const std::uint32_t version = first.skipped_fields() ? wire::detail::oldest_version(state) : 1;
  return {version == 1 ? first.take() : wire::detail::encode_layers(state, {version}), version};
}

UNDERSTUDY_SEAM std::pair<bytes, std::uint32_t> encode_kind_request(const kind_request& what,
                                                                    wire::item_order order) {
  auto body = wire::detail::encode_tagged(what.tag, what.fields, any_fields, nullptr, order);
  const auto parts = wire::split_request(body.view()).value_or(wire::request_parts{});
  return {std::move(body), std::max(parts.version, what.since)};
}

UNDERSTUDY_SEAM expected<void> load_kind_state(const kind_outline& kind, const stored_state& stored,
                                               void* state) {
  if (!stored.data)
    return {};
  if (stored.struct_since > kind.struct_since)
    return fail_publicly(
        errc::version_unsupported,
        formatted("the state has the new struct of version {}: update this program",
                  stored.struct_since));
  if (stored.version >= kind.struct_since)
    return wire::detail::decode_layers(stored.data->view(), "state", *kind.state, state)
        .transform([&] {
          if (stored.entries)
            entry_fields{{kind.state, state}}.attach(stored.entries);
        });
  if (!kind.previous)
    return fail_publicly(
        errc::version_unsupported,
        formatted("the state has the struct before version {}, which this program has retired",
                  kind.struct_since));
  const wire::detail::any_value old{*kind.previous->state};
  return load_kind_state(*kind.previous, stored, old.get()).transform([&] {
    kind.convert(old.get(), state);
  });
}

UNDERSTUDY_SEAM expected<opened_state> open_state_with(const query_table& kind,
                                                       const stored_state& stored) {
  auto state = std::make_shared<const wire::detail::any_value>(*kind.types->state);
  if (auto read = load_kind_state(*kind.types, stored, state->get()); !read)
    return std::unexpected{std::move(read.error())};
  opened_state made{.reads_caller = kind.reads_caller};
  made.answer = [&kind, state = std::move(state)](const bytes& asked,
                                                  const asked_by& by) -> expected<bytes> {
    auto query = decode_request(kind.types->queries, asked, "query");
    if (!query)
      return std::unexpected{std::move(query.error())};
    try {
      return kind.answerers[query->tag](state->get(), query->fields.get(), by);
    } catch (const refusal& refused) {
      return std::unexpected{refused.why()};
    }
  };
  return made;
}

} // namespace understudy::detail
