// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "support/eventually.hpp"
#include "support/scratch.hpp"
#include "unit/engine/raft_core/support/entries.hpp"
#include <nodectl/commands.hpp>
#include <nodectl/finish_update.hpp>
#include <nodectl/history.hpp>
#include <nodectl/probing_client.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <future>
#include <initializer_list>
#include <ios>
#include <map>
#include <mutex>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace nodectl_test {

using namespace nodectl;
using nlohmann::json;
using query = std::vector<understudy::web::name_value>;

namespace {

command_line read(std::vector<const char*> arguments,
                  const std::map<std::string, std::string>& variables = {}) {
  arguments.insert(arguments.begin(), "nodectl");
  return read_command_line(static_cast<int>(arguments.size()), arguments.data(),
                           [&](const char* name) {
                             return variables.contains(name) ? variables.at(name).c_str() : nullptr;
                           });
}

std::string refused(std::vector<const char*> arguments) {
  const auto got = read(std::move(arguments));
  CHECK(got.over);
  CHECK(got.status == exit_code::bad_options);
  return got.text;
}

bool says(const std::string& text, std::string_view part) {
  CAPTURE(text);
  return text.find(part) != std::string::npos;
}

/// Fake nodes that return preset replies, keyed by `ADDRESS METHOD PATH`.
class canned_client final : public admin_client {
public:
  reply ask(const std::string& address, const request& what) override {
    const std::lock_guard lock{mutex};
    asked.push_back(address + ' ' + what.method + ' ' + what.path);
    last = what;
    if (const auto file = files.find(asked.back()); file != files.end()) {
      what.on_file(file->second, file->second.size());
      return {.status = 200};
    }
    const auto found = answers.find(asked.back());
    return found == answers.end()
               ? reply{.how = contact::unreachable, .why = "the connection failed"}
               : found->second;
  }

  void answer(const std::string& what, json body, int status = 200) {
    answers[what] = {.status = status, .body = std::move(body)};
  }
  void fail(const std::string& what, int status, const char* error,
            const char* certainty = "not_applied") {
    answer(what, {{"error", error}, {"detail", "because"}, {"certainty", certainty}}, status);
  }

  std::map<std::string, reply> answers;
  std::map<std::string, std::string> files;
  std::vector<std::string> asked;
  request last;
  std::mutex mutex;
};

/// Returns the data of node `id` in a cluster of four, of which the first three vote.
understudy::remains log_of(std::uint64_t id, std::uint64_t last) {
  understudy::remains all{.node = {id}};
  all.kept.entries.push_back(support::entry_of(1, 1, support::made_of({1, 2, 3, 4}, {1, 2, 3})));
  for (std::uint64_t i = 2; i <= last; ++i)
    all.kept.entries.push_back(support::entry_of(i, 2, "x"));
  return all;
}

struct fixture {
  canned_client nodes;
  std::string out;
  std::string err;
  bool on_terminal = false;

  exit_code run(std::vector<const char*> arguments, const char* places = "a:1,b:2,c:3") {
    arguments.insert(arguments.begin(), {"--admin", places});
    const auto line = read(std::move(arguments));
    REQUIRE_MESSAGE(!line.over, line.text);
    std::ostringstream to_out;
    std::ostringstream to_err;
    const auto status = commands{line.options, nodes, to_out, to_err, {}, on_terminal}.run();
    out = to_out.str();
    err = to_err.str();
    return status;
  }
};

json member(const char* id, const char* name, const char* role, int rank) {
  return {{"id", id},        {"name", name}, {"address", "tcp:10.0.0.1:7000/5f"},
          {"role", role},    {"rank", rank}, {"present", true},
          {"pinned", false}, {"match", 7},   {"machine_version", 2}};
}

/// Returns the status of node `id` in a cluster of two that ann leads.
json status_of(const char* id, const char* name, const char* role) {
  return {{"id", id},
          {"name", name},
          {"role", role},
          {"lag", 0},
          {"term", 3},
          {"leader", "11"},
          {"machine_version", 1},
          {"version_in_use", 1},
          {"why_not_voter", ""},
          {"log", {{"commit", 9}}},
          {"voters", {"11", "12"}},
          {"members", {member("11", "ann", "leader", 1), member("12", "bob", "follower", 2)}}};
}

/// Returns the data of a table with the key `k`.
understudy::remains one_key(std::uint32_t protocol = 1) {
  using node_program::key_value;
  auto roster = support::made_of({4}, {4});
  roster.members.front().name = "ann";
  roster.protocol_version = roster.members.front().protocol_version = protocol;
  understudy::remains all{.node = {4}, .kept = {.entries = {support::entry_of(1, 1, roster)}}};
  const auto body = understudy::encode_command<key_value>(key_value::put{"k", "value"});
  all.kept.entries.push_back({{2}, {1}, {}, share(understudy::command{{1}, {1}, {1}, body})});
  all.committed = {2};
  return all;
}

std::string image_of(const understudy::remains& data) {
  return std::string{understudy::encode_remains(data).text()};
}

json event(int number, const char* when, const char* process = "7") {
  return {{"process", process}, {"number", number},  {"when", when}, {"node", "ann"},
          {"role", "leader"},   {"what", "decided"}, {"index", 0}};
}

/// Sends one of `streams` for each request, byte by byte. Then it closes `out`.
struct streaming_client final : admin_client {
  reply ask(const std::string&, const request& what) override {
    if (next == streams.size())
      out.setstate(std::ios::badbit);
    else
      for (const char c : streams[next++])
        if (!what.on_stream({&c, 1}))
          break;
    return {.status = 200};
  }

  std::vector<std::string> streams;
  std::size_t next = 0;
  std::ostringstream out;
};

} // namespace

