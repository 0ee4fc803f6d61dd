// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Replaces the encoded states and messages in a reply of `mailboxes` with their fields.

#include <understudy/detail/base/wire/request.hpp>
#include <understudy/detail/service/http/json_bytes.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/service/json/conversion.hpp>
#include <understudy/detail/service/json/converter.hpp>
#include <understudy/detail/service/json/json_tree.hpp>

#include <algorithm>
#include <string>

namespace understudy::web::detail {

/// Returns the field `state`, or `state_bytes` if the kind is null or cannot read it.
[[nodiscard]] inline std::string state_json(const catalog::kind* kind, const bytes& data) {
  if (kind)
    if (auto field = json_field("state", *kind->state, data.view()))
      return std::move(*field);
  return bytes_field("state_bytes", to_base64(data.text()));
}

/// Returns the fields `message` and `fields`, or `fields_bytes`.
[[nodiscard]] inline std::string message_json(const catalog::kind* kind, const bytes& data) {
  if (const auto parts = wire::split_request(data.view());
      kind && parts && parts->tag < kind->requests.size()
      && kind->requests[parts->tag].is == catalog_entry::sort::message) {
    const auto& type = kind->requests[parts->tag];
    if (const auto fields = json_field("fields", *type.fields, parts->body, parts->version))
      return bytes_field("message", type.name.substr(kind->name.size() + 1)) + ',' + *fields;
  }
  return bytes_field("fields_bytes", to_base64(data.text()));
}

/// Rewrites a reply with states or messages. A list ends early at `converted_bytes_max`. A digest
/// becomes a string, because many JSON parsers round 64-bit numbers.
[[nodiscard]] inline std::string mail_json(const catalog& all, const json_tree& reply,
                                           const catalog::kind* kind = nullptr) {
  if (const auto* named = all.kind_of(reply.bytes_in("name") + reply.bytes_in("to")))
    kind = named;
  std::string text;
  for (const auto& item : reply.items) {
    if (reply.is == json_tree::kind::array && text.size() > converted_bytes_max)
      break;
    if (!item.items.empty() && (item.name == "state" || item.name == "body"))
      add_to_list(text, (item.name == "state" ? state_json
                                              : message_json)(kind, bytes{item.bytes_in("data")}));
    else if (item.name == "digest")
      add_to_list(text, bytes_field(item.name, item.text));
    else
      add_to_list(text,
                  (item.name.empty() ? "" : '"' + item.name + "\":") + mail_json(all, item, kind));
  }
  return text.empty()                         ? reply.dump()
         : reply.is == json_tree::kind::array ? '[' + text + ']'
                                              : '{' + text + '}';
}

} // namespace understudy::web::detail
