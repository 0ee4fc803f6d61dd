// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Executes the commands of nodectl: chooses the nodes to ask, and prints their replies.

#include <understudy/core/errors.hpp>
#include <understudy/core/nearest_name.hpp>
#include <understudy/recovery/remains_image.hpp>
#include <understudy/recovery/survivors.hpp>

#include <nlohmann/json.hpp>

#include "../node/admin_table.hpp"
#include "backup_contents.hpp"
#include "door.hpp"
#include "events.hpp"
#include "json_text.hpp"
#include "options.hpp"
#include "restore.hpp"
#include "tables.hpp"
#include "top.hpp"

#include <ostream>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace nodectl {

class commands {
public:
  commands(const options& told, door& nodes, std::ostream& out, std::ostream& err,
           terminal_height height = {})
      : told_{told}, nodes_{nodes}, out_{out}, err_{err}, height_{std::move(height)} {}

  [[nodiscard]] exit_code run() {
    const auto& c = told_.command;
    if (const auto* row = node_program::find_admin_request(c))
      return admin_request(*row);
    if (c == "status")
      return status();
    if (c == "top")
      return show_top(told_, nodes_, out_, height_);
    if (c == "events")
      return events();
    if (c == "journal")
      return journal();
    if (c == "leave" || c == "snapshot" || c == "save")
      return at_one_node();
    if (c == "backup")
      return download(told_.addresses, "/admin/backup");
    if (c == "verify")
      return verify();
    if (c == "restore")
      return restore();
    if (c == "recover")
      return recover();
    if (c == "settings")
      return settings();
    if (c == "plan")
      return plan();
    return safe_to_stop();
  }

private:
  // -- all nodes ----------------------------------------------------------------------------------

  /// Returns the replies with their addresses. Adds a complaint for each node that did not reply.
  [[nodiscard]] std::vector<std::pair<std::string, nlohmann::json>> ask_all(const request& what) {
    std::vector<std::pair<std::string, nlohmann::json>> all;
    for (const auto& at : told_.addresses) {
      auto got = nodes_.ask(at, what);
      if (got.succeeded())
        all.emplace_back(at, std::move(got.body));
      else
        complain(at, got);
    }
    return all;
  }

  exit_code status() {
    std::vector<nlohmann::json> all;
    for (auto& [at, said] : ask_all({"GET", "/admin/status"}))
      all.push_back(std::move(said));
    out_ << status_table(all);
    return show_complaints(all.empty() ? exit_code::unknown : exit_code::done);
  }

