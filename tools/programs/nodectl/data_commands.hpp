// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Executes the commands of nodectl that show and repair the data of any service.
///
/// `call` keeps the limits that a `set_limits` does not name, and repeats a queue's `purge` and
/// `revive_all` until all jobs are done. `actors --stuck` and `actor` list up to 1,024 mailboxes or
/// messages, and `--stuck` omits paused names.

#include <understudy/detail/service/http/http_limits.hpp>
#include <understudy/detail/service/http/http_parameters.hpp>

#include "actor_eraser.hpp"
#include "actor_requests.hpp"
#include "aside_settler.hpp"
#include "data_client.hpp"
#include "data_text.hpp"
#include "finish_update.hpp"
#include "history.hpp"
#include "options.hpp"
#include "pauses.hpp"
#include "purger.hpp"
#include "standard_streams.hpp"
#include "state_change.hpp"
#include "state_comparison.hpp"
#include "tables.hpp"
#include "topic_follower.hpp"

#include <cstdint>
#include <format>
#include <functional>
#include <istream>
#include <map>
#include <ostream>
#include <string>
#include <string_view>
#include <vector>

namespace nodectl {

class data_commands {
public:
  data_commands(const options& told, admin_client& nodes, std::istream& in, std::ostream& out,
                std::ostream& err, bool reads_terminal = false)
      : told_{told}, data_{told.data}, nodes_{nodes}, service_{told, nodes, err}, in_{in},
        out_{out}, err_{err}, reads_terminal_{reads_terminal} {}

  [[nodiscard]] exit_code run() {
    const std::map<std::string_view, void (data_commands::*)()> all{
        {"api", &data_commands::list_requests},
        {"call", &data_commands::call},
        {"history", &data_commands::history},
        {"finish-update", &data_commands::finish_update},
        {"purge", &data_commands::purge},
        {"compare", &data_commands::compare},
        {"send", &data_commands::send},
        {"actors", &data_commands::list_actors},
        {"actor", &data_commands::show_actor},
        {"aside", &data_commands::list_aside},
        {"revive", &data_commands::settle_aside},
        {"erase-aside", &data_commands::settle_aside},
        {"erase-actors", &data_commands::erase_actors},
        {"pause", &data_commands::pause},
        {"resume", &data_commands::resume},
        {"set-aside", &data_commands::set_aside},
        {"set-state", &data_commands::set_state},
        {"cancel-timer", &data_commands::cancel_timer},
        {"raise-kinds", &data_commands::raise_kinds},
        {"topics", &data_commands::list_topics},
        {"follow", &data_commands::follow_topic},
        {"erase-topics", &data_commands::erase_topics},
        {"queues", &data_commands::list_queues}};
    try {
      (this->*all.at(told_.command))();
      return out_.flush() ? exit_code::done : report_lost_output(err_, exit_code::unknown);
    } catch (const command_end& end) {
      return end.status;
    }
  }

private:
  using item_taker = std::function<void(const json_tree&)>;

  static constexpr const char* actors_path = "/admin/data/actors/";

  // -- any request --------------------------------------------------------------------------------

  void list_requests() {
    if (!describes(data_.request))
      service_.refuse("the service describes no request that begins with '" + data_.request + "'",
                      exit_code::unmet);
    for (const auto& one : service_.requests())
      if (one["name"].text.starts_with(data_.request))
        print(one, request_text(one));
  }

  [[nodiscard]] bool describes(const std::string& prefix) {
    return std::ranges::any_of(service_.requests(), [&](const json_tree& one) {
      return one["name"].text.starts_with(prefix);
    });
  }

