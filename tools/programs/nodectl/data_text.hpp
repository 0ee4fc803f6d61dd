// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes the JSON of requests from arguments, and human-readable text from their replies.

#include "data_client.hpp"
#include "json_text.hpp"
#include "key_text.hpp"

#include <algorithm>
#include <cstdint>
#include <format>
#include <map>
#include <string>
#include <vector>

namespace nodectl {

/// Returns the field for `NAME=VALUE`. The value is a text if its field takes a text, or if it is
/// not JSON. `entry` is from `/admin/api`.
[[nodiscard]] inline std::string field_from(const std::string& word, const json_tree& entry) {
  const auto name = word.substr(0, word.find('='));
  const auto value = word.substr(name.size() + 1);
  const bool takes_text = std::ranges::any_of(entry["fields"].items, [&](const json_tree& field) {
    const auto& type = field["type"].text;
    return field["name"].text == name && (type.starts_with("string") || type.starts_with("base64"));
  });
  std::string text;
  if (takes_text || name.ends_with("_base64") || !nlohmann::json::accept(value))
    return bytes_field(name, value);
  understudy::web::detail::add_json_string(text, name);
  return text + ':' + value;
}

/// Returns the field `name` as JSON. A value in base64 keeps the name of its field.
[[nodiscard]] inline std::string value_text(const json_tree& from, const std::string& name) {
  for (const auto& item : from.items)
    if (item.name == name + "_base64" || item.name == name + "_bytes")
      return "{\"" + item.name + "\":" + item.dump() + '}';
  return from[name].dump();
}

[[nodiscard]] inline std::string seconds_in(const json_tree& from, const char* name) {
  const auto& text = from[name].text;
  return printable(text.substr(0, std::min(text.find('.'), text.size()) + 4)) + " s";
}

[[nodiscard]] inline std::string request_text(const json_tree& entry) {
  const auto version = [](const json_tree& of) {
    return of["since"].text == "1" ? "" : " (since version " + of["since"].text + ')';
  };
  auto text = printable(entry["sort"].text + ' ' + entry["name"].text + version(entry)) + '\n';
  for (const auto& field : entry["fields"].items)
    text += printable("  " + field["name"].text + ": " + field["type"].text + " = "
                      + value_text(field, "initial") + version(field))
            + '\n';
  return text + "  -> " + printable(entry["reply"].text) + '\n';
}

[[nodiscard]] inline std::string message_text(const json_tree& message) {
  const auto& type = message["message"].text;
  const auto caller = message.bytes_in("caller");
  return printable(type.empty() ? "(not described)" : type) + ' ' + value_text(message, "fields")
         + (caller.empty() ? "" : " from " + escaped(caller))
         + (message["date"].text.empty() ? "" : " at " + printable(message["date"].text));
}

/// Takes a request that a handler has made.
[[nodiscard]] inline std::string request_line(const json_tree& one) {
  const auto* state = one["is_open"].text != "true"     ? "has taken effect"
                      : one["is_paused"].text == "true" ? "waits, because that name is paused"
                                                        : "is open";
  return "request " + printable(one["id"].text) + ' ' + escaped(one.bytes_in("to")) + ' '
         + message_text(one) + ' ' + state
         + (one["may_stay"].text == "true" ? ", and may stay" : "");
}

/// Returns the arguments of `resume` for a pause, or for the fields of its command.
[[nodiscard]] inline std::string scope_text(const std::string& address, bool is_prefix) {
  const auto slash = address.find('/');
  if (slash == address.npos) // only an application can make such a pause
    return '\'' + escaped(address) + (is_prefix ? "' as a prefix" : "'");
  const auto name = escaped(address.substr(slash + 1));
  return escaped(address.substr(0, slash))
         + (name.empty() ? "" : (is_prefix ? " --prefix " : " ") + name);
}

/// Returns the age, the names and the reason of an item of `list_pauses`.
[[nodiscard]] inline std::string pause_text(const json_tree& pause) {
  const auto& age = pause["age"].text;
  const auto member = printable(pause["member"].text);
  const auto reason = escaped(pause.bytes_in("reason"));
  return scope_text(pause.bytes_in("name"), pause["is_prefix"].text == "true")
         + (member.empty() ? "" : " --member " + member) + " ("
         + printable(age.substr(0, age.find('.'))) + " s ago)"
         + (reason.empty() ? "" : ": " + reason);
}

[[nodiscard]] inline std::string timer_text(const json_tree& timer, const json_tree& details) {
  const bool repeats = !details["period"].text.empty() && details["period"].text != "0";
  return escaped(timer.bytes_in("key"))
         + (details["is_set_aside"].text == "true"
                ? " is set aside as message " + printable(timer["id"].text)
                : " in " + seconds_in(timer, "left"))
         + (repeats ? ", every " + seconds_in(details, "period") : "");
}

[[nodiscard]] inline std::string actor_text(const json_tree& actor) {
  auto host = escaped(actor.bytes_in("host_name"));
  if (host.empty())
    host = actor["host"].text == "0" ? "-" : "with the lease " + printable(actor["host"].text);
  auto text
      = "name     " + escaped(actor.bytes_in("name")) + "\nstate    " + value_text(actor, "state");
  if (actor["is_previous"].text == "true")
    text += "\nstruct   the previous one, of version " + printable(actor["state_version"].text);
  if (!actor["converted"].name.empty())
    text += "\nbecomes  " + actor["converted"].dump();
  if (const auto why = actor.bytes_in("conversion_error"); !why.empty())
    text += "\nbecomes  an error: " + escaped(why);
  if (!actor["rest"].text.empty())
    text += "\nmore     entries: repeat this with --after " + printable(actor["rest"].text);
  text += "\nhost     " + host + "\nwaiting  " + actor["waiting"].dump();
  if (actor["waiting"].text != "0")
    text += std::format(", the first for {} with {} retries", seconds_in(actor, "age"),
                        actor["retries"].dump());
  for (const auto& one : actor["messages"].items)
    text += "\nmessage  " + printable(one["id"].text) + ' ' + message_text(one);
  if (const auto& awaited = actor["waits_for"]; !awaited.items.empty())
    text += "\nasks     " + request_line(awaited);
  if (actor["set_aside"].text != "0")
    text += "\naside    " + actor["set_aside"].dump() + ": see nodectl aside";
  if (actor["delayed"].text != "0" && actor["delayed_messages"].items.empty())
    text += "\ndelayed  " + actor["delayed"].dump() + ", including timers";
  std::map<std::string, std::string> timers; // the messages by their ids
  for (const auto& one : actor["delayed_messages"].items)
    if (const auto line = printable(one["id"].text) + ' ' + message_text(one);
        one.bytes_in("timer").empty())
      text += "\ndelayed  " + line + " in " + seconds_in(one, "left");
    else
      timers[one["id"].text] = ": " + line;
  auto details = actor["timer_details"].items;
  details.resize(actor["timers"].items.size());
  for (auto next = details.begin(); const auto& one : actor["timers"].items)
    text += "\ntimer    " + timer_text(one, *next++) + timers[one["id"].text];
  if (timers.size() > details.size())
    text += "\nmore     timers: see --json";
  if (actor["pause"].is == json_tree::kind::object)
    text += "\npaused   " + pause_text(actor["pause"]);
  if (actor["is_on_trial"].text == "true")
    text += "\non trial while a message that has ended two hosts is set aside";
  if (actor["has_state"].text == "true" && !actor["digest"].text.empty())
    text += "\ndigest   " + printable(actor["digest"].text);
  return text + '\n';
}

[[nodiscard]] inline std::string aside_text(const json_tree& one) {
  auto text = printable(one["id"].text) + ' ' + escaped(one.bytes_in("to")) + ' '
              + message_text(one) + "\n  " + escaped(one.bytes_in("reason")) + '\n';
  for (const auto& asked : one["requests"].items)
    text += "  " + request_line(asked) + '\n';
  return text;
}

[[nodiscard]] inline std::vector<std::string> name_row(const json_tree& one) {
  const bool waits = one["waiting"].text != "0";
  return {escaped(one.bytes_in("name")), one["has_state"].text == "true" ? "yes" : "no",
          one["waiting"].dump(), waits ? seconds_in(one, "age") : "-", one["retries"].dump()};
}

[[nodiscard]] inline std::string awaited_cell(const json_tree& request) {
  return request.items.empty() ? "-"
                               : escaped(request.bytes_in("to"))
                                     + (request["is_paused"].text == "true" ? " (paused)" : "");
}

[[nodiscard]] inline std::string state_line(const json_tree& one) {
  return escaped(one.bytes_in("name")) + "  " + printable(one["digest"].text) + "  "
         + value_text(one, "state") + '\n';
}

[[nodiscard]] inline std::vector<std::string> size_row(const json_tree& one) {
  return {escaped(one.bytes_in("name")), one["state_bytes"].dump(), one["waiting_bytes"].dump(),
          one["aside_bytes"].dump()};
}

[[nodiscard]] inline std::vector<std::string> queue_row(const std::string& member,
                                                        const json_tree& one) {
  std::vector<std::string> row{
      escaped(member + (one["key"].items.empty() ? one.bytes_in("key") : one["key"].dump()))};
  for (const auto* name : {"ready", "delayed", "claimed", "failed", "waiters"})
    row.push_back(one["counts"][name].dump());
  row.push_back(one["counts"]["ready"].text == "0" ? "-" : seconds_in(one, "ready_age"));
  row.emplace_back(one["paused"].text == "true" ? "yes" : "no");
  return row;
}

} // namespace nodectl
