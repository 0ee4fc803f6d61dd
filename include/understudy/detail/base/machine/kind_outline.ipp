// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/refusal.hpp>
#include <understudy/detail/base/machine/entry_fields.hpp>
#include <understudy/detail/base/machine/kind_outline.hpp>
#include <understudy/detail/base/wire/request.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace understudy::detail {

UNDERSTUDY_SEAM void list_kind(const kind_outline& kind, wire::detail::layout_writer& to,
                               std::uint32_t version) {
  to.select({version});
  list_requests(kind.messages, to, version);
  list_requests(kind.queries, to, version);
  list_initial(kind.state, to);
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

UNDERSTUDY_SEAM expected<opened_state> open_state_with(const query_table& kind,
                                                       const bytes* stored) {
  auto state = std::make_shared<const wire::detail::any_value>(*kind.types->state);
  if (stored)
    if (auto read
        = wire::detail::decode_layers(stored->view(), "state", state->code(), state->get());
        !read)
      return tl::unexpected{std::move(read.error())};
  opened_state made{.reads_caller = kind.reads_caller};
  if (const entry_fields fields{state->view()}; !fields.empty())
    made.attach = std::bind_front(&entry_fields::attach, fields);
  made.answer = [&kind, state = std::move(state)](const bytes& asked,
                                                  const asked_by& by) -> expected<bytes> {
    auto query = decode_request(kind.types->queries, asked, "query");
    if (!query)
      return tl::unexpected{std::move(query.error())};
    try {
      return kind.answerers[query->tag](state->get(), query->fields.get(), by);
    } catch (const refusal& refused) {
      return tl::unexpected{refused.why()};
    }
  };
  return made;
}

} // namespace understudy::detail
