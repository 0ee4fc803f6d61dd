// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Executes the admin commands of nodectl: chooses the nodes to ask, and prints their replies.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/runtime/recovery/remains_draft.hpp>
#include <understudy/detail/service/admin/admin_table.hpp>
#include <understudy/storage/remains_image.hpp>
#include <understudy/storage/survivors.hpp>

#include <nlohmann/json.hpp>

#include "admin_client.hpp"
#include "backup_contents.hpp"
#include "events.hpp"
#include "health.hpp"
#include "history_sources.hpp"
#include "json_text.hpp"
#include "node_asker.hpp"
#include "options.hpp"
#include "pauses.hpp"
#include "progress_line.hpp"
#include "replaced_backup.hpp"
#include "rescue.hpp"
#include "restore.hpp"
#include "standard_streams.hpp"
#include "tables.hpp"
#include "top.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <filesystem>
#include <format>
#include <iostream>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace nodectl {

class commands {
public:
  commands(const options& told, admin_client& nodes, std::ostream& out, std::ostream& err,
           terminal_height height = {}, bool shows_progress = false, std::istream& in = std::cin)
      : told_{told}, nodes_{nodes}, in_{in}, out_{out}, err_{err}, height_{std::move(height)},
        terminal_{shows_progress ? &err : nullptr} {}

  [[nodiscard]] exit_code run() {
    const auto& c = told_.command;
    if (const auto* row = understudy::web::find_admin_request(c, !told_.settings.is_null()))
      return told_.node.empty() ? send(*row, told_.addresses) : send_to_named_node(*row);
    if (c == "top")
      return show_top(told_, nodes_, out_, height_);
    if (c == "health")
      return judge_health();
    if (c == "verify")
      return verify();
    if (c == "restore")
      return restore();
    const auto all = open_paths();
    if (!all)
      return refuse(all.error());
    return c == "rescue" ? report(rescue(*all, told_, out_)) : recover(*all);
  }

private:
  using admin_request = understudy::web::admin_request;

  /// Sends an admin request, and presents the reply in the view of its row.
  exit_code send(const admin_request& row, const std::vector<std::string>& places) {
    using nlohmann::json;
    using understudy::web::reply_view;
    const auto what = request_of(row, row.name == "bootstrap" ? await_any(places) : told_.timeout);
    const auto print = [&](auto text_of) {
      return ask_until_answered(places, what, [&](const json& said) {
        out_ << text_of(said);
        return exit_code::done;
      });
    };
    switch (row.command.view) {
    case reply_view::sentence:
      return print([&](const json& said) {
        const auto unmet = text_in(said, "unmet");
        return sentence_text(row.command.sentence, said) + (unmet.empty() ? "" : unmet + '\n');
      });
    case reply_view::members:
      return status();
    case reply_view::events:
      return events(what);
    case reply_view::journal:
      return journal(what);
    case reply_view::leave:
      return print(leave_text);
    case reply_view::settings:
      return print([&](const json& said) {
        return settings_table(row.takes_settings ? part_in(said, "settings") : said);
      });
    case reply_view::plan:
      return print(plan_text);
    case reply_view::safety:
      return ask_until_answered(places, what, [&](const json& said) {
        out_ << safety_text(said);
        return detail::is_true(said, "safe") ? exit_code::done : exit_code::no;
      });
    case reply_view::backup:
    case reply_view::remains:
      if (uses_stream() && told_.before == 0)
        return stream(places, what);
      return download(told_.before > 0 ? longest_history_first() : places, what);
    }
    return exit_code::unknown;
  }

  /// Waits until one of the nodes has started. Returns the rest of the timeout, in seconds.
  [[nodiscard]] double await_any(const std::vector<std::string>& places) {
    using namespace std::chrono;
    const auto end = steady_clock::now() + duration<double>{told_.timeout};
    const auto is_starting = [&](const std::string& at) {
      const auto got = nodes_.ask(at, {"GET", "/status"});
      return got.how == contact::unreachable || got.status == 503;
    };
    while (steady_clock::now() + 100ms < end && std::ranges::all_of(places, is_starting))
      std::this_thread::sleep_for(50ms);
    return std::max(0.1, std::round(duration<double>{end - steady_clock::now()}.count() * 10) / 10);
  }

