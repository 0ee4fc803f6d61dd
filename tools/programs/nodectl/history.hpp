// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Prints the commands in the log of a node, for `nodectl history`.

#include <understudy/http/http_parameters.hpp>

#include "data_client.hpp"
#include "data_text.hpp"
#include "options.hpp"

#include <cstdint>
#include <ostream>
#include <string>
#include <utility>

namespace nodectl {

[[nodiscard]] inline std::string history_line(const json_tree& one) {
  const auto actor = one.bytes_in("actor");
  return one["index"].dump() + (one["may_be_older"].text == "true" ? " <" : "  ")
         + printable(one["time"].text) + "  " + escaped(one.bytes_in("sender")) + "  "
         + printable(one["request"].text) + (actor.empty() ? "" : " @" + escaped(actor)) + ' '
         + value_text(one, "fields");
}

/// Ends with the entry that was the newest at the first page. Throws `command_end` if it fails.
inline void print_history(const options& told, data_client& service, std::ostream& out,
                          std::ostream& err) {
  auto from = told.data.from.value_or(1);
  auto to = told.data.to.value_or(UINT64_MAX);
  for (bool is_first = true; out && (is_first || from > 0); is_first = false) {
    request what{"GET",
                 "/admin/data/history",
                 {{"from", std::to_string(from)},
                  {"to", std::to_string(to)},
                  {"request", told.data.request},
                  {"actor", told.data.actor}}};
    if (told.data.all)
      what.query.emplace_back("all", "true");
    const auto page = service.ask(std::move(what));
    const auto number = [&](const std::string& name) {
      return understudy::web::number_of(name, page[name].text).value_or(0);
    };
    if (is_first)
      err << "nodectl: the kept history begins with entry " << number("first") << '\n';
    else if (number("first") > from)
      service.refuse("a snapshot has just replaced the entries before " + page["first"].text
                         + ", so the list is incomplete; another node may still have them",
                     exit_code::unknown);
    for (const auto& one : page["items"].items)
      out << (told.keys.as_json ? one.dump() : history_line(one)) << '\n';
    from = number("next");
    if (is_first)
      to = number("last");
  }
}

} // namespace nodectl