TEST_CASE("addresses come with commas, or one by one, before or behind the command") {
  const auto got = read({"--admin", "a:1,b:2", "pin", "n1", "--admin", "c:3", "--timeout", "5"});
  CAPTURE(got.text);
  REQUIRE_FALSE(got.over);
  CHECK(got.options.addresses == std::vector<std::string>{"a:1", "b:2", "c:3"});
  CHECK(got.options.command == "pin");
  CHECK(got.options.query == query{{"member", "n1"}});
  CHECK(got.options.timeout == 5);
}

TEST_CASE("a plan takes as many suppositions as there are") {
  const auto got = read({"--admin", "a:1", "plan", "--dies", "x", "--leaves", "y", "--dies", "z"});
  CAPTURE(got.text);
  REQUIRE_FALSE(got.over);
  CHECK(got.options.query == query{{"dies", "x"}, {"dies", "z"}, {"leaves", "y"}});
}

TEST_CASE("settings are numbers and truths") {
  const auto got = read({"--admin", "a:1", "settings", "max_voters=7", "open=true"});
  CAPTURE(got.text);
  REQUIRE_FALSE(got.over);
  CHECK(got.options.settings == nlohmann::ordered_json{{"max_voters", 7}, {"open", true}});
  CHECK(read({"--admin", "a:1", "settings"}).options.settings.is_null());
  for (const auto* bad : {"max_voters", "max_voters=", "=7", "max_voters=many", "max_voters=7x"}) {
    CAPTURE(bad);
    CHECK(says(refused({"--admin", "a:1", "settings", bad}), "must be KEY=VALUE"));
  }
  CHECK(says(refused({"--admin", "a:1", "settings", "a=1", "a=2"}), "twice"));
}

TEST_CASE("a typing error gets a suggestion, and no request is sent") {
  CHECK(says(refused({"--admin", "a:1", "stauts"}),
             "unknown command 'stauts'; did you mean status?"));
  CHECK(says(refused({"--admni", "a:1", "status"}), "'--admni'; did you mean --admin?"));
  CHECK(says(refused({"--admin", "a:1", "plan", "--dise", "x"}), "did you mean --dies?"));
  CHECK(says(refused({"--json", "aside"}), "--json must follow the command: aside --json"));
  for (const auto* entry : {"0", "-1", "1.5", "x", "99999999999999999999"})
    CHECK(says(refused({"backup", "--before", entry, "f"}), "--before: must be a whole number"));
  CHECK(says(refused({"--admin", "a:1"}), "a command is missing"));
  CHECK(says(refused({"--admin", "a:1", "evict"}), "NAME is required"));
  CHECK(says(refused({"--admin", "a:1", "evict", "x", "y"}),
             "evict has the unexpected argument 'y'"));
  CHECK(says(refused({"status"}), "--admin is missing"));
  CHECK(says(refused({"--admin", "here", "status"}), "'here' is not HOST:PORT"));
  CHECK(says(refused({"--admin", "a:0", "status"}), "the port must not be 0"));
  for (const auto* bad : {"0", "61", "nan"})
    CHECK(says(refused({"--admin", "a:1", "--timeout", bad, "status"}), "--timeout must be"));
}

TEST_CASE("with several addresses a node that is to leave has to be named") {
  CHECK(says(refused({"--admin", "a:1,b:2", "leave"}), "leave needs the NAME"));
  CHECK(says(refused({"--admin", "a:1,b:2", "snapshot"}), "snapshot needs the NAME"));
  CHECK_FALSE(read({"--admin", "a:1", "leave"}).over);
}

TEST_CASE("the help has every command and what the exit status means") {
  const auto help = read({"--help"});
  CHECK(help.status == exit_code::done);
  for (const auto* part :
       {"status",   "journal",      "leave",      "evict",  "pin",          "unpin",
        "transfer", "use-version",  "settings",   "plan",   "safe-to-stop", "snapshot",
        "save",     "recover",      "backup",     "verify", "restore",      "top",
        "events",   "use-protocol", "EXIT STATUS"})
    CHECK(says(help.text, part));
  CHECK(says(read({"plan", "--help"}).text, "--dies"));
}

TEST_CASE_FIXTURE(fixture, "each admin request has a command that calls its route") {
  using understudy::web::reply_view;
  const test_support::scratch disk;
  const auto file = disk.path("file");
  nodes.answer("a:1 GET /admin/status", status_of("11", "ann", "leader"));
  for (const auto& row : understudy::web::admin_table()) {
    const auto name = row.command_name();
    CAPTURE(name);
    std::vector<const char*> words{name.c_str()};
    for (const auto& parameter : row.parameters) {
      CHECK(says(read({name.c_str(), "--help"}).text, parameter.option));
      if (parameter.is_required() && *parameter.option == '-')
        words.push_back(parameter.option);
      if (parameter.is_required())
        words.push_back("1");
    }
    if (row.takes_settings)
      words.push_back("max_voters=1");
    if (row.command.view == reply_view::backup || row.command.view == reply_view::remains)
      words.push_back(file.c_str());
    run(words, "a:1");
    CHECK(nodes.last.method == row.method);
    CHECK(nodes.last.path == row.path());
    CHECK(row.command.sentence.empty() == (row.command.view != reply_view::sentence));
  }
}

TEST_CASE("a sentence contains the fields of the reply, and members by name") {
  const json body{{"member", {{"name", "{index}\n"}}}, {"to", {{"id", "12"}}}, {"index", 5}};
  CHECK(sentence_text("{member} and {to} at {index}.", body) == "{index}? and 12 at 5.\n");
  CHECK(sentence_text("{member} leads{unknown}", json::object()) == "the member leads\n");
}

TEST_CASE("the help of settings describes each setting of the library") {
  const auto help = read({"settings", "--help"}).text;
  CHECK(says(help, "min_voters (from 1 to max_voters)"));
  for (const auto& row : understudy::setting_table)
    CHECK(says(help, std::string{row.help}));
}

TEST_CASE("columns are as wide as what is in them, and nothing is a dash") {
  CHECK(table({{"a", "long", "x"}, {"wide", "", ""}}) == "a     long  x\nwide  -\n");
  CHECK(table({{"\xc3\xa4", "b"}, {"aa", "b"}}) == "\xc3\xa4   b\naa  b\n");
}

