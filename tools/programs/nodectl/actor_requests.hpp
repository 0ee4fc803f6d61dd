// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads and prints the callers of unfinished messages, and the requests of their handlers.

#include "data_client.hpp"
#include "data_text.hpp"

#include <chrono>
#include <format>
#include <map>
#include <ostream>
#include <ranges>
#include <string>
#include <vector>

namespace nodectl {

/// Takes the reply to an erasure.
inline void print_abandoned(const json_tree& done, std::ostream& out) {
  for (const auto& one : done["abandoned"].items)
    out << "abandoned: " << request_line(one) << " (for message " << printable(one["asker_id"].text)
        << " to " << escaped(one.bytes_in("asker")) << ')' << std::endl;
}

/// Takes an item of `list_callers`.
inline void add_details(const json_tree& item, json_tree& message) {
  if (!item.bytes_in("caller").empty())
    message.items.push_back(item.items.at(1));
  if (const std::chrono::milliseconds date{std::stoll(item["date_ms"].text)}; date.count() > 0)
    message.items.push_back(
        {json_tree::kind::string,
         std::format("{:%FT%TZ}", std::chrono::sys_time<std::chrono::milliseconds>{date}), "date"});
}

/// Adds the fields `caller` and `date` to the messages that have them. They are set aside, or wait
/// for `name`.
inline void add_callers(data_client& service, std::vector<json_tree>& messages,
                        const std::string& name = {}) {
  const auto query = service.mailboxes() + "list_callers";
  if (service.entry(query).items.empty()) // the node has release 0.11.0
    return;
  for (const auto some : messages | std::views::chunk(1'024)) {
    std::string ids;
    for (const auto& one : some)
      understudy::web::add_to_list(ids, one["id"].dump());
    const auto found = service.ask_locally(
        service.call_of(query, "{\"ids\":[" + ids + "]," + bytes_field("name", name) + '}'));
    for (const auto& item : found["reply"]["items"].items)
      for (auto& one : some)
        if (one["id"].text == item["id"].text)
          add_details(item, one);
  }
}

/// Each function throws `command_end` if it fails.
class actor_requests {
public:
  /// Reads those of the names with this prefix.
  actor_requests(data_client& service, const std::string& prefix) {
    const auto query = service.mailboxes() + "list_requests";
    std::string from;
    for (bool has_more = true; has_more; has_more = !from.empty()) {
      const auto page = service.reply_to(query, bytes_field("prefix", prefix) + ','
                                                    + bytes_field("from", from));
      for (const auto& one : page["items"].items) {
        by_message_[one["asker_id"].text].push_back(one);
        if (one["is_awaited"].text == "true")
          awaited_[one.bytes_in("asker")] = one;
      }
      from = page["next"].text;
    }
  }

  /// Returns the field `requests` for a message.
  [[nodiscard]] json_tree of(const json_tree& message) const {
    const auto found = by_message_.find(message["id"].text);
    return {json_tree::kind::array,
            {},
            "requests",
            found == by_message_.end() ? std::vector<json_tree>{} : found->second};
  }

  /// Returns the field `waits_for` for a name, which is null unless its first message waits.
  [[nodiscard]] json_tree awaited_by(const json_tree& actor) const {
    const auto found = awaited_.find(actor.bytes_in("name"));
    auto field = found == awaited_.end() ? json_tree{} : found->second;
    field.name = "waits_for";
    return field;
  }

private:
  std::map<std::string, std::vector<json_tree>> by_message_;
  std::map<std::string, json_tree> awaited_; ///< by the name that waits
};

} // namespace nodectl