  [[nodiscard]] request request_of(const admin_request& row, double timeout) const {
    request what{row.method, row.path(), told_.query};
    if (row.takes_timeout)
      what.query.emplace(what.query.begin(), "timeout", nlohmann::json(timeout).dump());
    if (row.takes_settings)
      what.body = told_.settings.dump();
    return what;
  }

  // -- all nodes ----------------------------------------------------------------------------------

  /// Returns the replies with their addresses. Adds a complaint for each node that did not reply.
  [[nodiscard]] std::vector<std::pair<std::string, nlohmann::json>> ask_all(const request& what) {
    std::vector<std::pair<std::string, nlohmann::json>> all;
    for (const auto& at : told_.addresses) {
      auto got = nodes_.ask(at, what);
      if (got.succeeded())
        all.emplace_back(at, std::move(got.body));
      else
        asker_.complain(at, got);
    }
    return all;
  }

  [[nodiscard]] std::vector<nlohmann::json> statuses() {
    std::vector<nlohmann::json> all;
    for (auto& [at, said] : ask_all(plain_request("status")))
      all.push_back(std::move(said));
    return all;
  }

  exit_code judge_health() {
    const auto verdict = health_of(statuses());
    out_ << verdict.text;
    return asker_.show_complaints(verdict.status);
  }

  exit_code status() {
    const auto all = statuses();
    if (all.empty())
      return asker_.show_complaints(exit_code::unknown);
    auto best = detail::most_current(all);
    const auto pauses = pauses_in(best, told_, nodes_, err_);
    auto text = status_table(all);
    for (const auto& one : pauses) {
      best["pauses"].push_back(nlohmann::json::parse(one.dump()));
      text += "paused: " + pause_text(one) + '\n';
    }
    out_ << (told_.keys.as_json ? best.dump() + '\n' : text);
    return asker_.show_complaints(exit_code::done);
  }

  exit_code journal(const request& what) {
    std::vector<nlohmann::json> lines;
    const auto nodes = ask_all(plain_request("status"));
    bool any = false;
    for (const auto& [at, said] : nodes) {
      const auto got = nodes_.ask(at, what);
      if (!got.succeeded()) {
        asker_.complain(at, got);
        continue;
      }
      any = true;
      for (auto& line : items_in(got.body, "lines")) {
        line["node"] = called(said);
        lines.push_back(std::move(line));
      }
    }
    if (any)
      out_ << journal_table(std::move(lines));
    return asker_.show_complaints(any ? exit_code::done : exit_code::unknown);
  }

  exit_code events(request what) {
    const bool follows = std::erase(what.query, understudy::web::name_value{"follow", "true"}) > 0;
    const auto histories = ask_all(what);
    event_printer printer{out_, err_};
    printer.print(histories);
    if (histories.empty() || !follows)
      return asker_.show_complaints(histories.empty() ? exit_code::unknown : exit_code::done);
    printer.follow(told_.addresses, nodes_);
    return exit_code::done;
  }

  // -- one node -----------------------------------------------------------------------------------

  exit_code send_to_named_node(const admin_request& row) {
    const auto nodes = ask_all(plain_request("status"));
    std::vector<std::string> names;
    std::vector<std::string> found;
    for (const auto& [at, said] : nodes) {
      names.push_back(text_in(said, "name"));
      if (names.back() == told_.node || text_in(said, "id") == told_.node)
        found.push_back(at);
    }
    if (found.size() != 1) {
      err_ << "nodectl: "
           << (found.empty() ? "no reachable node has the name or id "
                             : "several reachable nodes have the name ")
           << detail::in_quotes(told_.node)
           << (found.empty() ? understudy::hint_at(told_.node, names) : "; use an id") << '\n';
      return asker_.show_complaints(nodes.size() < told_.addresses.size() ? exit_code::unknown
                                                                          : exit_code::no);
    }
    asker_.forget_complaints();
    return send(row, found);
  }

