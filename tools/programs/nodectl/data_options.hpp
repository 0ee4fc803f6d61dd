// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The arguments of the commands of nodectl that show and repair the data of any service.

#include <CLI/CLI.hpp>

#include "key_options.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nodectl {

struct data_options {
  std::string request = {}; ///< or the message
  std::string kind = {};
  std::optional<std::string> name = {};
  std::optional<std::string> prefix = {};
  std::vector<std::string> words = {}; ///< the fields of a request, or the ids of messages
  std::string member = {};
  std::optional<std::uint64_t> version = {};
  std::optional<std::string> key = {}; ///< the idempotency key
  std::optional<std::string> delay = {};
  std::optional<std::uint64_t> from = {}; ///< the first entry for `history`
  std::optional<std::uint64_t> to = {};
  std::string actor = {};
  std::string after = {}; ///< the cursor for `follow` or `actor`
  std::optional<std::uint64_t> count = {};
  std::string reason = {};
  std::optional<std::string> state = {};    ///< as JSON, or `-`
  std::optional<std::string> timer = {};    ///< its key
  std::optional<std::uint64_t> digest = {}; ///< that the stored state must have
  std::optional<std::string> caller = {};   ///< as the hook names it
  bool follows = false;
  bool with_states = false;
  bool only_largest = false;
  bool only_stuck = false;
  bool all = false;
  bool is_confirmed = false;
  bool stops_at_report = false;

  /// Returns `KIND/NAME`, or the beginning of it that the arguments give.
  [[nodiscard]] std::string address() const {
    return (kind.empty() ? "" : kind + '/') + name.value_or(prefix.value_or(""));
  }
};

[[nodiscard]] inline bool is_data_command(std::string_view name) {
  constexpr std::array<std::string_view, 23> all{
      "api",           "call",        "send",         "actors",       "actor",  "aside",
      "revive",        "erase-aside", "erase-actors", "raise-kinds",  "queues", "history",
      "finish-update", "topics",      "follow",       "erase-topics", "pause",  "resume",
      "set-aside",     "set-state",   "cancel-timer", "purge",        "compare"};
  return std::ranges::contains(all, name);
}