  exit_code journal() {
    std::vector<nlohmann::json> lines;
    const auto nodes = ask_all({"GET", "/admin/status"});
    bool any = false;
    for (const auto& [at, said] : nodes) {
      const auto got = nodes_.ask(at, {"GET", "/admin/journal", {wait()}});
      if (!got.succeeded()) {
        complain(at, got);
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
    return show_complaints(any ? exit_code::done : exit_code::unknown);
  }

  exit_code events() {
    const auto histories = ask_all({"GET", "/admin/events"});
    event_printer printer{out_, err_};
    printer.print(histories);
    if (histories.empty() || !told_.follow)
      return show_complaints(histories.empty() ? exit_code::unknown : exit_code::done);
    printer.follow(told_.addresses, nodes_);
    return exit_code::done;
  }

  // -- one node -----------------------------------------------------------------------------------

  exit_code at_one_node() {
    std::string place = told_.addresses.front();
    if (!told_.member.empty()) {
      const auto nodes = ask_all({"GET", "/admin/status"});
      std::vector<std::string> names;
      std::vector<std::string> found;
      for (const auto& [at, said] : nodes) {
        names.push_back(text_in(said, "name"));
        if (names.back() == told_.member || text_in(said, "id") == told_.member)
          found.push_back(at);
      }
      if (found.size() != 1) {
        err_ << "nodectl: "
             << (found.empty() ? "no reachable node has the name or id "
                               : "several reachable nodes have the name ")
             << detail::in_quotes(told_.member)
             << (found.empty() ? understudy::hint_at(told_.member, names) : "; use an id") << '\n';
        return show_complaints(nodes.size() < told_.addresses.size() ? exit_code::unknown
                                                                     : exit_code::no);
      }
      place = found.front();
      complaints_.clear();
    }
    if (told_.command == "save")
      return download({place}, "/admin/remains");
    const bool leaves = told_.command == "leave";
    return ask_until_answered(
        {place},
        leaves ? request{"POST", "/admin/leave"} : request{"POST", "/admin/snapshot", {wait()}},
        [&](const nlohmann::json& said) {
          if (leaves)
            out_ << called(said)
                 << (detail::is_true(said, "kept_seat")
                         ? " has stopped and keeps its seat, because no other member could take "
                           "over\n"
                     : detail::is_true(said, "last_member")
                         ? " has left and was the last member of its cluster\n"
                         : " has left\n");
          else
            out_ << called(said) << " has stored its table up to entry " << text_in(said, "index")
                 << '\n';
          return exit_code::done;
        });
  }

  /// Writes the data of the first node that sends it intact to the file.
  exit_code download(const std::vector<std::string>& places, const char* route) {
    for (const auto& at : places) {
      const auto got = nodes_.ask(at, {"GET", route, {wait()}});
      if (!got.succeeded()) {
        complain(at, got);
        continue;
      }
      const auto image = std::as_bytes(std::span{got.raw});
      const auto data = understudy::decode_remains(image);
      if (!data) {
        complain(at, {.how = contact::silent, .why = data.error().detail});
        continue;
      }
      const auto then
          = told_.replace ? understudy::if_exists::replace : understudy::if_exists::refuse;
      if (const auto done = understudy::keep_remains(image, told_.file, then); !done)
        return refuse(done.error());
      out_ << "saved " << image.size() << " bytes, up to " << last_entry_of(*data) << '\n';
      return exit_code::done;
    }
    return show_complaints(exit_code::unknown);
  }

  // -- no node, only files ------------------------------------------------------------------------

  exit_code verify() {
    const auto contents = backup_contents(told_.file);
    if (!contents)
      return refuse(contents.error());
    out_ << printable(told_.file) << " is intact\n" << *contents;
    return exit_code::done;
  }

  exit_code restore() {
    if (const auto status = verify(); status != exit_code::done)
      return status;
    out_.flush();
    return refuse(become_founder(told_));
  }

  exit_code recover() {
    std::vector<understudy::remains> all;
    for (const auto& path : told_.paths) {
      auto left = understudy::remains_at(path);
      if (!left)
        return refuse(left.error());
      all.push_back(std::move(*left));
    }
    const auto best = understudy::inherit(all);
    if (!best)
      return refuse(best.error());
    for (const auto& line : best->losses)
      out_ << printable(line) << '\n';
    out_ << "To restore the cluster:\n"
         << "1. Stop all nodes of the old cluster.\n"
         << "2. Run node --recover " << told_.paths[best->from]
         << " --data DIR with an empty directory.\n"
         << "3. Start the other nodes with empty directories and that node as --seed.\n";
    return exit_code::done;
  }

  exit_code refuse(const understudy::failure& why) {
    err_ << "nodectl: " << to_string(why.code) << ": " << printable(why.detail) << '\n';
    return exit_code::no;
  }

  // -- any node, or the leader --------------------------------------------------------------------

  exit_code admin_request(const node_program::admin_row& row) {
    const auto* parameter = row.argument.parameter;
    const bool is_number = row.argument.kind == node_program::argument_kind::number;
    request what{"POST", row.path(), {wait()}};
    if (const auto value = is_number ? std::to_string(told_.number) : told_.member; !value.empty())
      what.query.emplace_back(parameter, value);
    return ask_until_answered(told_.addresses, what, [&](const nlohmann::json& said) {
      const auto subject = is_number ? std::string{parameter} + ' ' + text_in(said, parameter)
                                     : called(part_in(said, parameter));
      out_ << (subject.empty() ? "the member" : subject) << ' ' << row.success << " (entry "
           << text_in(said, "index") << ")\n";
      return exit_code::done;
    });
  }

  exit_code settings() {
    if (told_.settings.is_null())
      return ask_until_answered(told_.addresses, {"GET", "/admin/settings", {wait()}},
                                [&](const nlohmann::json& said) {
                                  out_ << settings_table(said);
                                  return exit_code::done;
                                });
    return ask_until_answered(told_.addresses,
                              {"PUT", "/admin/settings", {wait()}, told_.settings.dump()},
                              [&](const nlohmann::json& said) {
                                out_ << settings_table(part_in(said, "settings"));
                                return exit_code::done;
                              });
  }

  exit_code plan() {
    request what{"GET", "/admin/plan", {wait()}};
    for (const auto& name : told_.dies)
      what.query.emplace_back("dies", name);
    for (const auto& name : told_.leaves)
      what.query.emplace_back("leaves", name);
    return ask_until_answered(told_.addresses, what, [&](const nlohmann::json& said) {
      out_ << plan_text(said);
      return exit_code::done;
    });
  }

  exit_code safe_to_stop() {
    return ask_until_answered(
        told_.addresses, {"GET", "/admin/safe-to-stop", {wait(), {"member", told_.member}}},
        [&](const nlohmann::json& said) {
          const bool safe = detail::is_true(said, "safe");
          out_ << called(part_in(said, "member"))
               << (safe ? " can be stopped" : " should not be stopped: " + text_in(said, "why"))
               << '\n';
          return safe ? exit_code::done : exit_code::no;
        });
  }

  /// Sends the request to one node after another, until a node executes or rejects it.
  template <class Use>
  exit_code ask_until_answered(const std::vector<std::string>& places, const request& what,
                               Use use) {
    for (const auto& at : places) {
      const auto got = nodes_.ask(at, what);
      if (got.succeeded())
        return use(got.body);
      complain(at, got);
      if (is_for_others(got, what.method == "GET"))
        continue;
      if (is_certain(got))
        return show_complaints(exit_code::no);
      complaints_ += "nodectl: the outcome is unknown; the request may still be executed\n";
      break;
    }
    return show_complaints(exit_code::unknown);
  }

  /// Returns true if the node certainly did not execute the request.
  [[nodiscard]] static bool is_certain(const reply& got) {
    return got.how == contact::unreachable || text_in(got.body, "certainty") == "not_applied";
  }

  /// Returns true if the next node may succeed, because this node is stopping or is not the leader.
  ///
  /// nodectl stops at a change that may have been executed. It also stops at a change that timed
  /// out, because the change would time out again.
  [[nodiscard]] static bool is_for_others(const reply& got, bool question) {
    if (got.how != contact::answered)
      return question || got.how == contact::unreachable;
    if (question)
      return got.status >= 500;
    return (got.status == 500 || got.status == 503) && is_certain(got);
  }

  [[nodiscard]] std::pair<std::string, std::string> wait() const {
    return {"timeout", nlohmann::json(told_.timeout).dump()};
  }

  void complain(const std::string& at, const reply& got) {
    complaints_ += complaint_about(at, got);
  }

  exit_code show_complaints(exit_code status) {
    err_ << complaints_;
    return status;
  }

  const options& told_;
  door& nodes_;
  std::ostream& out_;
  std::ostream& err_;
  terminal_height height_;
  std::string complaints_; ///< printed if no node replied, or if all nodes were asked
};

} // namespace nodectl
