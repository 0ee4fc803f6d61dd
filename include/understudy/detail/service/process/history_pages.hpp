// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the commands that a node has applied since its newest snapshot, for `nodectl history`.

#include <understudy/detail/runtime/recovery/entry_reader.hpp>
#include <understudy/detail/runtime/recovery/session_owners.hpp>
#include <understudy/detail/service/admin/event_log.hpp>
#include <understudy/detail/service/http/call_parameters.hpp>
#include <understudy/detail/service/json/logged_requests.hpp>
#include <understudy/status/status.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>

namespace understudy::web::detail {

struct history_filter {
  explicit history_filter(call_parameters& given)
      : from{given.number("from", 1)}, to{given.number("to", UINT64_MAX)},
        request{given.text("request").value_or("")}, actor{given.text("actor").value_or("")},
        shows_routine{given.flag("all", !request.empty())} {
    if (!actor.empty() && actor.find('/') == actor.npos) // a whole kind
      actor += '/';
  }

  [[nodiscard]] bool admits(const logged_request& one) const {
    return (shows_routine || !one.is_routine) && (request.empty() || one.is_called(request))
           && (actor.empty() || one.involves(actor));
  }

  log_index from;
  log_index to;
  std::string request;
  std::string actor;
  bool shows_routine;
};

/// The outcomes that the log does not show. They come from the node's own state machine.
struct known_outcomes {
  struct item {
    std::string reason = {}; ///< why the request had no effect; may be empty
    std::string actor = {};  ///< that the request concerns; may be empty
  };

  /// Takes the response to a `list_void_results`.
  void add(const http_answer& got) {
    is_complete = is_complete && got.status == 200;
    const auto body = parse_json_tree(got.body).value_or(json_tree{});
    for (const auto& one : body["reply"]["items"].items)
      items[{one["index"].text, one["turn"].text}] = {one.bytes_in("reason"), one.bytes_in("name")};
  }

  [[nodiscard]] item of(log_index entry, const logged_request& one) const {
    const auto found = one.turn && !items.empty()
                           ? items.find({std::to_string(entry.value), std::to_string(*one.turn)})
                           : items.end();
    return found == items.end() ? item{} : found->second;
  }

  std::map<std::pair<std::string, std::string>, item> items; ///< by entry and turn
  bool is_complete = true;
};

/// Thread-safe. It waits for the disk, and serves one caller at a time.
class history_pages {
public:
  history_pages(const catalog& all, command_splitter::namer name_of) : splitter_{all, name_of} {}

  /// Returns one page as JSON. `now` must be older than `log` and `outcomes`, which then cover all
  /// applied entries.
  [[nodiscard]] expected<std::string> read(const remains& log, const node_status& now,
                                           const history_filter& filter,
                                           const known_outcomes& outcomes) {
    const std::lock_guard lock{mutex_};
    const auto covered = log.kept.base ? log.kept.base->at.index : log_index{};
    const auto newest = std::max(now.applied, now.measures.replica.failed_entry);
    const auto last = std::min(newest, filter.to);
    std::string items;
    std::size_t bytes_read = 0;
    log_index next;
    const auto add = [&](const entry& e) {
      if (e.index > last)
        return false;
      if (items.size() >= page_bytes || bytes_read >= searched_bytes) {
        next = e.index;
        return false;
      }
      bytes_read += e.weight_bytes();
      add_items(items, e, now, filter, outcomes);
      return true;
    };
    return owners_.follow(log, last)
        .and_then([&] { return entry_reader{log}.visit_from(filter.from, add); })
        .transform([&] {
          return "{\"first\":" + std::to_string(covered.next().value)
                 + ",\"last\":" + std::to_string(last.value)
                 + ",\"next\":" + (next == log_index{} ? "null" : std::to_string(next.value))
                 + ",\"has_outcomes\":" + (outcomes.is_complete ? "true" : "false") + ",\"items\":["
                 + items + "]}\n";
        });
  }

private:
  // A page ends with the entry that reaches one of these sizes.
  static constexpr std::size_t page_bytes = 512 << 10;
  static constexpr std::size_t searched_bytes = 4 << 20;

  void add_items(std::string& to, const entry& e, const node_status& now,
                 const history_filter& filter, const known_outcomes& outcomes) {
    const auto* logged = e.as<command>();
    if (!logged)
      return;
    for (auto& one : splitter_.split(logged->body)) {
      const auto outcome = outcomes.of(e.index, one);
      if (one.actor.empty())
        one.actor = outcome.actor;
      const auto mark
          = outcome.reason.empty() ? "" : ',' + bytes_field("not_applied", outcome.reason);
      if (filter.admits(one))
        add_to_list(to, "{\"index\":" + std::to_string(e.index.value) + ',' + time_of(e, now) + ','
                            + bytes_field("sender", one.sender.empty()
                                                        ? owners_.name_of(logged->session)
                                                        : one.sender)
                            + ',' + bytes_field("request", one.name) + ','
                            + bytes_field("actor", one.actor) + ',' + one.fields() + mark + '}');
    }
  }

  /// The log has no dates, so this counts back from the last applied entry. Log time pauses between
  /// two leaders. An entry of an earlier leader can therefore be older than the result.
  [[nodiscard]] static std::string time_of(const entry& e, const node_status& now) {
    using namespace std::chrono;
    const auto age = steady_clock::now() - now.measures.replica.founded_at - e.stamp.since_founding;
    const bool is_bound = e.term != now.term || !now.ready;
    return bytes_field("time", as_utc(system_clock::now() - age))
           + ",\"may_be_older\":" + (is_bound ? "true" : "false");
  }

  std::mutex mutex_;
  command_splitter splitter_;
  understudy::detail::session_owners owners_;
};

} // namespace understudy::web::detail