namespace detail {

inline CLI::Option* add_text(CLI::App* to, const char* name, std::optional<std::string>& value,
                             const char* help) {
  return to->add_option_function<std::string>(
      name, [&value](const std::string& text) { value = text; }, help);
}

inline void add_history(CLI::App& app, data_options& o, key_options& common) {
  auto* history = app.add_subcommand("history", "print the commands in the log, newest last");
  add_number(*history, "--from", o.from, "the first entry; default: the oldest that is kept");
  add_number(*history, "--to", o.to, "the last entry; default: the newest");
  history->add_option("--request", o.request, "only this command or message")->type_name("NAME");
  history->add_option("--actor", o.actor, "only this actor, or with a final slash all below it")
      ->type_name("KIND/NAME");
  history->add_flag("--all", o.all, "also the routine commands of the hosts of named actors");
  history->add_flag("--json", common.as_json, "print a JSON object on each line");
}

inline void add_finish_update(CLI::App& app, data_options& o) {
  auto* finish = app.add_subcommand("finish-update",
                                    "take the remaining steps of an update; this cannot be undone");
  finish->add_flag("--stop-at-report", o.stops_at_report,
                   "take no step while a node reports a difference");
  finish->add_flag("--yes", o.is_confirmed, "take the steps after such a report without a question")
      ->excludes("--stop-at-report");
}

inline void add_purge(CLI::App& app, data_options& o) {
  auto* purge = app.add_subcommand("purge", "remove deleted data from the files of all nodes");
  add_text(purge, "--caller", o.caller,
           "keep the stored replies of other callers, except at erased actors")
      ->type_name("NAME");
  purge->add_flag("--yes", o.is_confirmed, "purge without a question");
}

inline void add_topic_commands(CLI::App& app, data_options& o, key_options& common) {
  auto* list = app.add_subcommand("topics", "print the topics, with the numbers of their events");
  auto* follow = app.add_subcommand("follow", "print the events of a topic as they arrive");
  auto* erase = app.add_subcommand("erase-topics", "delete the events of topics");
  for (auto* command : {follow, erase})
    command
        ->add_option_function<std::string>(
            "TOPIC", [&o](const std::string& text) { o.name = text; }, "the name of the topic")
        ->required(command == follow);
  for (auto* command : {list, erase})
    command->add_option_function<std::string>(
        "--prefix", [&o](const std::string& text) { o.prefix = text; },
        "all topics that begin with this text");
  follow->add_option("--after", o.after, "the id of an event, or oldest; default: now")
      ->type_name("ID");
  add_number(*follow, "--count", o.count, "end after this many events; 0 is no limit");
  erase->add_flag("--yes", o.is_confirmed, "erase many topics without a question");
  list->add_flag("--local", common.is_local, "read the node's own data, even without a leader");
  for (auto* command : {list, follow})
    command->add_flag("--json", common.as_json, "print a JSON object on each line");
  for (auto* command : {list, follow, erase}) {
    command->add_option("--member", o.member, "the tag, if several members have topics");
    command->add_flag("--escaped", common.is_escaped,
                      R"(read \xNN in a name or a prefix as a byte)");
  }
}

/// Call it after `add_key_commands`, whose flags `common` has.
inline void add_data_commands(CLI::App& app, data_options& o, key_options& common) {
  auto* api = app.add_subcommand("api", "print the requests of a service, with their fields");
  auto* call = app.add_subcommand("call", "send a command or a query, and print its reply as JSON");
  auto* send = app.add_subcommand(
      "send", "send a message or a query to a named actor, and print its reply");
  auto* actors = app.add_subcommand("actors", "print the names of actors, with their mailboxes");
  auto* actor
      = app.add_subcommand("actor", "print the state, host, timers and messages of an actor");
  auto* aside = app.add_subcommand("aside", "print the messages that are set aside, and why");
  auto* revive
      = app.add_subcommand("revive", "return messages that are set aside to their mailboxes");
  auto* drop = app.add_subcommand("erase-aside", "delete messages that are set aside");
  auto* erase = app.add_subcommand("erase-actors", "delete actors with their timers and messages");
  auto* raise
      = app.add_subcommand("raise-kinds", "allow a version of the kinds that all hosts know");
  add_finish_update(app, o);
  add_purge(app, o);
  app.add_subcommand("compare", "compare the states of all members at one entry");
  api->add_option("PREFIX", o.request, "the beginning of the names; default: all requests");
  call->add_option("REQUEST", o.request, "a name from the command api")->required();
  for (auto* command : {send, actors, actor, erase})
    command->add_option("KIND", o.kind, "the kind of the actors")->required(command != actors);
  for (auto* command : {send, actor, erase})
    add_text(command, "NAME", o.name, "the name of the actor")->required(command == send);
  send->add_option("MESSAGE", o.request, "the type of the message or of the query")->required();
  add_text(send, "--key", o.key, "idempotency key; a repetition gets the first reply")
      ->type_name("KEY");
  add_text(send, "--delay", o.delay, "delay the message, and wait only until it is accepted")
      ->type_name("SECONDS");
  send->add_flag("--follow", o.follows, "print the reply to a query again whenever it changes")
      ->excludes("--key", "--delay");
  for (auto* command : {call, send})
    command->add_option("FIELD", o.words,
                        "NAME=VALUE, or one JSON object, or - for JSON on the standard input");
  for (auto* command : {actors, erase})
    add_text(command, "--prefix", o.prefix, "all names that begin with this text");
  for (auto* command : {aside, revive, drop})
    add_text(command, "--prefix", o.prefix, "only messages to addresses such as order/acme/");
  for (auto* command : {revive, drop}) {
    command->add_option("ID", o.words, "ids from the command aside")->excludes("--prefix");
    command->add_flag("--all", o.all, "all messages that are set aside now")->excludes("ID");
  }
  actors->add_flag("--stuck", o.only_stuck, "the mailboxes with the oldest messages, oldest first");
  add_number(*raise, "VERSION", o.version, "the machine_version of the kinds")->required();
  for (auto* command : {call, drop, erase})
    command->add_flag("--yes", o.is_confirmed, "erase many things without a question");
  for (auto* command :
       {send, actors, actor, aside, revive, drop, erase, raise, app.get_subcommand("queues")})
    command->add_option("--member", o.member,
                        "the tag, if the state machine has several such members");
  for (auto* command : {api, actors, actor, aside})
    command->add_flag("--json", common.as_json, "print a JSON object on each line");
  for (auto* command : {call, send, actors, actor, aside})
    command->add_flag("--local", common.is_local,
                      "read the node's own data, even without a leader");
  for (auto* command : {send, actors, actor, erase})
    command->add_flag("--escaped", common.is_escaped,
                      R"(read \xNN in a name or a prefix as a byte)");
}

/// Call it after `add_data_commands`.
inline void add_repair_commands(CLI::App& app, data_options& o, key_options& common) {
  auto* pause = app.add_subcommand("pause", "stop the handlers of an actor, a prefix or a kind");
  auto* resume = app.add_subcommand("resume", "end a pause of actors");
  auto* aside = app.add_subcommand("set-aside", "take messages out of their mailboxes");
  auto* set
      = app.add_subcommand("set-state", "replace the state of an actor, and print the old one");
  auto* cancel
      = app.add_subcommand("cancel-timer", "delete a timer of an actor, or of a whole prefix");
  for (auto* command : {pause, resume, set, cancel}) {
    command->add_option("KIND", o.kind, "the kind of the actors")->required();
    add_text(command, "NAME", o.name, "the name of the actor");
    command->add_flag("--escaped", common.is_escaped,
                      R"(read \xNN in a name or a prefix as a byte)");
  }
  add_text(cancel, "KEY", o.timer, "the key of the timer");
  cancel->add_option("--member", o.member, "the tag, if several members have mailboxes");
  for (auto* command : {pause, resume, cancel})
    add_text(command, "--prefix", o.prefix, "all names that begin with this text");
  aside->add_option("ID", o.words, "ids from the command actor")->required();
  for (auto* command : {pause, aside})
    command->add_option("--reason", o.reason, "a note for other operators")->type_name("TEXT");
  add_text(set, "JSON", o.state, "the fields to change, or - for the standard input");
  add_number(*set, "--if-digest", o.digest,
             "only if the state has this digest; 0: if there is no state");
  for (auto* command : {pause, resume, aside, set}) {
    command->add_option("--member", o.member, "the tag, if several members have mailboxes");
    command->add_flag("--json", common.as_json, "print a JSON object on each line");
  }
  app.get_subcommand("actor")
      ->add_option("--after", o.after, "continue with the entries after an earlier page")
      ->type_name("CURSOR");
  auto* actors = app.get_subcommand("actors");
  actors->add_flag("--state", o.with_states, "the states and their digests")->excludes("--stuck");
  actors->add_flag("--largest", o.only_largest, "the 20 actors with the most bytes")
      ->excludes("--stuck", "--state");
}

/// Adds a complaint for each invalid argument of the commands of `add_repair_commands`.
inline void check_repair(std::string_view command, const data_options& o,
                         std::vector<std::string>& found) {
  // An unset variable in a script must not pause all kinds.
  if (o.kind.empty() || o.name == "")
    found.emplace_back("KIND and NAME must not be empty");
  if (o.name && o.prefix)
    found.push_back(std::string{command} + " takes either NAME or --prefix");
  if (command == "set-state" && (!o.name || o.state.value_or("").empty()))
    found.emplace_back("set-state needs KIND, NAME and JSON");
  if (command == "cancel-timer" && ((!o.name && !o.prefix) || o.timer.value_or("").empty()))
    found.emplace_back("cancel-timer needs KIND, either NAME or --prefix, and KEY");
}

/// Replaces the escapes in the arguments, and adds a complaint for each invalid argument.
inline void read_data_arguments(std::string_view command, data_options& o, bool is_escaped,
                                std::vector<std::string>& found) {
  // nodectl prints KIND/NAME and KIND/MESSAGE, so it also takes both.
  if (command == "set-state" && !o.state && o.kind.find('/') != std::string::npos)
    o.state = std::exchange(o.name, {});
  if (command == "cancel-timer" && !o.timer && (o.prefix || o.kind.find('/') != std::string::npos))
    o.timer = std::exchange(o.name, {});
  if (const auto slash = o.kind.find('/'); slash != std::string::npos && !o.name && !o.prefix) {
    (command == "actors" ? o.prefix : o.name) = o.kind.substr(slash + 1);
    o.kind.erase(slash);
  }
  if (command == "send" && o.request.starts_with(o.kind + '/'))
    o.request.erase(0, o.kind.size() + 1);
  for (auto* text : {&o.name, &o.prefix, &o.timer})
    if (is_escaped && *text)
      unescape(**text, found);
  if ((o.kind + (command == "send" ? o.request : "")).find('/') != std::string::npos)
    found.emplace_back("KIND and MESSAGE must have no slash");
  if (command == "pause" || command == "resume" || command == "set-state"
      || command == "cancel-timer")
    check_repair(command, o, found);
  // HTTP drops the spaces around a header, and an unset variable must not remove the key.
  if (o.key && (o.key->empty() || std::ranges::any_of(*o.key, [](unsigned char c) {
                  return c <= ' ' || c > '~';
                })))
    found.emplace_back("--key must consist of visible ASCII characters");
  if (o.from && o.to && o.from > o.to)
    found.emplace_back("--from must not be after --to");
  if (o.delay == "")
    found.emplace_back("--delay must be a number of seconds");
  if (command == "actor" && !o.name)
    found.emplace_back("NAME is missing");
  if (command == "erase-actors" && o.name.has_value() == o.prefix.has_value())
    found.emplace_back("erase-actors needs either NAME or --prefix");
  if (command == "erase-topics" && o.name.value_or("").empty() == o.prefix.value_or("").empty())
    found.emplace_back("erase-topics needs either TOPIC or --prefix, which must not be empty");
  // An unset variable in a script must not erase a whole kind, or all kinds.
  if ((command == "erase-actors" || command == "send") && o.kind.empty())
    found.emplace_back("KIND must not be empty");
  if (o.prefix == "" && o.is_confirmed)
    found.emplace_back("an empty --prefix covers all names, so it excludes --yes");
  if ((command == "revive" || command == "erase-aside") && o.words.empty() && !o.all)
    found.push_back(std::string{command} + " needs an ID, or --all");
}

} // namespace detail

} // namespace nodectl