  void call() {
    const auto entry = service_.entry(data_.request);
    const auto body = body_for(entry);
    const auto member = data_client::member_in(entry["name"].text);
    const auto own_name = entry["structure"].text + '.' + entry["name"].text.substr(member.size());
    const auto given = understudy::web::detail::parse_json_tree(body).value_or(json_tree{});
    const bool has_steps = own_name == "queue.purge" || own_name == "queue.revive_all";
    if (has_steps && given.is != json_tree::kind::object)
      service_.refuse("the fields of " + data_.request + " must be a JSON object",
                      exit_code::bad_options);
    if (own_name == "queue.purge")
      confirm(std::format("up to {} jobs", count_jobs(member, given)));
    if (own_name == "mailboxes.erase_names" || own_name == "mailboxes.erase_actors")
      service_.refuse("use erase-actors, which counts the actors first");
    if (own_name == "topics.erase")
      service_.refuse("use erase-topics, which counts the topics first");
    const auto usage = given.is == json_tree::kind::object ? usage_query_for(entry) : "";
    auto got = call_and_print(usage.empty() ? body : with_present_limits(given, usage).dump());
    while (has_steps && got["cursor"].text != "0")
      got = call_and_print(with_field(given, got["cursor"]).dump());
  }

  /// Returns the query that reports the limits which a command replaces; empty for other requests.
  [[nodiscard]] std::string usage_query_for(const json_tree& command) {
    const auto& name = command["name"].text;
    const auto& fields = command["fields"].items;
    const auto member = data_client::member_in(name);
    if ((name != member + "set_limits" && name != member + "set_key_limits") || fields.size() != 1
        || fields[0]["name"].text != "limits")
      return {};
    const auto query
        = service_.entry(member + (name == member + "set_limits" ? "get_usage" : "get_key_usage"));
    return query["sort"].text == "query" ? query["name"].text : "";
  }

  /// Adds the limits that `given` omits. The service would give them their initial values.
  [[nodiscard]] json_tree with_present_limits(json_tree given, const std::string& usage) {
    const auto present = service_.reply_to(usage, "")["limits"];
    if (present.is != json_tree::kind::object)
      return given;
    if (given["limits"].is == json_tree::kind::null)
      return with_field(std::move(given), present);
    auto& named = *std::ranges::find(given.items, present.name, &json_tree::name);
    for (const auto& one : present.items)
      if (named.is == json_tree::kind::object && named[one.name].name.empty())
        named.items.push_back(one);
    return given;
  }

  /// Returns the reply. It is printed at once, because a further step can fail.
  json_tree call_and_print(const std::string& body) {
    const auto got = service_.call(data_.request, body);
    out_ << value_text(got, "reply") << std::endl;
    return got["reply"];
  }

  [[nodiscard]] static json_tree with_field(json_tree object, const json_tree& field) {
    std::erase_if(object.items, [&](const json_tree& one) { return one.name == field.name; });
    object.items.push_back(field);
    return object;
  }

  void send() {
    const auto entry = service_.entry(data_.kind + '/' + data_.request);
    auto what
        = request{"POST", actors_path, {}, body_for(entry)}.about(address() + '/' + data_.request);
    what.is_repeatable = entry["sort"].text == "query" || data_.key;
    if (data_.key)
      what.headers = {{"Idempotency-Key", *data_.key}};
    if (data_.delay)
      what.query = {{"delay", *data_.delay}};
    const auto print_reply = [this](const json_tree& got) {
      return static_cast<bool>(out_ << value_text(got, "reply") << std::endl);
    };
    if (!data_.follows)
      print_reply(service_.ask_mailboxes(std::move(what)));
    else if (entry["sort"].text == "query")
      service_.follow(std::move(what), print_reply);
    else
      service_.refuse("--follow needs a query of the kind; nodectl api lists them",
                      exit_code::bad_options);
  }

  [[nodiscard]] std::string body_for(const json_tree& entry) {
    if (data_.words.size() == 1 && data_.words[0] == "-")
      return read_input();
    if (data_.words.size() == 1 && data_.words[0].find_first_of("{\"") == 0)
      return data_.words[0];
    std::string fields;
    for (const auto& word : data_.words) {
      if (word.find('=') == std::string::npos || word.find('"') < word.find('='))
        service_.refuse("'" + word + "' must be NAME=VALUE", exit_code::bad_options);
      understudy::web::add_to_list(fields, field_from(word, entry));
    }
    return '{' + fields + '}';
  }

