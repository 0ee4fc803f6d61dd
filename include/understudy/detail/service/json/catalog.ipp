// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements `catalog`.

#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/base/machine/entry_fields.hpp>
#include <understudy/detail/base/wire/request.hpp>
#include <understudy/detail/service/http/json_bytes.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/service/json/schema.hpp>
#include <understudy/detail/service/json/structure_rules.hpp>

#include <algorithm>
#include <array>
#include <exception>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace understudy::web::detail {

/// Appends a list of requests. `common.name` begins each name. A repeated name gets a number.
inline void add_entries(std::vector<catalog_entry>& to, const catalog_entry& common,
                        std::span<const understudy::detail::request_row> rows,
                        bool lacks_payload = false) {
  for (std::size_t tag = 0; tag < rows.size(); ++tag) {
    const auto& row = rows[tag];
    const auto name
        = row.name.empty() ? wire::detail::plain_name(*row.type) : std::string{row.name};
    if (lacks_payload && !ignores_payload(name))
      continue;
    auto made = common;
    made.name += name;
    for (int rank = 2; std::ranges::contains(to, made.name, &catalog_entry::name); ++rank)
      made.name = formatted("{}{}_{}", common.name, name, rank);
    made.tag = tag;
    made.type = row.type;
    made.since = std::max(common.since, row.since);
    made.fields = row.fields();
    made.reply = row.reply ? row.reply() : nullptr;
    made.open = row.open;
    made.is_retired = row.is_retired;
    made.structure = structure_of(*row.type);
    made.for_operators = suits_operators(made.structure, name);
    to.push_back(std::move(made));
  }
}

/// Returns a kind without its requests.
[[nodiscard]] inline catalog::kind state_of(const understudy::detail::kind_row& row) {
  const wire::detail::any_value initial{*row.types->state};
  return {.name = std::string{row.name},
          .state = row.state(),
          .types = row.types,
          .has_entries = !understudy::detail::entry_fields{initial.view()}.empty(),
          .previous = row.previous ? std::make_shared<const catalog::kind>(state_of(*row.previous))
                                   : nullptr};
}

/// Adds the stream of a member if it has `topics`.
inline void add_stream(catalog& to, const std::string& name, const std::string& prefix) {
  const auto named = [&](const char* request) {
    return std::ranges::find_if(to.requests, [&](const auto& one) {
      return one.name == prefix + request && one.structure == "topics";
    });
  };
  const auto fetch = named("fetch_events");
  if (fetch == to.requests.end() || fetch->tag != 0)
    return;
  catalog_entry made{name, catalog_entry::sort::stream, fetch->member};
  if (const auto one = named("publish"); one != to.requests.end() && !one->fields->parts.empty())
    made.reply = {one->fields, &one->fields->parts.back()};
  to.streams.push_back(std::move(made));
}

/// Returns the stream for an offer such as `/topics/news`, or `tag:/topics/room/*`.
[[nodiscard]] inline expected<catalog_entry> stream_for(const catalog& all,
                                                        const std::string& offer) {
  const auto begin = offer.find('/');
  if (offer.size() == begin + topics_path.size())
    return fail_publicly(errc::invalid_option,
                         "'" + offer + "' must end with the name of a topic, or with *");
  return all.find_topics(offer.substr(0, begin > 0 ? begin - 1 : 0))
      .transform([&](catalog_entry found) {
        found.name = offer.substr(begin);
        return found;
      });
}

/// A member whose tag repeats the name of an earlier tag ends with its number.
inline void add_member(catalog& to, const understudy::detail::member_row& member,
                       std::set<std::string>& names) {
  using sort = catalog_entry::sort;
  auto name = member.tag ? wire::detail::plain_name(*member.tag) : "";
  while (!names.insert(name).second)
    name += formatted("_{}", member.number);
  if (!member.requests)
    return;
  const auto prefix = name.empty() ? name : name + '.';
  const auto lists = member.requests();
  add_entries(to.requests, {prefix, sort::command, member.number}, lists.commands,
              member.lacks_payload);
  add_entries(to.requests, {prefix, sort::query, member.number}, lists.queries,
              member.lacks_payload);
  if (std::ranges::any_of(to.requests, [&](const auto& one) {
        return one.name == prefix + "send" && one.structure == "mailboxes";
      }))
    to.mailboxes.push_back({name, member.number});
  add_stream(to, name, prefix);
}

UNDERSTUDY_SEAM expected<catalog> catalog::of(const service_description& service) {
  try {
    catalog made;
    for (std::set<std::string> names; const auto& member : service.members)
      add_member(made, member, names);
    for (const auto& row : service.kinds) {
      auto& one = made.kinds.emplace_back(state_of(row));
      add_entries(one.requests,
                  {.name = one.name + '/',
                   .is = catalog_entry::sort::message,
                   .since = row.types->since,
                   .types = row.types},
                  row.messages);
      add_entries(one.requests,
                  {.name = one.name + '/',
                   .is = catalog_entry::sort::query,
                   .since = row.types->since,
                   .answer = row.answer,
                   .types = row.types},
                  row.queries);
    }
    return made;
  } catch (const std::exception& e) {
    return fail(errc::invalid_option,
                std::string{"admin.api: a serialize has thrown for its initial value: "}
                    + e.what());
  } catch (...) {
    return fail_publicly(errc::invalid_option,
                         "admin.api: a serialize has thrown for its initial value");
  }
}