TEST_CASE("the status is a line for each member, whether it answers or not") {
  auto ann = status_of("11", "ann", "leader");
  ann["members"].push_back(member("13", "cleo", "listener", 0));
  ann["members"][2]["pinned"] = true;
  ann["members"][2]["match"] = 0;
  auto stale = status_of("12", "bob", "candidate");
  stale["term"] = 2;
  stale["lag"] = 4;
  stale["members"].clear();
  auto stranger = status_of("14", "dan", "joining");
  stranger["members"].clear();
  stranger["why_not_voter"] = "has not entered a cluster";
  const auto text = status_table({stale, ann, stranger});
  CHECK(says(text, "ann   leader     1     0    1        10.0.0.1:7000\n"));
  CHECK(says(text, "bob   candidate  2     4    1 "));
  CHECK(says(text, "cleo  listener   0     -    2        10.0.0.1:7000  no report; pinned\n"));
  CHECK(says(text, "dan   joining    -     0    1        -              has not entered"));
  CHECK(says(text, "ann leads in term 3, 2 vote, entry 9 is committed, version 1 is used\n"));
}

TEST_CASE("of who does not answer the leader's word counts, and no strange answer stops it") {
  CHECK(says(status_table({status_of("11", "ann", "leader")}),
             "bob   follower  2     2    2        10.0.0.1:7000  no report\n"));
  CHECK(says(status_table({json{{"members", {1, nullptr, "x"}}, {"log", 3}, {"term", nullptr}}}),
             "no node leads"));
  CHECK(status_table({}).empty());
}

TEST_CASE("a member without contact is marked, whichever node was asked") {
  for (const auto* role : {"leader", "follower", "listener"}) {
    CAPTURE(role);
    auto cleo = status_of("13", "cleo", role);
    cleo["members"][0]["replies"] = true;
    cleo["members"][0]["report"] = {{"role", "candidate"}, {"applied", 8}, {"problem", "ill"}};
    cleo["members"][1]["replies"] = false;
    const auto text = status_table({cleo});
    CHECK(says(text, "ann   candidate  1     1    2        10.0.0.1:7000  ill\n"));
    CHECK(says(text, "10.0.0.1:7000  no contact\n"));
    CHECK(says(status_table({cleo, status_of("12", "bob", "follower")}), "no contact with cleo\n"));
  }
}

TEST_CASE("without a survey, only the leader can mark a voter") {
  auto ann = status_of("11", "ann", "leader");
  ann["members"][0]["in_contact"] = ann["members"][1]["in_contact"] = false;
  CHECK(says(status_table({ann}),
             "7000\nbob   follower  2     2    2        10.0.0.1:7000  no contact"));
  ann["role"] = "follower";
  CHECK_FALSE(says(status_table({ann}), "no contact"));
}

TEST_CASE_FIXTURE(fixture, "the status shows who answers, and tells of who does not") {
  nodes.answer("b:2 GET /admin/status", status_of("11", "ann", "leader"));
  CHECK(run({"status"}) == exit_code::done);
  CHECK(says(out, "ann leads"));
  CHECK(says(err, "a:1: cannot be reached"));
  CHECK(says(err, "c:3: cannot be reached"));
  nodes.answers.clear();
  CHECK(run({"status"}) == exit_code::unknown);
}

TEST_CASE_FIXTURE(fixture, "an order goes to the first that can be reached, and to nobody else") {
  nodes.answer("b:2 POST /admin/pin", {{"member", {{"name", "n1"}}}, {"index", 5}});
  CHECK(run({"pin", "n1"}) == exit_code::done);
  CHECK(out == "n1 is pinned and stays a listener (entry 5)\n");
  CHECK(err.empty());
  CHECK(nodes.asked.size() == 2);
  CHECK(nodes.last.query == query{{"timeout", "30.0"}, {"member", "n1"}});
}

TEST_CASE_FIXTURE(fixture, "a version is ordered like anything else") {
  nodes.fail("a:1 POST /admin/use-version", 409, "version_unsupported");
  CHECK(run({"use-version", "2"}) == exit_code::no);
  CHECK(nodes.asked.size() == 1);
  nodes.answer("a:1 POST /admin/use-version", {{"version", 2}, {"index", 5}});
  CHECK(run({"use-version", "2"}) == exit_code::done);
  CHECK(out == "version 2 is used (entry 5)\n");
  CHECK(nodes.last.query == query{{"timeout", "30.0"}, {"version", "2"}});
  for (const auto* bad : {"0", "-1", "new"})
    CHECK(says(refused({"--admin", "a:1", "use-version", bad}), "VERSION"));
  CHECK(says(refused({"--admin", "a:1", "use-version"}), "VERSION is required"));
}

TEST_CASE_FIXTURE(fixture, "an order that may have been taken is given to nobody else") {
  nodes.answers["a:1 POST /admin/transfer"] = {.how = contact::silent, .why = "cut"};
  nodes.answer("b:2 POST /admin/transfer", {{"index", 5}});
  CHECK(run({"transfer"}) == exit_code::unknown);
  CHECK(says(err, "the outcome is unknown"));
  nodes.fail("a:1 POST /admin/transfer", 504, "outcome_unknown", "unknown");
  CHECK(run({"transfer"}) == exit_code::unknown);
  CHECK(nodes.asked.size() == 2);
  nodes.fail("a:1 POST /admin/transfer", 504, "timed_out");
  CHECK(run({"transfer"}) == exit_code::no);
  CHECK(nodes.asked.size() == 3);
  nodes.fail("a:1 POST /admin/transfer", 503, "stopped");
  CHECK(run({"transfer"}) == exit_code::done);
}