  /// An empty input is refused, because it probably comes from a failed command in a pipe.
  [[nodiscard]] std::string read_input() {
    constexpr auto most = understudy::web::http_limits{}.body_bytes_max;
    std::string body(most + 1, '\0');
    in_.read(body.data(), static_cast<std::streamsize>(body.size()));
    body.resize(static_cast<std::size_t>(in_.gcount()));
    if (in_.bad())
      service_.refuse("cannot read the standard input", exit_code::bad_options);
    if (body.size() > most)
      service_.refuse(std::format("the standard input exceeds the {} bytes of a request", most),
                      exit_code::bad_options);
    if (body.find_first_not_of(" \t\r\n") == body.npos)
      service_.refuse("the standard input is empty; write {} for a request without fields",
                      exit_code::bad_options);
    return body;
  }

  void finish_update() {
    const auto ask = [this](const std::string& what) {
      return (reads_terminal_ || data_.is_confirmed) && agrees(what);
    };
    update_finisher{told_, service_, out_, ask}.run();
  }

  void purge() {
    if (data_.caller && data_.caller->empty())
      service_.refuse("--caller must not be empty", exit_code::bad_options);
    confirm(data_.caller ? "the history of the log, and the stored replies of that caller"
                         : "the history of the log and all stored replies");
    purger{told_, service_, out_}.run();
  }

  void compare() { compare_states(told_, service_, out_); }

  void history() { history_printer{told_, nodes_, out_, err_}.run(); }

  // -- named actors -------------------------------------------------------------------------------

  void list_actors() {
    if (data_.with_states)
      return list_states();
    if (data_.only_largest)
      return list_largest();
    std::vector<std::vector<std::string>> rows{{"ACTOR", "STATE", "WAITING", "OLDEST", "RETRIES"}};
    if (data_.only_stuck) {
      rows[0].emplace_back("WAITS FOR");
      const actor_requests asked{service_, address()};
      each_oldest([&](json_tree one) {
        auto row = name_row(one);
        row.push_back(awaited_cell(one.items.emplace_back(asked.awaited_by(one))));
        add(one, std::move(row), rows);
      });
    } else {
      each_name([&](const json_tree& one) { add(one, name_row(one), rows); });
    }
    if (rows.size() == 1 && !told_.keys.as_json)
      warn_of_kind();
    out_ << (told_.keys.as_json ? "" : table(rows));
  }

  void warn_of_kind() {
    if (!data_.kind.empty() && !describes(data_.kind + '/'))
      err_ << "nodectl: the service describes no kind '" << printable(data_.kind) << "'\n";
  }

  /// Prints no table, which would need all rows in memory.
  void list_states() {
    warn_of_kind();
    for (std::string after; out_;) {
      const auto page = service_.ask_mailboxes(
          {"GET", "/admin/data/states", {{"prefix", address()}, {"after", after}}});
      if (page["items"].items.empty())
        return;
      for (auto one : page["items"].items)
        do { // a state with entries has a line for each page
          add_entries(one, one["rest"].text);
          out_ << (told_.keys.as_json ? one.dump() + '\n' : state_line(one));
        } while (!one["rest"].text.empty());
      after = page["items"].items.back().bytes_in("name");
    }
  }

  void list_largest() {
    std::vector<std::vector<std::string>> rows{
        {"ACTOR", "STATE BYTES", "WAITING BYTES", "ASIDE BYTES"}};
    const auto page = service_.reply_to(service_.mailboxes() + "list_largest",
                                        bytes_field("prefix", address()));
    for (const auto& one : page["items"].items)
      add(one, size_row(one), rows);
    if (page["items"].items.empty())
      warn_of_kind();
    out_ << (told_.keys.as_json ? "" : table(rows));
  }

  void each_name(const item_taker& use) {
    for (std::string after; out_;) {
      const auto page
          = service_.reply_to(service_.mailboxes() + "list_names",
                              bytes_field("prefix", address()) + ',' + bytes_field("after", after));
      std::ranges::for_each(page["items"].items, use);
      if (page["has_more"].text != "true" || page["items"].items.empty())
        return;
      after = page["items"].items.back().bytes_in("name");
    }
  }

