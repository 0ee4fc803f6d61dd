// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Prints the commands in the logs of the nodes, for `nodectl history`.
///
/// If no node has some entries in between, nodectl names those and exits with 3. The history omits
/// the steps within a transaction. A node remembers the newest 8,192 results without an effect,
/// which are marked `NOT APPLIED`. `<` marks an entry that can be older than its time. An entry
/// before a pause of the leader's process is older too, but has no mark.

#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/service/http/http_parameters.hpp>

#include "data_client.hpp"
#include "data_text.hpp"
#include "history_sources.hpp"
#include "options.hpp"

#include <algorithm>
#include <cstdint>
#include <format>
#include <map>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

namespace nodectl {

[[nodiscard]] inline std::string history_line(const json_tree& one) {
  const auto actor = one.bytes_in("actor");
  const auto why_void = one.bytes_in("not_applied");
  return one["index"].dump() + (one["may_be_older"].text == "true" ? " <" : "  ")
         + printable(one["time"].text) + "  " + escaped(one.bytes_in("sender")) + "  "
         + printable(one["request"].text) + (actor.empty() ? "" : " @" + escaped(actor)) + ' '
         + value_text(one, "fields")
         + (why_void.empty() ? "" : "  NOT APPLIED: " + escaped(why_void));
}

/// Begins at the node with the longest history. The other nodes add the entries that it lacks.
class history_printer {
public:
  history_printer(const options& told, admin_client& nodes, std::ostream& out, std::ostream& err)
      : told_{told}, service_{told, nodes, err}, out_{out}, err_{err},
        sources_{history_sources(told.addresses, nodes)} {}

  /// Throws `command_end` if it fails.
  void run() {
    while (!sources_.empty()) {
      const auto source = sources_.extract(sources_.begin());
      if (is_complete_ && source.key() == unknown_entry) {
        err_ << "nodectl: " << source.mapped() << " has not reported its history\n";
        continue;
      }
      try {
        print_pages(source.mapped());
      } catch (const command_end&) {
        if (sources_.empty() && !is_complete_)
          throw;
      }
    }
    if (!gaps_.empty())
      service_.refuse("the list lacks the entries" + gaps_
                          + " because snapshots have replaced them; another node may have them",
                      exit_code::unknown);
    if (!has_printed_ && !told_.data.request.empty())
      check_request(told_.data.request);
  }

private:
  /// Ends with the entry that was the node's newest at the first page.
  void print_pages(const std::string& at) {
    auto to = told_.data.to.value_or(UINT64_MAX);
    while (out_ && (!has_begun_ || from_ <= to)) {
      const auto page = service_.ask_at(at, page_request(to));
      const auto number = [&](const std::string& name) {
        return understudy::web::number_of(name, page[name].text).value_or(0);
      };
      const auto first = number("first");
      if (first > from_ && !sources_.empty() && sources_.begin()->first < first) {
        sources_.emplace(first, at); // the node has just taken a snapshot
        return;
      }
      to = number("last");
      if (!std::exchange(has_begun_, true))
        err_ << "nodectl: the kept history begins with entry " << first << '\n';
      else if (first > from_)
        gaps_ += std::format(" {} to {},", from_, first - 1);
      if (page["has_outcomes"].text == "false" && !std::exchange(has_warned_, true))
        err_ << "nodectl: the state machine of " << at
             << " did not reply, so results without an effect have no mark\n";
      for (const auto& one : page["items"].items) {
        out_ << (told_.keys.as_json ? one.dump() : history_line(one)) << '\n';
        has_printed_ = true;
      }
      is_complete_ = number("next") == 0;
      from_ = std::max(from_, is_complete_ ? to + 1 : number("next"));
      if (is_complete_)
        return;
    }
  }

  [[nodiscard]] request page_request(std::uint64_t to) const {
    request what{"GET",
                 "/admin/data/history",
                 {{"from", std::to_string(from_)},
                  {"to", std::to_string(to)},
                  {"request", told_.data.request},
                  {"actor", told_.data.actor}}};
    if (told_.data.all)
      what.query.emplace_back("all", "true");
    return what;
  }

  /// Refuses an unknown name. It follows the search, because the log also names the commands that
  /// the service does not describe.
  void check_request(const std::string& name) {
    std::vector<std::string> known{"message", "result"};
    for (const auto& one : service_.requests())
      if (one["sort"].text != "query") {
        const auto whole = one[one["alias"].text.empty() ? "name" : "alias"].text;
        known.insert(known.end(), {whole, whole.substr(whole.find_last_of("./:") + 1)});
      }
    if (!std::ranges::contains(known, name))
      service_.refuse(std::format(
          "--request: neither these entries nor nodectl api have a command or message {}{}",
          understudy::web::in_quotes(name), understudy::hint_at(name, known)));
  }

  const options& told_;
  data_client service_;
  std::ostream& out_;
  std::ostream& err_;
  std::multimap<std::uint64_t, std::string> sources_;
  std::uint64_t from_ = told_.data.from.value_or(1);
  std::string gaps_;
  bool has_begun_ = false;
  bool has_printed_ = false;
  bool has_warned_ = false;
  bool is_complete_ = false; ///< the last page was the end of its node's history
};

} // namespace nodectl