  [[nodiscard]] std::vector<std::string> longest_history_first() {
    return history_sources(told_.addresses, nodes_) | std::views::values
           | std::ranges::to<std::vector>();
  }

  [[nodiscard]] bool uses_stream() const { return told_.file == standard_stream; }

  /// Passes the data of the first node that sends any to the standard output, without a file. No
  /// other node can continue a broken transfer.
  exit_code stream(const std::vector<std::string>& places, request what) {
    backup_stream to{out_};
    understudy::expected<void> written;
    what.on_file = [&](std::string_view part, std::uint64_t) {
      written = to.append(part);
      return written.has_value();
    };
    for (auto at = places.begin(); at != places.end() && to.size() == 0; ++at) {
      const auto got = ask_for_file(*at, what);
      if (!written)
        return refuse(written.error());
      if (got.succeeded() && to.is_complete()) {
        report(std::format("saved {} bytes", to.size()));
        return is_doubtful_ ? exit_code::weakened : exit_code::done;
      }
      asker_.complain(*at, got.succeeded()
                               ? reply{.how = contact::silent, .why = "the backup ends early"}
                               : got);
    }
    const auto status = asker_.show_complaints(exit_code::unknown);
    if (to.size() > 0)
      err_ << "nodectl: the standard output has an incomplete backup; discard it\n";
    return status;
  }

  reply ask_for_file(const std::string& at, const request& what) {
    auto got = nodes_.ask(at, what);
    if (!got.warning.empty())
      err_ << "nodectl: warning: " << printable(got.warning) << '\n';
    const bool is_whole = told_.before == 0 && told_.query.empty(); // an earlier state may be good
    is_doubtful_ = !got.warning.empty() && told_.command == "backup" && is_whole;
    return got;
  }

  /// Writes the data of the first node that sends it intact to the file.
  exit_code download(const std::vector<std::string>& places, const request& what) {
    const auto then
        = told_.replace ? understudy::if_exists::replace : understudy::if_exists::refuse;
    auto status = exit_code::unknown;
    for (const auto& at : places) {
      understudy::remains_draft draft{
          uses_stream() ? understudy::detail::temporary_path().string() : told_.file, then};
      if (const auto done = draft.begin(); !done)
        return refuse(uses_stream() ? understudy::detail::without_temporary_space(done.error())
                                    : done.error());
      const auto data = receive(at, what, draft);
      if (!data)
        return refuse(data.error());
      if (!*data)
        continue;
      if (told_.before > 0) {
        const auto why = why_not_before(**data, told_.before);
        if (why.empty())
          return report(make_way(told_.file, **data).and_then([&] {
            return go_back(**data, told_, then, out_);
          }));
        asker_.complain(at, {.body = {{"error", "rejected"}, {"detail", why}}});
        status = exit_code::no;
        continue;
      }
      return keep(draft, **data);
    }
    return asker_.show_complaints(status);
  }

  /// A doubtful backup replaces no file. It is still kept, because a later build may restore it.
  exit_code keep(understudy::remains_draft& draft, const understudy::remains& data) {
    std::error_code unknown;
    auto path = told_.file;
    if (is_doubtful_ && told_.replace && std::filesystem::exists(path, unknown)) {
      path += ".doubtful";
      err_ << "nodectl: "
           << printable(std::format("{} stays, and the new backup is {}", told_.file, path))
           << '\n';
    }
    if (const auto done = make_way(path, data).and_then([&] { return draft.keep_as(path); }); !done)
      return refuse(done.error());
    out_ << "saved " << draft.size() << " bytes, up to " << last_entry_of(data) << '\n';
    return is_doubtful_ ? exit_code::weakened : exit_code::done;
  }

  understudy::expected<void> make_way(const std::string& path, const understudy::remains& data) {
    if (!told_.replace || uses_stream())
      return {};
    return set_aside_precious(path, data).transform([&](const std::string& moved) {
      if (!moved.empty())
        err_ << "nodectl: warning: " << printable(moved) << '\n';
    });
  }