  void each_oldest(const item_taker& use) {
    const auto page = service_.reply_to(service_.mailboxes() + "list_oldest", "\"count\":1024");
    for (const auto& one : page["items"].items)
      if (one.bytes_in("name").starts_with(address()))
        use(one);
    if (page["has_more"].text == "true")
      err_ << "nodectl: only the oldest " << page["items"].items.size()
           << " mailboxes of all kinds were searched\n";
    if (const auto count = service_.fetch(plain_request("status"))["deferred_trials"].text;
        !count.empty() && count != "0")
      err_ << "nodectl: messages that may have crashed a node wait, because one more death would "
              "lose the data: start another node\n";
  }

  void show_actor() {
    auto actor = service_.ask_mailboxes(request{"GET", actors_path}.about(address()));
    add_entries(actor, data_.after);
    actor.items.push_back(actor_requests{service_, address()}.awaited_by(actor));
    actor.items.push_back(delayed_messages());
    for (auto& field : actor.items)
      if (field.name == "messages" || field.name == "delayed_messages")
        add_callers(service_, field.items, address());
    print(actor, actor_text(actor));
    if (actor["has_state"].text != "true" && actor["waiting"].text == "0"
        && actor["delayed"].text == "0" && actor["set_aside"].text == "0")
      service_.refuse(escaped(address()) + " has no state and no message", exit_code::unmet);
  }

  /// Replaces a state that is stored by entry with one that has a page of its entries.
  void add_entries(json_tree& actor, const std::string& from) {
    if (from.empty() && !actor["state"].dump().contains("\"by_entry\":true"))
      return;
    request asked{"GET", "/admin/data/entries/", {{"from", from}}};
    const auto page = service_.ask_mailboxes(std::move(asked).about(actor.bytes_in("name")));
    std::erase_if(actor.items, [](const json_tree& one) {
      return one.name.starts_with("state") || one.name == "is_previous" || one.name == "rest";
    });
    actor.items.insert(actor.items.end(), page.items.begin(), page.items.end());
  }

  [[nodiscard]] json_tree delayed_messages() {
    json_tree all{json_tree::kind::array, {}, "delayed_messages"};
    const auto query = service_.mailboxes() + "list_delayed";
    for (std::string after = "0";; after = all.items.back()["id"].text) {
      const auto page = service_.reply_to(query, bytes_field("name", address()) + ','
                                                     + bytes_field("after", after));
      if (page["items"].items.empty())
        break;
      all.items.insert(all.items.end(), page["items"].items.begin(), page["items"].items.end());
    }
    return all;
  }

  void cancel_timer() {
    const auto fields = bytes_field("name", address()) + ',' + bytes_field("key", *data_.timer)
                        + (data_.prefix ? R"(,"is_prefix":true,)" : ",");
    bool has_canceled = false;
    std::string from;
    do { // each line reports a finished step, because the next step can fail
      const auto done = service_.reply_to(service_.mailboxes() + "cancel_timers",
                                          fields + bytes_field("from", from));
      if (done["timers"].text != "0") {
        has_canceled = true;
        out_ << "canceled " << done["timers"].dump() << " timers" << std::endl;
      }
      from = done.bytes_in("rest");
    } while (!from.empty());
    if (!has_canceled)
      service_.refuse("no such actor has the timer " + escaped(*data_.timer), exit_code::unmet);
  }

  void erase_actors() {
    actor_eraser eraser{told_, service_, out_, err_};
    if (!data_.prefix) {
      if (first_name(service_, address()) != address())
        service_.refuse(escaped(address()) + " does not exist", exit_code::unmet);
      return eraser.erase();
    }
    std::uint64_t count = 0;
    each_name([&](const json_tree&) { ++count; });
    if (count == 0)
      service_.refuse("no actor begins with " + escaped(address()), exit_code::unmet);
    confirm(std::format("{} actors that begin with {}", count, escaped(address())));
    eraser.erase_in_pause();
  }

  /// A misspelt kind must not look like a pause that works.
  void pause() {
    if (!describes(data_.kind + '/') && !first_name(service_, data_.kind + '/'))
      service_.refuse("the service has no kind '" + data_.kind + "'", exit_code::unmet);
    if (const auto first = first_name(service_, address());
        data_.name ? first != address() : !first)
      err_ << "nodectl: no such actor exists yet: " << escaped(address()) << '\n';
    actor_pause pause{told_, service_};
    pause.begin(data_.reason);
    pause.await_hosts();
    print(pause.as_json(), "paused " + pause.scope() + '\n');
  }