UNDERSTUDY_SEAM expected<catalog_entry> catalog::find(std::string_view name) const {
  if (const auto found = std::ranges::find(requests, name, &catalog_entry::name);
      found != requests.end())
    return *found;
  std::vector<std::string> known;
  for (auto one : requests) {
    known.push_back(one.name);
    one.name = one.alias();
    if (one.name == name)
      return one;
  }
  for (const auto& one : kinds)
    for (auto message : one.requests) {
      known.push_back(message.name);
      if (name != message.name && !name.ends_with(':' + message.name))
        continue;
      return find_mailboxes(name == message.name ? "" : name.substr(0, name.find(':')))
          .transform([&](const named_member& boxes) {
            message.member = boxes.number;
            return message;
          });
    }
  auto hint = hint_at(name, known);
  for (const auto& one : known)
    if (hint.empty() && one.substr(one.find_last_of("./") + 1) == name)
      hint = "; did you mean " + one + '?';
  return fail_publicly(errc::invalid_option,
                       formatted("the service describes no request '{}'{}",
                                 understudy::detail::cut_text(name, 80),
                                 hint.empty() ? "; nodectl api lists those of admin.api" : hint));
}

UNDERSTUDY_SEAM expected<std::vector<catalog_entry>>
catalog::offer(const std::vector<std::string>& names) const {
  const auto refusal = [](const std::string& why) {
    return fail_publicly(errc::invalid_option, "admin.offers: " + why);
  };
  std::vector<catalog_entry> offered;
  for (const auto& name : names) {
    const bool is_stream = (':' + name).find(':' + std::string{topics_path}) != name.npos;
    auto found = is_stream ? stream_for(*this, name) : find(name);
    if (!found)
      return refusal(found.error().detail);
    if (found->structure == "mailboxes")
      return refusal("'" + name
                     + "' is a request of mailboxes, which reaches all actors; offer messages such "
                       "as order/cancel");
    if (std::ranges::contains(offered, found->name, &catalog_entry::name))
      return refusal("'" + found->name + "' is listed twice");
    found->is_offered = true;
    offered.push_back(std::move(*found));
  }
  for (const auto& one : kinds)
    for (const auto& message : one.requests)
      if (message.is_retired && !names.empty()
          && !std::ranges::contains(offered, message.name, &catalog_entry::name))
        offered.push_back(message);
  return offered;
}

UNDERSTUDY_SEAM expected<catalog::named_member>
catalog::find_mailboxes(std::string_view name) const {
  std::string names;
  for (const auto& one : mailboxes) {
    if (one.name == name || (name.empty() && mailboxes.size() == 1))
      return one;
    names += " '" + one.name + "'";
  }
  return fail_publicly(errc::invalid_option,
                       names.empty() ? "the state machine has no mailboxes"
                                     : "name one of the members with mailboxes:" + names);
}

UNDERSTUDY_SEAM expected<catalog_entry> catalog::find_topics(std::string_view name) const {
  std::string names;
  for (const auto& one : streams) {
    if (one.name == name || (name.empty() && streams.size() == 1))
      return one;
    names += " '" + one.name + "'";
  }
  return fail_publicly(errc::invalid_option, names.empty()
                                                 ? "the service describes no topics"
                                                 : "name one of the members with topics:" + names);
}

[[nodiscard]] inline std::string entry_json(const catalog_entry& entry) {
  constexpr std::array sorts{"command", "query", "message"};
  std::string fields;
  if (entry.fields->form == form::record)
    for (const auto& part : entry.fields->parts)
      add_to_list(fields, '{' + bytes_field("name", part.name) + ','
                              + bytes_field("type", type_text(part))
                              + ",\"since\":" + std::to_string(part.since) + ','
                              + json_field("initial", part, part.initial.view(), UINT32_MAX)
                                    .value_or("\"initial\":null")
                              + '}');
  return '{' + bytes_field("name", entry.name) + ',' + bytes_field("alias", entry.alias()) + ','
         + bytes_field("sort", sorts.at(static_cast<std::size_t>(entry.is))) + ','
         + bytes_field("structure", entry.structure) + ",\"since\":" + std::to_string(entry.since)
         + ",\"fields\":[" + fields + "],"
         + bytes_field("reply", entry.reply ? type_text(*entry.reply) : "null") + '}';
}

UNDERSTUDY_SEAM std::string catalog::as_json() const {
  std::string all;
  for (const auto& one : requests)
    if (one.for_operators)
      add_to_list(all, entry_json(one));
  for (const auto& one : kinds)
    for (const auto& request : one.requests)
      if (!request.is_retired)
        add_to_list(all, entry_json(request));
  return "{\"requests\":[" + all + "]}\n";
}

UNDERSTUDY_SEAM expected<converted_value> catalog_entry::encode(const std::string& json) const {
  auto made = bytes_from_json(*fields, json.empty() ? "{}" : json);
  if (!made)
    return made;
  made->data = wire::join_request({tag, made->data.view(), made->version});
  if (is == sort::message) // `mailboxes` accepts any bytes
    if (auto good = understudy::detail::decode_request(types->messages, made->data, "the message");
        !good)
      return std::unexpected{std::move(good.error())};
  return made;
}

} // namespace understudy::web::detail