TEST_CASE_FIXTURE(fixture, "a refused request is not retried at another node") {
  nodes.fail("a:1 POST /admin/evict", 404, "member_unknown");
  nodes.answer("b:2 POST /admin/evict", {{"index", 5}});
  CHECK(run({"evict", "x"}) == exit_code::no);
  CHECK(says(err, "a:1: member_unknown: because"));
  CHECK(nodes.asked.size() == 1);
}

TEST_CASE_FIXTURE(fixture, "a question for the leader is asked until the leader is found") {
  nodes.fail("a:1 GET /admin/safe-to-stop", 503, "not_leader");
  nodes.answers["b:2 GET /admin/safe-to-stop"] = {.how = contact::silent, .why = "cut"};
  nodes.answer("c:3 GET /admin/safe-to-stop", {{"member", {{"name", "n1"}}}, {"safe", true}});
  CHECK(run({"safe-to-stop", "n1"}) == exit_code::done);
  CHECK(out == "n1 can be stopped\n");
  nodes.answer("c:3 GET /admin/safe-to-stop",
               {{"member", {{"name", "n1"}}}, {"safe", false}, {"why", "of this"}});
  CHECK(run({"safe-to-stop", "n1"}) == exit_code::no);
  CHECK(out == "n1 should not be stopped: of this\n");
  nodes.fail("c:3 GET /admin/safe-to-stop", 503, "not_leader");
  CHECK(run({"safe-to-stop", "n1"}) == exit_code::unknown);
  CHECK(says(err, "a:1: not_leader"));
}

TEST_CASE_FIXTURE(fixture, "a plan is asked with all suppositions, and told step by step") {
  nodes.answer(
      "a:1 GET /admin/plan",
      {{"steps",
        {{{"reason", "change"}, {"voters", {{{"id", "5"}, {"name", "n4"}}}}, {"detail", "1 sit"}}}},
       {"voters", {{{"id", "5"}, {"name", "n4"}}}},
       {"majority", true},
       {"complete", false}});
  CHECK(run({"plan", "--dies", "n1", "--leaves", "n2"}) == exit_code::done);
  CHECK(out
        == "change to n4: 1 sit\nvoters: n4\na majority of them replies, and a seat stays "
           "empty\n");
  CHECK(nodes.last.query == query{{"timeout", "30.0"}, {"dies", "n1"}, {"leaves", "n2"}});
}

TEST_CASE_FIXTURE(fixture, "a node that is to leave is found by its name") {
  nodes.answer("a:1 GET /admin/status", status_of("11", "ann", "leader"));
  nodes.answer("c:3 GET /admin/status", status_of("12", "bob", "follower"));
  nodes.answer("c:3 POST /admin/leave", {{"name", "bob"}, {"last_member", false}});
  CHECK(run({"leave", "bob"}) == exit_code::done);
  CHECK(out == "bob has left\n");
  nodes.answer("c:3 POST /admin/leave", {{"name", "bob"}, {"kept_seat", true}});
  CHECK(run({"leave", "bob"}) == exit_code::done);
  CHECK(says(out, "bob has stopped and keeps its seat, because no other member could take over\n"));
  CHECK(run({"leave", "bop"}) == exit_code::unknown); // it may be the node that does not reply
  CHECK(says(err, "no reachable node has the name or id 'bop'; did you mean bob?"));
  CHECK(run({"leave", "bop"}, "a:1,c:3") == exit_code::no);
  nodes.fail("c:3 POST /admin/leave", 500, "not_left", "unknown");
  CHECK(run({"leave", "12"}, "a:1,c:3") == exit_code::unknown);
  nodes.answer("a:1 GET /admin/status", status_of("11", "bob", "leader"));
  CHECK(run({"leave", "bob"}, "a:1,c:3") == exit_code::no);
  CHECK(says(err, "several reachable nodes"));
}

TEST_CASE_FIXTURE(fixture, "save writes a node's remains, and only to a new file") {
  const test_support::scratch disk;
  const auto file = disk.path("left");
  const auto image = understudy::encode_remains(log_of(4, 8));
  nodes.files["a:1 GET /admin/remains"] = image.text();
  CHECK(run({"save", file.c_str()}, "a:1") == exit_code::done);
  CHECK(says(out, "up to entry 8 of term 2\n"));
  CHECK(understudy::open_remains(file).value().node == understudy::member_id{4});
  CHECK(run({"save", file.c_str()}, "a:1") == exit_code::no);
  CHECK(says(err, "already exists"));
  CHECK(run({"save", disk.path("no/where").c_str()}, "a:1") == exit_code::no);
  CHECK(says(err, "storage_missing"));
  nodes.files["a:1 GET /admin/remains"].pop_back();
  const auto other = disk.path("other");
  CHECK(run({"save", other.c_str()}, "a:1") == exit_code::unknown);
  CHECK(says(err, "incomplete"));
  CHECK_FALSE(std::filesystem::exists(other));
  CHECK(run({"save", other.c_str()}, "b:2") == exit_code::unknown);
  CHECK(says(err, "b:2: cannot be reached"));
  CHECK(says(refused({"--admin", "a:1,b:2", "save", "x"}), "save needs the NAME"));
}

TEST_CASE_FIXTURE(fixture, "of what is left the newest is named, with what is lost") {
  const test_support::scratch disk;
  const auto save = [&](const char* name, const understudy::remains& what) {
    std::ofstream{disk.path(name), std::ios::binary} << understudy::encode_remains(what).text();
    return disk.path(name);
  };
  const auto d = save("d", log_of(4, 8));
  const auto c = save("c", log_of(3, 9));
  CHECK(run({"recover", d.c_str(), c.c_str()}) == exit_code::done);
  CHECK(nodes.asked.empty());
  CHECK(says(out, "Of 3 voters, these are missing"));
  CHECK(says(out, "Run node --recover " + c + " --data DIR"));
  const auto b = save("b", log_of(2, 9));
  CHECK(run({"recover", b.c_str(), c.c_str()}) == exit_code::no);
  CHECK(says(err, "quorum_intact"));
  CHECK(run({"recover", disk.path("none").c_str()}) == exit_code::no);
  CHECK(says(err, "storage_missing: " + disk.path("none")));
  CHECK_FALSE(read({"recover", "x"}).over); // needs no node address
  CHECK(says(refused({"recover"}), "PATH is required"));
}