  void resume() {
    actor_pause pause{told_, service_};
    const bool has_ended = pause.end();
    if (has_ended)
      print(pause.as_json(), "resumed " + pause.scope() + '\n');
    for (const auto all = pause.list(); const auto& one : all["items"].items)
      if (!has_ended || pause.overlaps(one))
        err_ << "nodectl: still paused: " << pause_text(one) << '\n';
    if (!has_ended)
      service_.refuse("no pause has exactly the arguments " + pause.scope(), exit_code::unmet);
  }

  void set_state() {
    const auto old
        = replace_state(service_, data_, data_.state == "-" ? read_input() : *data_.state);
    print(old, old["digest"].text == "0"
                   ? "created " + escaped(address()) + ", which had no state\n"
                   : "replaced " + value_text(old, "state") + '\n');
  }

  void raise_kinds() {
    const auto done = service_.ask_mailboxes(
        {"POST", "/admin/raise-kinds", {{"version", std::to_string(*data_.version)}}});
    out_ << "version " << done["version"].dump() << " of the kinds is used\n";
  }

  [[nodiscard]] std::string address() const { return data_.address(); }

  // -- messages that are set aside ----------------------------------------------------------------

  void list_aside() {
    const actor_requests asked{service_, address()};
    each_aside([&](json_tree one) {
      one.items.push_back(asked.of(one));
      print(one, aside_text(one));
    });
  }

  void each_aside(const item_taker& use) {
    bool has_match = false;
    for (std::string after; out_;) {
      auto page = service_.ask_mailboxes({"GET", "/admin/data/aside", {{"after", after}}})["items"];
      if (page.items.empty())
        break;
      if (told_.command == "aside")
        add_callers(service_, page.items);
      for (const auto& one : page.items)
        if (one.bytes_in("to").starts_with(address())) {
          has_match = true;
          use(one);
        }
      after = page.items.back()["id"].text;
    }
    if (data_.prefix && !has_match)
      service_.refuse("no message is set aside for a KIND/NAME that begins with "
                          + escaped(address()),
                      exit_code::unmet);
  }

  void set_aside() {
    std::string missing;
    for (const auto& id : data_.words) {
      const auto fields = bytes_field("id", id) + ',' + bytes_field("reason", data_.reason);
      const auto done
          = service_.ask(service_.call_of(service_.mailboxes() + "set_aside", '{' + fields + '}'));
      if (done["reply"].text != "true")
        missing += ' ' + id;
      else // a further step can fail
        out_ << (told_.keys.as_json ? '{' + fields + '}' : "set aside " + printable(id))
             << std::endl;
    }
    if (!missing.empty())
      service_.refuse("these messages do not exist, or are already set aside:" + missing,
                      exit_code::unmet);
  }

  /// Revives or erases. It lists all ids first, so a message that fails again stays aside.
  void settle_aside() {
    const std::string verb = told_.command == "revive" ? "revive" : "erase";
    auto ids = data_.words;
    if (data_.all)
      each_aside([&](const json_tree& one) { ids.push_back(one["id"].text); });
    if (data_.all && verb == "erase" && !ids.empty())
      confirm(std::format("{} messages", ids.size()));
    const aside_settler settler{service_, verb, out_};
    if (data_.all)
      return settler.settle_all(ids);
    if (const auto missing = settler.settle_each(ids); !missing.empty())
      service_.refuse(
          std::format("these messages are not set aside{}{}",
                      verb == "erase" ? ":" : ", or their timers were canceled:", missing),
          exit_code::unmet);
  }

  // -- queues -------------------------------------------------------------------------------------

