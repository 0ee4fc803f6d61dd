// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Replaces the encoded states and messages in a reply of `mailboxes` with their fields.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/machine/entry_fields.hpp>
#include <understudy/detail/base/wire/request.hpp>
#include <understudy/detail/service/http/json_bytes.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/service/json/conversion.hpp>
#include <understudy/detail/service/json/converter.hpp>
#include <understudy/detail/service/json/json_tree.hpp>

#include <algorithm>
#include <cstdint>
#include <exception>
#include <span>
#include <string>
#include <vector>

namespace understudy::web::detail {

using understudy::detail::map_entry;

/// Returns the bytes of a state that has the entries of `page`. If the kind cannot read them, the
/// operator gets the state as it is stored.
[[nodiscard]] inline bytes with_entries(const catalog::kind& kind, const bytes& data,
                                        std::span<const map_entry> page) try {
  if (!kind.has_entries)
    return data;
  const wire::detail::any_value state{*kind.types->state};
  if (!wire::detail::decode_layers(data.view(), "state", state.code(), state.get(), true))
    return data;
  understudy::detail::entry_fields{state.view()}.show(page);
  return wire::detail::encode_layers(state.view());
} catch (...) {
  return data;
}

/// Returns the field `state`, or `state_bytes` if the kind is null or cannot read it. A kind with
/// several structs also gets the fields `state_version` and `is_previous`.
[[nodiscard]] inline std::string state_json(const catalog::kind* kind, const bytes& data,
                                            std::uint32_t version,
                                            std::span<const map_entry> page = {}) {
  if (const auto* own = kind ? &kind->in(version) : nullptr;
      own && own->types->struct_since <= version)
    if (auto field = json_field("state", *own->state, with_entries(*own, data, page).view()))
      return !kind->previous ? std::move(*field)
                             : formatted("{},\"state_version\":{},\"is_previous\":{}", *field,
                                         version, own == kind ? "false" : "true");
  return bytes_field("state_bytes", to_base64(data.text()));
}

/// Takes a `mail::payload`.
[[nodiscard]] inline std::uint32_t version_in(const json_tree& stored) {
  return static_cast<std::uint32_t>(std::stoul(stored["version"].text));
}

/// Returns the field `converted` or `conversion_error` for the state of an earlier struct, and
/// otherwise an empty text.
[[nodiscard]] inline std::string converted_json(const catalog::kind& kind,
                                                const json_tree& stored) try {
  const bytes data{stored.bytes_in("data")};
  if (const auto& own = kind.in(version_in(stored)); &own == &kind || own.has_entries)
    return {};
  const wire::detail::any_value state{*kind.types->state};
  const auto done = load_kind_state(*kind.types, {&data, version_in(stored)}, state.get());
  return done ? json_field("converted", *kind.state,
                           wire::detail::encode_layers(state.view()).view())
                    .value_or("")
              : bytes_field("conversion_error", done.error().detail);
} catch (const std::exception& e) {
  return bytes_field("conversion_error", e.what());
} catch (...) {
  return {};
}

/// Returns the fields `message` and `fields`, or `fields_bytes`.
[[nodiscard]] inline std::string message_json(const catalog::kind* kind, const bytes& data) {
  if (data.empty())
    return R"json("message":"(conversion)","fields":{})json";
  if (const auto parts = wire::split_request(data.view());
      kind && parts && parts->tag < kind->requests.size()
      && kind->requests[parts->tag].is == catalog_entry::sort::message) {
    const auto& type = kind->requests[parts->tag];
    if (const auto fields = json_field("fields", *type.fields, parts->body, parts->version))
      return bytes_field("message", type.name.substr(kind->name.size() + 1)) + ',' + *fields;
  }
  return bytes_field("fields_bytes", to_base64(data.text()));
}

/// Rewrites the reply to `read_entries`.
[[nodiscard]] inline std::string entries_json(const catalog::kind* kind, const json_tree& reply) {
  const auto& page = reply["pages"].items.at(0);
  std::vector<map_entry> entries;
  for (const auto& one : page["items"].items)
    entries.push_back({one.bytes_in("key"), one.bytes_in("value")});
  const auto& state = reply["state"];
  return '{'
         + (state.items.empty()
                ? "\"state\":null"
                : state_json(kind, bytes{state.bytes_in("data")}, version_in(state), entries))
         + ',' + bytes_field("rest", to_base64(page.bytes_in("rest"))) + '}';
}

/// Rewrites a reply with states or messages. A list ends early at `converted_bytes_max`. A digest
/// becomes a string, because many JSON parsers round 64-bit numbers.
[[nodiscard]] inline std::string mail_json(const catalog& all, const json_tree& reply,
                                           const catalog::kind* kind = nullptr) {
  if (const auto* named = all.kind_of(reply.bytes_in("name") + reply.bytes_in("to")))
    kind = named;
  if (!reply["pages"].items.empty())
    return entries_json(kind, reply);
  std::string text;
  for (const auto& item : reply.items) {
    if (reply.is == json_tree::kind::array && text.size() > converted_bytes_max)
      break;
    if (!item.items.empty() && item.name == "state")
      add_to_list(text, state_json(kind, bytes{item.bytes_in("data")}, version_in(item)));
    else if (!item.items.empty() && item.name == "body")
      add_to_list(text, message_json(kind, bytes{item.bytes_in("data")}));
    else if (item.name == "digest")
      add_to_list(text, bytes_field(item.name, item.text));
    else
      add_to_list(text,
                  (item.name.empty() ? "" : '"' + item.name + "\":") + mail_json(all, item, kind));
  }
  if (kind && !reply["has_state"].text.empty() && !reply["state"].items.empty())
    if (const auto field = converted_json(*kind, reply["state"]); !field.empty())
      add_to_list(text, field);
  return text.empty()                         ? reply.dump()
         : reply.is == json_tree::kind::array ? '[' + text + ']'
                                              : '{' + text + '}';
}

} // namespace understudy::web::detail