TEST_CASE_FIXTURE(fixture, "settings are shown, or changed") {
  nodes.answer("a:1 GET /admin/settings", {{"max_voters", 5}, {"lease_ms", 0}});
  CHECK(run({"settings"}) == exit_code::done);
  CHECK(out == "lease_ms    0\nmax_voters  5\n");
  nodes.answer("a:1 PUT /admin/settings", {{"settings", {{"max_voters", 7}}}});
  CHECK(run({"settings", "max_voters=7"}) == exit_code::done);
  CHECK(nodes.last.body == R"({"max_voters":7})");
  CHECK(out == "max_voters  7\n");
}

TEST_CASE_FIXTURE(fixture, "the journals of all nodes are one, in the order of their clocks") {
  const auto line = [](const char* when, const char* text) {
    return json{{"when", when}, {"term", 1}, {"what", "plan"}, {"text", text}};
  };
  nodes.answer("a:1 GET /admin/status", status_of("11", "ann", "leader"));
  nodes.answer("b:2 GET /admin/status", status_of("12", "bob", "follower"));
  nodes.answer("a:1 GET /admin/journal", {{"lines", {line("T1", "one"), line("T3", "three")}}});
  nodes.answer("b:2 GET /admin/journal", {{"lines", {line("T2", "two\n\033[2J")}}});
  CHECK(run({"journal"}) == exit_code::done);
  CHECK(out
        == "when  node  term  what  reason\nT1    ann   1     plan  one\n"
           "T2    bob   1     plan  two??[2J\nT3    ann   1     plan  three\n");
  CHECK(says(err, "c:3: cannot be reached"));
}

TEST_CASE("an address may be a URL, and a token leaves the host unencrypted only on request") {
  const auto address = parse_admin_address("https://[::1]:9/").value();
  CHECK(address.uses_tls());
  CHECK(address.at.host == "::1");
  CHECK(says(refused({"--admin", "ftp://a:1", "status"}), "'ftp://a:1': a URL must begin"));
  CHECK(says(refused({"--admin", "a:1", "--token-file", "t", "status"}), "with https://"));
  for (const auto* at : {"127.0.0.1:1", "http://a:1", "https://a:1"})
    CHECK_FALSE(read({"--admin", at, "--token-file", "t", "status"}).over);
}

TEST_CASE_FIXTURE(fixture, "a backup comes from the first node that sends it intact") {
  const test_support::scratch disk;
  const auto file = disk.path("backup");
  nodes.fail("a:1 GET /admin/backup", 404, "no_such_route");
  nodes.files["b:2 GET /admin/backup"] = image_of(one_key()) + 'x';
  CHECK(run({"backup", file.c_str()}) == exit_code::unknown);
  CHECK(says(err, "older release"));
  CHECK(std::filesystem::is_empty(disk.path()));
  nodes.files["c:3 GET /admin/backup"] = image_of(one_key());
  CHECK(run({"backup", file.c_str()}) == exit_code::done);
  CHECK(run({"backup", file.c_str()}) == exit_code::no);
  CHECK(run({"backup", file.c_str(), "--replace"}) == exit_code::done);
  CHECK(run({"verify", file.c_str()}) == exit_code::done);
  CHECK(out == file + R"( is intact
cluster        77
taken from     ann
taken at       an unknown time
voters         ann
listeners      none
ends with      entry 2 of term 1
table version  1
keys           1
bytes          6
)");
}

TEST_CASE_FIXTURE(fixture, "verify and restore name an unusable file and its fault") {
  const test_support::scratch disk;
  const auto file = disk.path("backup");
  const auto check_refused = [&](const std::string& content, const char* fault) {
    std::ofstream{file, std::ios::binary} << content;
    CHECK(run({"verify", file.c_str()}) == exit_code::no);
    CHECK(says(err, file));
    CHECK(run({"restore", "--program", disk.path("none").c_str(), file.c_str()}) == exit_code::no);
    CHECK(says(err, fault));
  };
  check_refused("", "not a remains file or a backup");
  check_refused(image_of(one_key()).substr(0, 99), "damaged or incomplete");
  check_refused(image_of({}), "had not entered a cluster");
  auto roster = support::made_of({1}, {1});
  roster.machine_version = 99;
  check_refused(image_of({.kept = {.entries = {support::entry_of(1, 1, roster)}}}), "version 99");
  auto disordered = one_key();
  disordered.kept.entries.front().term = {2};
  check_refused(image_of(disordered), "cannot rebuild the table");
}