  void list_queues() {
    std::vector<std::vector<std::string>> rows{queue_columns()};
    const auto members = service_.members_with("queue");
    for (const auto& member : members)
      for (std::string after; out_;) {
        const auto page = service_.reply_to(member + "describe_queues", after);
        for (auto one : page["queues"].items) {
          one.items.push_back(
              {json_tree::kind::string, member.substr(0, member.find('.')), "member"});
          add(one, queue_row(members.size() > 1 ? member : "", one), rows);
          after = key_field("after", one);
        }
        if (page["more"].text != "true")
          break;
      }
    out_ << (told_.keys.as_json ? "" : table(rows));
  }

  /// Returns the number of jobs that `purge` concerns.
  [[nodiscard]] std::uint64_t count_jobs(const std::string& member, const json_tree& purge) {
    const auto counts = service_.reply_to(member + "count", key_field("key", purge));
    const bool names_state = !counts[purge["state"].text].text.empty();
    std::uint64_t sum = 0;
    for (const auto& one : counts.items)
      if (names_state ? one.name == purge["state"].text : one.name != "waiters")
        sum += understudy::web::number_of(one.name, one.text).value_or(0);
    return sum;
  }

  /// Returns the field `key` of `from`, which can have any type, under another name.
  [[nodiscard]] static std::string key_field(const std::string& name, const json_tree& from) {
    const std::string suffix = from["key_base64"].is == json_tree::kind::null ? "" : "_base64";
    return '"' + name + suffix + "\":" + from["key" + suffix].dump();
  }

  // -- topics -------------------------------------------------------------------------------------

  void list_topics() {
    std::vector<std::vector<std::string>> rows{{"TOPIC", "EVENTS", "BYTES", "NEWEST"}};
    each_topic([&](const json_tree& one) {
      add(one,
          {escaped(one.bytes_in("topic")), one["events"].dump(), one["bytes"].dump(),
           printable(one["newest"].text)},
          rows);
    });
    out_ << (told_.keys.as_json ? "" : table(rows));
  }

  void each_topic(const item_taker& use) {
    const auto query = service_.only_member_with("topics") + "list_topics";
    for (std::string after; out_;) {
      const auto page = service_.reply_to(query, bytes_field("prefix", address()) + ','
                                                     + bytes_field("after", after));
      std::ranges::for_each(page["items"].items, use);
      if (page["has_more"].text != "true" || page["items"].items.empty())
        return;
      after = page["items"].items.back().bytes_in("topic");
    }
  }

  void follow_topic() { topic_follower{told_, nodes_, out_, err_}.run(); }

  void erase_topics() {
    auto fields = bytes_field("topic", address());
    if (!data_.name) {
      std::uint64_t count = 0;
      each_topic([&](const json_tree&) { ++count; });
      if (count == 0)
        service_.refuse("no topic begins with " + escaped(address()), exit_code::unmet);
      confirm(std::format("{} topics that begin with {}", count, escaped(address())));
      fields += R"(,"is_prefix":true)";
    }
    for (bool has_more = true; has_more;) {
      const auto done = service_.reply_to(service_.only_member_with("topics") + "erase", fields);
      out_ << "erased " << done["events"].dump() << " events" << std::endl;
      has_more = done["has_more"].text == "true";
    }
  }

  // -- the terminal -------------------------------------------------------------------------------

  [[nodiscard]] bool agrees(const std::string& what) {
    err_ << "nodectl: " << printable(what) << (data_.is_confirmed ? "\n" : ". Continue? [y/N] ")
         << std::flush;
    std::string answer;
    return data_.is_confirmed || (std::getline(in_, answer) && (answer == "y" || answer == "yes"));
  }

  void confirm(const std::string& things) {
    if (!agrees("this erases " + things))
      service_.refuse("nothing was erased; answer y, or pass --yes");
  }

  void print(const json_tree& item, const std::string& text) {
    out_ << (told_.keys.as_json ? item.dump() + '\n' : text);
  }

  void add(const json_tree& item, std::vector<std::string> row,
           std::vector<std::vector<std::string>>& to) {
    told_.keys.as_json ? print(item, "") : to.push_back(std::move(row));
  }

  const options& told_;
  const data_options& data_;
  admin_client& nodes_;
  data_client service_;
  std::istream& in_;
  std::ostream& out_;
  std::ostream& err_;
  bool reads_terminal_;
};

} // namespace nodectl