  /// Writes the data of one node to `draft`, and verifies it. Adds a complaint and returns nothing
  /// if the node sends no intact data. Fails if the file cannot be written.
  understudy::expected<std::optional<understudy::remains>>
  receive(const std::string& at, request what, understudy::remains_draft& draft) {
    progress_line progress{terminal_};
    const auto show = progress.of("receiving");
    understudy::expected<void> written;
    what.on_file = [&](std::string_view part, std::uint64_t size) {
      written = draft.append(std::as_bytes(std::span{part}));
      show({draft.size(), size});
      return written.has_value();
    };
    auto got = ask_for_file(at, what);
    if (!written)
      return std::unexpected{written.error()};
    if (got.succeeded()) {
      auto data = draft.verify("the received file", progress.of("checking"));
      if (data)
        return std::optional{std::move(*data)};
      if (data.error().code != understudy::errc::undecodable)
        return std::unexpected{data.error()};
      got = {.how = contact::silent, .why = printable(data.error().detail)};
    }
    asker_.complain(at, got);
    return std::nullopt;
  }

  // -- no node, only files ------------------------------------------------------------------------

  exit_code verify() {
    const auto contents = backup_contents(told_.file, in_, terminal_);
    if (!contents) {
      const auto status = refuse(contents.error());
      return contents.error().code == understudy::errc::storage_full ? exit_code::unknown : status;
    }
    out_ << printable(understudy::detail::backup_name(told_.file)) << " is intact\n" << *contents;
    return exit_code::done;
  }

  exit_code restore() {
    if (understudy::detail::is_pipe(told_.file)) // it is read twice
      return refuse({understudy::errc::storage_failed, told_.file + ": restore needs a file"});
    if (const auto status = verify(); status != exit_code::done)
      return status;
    out_.flush();
    return refuse(become_founder(told_));
  }

  [[nodiscard]] understudy::expected<std::vector<understudy::remains>> open_paths() const {
    std::vector<understudy::remains> all;
    for (const auto& path : told_.paths) {
      auto left = understudy::open_remains(path, progress_line{terminal_}.of("checking"));
      if (!left)
        return std::unexpected{left.error()};
      all.push_back(std::move(*left));
    }
    return all;
  }

  exit_code report(const understudy::expected<std::string>& outcome) {
    if (!outcome)
      return refuse(outcome.error());
    (uses_stream() ? err_ : out_) << printable(*outcome) << '\n';
    return exit_code::done;
  }

  exit_code recover(const std::vector<understudy::remains>& all) {
    const auto best = understudy::inherit(all);
    if (!best)
      return refuse(best.error());
    for (const auto& line : best->losses)
      out_ << printable(line) << '\n';
    out_ << "To restore the cluster:\n"
         << "1. Stop all nodes of the old cluster.\n"
         << "2. Run node --recover " << told_.paths[best->from]
         << " --data DIR with an empty directory, or your service in place of node.\n"
         << "   Beyond loopback, run nodectl bootstrap, or create the file bootstrap-once in DIR.\n"
         << "3. Start the other nodes with empty directories and that node as --seed.\n";
    return exit_code::done;
  }

  exit_code refuse(const understudy::failure& why) {
    err_ << "nodectl: " << to_string(why.code) << ": " << printable(why.detail) << '\n';
    return exit_code::no;
  }

  // -- any node, or the leader --------------------------------------------------------------------

  /// Sends the request to one node after another, until a node executes or rejects it.
  template <class Use>
  exit_code ask_until_answered(const std::vector<std::string>& places, const request& what,
                               Use use) {
    const auto got = asker_.ask(places, what);
    return got ? use(got->body) : got.error();
  }

  const options& told_;
  admin_client& nodes_;
  std::istream& in_;
  std::ostream& out_;
  std::ostream& err_;
  terminal_height height_;
  std::ostream* terminal_;   ///< shows the progress; may be null
  bool is_doubtful_ = false; ///< the node's build may be unable to restore the last backup
  node_asker asker_{nodes_, err_};
};

} // namespace nodectl