TEST_CASE_FIXTURE(fixture, "a backup shows its date, and its progress only on a terminal") {
  const test_support::scratch disk;
  const auto file = disk.path("backup");
  auto data = one_key();
  const auto body = understudy::encode_command<node_program::key_value>(
      node_program::key_value::put{"large", std::string(1'000'000, 'x')});
  data.kept.entries.push_back({{3}, {1}, {}, share(understudy::command{{1}, {2}, {1}, body})});
  data.taken += std::chrono::seconds{1'800'000'000};
  REQUIRE(understudy::save_remains(data, file));
  CHECK(run({"verify", file.c_str()}) == exit_code::done);
  CHECK(says(out, "taken at       2027-01-15T08:00:00Z\n"));
  CHECK(err.empty());
  on_terminal = true;
  run({"verify", file.c_str()});
  CHECK(says(err, "\rchecking: 0 of 1 MB (0 %)"));
  CHECK(err.ends_with("\rrebuilding: 1 of 1 MB (100 %)\033[K\r\033[K"));
  nodes.files["a:1 GET /admin/backup"] = image_of(data);
  CHECK(run({"backup", "--replace", file.c_str()}) == exit_code::done);
  CHECK(says(err, "\rreceiving: 1 of 1 MB (100 %)"));
}

TEST_CASE("the status table shows the progress of a node that catches up") {
  auto bob = status_of("12", "bob", "listener");
  bob["catch_up"] = {{"detail", "9 entries to apply"}};
  CHECK(says(status_table({status_of("11", "ann", "leader"), bob}),
             "catching up: 9 entries to apply\n"));
}

TEST_CASE_FIXTURE(fixture, "verify reports entries that may be uncommitted") {
  const test_support::scratch disk;
  auto saved = one_key();
  saved.committed = {1};
  std::ofstream{disk.path("saved"), std::ios::binary} << image_of(saved);
  CHECK(run({"verify", disk.path("saved").c_str()}) == exit_code::done);
  CHECK(says(out, "entries after 1 may be uncommitted"));
}

TEST_CASE("restore passes all arguments after the file to the node program") {
  const std::vector<std::string> passed{"--admin", "[::1]:0", "--name", "top"};
  CHECK(read({"restore", "f", "--admin", "[::1]:0", "--name", "top"}).options.node_options
        == passed);
  CHECK(read({"restore", "f", "--", "--admin", "[::1]:0", "--name", "top"}).options.node_options
        == passed);
  CHECK(says(become_founder({.program = "no/such", .node_options = {"--data=d"}}).detail,
             "cannot run 'no/such'"));
}

TEST_CASE_FIXTURE(fixture, "top repeats the table with the unreachable nodes, as plain text") {
  CHECK(run({"top", "--count", "1"}) == exit_code::unknown);
  nodes.answer("b:2 GET /admin/status", status_of("12", "bob", "follower"));
  CHECK(run({"top", "--count", "2", "--interval", "0.1"}) == exit_code::done);
  CHECK(out.find("ann leads") < out.rfind("ann leads"));
  CHECK(says(out, "a:1: cannot be reached"));
  CHECK_FALSE(says(out, "\033"));
  CHECK(says(refused({"--admin", "a:1", "top", "--interval", "0"}), "--interval must be"));
  CHECK(says(refused({"--admin", "a:1", "top", "--count", "-1"}), "--count"));
}

TEST_CASE("a frame of top fits the terminal") {
  CHECK(terminal_frame("a\nb\n", 3) == "\033[H\033[?7l\033[Ka\n\033[Kb\n\033[J\033[?7h");
  CHECK(says(terminal_frame("a\nb\nc\n", 3), "a\n\033[K... 2 more lines\n\033[J"));
}

TEST_CASE_FIXTURE(fixture, "events of all nodes are sorted, and have no control characters") {
  CHECK(run({"events", "--follow"}) == exit_code::unknown);
  auto odd = event(1, "T2");
  odd.update({{"who", "zoë\033[2J\xc2\x9b\x9b\x7f"}, {"index", 4}, {"detail", "a\nb"}});
  nodes.answer("a:1 GET /admin/events", {{"events", {event(1, "T1"), event(2, "T3")}}});
  nodes.answer("b:2 GET /admin/events", {{"events", json::array({odd})}});
  CHECK(run({"events"}) == exit_code::done);
  CHECK(out
        == "T1  ann (leader)  decided\n"
           "T2  ann (leader)  decided zoë?[2J??? at entry 4: a?b\n"
           "T3  ann (leader)  decided\n");
}

TEST_CASE("following prints each event once across reconnections and restarts, and reports gaps") {
  const auto sent = [](const json& what) { return "data: " + what.dump() + "\n\n"; };
  streaming_client node;
  node.streams = {sent(event(1, "T1")) + ":\n\ndata: nonsense\n\ndata: {\"cut",
                  sent(event(1, "T1")) + sent(event(5, "T2")),
                  std::string(70'000, 'x') + '\n' + sent(event(6, "after an overlong line")),
                  sent(event(1, "T3", "restarted"))};
  std::ostringstream err;
  event_printer{node.out, err}.follow({"a:1"}, node, {});
  CHECK(node.out.str()
        == "T1  ann (leader)  decided\nT2  ann (leader)  decided\nT3  ann (leader)  decided\n");
  CHECK(says(err.str(), "a:1: the node has dropped events 2 to 4"));
}

TEST_CASE("status, plan and safe-to-stop show the zones and their remedy, only if there are any") {
  auto status = status_of("11", "ann", "leader");
  CHECK_FALSE(says(nodectl::status_table({status}), "zone"));
  const nlohmann::json zones{{"survives", false}, {"detail", "at risk"}, {"remedy", "add a node"}};
  status["members"][0]["zone"] = "west";
  status["zones"] = zones;
  status["leader_zone"] = "east";
  const auto text = nodectl::status_table({status});
  CHECK(text.starts_with("name  zone  role"));
  CHECK(says(text, "ann   west  leader"));
  CHECK(says(text, "at risk: add a node\nthe leader should be in east\n"));
  CHECK(nodectl::plan_text({{"zones", zones}}).ends_with("\nat risk: add a node\n"));
  CHECK(nodectl::safety_text({{"safe", true}, {"zones", zones}})
            .ends_with("can be stopped\nwithout it, at risk: add a node\n"));
}

TEST_CASE_FIXTURE(fixture, "compare fails if two members have different digests") {
  auto status = status_of("11", "ann", "leader");
  for (auto& one : status["members"])
    one["report"] = {{"compared_at", 7}, {"state_digest", one["id"]}};
  nodes.answers["a:1 GET /admin/status"] = {.status = 200, .body = status, .bytes = status.dump()};
  const json begun{{"index", 7}};
  nodes.answers["a:1 POST /admin/compare"] = {.status = 200, .body = begun, .bytes = begun.dump()};
  const auto line = read({"--admin", "a:1", "compare"});
  std::ostringstream text;
  data_client service{line.options, nodes, text};
  CHECK_THROWS_AS(nodectl::compare_states(line.options, service, text), command_end);
  CHECK(says(text.str(), "ann has the digest 11\n"));
  CHECK(says(text.str(), "the states differ at entry 7"));
}

TEST_CASE_FIXTURE(fixture, "finish-update takes no step while a member reports a problem") {
  auto status = status_of("11", "ann", "leader");
  status["members"][1]["report"] = {{"problem", "its host is refused"}};
  auto& sent = nodes.answers["a:1 GET /admin/status"] = {.status = 200, .body = status};
  sent.bytes = status.dump();
  const auto line = read({"--admin", "a:1", "finish-update"});
  std::ostringstream text;
  data_client service{line.options, nodes, text};
  CHECK_THROWS_AS(update_finisher(line.options, service, text).run(), command_end);
  CHECK(text.str().find("bob reports: its host is refused") != std::string::npos);
}

TEST_CASE_FIXTURE(fixture, "finish-update names a member with a slow disk, and finishes") {
  for (const auto sync : {std::chrono::milliseconds{400}, std::chrono::milliseconds{20'000}}) {
    understudy::node_status bob;
    bob.slow_sync_time = sync;
    const auto problem = understudy::detail::disk_remark(bob);
    auto status = status_of("11", "ann", "leader");
    status["ready"] = true;
    status["members"][1]["report"] = {{"problem", problem}};
    nodes.answers["a:1 GET /admin/status"]
        = {.status = 200, .body = status, .bytes = status.dump()};
    const auto line = read({"--admin", "a:1", "finish-update"});
    std::ostringstream text;
    data_client service{line.options, nodes, text};
    CHECK_NOTHROW(update_finisher(line.options, service, text).run());
    CHECK(text.str() == "bob reports: " + problem + "\nthe update is complete\n");
  }
}

TEST_CASE_FIXTURE(fixture, "finish-update lets an operator or a script stop at a changed rule") {
  auto remark = std::string{"it differs from ann in the entries 7 to 9"};
  const auto switches = [&](std::vector<const char*> flags, std::optional<bool> answer) {
    auto status = status_of("11", "ann", "leader");
    status["ready"] = true;
    status["update_steps"] = {"use-version 2"};
    status["members"][1]["report"] = {{"remarks", {remark}}};
    for (auto& one : status["members"])
      one["report"]["compared_at"] = 7;
    const json compared{{"index", 7}};
    nodes.answers["a:1 POST /admin/compare"]
        = {.status = 200, .body = compared, .bytes = compared.dump()};
    nodes.answers["a:1 GET /admin/status"]
        = {.status = 200, .body = status, .bytes = status.dump()};
    nodes.asked.clear();
    flags.insert(flags.begin(), {"--admin", "a:1", "finish-update"});
    const auto line = read(flags);
    std::ostringstream text;
    data_client service{line.options, nodes, text};
    const auto agrees = [&](const std::string& question) {
      CHECK(question.starts_with("bob reports a difference"));
      return answer.value();
    };
    // The step itself fails, because no node takes it.
    CHECK_THROWS_AS(update_finisher(line.options, service, text, agrees).run(), command_end);
    return nodes.asked.back() == "a:1 POST /admin/use-version";
  };
  CHECK(switches({}, true));
  CHECK_FALSE(switches({}, false));
  CHECK_FALSE(switches({"--stop-at-report"}, {}));
  remark = "a handler sets `ticket::note`";
  CHECK(switches({"--stop-at-report"}, {}));
}

TEST_CASE_FIXTURE(fixture, "the node with the longest history is asked first") {
  const auto keeps = [&](const std::string& at, unsigned first, unsigned last) {
    const json page{{"first", first}, {"last", last}, {"items", json::array()}};
    nodes.answers[at + " GET /admin/data/history"]
        = {.status = 200, .body = page, .bytes = page.dump()};
  };
  std::ostringstream text;
  const auto told = read({"--admin", "a:1,b:2,c:3", "history"}).options;
  keeps("b:2", 50, 90);
  keeps("c:3", 20, 60);
  SUBCASE("and another node adds the newer entries") {
    history_printer{told, nodes, text, text}.run();
    CHECK(says(text.str(), "begins with entry 20"));
    CHECK(nodes.asked.back() == "b:2 GET /admin/data/history");
    CHECK(nodes.last.query.front().second == "61");
  }
  SUBCASE("and a gap after its entries is an error") {
    keeps("c:3", 20, 30);
    CHECK_THROWS_AS(history_printer(told, nodes, text, text).run(), command_end);
    CHECK(says(text.str(), "lacks the entries 31 to 49"));
  }
  SUBCASE("also for a backup") {
    const test_support::scratch place;
    run({"backup", "--before", "30", place.path("f").c_str()});
    CHECK(nodes.asked.at(3) == "c:3 GET /admin/backup");
  }
}

TEST_CASE("an empty value never acts like an omitted argument") {
  for (auto words : std::vector<std::vector<const char*>>{{"leave", ""},
                                                          {"leave", "--force", ""},
                                                          {"leave", "--force="},
                                                          {"delete", "k", "--prefix="},
                                                          {"evict", ""},
                                                          {"transfer", ""},
                                                          {"leader-zone", ""},
                                                          {"snapshot", ""},
                                                          {"save", ""},
                                                          {"save", "f", ""},
                                                          {"plan", "--dies", ""},
                                                          {"recover", ""},
                                                          {"send", "", "a", "b"},
                                                          {"put", "k", "v", "--ttl", ""},
                                                          {"restore", "--program", "", "f"},
                                                          {"restore", "f", "--data", ""}}) {
    CAPTURE(words[0]);
    words.insert(words.begin(), {"--admin", "a:1", "--http", "a:2"});
    CHECK(says(refused(words), "must not be empty"));
  }
  CHECK(says(refused({"--admin", "a:1,", "leave"}), "has an empty address"));
  CHECK(says(refused({"--admin", "", "--admin", "a:1", "leave"}), "has an empty address"));
  CHECK_FALSE(read({"--admin", "a:1,", "status"}).over);
  CHECK_FALSE(read({"--admin", "a:1", "erase-actors", "order", "--prefix", ""}).over);
  CHECK_FALSE(read({"--http", "a:1", "put", "k", ""}).over);
}

TEST_CASE("the environment has the options that the command line leaves out") {
  using texts = std::vector<std::string>;
  const std::map<std::string, std::string> all{{"NODECTL_ADMIN", "https://a:1,https://b:1"},
                                               {"NODECTL_HTTP", "https://a:2"},
                                               {"NODECTL_TOKEN_FILE", "t"},
                                               {"NODECTL_AUTHORITY", __FILE__}};
  const auto told = read({"status"}, all).options;
  CHECK(told.addresses == texts{"https://a:1", "https://b:1"});
  CHECK(told.token_file == "t");
  CHECK(told.authority == __FILE__);
  CHECK(read({"get", "k"}, all).options.addresses == texts{"https://a:2"});
  CHECK(read({"--admin", "https://c:1", "status"}, all).options.addresses == texts{"https://c:1"});
  CHECK(read({"--token-file", "", "status"}, all).options.token_file.empty());
  CHECK(read({"verify", "f"}, all).options.token_file.empty());
  CHECK(says(read({"--admin", "", "status"}, all).text, "--admin is missing"));
  CHECK_FALSE(read({"queues"}, all).options.uses_http);
  CHECK(read({"queues"}, {{"NODECTL_HTTP", "a:2"}}).options.uses_http);
  CHECK(says(read({"status"}, {{"NODECTL_ADMIN", "a"}}).text, "environment sets NODECTL_ADMIN"));
}

TEST_CASE("only a name with a segment that a proxy would remove has its slashes encoded") {
  for (const auto& [name, encoded] : query{{"a/b.c/..d", "a/b.c/..d"},
                                           {"a//b.c", "a%2F%2Fb%2Ec"},
                                           {"/a", "%2Fa"},
                                           {"a/", "a%2F"},
                                           {"a/./ ", "a%2F%2E%2F%20"},
                                           {"..", "%2E%2E"}})
    CHECK(request{"GET", "/kv/", {{"x", "y"}}}.about(name).target() == "/kv/" + encoded + "?x=y");
}

TEST_CASE_FIXTURE(fixture, "a backup to the standard output has only the data, and must be whole") {
  const auto image = image_of(one_key());
  nodes.files["b:2 GET /admin/backup"] = image;
  CHECK(run({"backup", "-"}) == exit_code::done);
  CHECK(out == image);
  CHECK(says(err, "saved"));
  nodes.files["a:1 GET /admin/backup"] = "understudy rem 2 and a reason, failure\n";
  CHECK(run({"backup", "-"}) == exit_code::unknown);
  CHECK(says(err, "incomplete backup"));
  CHECK(nodes.asked.back() == "a:1 GET /admin/backup");
  CHECK(says(refused({"restore", "-", "--data", "d"}), "cannot read the standard input"));
  CHECK(says(refused({"recover", "-"}), "cannot read the standard input"));
}

TEST_CASE("health tells a healthy cluster from a weakened one and from one without a leader") {
  auto ann = status_of("11", "ann", "leader");
  ann["members"].push_back(member("13", "cleo", "follower", 3));
  ann["voters"].push_back("13");
  CHECK(health_of({ann}).text == "healthy: ann leads, 3 of 3 voters reply\n");
  ann["members"][2]["report"] = {{"role", "follower"}, {"problem", "ill"}};
  CHECK(health_of({ann}).text == "weakened: ann leads, 3 of 3 voters reply\ncleo: ill\n");
  ann["members"][2]["replies"] = false;
  CHECK(health_of({ann}).status == exit_code::weakened);
  ann["members"][1]["replies"] = false;
  CHECK(health_of({ann}).status == exit_code::no_leader);
  auto bob = status_of("12", "bob", "follower");
  bob["members"][0]["replies"] = false;
  CHECK(health_of({bob}).status == exit_code::no_leader);
  CHECK(health_of({}).status == exit_code::unknown);
}

TEST_CASE("health reports the sessions before they reach their limit") {
  auto ann = status_of("11", "ann", "leader");
  ann["sessions"] = 81;
  ann["sessions_max"] = 100;
  CHECK(health_of({ann}).status == exit_code::weakened);
  ann["sessions"] = 80;
  CHECK(health_of({ann}).status == exit_code::done);
}

TEST_CASE("the status shows the share of each host of named actors") {
  auto ann = status_of("11", "ann", "leader");
  CHECK_FALSE(says(status_table({ann}), "slots"));
  ann["slots"] = 200;
  ann["members"][1]["report"] = {{"slots", 56}};
  CHECK(says(status_table({ann}), "slots of named actors: ann 200, bob 56\n"));
}

TEST_CASE("the status names the members without a directory") {
  auto ann = status_of("11", "ann", "leader");
  CHECK_FALSE(says(status_table({ann}), "directory"));
  ann["members"][0]["durable"] = true;
  ann["members"][1]["durable"] = false;
  CHECK(says(status_table({ann}), "without a directory: bob\n"));
}

TEST_CASE("a hung node gets no request while another node replies") {
  struct hanging_client final : admin_client {
    reply ask(const std::string& address, const request& what) override {
      if (address == "a:1" && what.path == "/livez")
        resumed.wait();
      return {.status = 200};
    }
    std::promise<void> resume;
    std::shared_future<void> resumed = resume.get_future();
  } ports;
  using namespace std::chrono_literals;
  probing_client both{ports, {"a:1", "b:2"}, 60s, 50ms};
  CHECK(both.ask("a:1", {"POST", "/admin/evict"}).how == contact::unreachable);
  CHECK(probing_client{ports, {"a:1"}, 60s}.ask("a:1", {"POST", "/admin/evict"}).succeeded());
  ports.resume.set_value();
  CHECK(test_support::eventually([&] { return both.ask("a:1", {}).succeeded(); }));
}

} // namespace nodectl_test
