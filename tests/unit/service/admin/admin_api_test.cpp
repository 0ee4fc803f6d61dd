// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/setting_table.hpp>
#include <understudy/detail/engine/membership_monitor/administration/admin_handler.hpp>
#include <understudy/detail/service/admin/admin_api.hpp>
#include <understudy/storage/remains_image.hpp>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <support/http_answers.hpp>

#include <chrono>
#include <cstdint>
#include <fstream>
#include <functional>
#include <map>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace admin_api_test {

using namespace understudy::web;
using namespace std::chrono_literals;
using test_support::error_of;
using test_support::json_of;
using test_support::part_now;
using understudy::errc;
using understudy::expected;
using understudy::interval;
using understudy::log_index;
using understudy::member_id;

namespace {

constexpr member_id ann{1'000'000'001};
constexpr member_id bob{1'000'000'002};
constexpr member_id old_bob{1'000'000'003};

/// A node that records admin requests. The test decides whether they fail.
class told_node final : public admin_service {
public:
  understudy::node_status status() const override { return now; }
  bool draining() const override { return false; }
  const event_history& events() const override { return history; }
  expected<understudy::settings> settings() const override { return rules; }
  void survey(taker<understudy::cluster_survey> then) override {
    then(reports.transform([&](const auto& all) { return understudy::cluster_survey{now, all}; }));
  }
  void journal(interval limit, taker<std::vector<understudy::journal_line>> then) override {
    then(note("journal", {}, limit).transform([&](log_index) { return lines; }));
  }
  void bootstrap(interval limit, taker<void> then) override {
    then(note("bootstrap", {}, limit).transform([](log_index) {}));
  }
  void trust(interval limit, taker<bool> then) override {
    then(note("trust", {}, limit).transform([](log_index) { return true; }));
  }
  void give_up_vote(taker<void> then) override { then(spared); }
  void leave(taker<understudy::leave_ended> then) override {
    then(note("leave", {}, 0s).transform([&](log_index) { return end; }));
  }
  void snapshot(interval limit, taker<log_index> then) override {
    then(note("snapshot", {}, limit));
  }
  void remains(interval limit, taker<understudy::remains> then) override {
    then(note("remains", {}, limit).transform([](log_index) {
      return understudy::remains{.node = {1}};
    }));
  }
  void backup(interval limit, taker<understudy::remains> then) override {
    then(note("backup", {}, limit).transform([this](log_index) { return backed_up; }));
  }
  understudy::remains backed_up{.node = {2}};
  void read_files(std::function<http_answer()> open, http_reply reply) override { reply(open()); }
  void execute(const understudy::order& what, interval limit, taker<log_index> then) override {
    understudy::configuration roster;
    for (const auto& m : now.members)
      roster.members.push_back({.id = m.id, .name = m.name});
    executed.push_back(with_names(describe(what, roster), now));
    is_slow ? open_orders.push_back(std::move(then)) : then(note("execute", {}, limit));
  }
  void change(const std::vector<understudy::setting_value>& values, interval limit,
              taker<log_index> then) override {
    then(apply({.cluster = {1}, .rules = rules}, understudy::amend_rules{values}, {})
             .and_then([&](const understudy::configuration& next) {
               rules = next.rules;
               return note("change", {}, limit);
             }));
  }
  void plan_if(const std::vector<understudy::supposed>& what, interval limit,
               taker<understudy::forecast> then) override {
    supposed = what;
    then(note("plan", {}, limit).transform([&](log_index) { return forecast; }));
  }
  void safe_to_stop(member_id who, interval limit, taker<bool> then) override {
    then(note("safe", who, limit).transform([&](log_index) { return safe; }));
  }

  understudy::node_status now{
      .id = ann,
      .name = "ann",
      .leader = ann,
      .members = {{.id = ann, .name = "ann", .address = "tcp:h:1/2"}, {.id = bob, .name = "bob"}}};
  understudy::failure wanted;
  event_history history;
  std::vector<understudy::journal_line> lines;
  understudy::leave_ended end;
  expected<void> spared;
  understudy::settings rules;
  understudy::forecast forecast;
  bool safe = true;
  expected<std::map<member_id, understudy::member_report>> reports;
  bool is_slow = false; ///< admin requests stay in `open_orders`
  std::vector<taker<log_index>> open_orders;

  std::vector<std::string> executed; ///< descriptions of the admin requests
  std::string told;                  ///< the calls, each with the member it was about
  interval asked_limit{0};
  std::vector<understudy::supposed> supposed;

private:
  expected<log_index> note(const char* what, member_id who, interval most) {
    told += (told.empty() ? "" : " ") + std::string{what};
    if (const auto* m = now.member(who))
      told += ':' + m->name;
    asked_limit = most;
    if (wanted.code != errc::none)
      return std::unexpected{wanted};
    return log_index{7};
  }
};

struct fixture {
  told_node node;
  admin_api api{node};

  http_answer ask(std::string method, std::string path, std::vector<name_value> query = {},
                  std::string body = {}, std::vector<name_value> headers = {}) {
    return test_support::answer_now(api, {std::move(method), std::move(path), std::move(query),
                                          std::move(headers), std::move(body)});
  }
};

std::string detail_of(const http_answer& answer) {
  return json_of(answer).at("detail").get<std::string>();
}

bool says(const std::string& text, std::string_view part) {
  CAPTURE(text);
  return text.find(part) != std::string::npos;
}

/// Returns the whole body of a stream.
std::string file_in(const http_answer& stream) {
  auto all = stream.body;
  while (const auto part = part_now(stream))
    all += *part;
  return all;
}

} // namespace

TEST_CASE_FIXTURE(fixture, "a node serves its remains with an estimate of their length") {
  const auto got = ask("GET", "/admin/remains", {{"timeout", "2"}});
  CHECK(got.status == 200);
  CHECK(got.type == "application/octet-stream");
  const auto file = file_in(got);
  CHECK(file == understudy::encode_remains({.node = {1}}).text());
  CHECK(file.starts_with("understudy rem 2"));
  CHECK(got.header(estimated_length_header) == "0"); // neither a snapshot nor entries
  CHECK(node.told == "remains");
  CHECK(node.asked_limit == 2s);
  node.wanted = {errc::timed_out, "late"};
  CHECK(ask("GET", "/admin/remains").status == 504);
}

TEST_CASE_FIXTURE(fixture, "the leader's zone is a name, or any zone without the parameter") {
  CHECK(
      json_of(ask("POST", "/admin/leader-zone", {{"zone", "west"}}))
      == nlohmann::json{{"done", "leader-zone"},
                        {"zone", "west"},
                        {"index", 7},
                        {"unmet", "the leader cannot be in zone west, because it has no member"}});
  CHECK(ask("POST", "/admin/leader-zone").status == 200);
  CHECK(node.executed.at(0) == "prefer a leader in zone west");
  CHECK(node.executed.at(1) == "prefer a leader in any zone");
}

TEST_CASE_FIXTURE(fixture, "a version to be used is a number from 1 on") {
  const auto used = ask("POST", "/admin/use-version", {{"version", "2"}, {"timeout", "2"}});
  CHECK(used.status == 200);
  CHECK(node.executed.at(0) == "use version 2 of the state machine");
  CHECK(json_of(used) == nlohmann::json{{"done", "use-version"}, {"version", 2}, {"index", 7}});
  for (const auto* bad : {"0", "4294967296", "x", ""})
    CHECK(error_of(ask("POST", "/admin/use-version", {{"version", bad}}))
          == "400 invalid_option not_applied");
  CHECK(ask("POST", "/admin/use-version").status == 400);
  node.wanted = {errc::version_unsupported, "member 1000000002 knows version 1"};
  const auto refused = ask("POST", "/admin/use-version", {{"version", "2"}});
  CHECK(error_of(refused) == "409 version_unsupported not_applied");
  CHECK(says(detail_of(refused), "bob knows version 1"));
}

TEST_CASE_FIXTURE(fixture, "an order is about the member that has the name, or the id") {
  const auto pinned = ask("POST", "/admin/pin", {{"member", "bob"}, {"timeout", "2"}});
  CHECK(pinned.status == 200);
  CHECK(node.asked_limit == 2s);
  CHECK(json_of(pinned)
        == nlohmann::json{{"done", "pin"},
                          {"member", {{"id", std::to_string(bob.value)}, {"name", "bob"}}},
                          {"index", 7}});
  CHECK(ask("POST", "/admin/unpin", {{"member", std::to_string(bob.value)}}).status == 200);
  CHECK(ask("POST", "/admin/evict", {{"member", "bob"}}).status == 200);
  CHECK(ask("POST", "/admin/transfer", {{"member", "bob"}}).status == 200);
  CHECK(ask("POST", "/admin/transfer").status == 200);
  CHECK(node.executed
        == std::vector<std::string>{"pin bob", "unpin bob", "evict bob",
                                    "transfer leadership to bob",
                                    "transfer leadership to any voter"});
}

TEST_CASE_FIXTURE(fixture, "the response to a transfer without a member names the leader") {
  CHECK(json_of(ask("POST", "/admin/transfer")).at("member").at("name") == "ann");
  CHECK(ask("POST", "/admin/transfer", {{"member", ""}}).status == 400);
}

TEST_CASE_FIXTURE(fixture, "a member that is not there, or not told apart, is not guessed") {
  const auto evict = [&](std::vector<name_value> query) {
    return ask("POST", "/admin/evict", std::move(query));
  };
  CHECK(error_of(evict({{"member", "bop"}})) == "404 member_unknown not_applied");
  CHECK(says(detail_of(evict({{"member", "bop"}})), "did you mean bob?"));
  CHECK(error_of(evict({})) == "400 invalid_option not_applied");
  CHECK(says(detail_of(evict({})), "'member' is missing"));
  CHECK(error_of(evict({{"member", ""}})) == "400 invalid_option not_applied");
  CHECK(says(detail_of(evict({{"memebr", "bob"}})), "did you mean member?"));
  CHECK(says(detail_of(evict({{"member", "ann"}, {"member", "bob"}})), "twice"));
  node.now.members.push_back({.id = old_bob, .name = "bob"});
  CHECK(error_of(evict({{"member", "bob"}})) == "409 member_ambiguous not_applied");
  CHECK(says(detail_of(evict({{"member", "bob"}})), std::to_string(old_bob.value)));
  CHECK(node.told.empty());
  CHECK(evict({{"member", std::to_string(old_bob.value)}}).status == 200);
}

TEST_CASE_FIXTURE(fixture, "a follower replies to leader-only requests by naming the leader") {
  node.wanted = {errc::not_leader, "", bob};
  for (const auto* path : {"/admin/plan", "/admin/safe-to-stop"}) {
    CAPTURE(path);
    const auto told
        = ask("GET", path,
              path == std::string{"/admin/plan"} ? std::vector<name_value>{}
                                                 : std::vector<name_value>{{"member", "ann"}});
    CHECK(error_of(told) == "503 not_leader not_applied");
    CHECK(says(detail_of(told), "the leader is bob"));
    CHECK(json_of(told).at("leader").at("name") == "bob");
  }
  node.wanted.leader = {};
  CHECK(says(detail_of(ask("GET", "/admin/plan")), "this node knows no leader"));
  CHECK_FALSE(json_of(ask("GET", "/admin/plan")).contains("leader"));
}

TEST_CASE_FIXTURE(fixture, "a plan supposes all that is asked, and its answer has names") {
  node.forecast = {.steps = {{.reason = understudy::plan_reason::change,
                              .voters = {bob},
                              .detail = "vacant 1000000001"}},
                   .voters = {bob},
                   .majority = true,
                   .complete = false};
  const auto seen
      = json_of(ask("GET", "/admin/plan", {{"dies", "ann"}, {"dies", "bob"}, {"leaves", "bob"}}));
  REQUIRE(node.supposed.size() == 3);
  CHECK(node.supposed[0].who == ann);
  CHECK(node.supposed[1].fate == understudy::fate::dies);
  CHECK(node.supposed[2].fate == understudy::fate::leaves);
  CHECK(seen.at("voters").at(0).at("name") == "bob");
  CHECK(seen.at("majority") == true);
  CHECK(seen.at("complete") == false);
  CHECK(seen.at("steps").at(0).at("detail") == "vacant ann");
  CHECK(error_of(ask("GET", "/admin/plan", {{"dies", "eva"}})) == "404 member_unknown not_applied");
  CHECK(says(detail_of(ask("GET", "/admin/plan", {{"dise", "ann"}})), "did you mean dies?"));
}

TEST_CASE_FIXTURE(fixture, "whether a node can be stopped is a truth, and a no has a reason") {
  const auto asked
      = [&] { return json_of(ask("GET", "/admin/safe-to-stop", {{"member", "bob"}})); };
  CHECK(asked().at("safe") == true);
  CHECK_FALSE(asked().contains("why"));
  node.safe = false;
  node.forecast = {.voters = {ann}, .majority = false, .complete = true};
  CHECK(asked().at("safe") == false);
  CHECK(says(asked().at("why"), "too few"));
  node.forecast.majority = true;
  node.forecast.complete = false;
  CHECK(says(asked().at("why"), "seat"));
  node.forecast.voters = {bob};
  CHECK(says(asked().at("why"), "no other member can take its seat"));
}

TEST_CASE_FIXTURE(fixture, "settings are changed one by one, and the others stay") {
  node.rules.sessions_max = 42;
  CHECK(json_of(ask("GET", "/admin/settings")).at("sessions_max") == 42);
  const auto done = ask("PUT", "/admin/settings", {}, R"({"max_voters": 7, "lease_ms": 100})");
  CHECK(done.status == 200);
  CHECK(json_of(done).at("settings").at("max_voters") == 7);
  CHECK(node.rules.max_voters == 7);
  CHECK(node.rules.lease_ms == 100);
  CHECK(node.rules.sessions_max == 42);
  CHECK(json_of(ask("GET", "/admin/settings")).size() == std::size(understudy::setting_table));
}

TEST_CASE_FIXTURE(fixture, "settings that are unknown or make no sense change nothing") {
  const auto put
      = [&](std::string body) { return ask("PUT", "/admin/settings", {}, std::move(body)); };
  CHECK(error_of(put(R"({"max_votrs": 7})")) == "400 undecodable not_applied");
  CHECK(says(detail_of(put(R"({"max_votrs": 7})")), "did you mean max_voters?"));
  CHECK(says(detail_of(put(R"({"max_voters": -1})")), "'max_voters' must be from"));
  CHECK(says(detail_of(put(R"({"lease_ms": true})")), "'lease_ms' must be"));
  CHECK(error_of(put(R"({"max_voters": 64})")) == "400 invalid_option not_applied");
  CHECK(says(detail_of(put(R"({"min_voters": 9})")), "max_voters (5)"));
  CHECK(error_of(put("max_voters=7")) == "400 undecodable not_applied");
  CHECK(node.told.empty());
}

TEST_CASE_FIXTURE(fixture, "the journal is told in order, with the time of day and names") {
  const auto now = std::chrono::steady_clock::now();
  node.lines = {{.when = now - 10s,
                 .term = {2},
                 .base = {5},
                 .what = understudy::decision::eviction,
                 .who = bob,
                 .text = "member 1000000002 was silent"},
                {.when = now, .what = understudy::decision::plan, .text = "settled"}};
  const auto lines = json_of(ask("GET", "/admin/journal")).at("lines");
  REQUIRE(lines.size() == 2);
  CHECK(lines.at(0).at("what") == "eviction");
  CHECK(lines.at(0).at("who").at("name") == "bob");
  CHECK(lines.at(0).at("text") == "bob was silent");
  CHECK(lines.at(0).at("when").get<std::string>() < lines.at(1).at("when").get<std::string>());
  CHECK(lines.at(1).at("who").is_null());
}

TEST_CASE_FIXTURE(fixture, "a node whose vote is needed leaves only by force") {
  node.spared = understudy::fail(errc::rejected, "there is no reply from bob");
  const auto refused = ask("POST", "/admin/leave");
  CHECK(error_of(refused) == "409 still_needed not_applied");
  CHECK(says(detail_of(refused), "there is no reply from bob"));
  CHECK(ask("POST", "/admin/leave", {{"force", "true"}}).status == 200);
  node.spared = understudy::fail(errc::outcome_unknown, "it may be pinned");
  CHECK(error_of(ask("POST", "/admin/leave")) == "504 outcome_unknown unknown");
}

TEST_CASE_FIXTURE(fixture, "leaving is answered with how it ended") {
  CHECK(json_of(ask("POST", "/admin/leave")).at("last_member") == false);
  node.end.how = understudy::leave_outcome::last_member;
  CHECK(json_of(ask("POST", "/admin/leave")).at("last_member") == true);
  CHECK(json_of(ask("POST", "/admin/leave")).at("kept_seat") == false);
  node.end.how = understudy::leave_outcome::kept_seat;
  CHECK(json_of(ask("POST", "/admin/leave")).at("kept_seat") == true);
  node.end = {understudy::leave_outcome::timed_out, "hand over: member 1000000002 is behind"};
  const auto late = ask("POST", "/admin/leave");
  CHECK(error_of(late) == "500 not_left unknown");
  CHECK(detail_of(late) == "hand over: bob is behind");
  CHECK(error_of(ask("POST", "/admin/leave", {{"timeout", "1"}}))
        == "400 invalid_option not_applied");
}

TEST_CASE_FIXTURE(fixture,
                  "each failure has its status and its certainty, and its text has names") {
  const auto pin = [&](errc code) {
    node.wanted = {code, "member 1000000002 did not"};
    return ask("POST", "/admin/pin", {{"member", "bob"}});
  };
  CHECK(error_of(pin(errc::no_leader)) == "503 no_leader not_applied");
  CHECK(error_of(pin(errc::stopped)) == "503 stopped not_applied");
  CHECK(error_of(pin(errc::invalid_option)) == "400 invalid_option not_applied");
  CHECK(error_of(pin(errc::outcome_unknown)) == "504 outcome_unknown unknown");
  CHECK(detail_of(pin(errc::outcome_unknown)) == "bob did not");
  node.wanted = {errc::storage_full, ""};
  CHECK(error_of(ask("POST", "/admin/snapshot")) == "507 storage_full not_applied");
}

TEST_CASE_FIXTURE(fixture, "the status is that of the other API, and its routes are not here") {
  const auto status = json_of(ask("GET", "/admin/status"));
  CHECK(status.at("name") == "ann");
  CHECK(status.at("members").at(0).at("address") == "tcp:h:1/2");
  CHECK(error_of(ask("GET", "/kv/a")) == "404 no_such_route not_applied");
  const auto refused = ask("GET", "/admin/evict");
  CHECK(error_of(refused) == "405 method_not_allowed not_applied");
  CHECK(refused.header("Allow") == "POST");
  CHECK(says(ask("GET", "/").body, "PUT /admin/settings"));
}

TEST_CASE_FIXTURE(fixture, "the status shows which members reply to the node") {
  const auto members = [&] { return json_of(ask("GET", "/admin/status")).at("members"); };
  (*node.reports)[ann] = {.role = understudy::role::candidate, .problem = "knows no leader"};
  CHECK(members().at(0).at("replies") == true);
  CHECK(members().at(0).at("report").at("problem") == "knows no leader");
  CHECK(members().at(1).at("replies") == false);
  node.reports = understudy::fail(errc::timed_out);
  CHECK_FALSE(members().at(1).contains("replies"));
}

TEST_CASE_FIXTURE(fixture, "open admin requests block no thread, and end in any order") {
  node.is_slow = true;
  const http_request pin{"POST", "/admin/pin", {{"member", "bob"}}};
  std::vector<std::uint64_t> indexes;
  for (int i = 0; i < 100; ++i)
    api.answer(pin, [&](const http_answer& got) { indexes.push_back(json_of(got).at("index")); });
  CHECK(ask("GET", "/admin/settings").status == 200);
  node.open_orders.back()(log_index{8});
  node.open_orders.front()(log_index{9});
  CHECK(indexes == std::vector<std::uint64_t>{8, 9});
}

TEST_CASE_FIXTURE(fixture, "the OpenAPI document has each admin request with its parameters") {
  const auto paths = json_of(ask("GET", "/openapi.json")).at("paths");
  for (const auto& row : admin_table()) {
    CAPTURE(row.path());
    const auto& operation = paths.at(row.path()).at(openapi::in_lower_case(row.method));
    REQUIRE(operation.at("parameters").size()
            == row.parameters.size() + (row.takes_timeout ? 1 : 0));
    for (std::size_t i = 0; i < row.parameters.size(); ++i) {
      CHECK(operation["parameters"][i].at("name") == row.parameters[i].name);
      CHECK(operation["parameters"][i].at("required") == row.parameters[i].is_required());
    }
    CHECK(operation.contains("requestBody") == row.takes_settings);
  }
}

TEST_CASE_FIXTURE(fixture, "a backup is a file, or an error with the reason") {
  const auto got = ask("GET", "/admin/backup", {{"timeout", "3"}});
  CHECK(got.type == "application/octet-stream");
  CHECK(file_in(got) == understudy::encode_remains({.node = {2}}).text());
  CHECK(node.asked_limit == 3s);
  node.wanted = {errc::stale, ""};
  CHECK(error_of(ask("GET", "/admin/backup")) == "503 stale not_applied");
}

TEST_CASE_FIXTURE(fixture, "the history limits the number and the size of events") {
  CHECK(json_of(ask("GET", "/admin/events")).at("events") == nlohmann::json::array());
  for (std::size_t i = 0; i < event_history::events_max; ++i)
    node.history.add({});
  node.history.add({.detail = std::string(5'000, 'x')});
  const auto events = json_of(ask("GET", "/admin/events")).at("events");
  REQUIRE(events.size() == event_history::events_max);
  CHECK(events.front().at("number") == 2);
  CHECK(events.back().at("detail") == std::string(event_history::detail_bytes_max, 'x') + "...");
}

TEST_CASE_FIXTURE(fixture, "a stream sends each event once, on one line") {
  node.history.add({.node_name = "ann"});
  const auto stream = ask("GET", "/admin/events", {{"follow", "true"}});
  CHECK(says(part_now(stream).value(), R"("node":"ann")"));
  node.history.add({.who_name = "b\n\n\xff"});
  const auto part = part_now(stream).value();
  CHECK(says(part, R"("number":2)"));
  CHECK(part.find('\n') == part.size() - 2);
  CHECK(says(detail_of(ask("GET", "/admin/events", {{"follow", "ja"}})), "but is 'ja'"));
}

TEST_CASE_FIXTURE(fixture, "each route refuses invalid parameters before it calls the node") {
  for (const auto& row : admin_table()) {
    CAPTURE(row.path());
    CHECK(says(detail_of(ask(row.method, row.path(), {{"other", "1"}})), "unknown parameter"));
    CHECK(says(detail_of(ask(row.method, row.path(), {{"timeout", "0"}})),
               row.takes_timeout ? "timeout must be" : "unknown parameter"));
    for (const auto& parameter : row.parameters)
      if (parameter.kind != parameter_kind::text) // the leader checks texts
        CHECK(says(detail_of(ask(row.method, row.path(), {{parameter.name, "?"}})), "'?'"));
  }
  CHECK(node.told.empty());
}

TEST_CASE_FIXTURE(fixture, "an admin request with a condition is refused") {
  CHECK(ask("POST", "/admin/evict", {{"member", "bob"}}, {}, {{"If-Match", "*"}}).status == 400);
  CHECK(node.told.empty());
}

TEST_CASE("the documentation has the admin routes and the settings of this build") {
  std::ifstream file{UNDERSTUDY_DOCS "/reference/admin.md"};
  REQUIRE(file);
  std::stringstream text;
  text << file.rdbuf();
  const auto routes = admin_api::routes_as_markdown();
  CHECK_MESSAGE(says(text.str(), routes), routes);
  std::string rows = "| --- |\n";
  for (const auto& row : understudy::setting_table)
    rows += "| `" + std::string{row.name} + "` | " + std::to_string(row.value_in({})) + " | "
            + range_of(row) + " | " + std::string{row.help} + " |\n";
  CHECK_MESSAGE(says(text.str(), rows + '\n'), rows);
}

TEST_CASE_FIXTURE(fixture, "a node without a roster does not report a member as unknown") {
  node.now.members.clear();
  CHECK(error_of(ask("POST", "/admin/pin", {{"member", "bob"}})) == "503 no_leader not_applied");
}

TEST_CASE_FIXTURE(fixture, "a backup is refused only to a caller that names an older protocol") {
  const auto backup = [&](std::uint32_t protocol, std::vector<name_value> headers) {
    const understudy::configuration in{.cluster = {1}, .protocol_version = protocol};
    node.backed_up.kept.entries = {
        {{1}, {1}, {}, understudy::share(std::make_shared<const understudy::configuration>(in))}};
    return ask("GET", "/admin/backup", {}, {}, std::move(headers));
  };
  CHECK(file_in(backup(11, {})).starts_with("understudy rem 2"));
  CHECK(backup(11, {{"content-type", "application/json"}, {"user-agent", "cpp-httplib/0.11.4"}})
            .status
        == 200);
  CHECK(backup(11, {{protocol_header, "11"}}).status == 200);
  CHECK(backup(12, {{protocol_header, "11"}}).status == 409);
}

} // namespace admin_api_test
