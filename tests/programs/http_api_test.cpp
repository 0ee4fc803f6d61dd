// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <node/store/http_api.hpp>
#include <support/http_answers.hpp>

#include <chrono>
#include <fstream>
#include <functional>
#include <list>
#include <optional>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace http_api_test {

using namespace node_program;
using namespace std::chrono_literals;
using test_support::error_of;
using test_support::json_of;
using test_support::part_now;
using understudy::errc;
using understudy::interval;

namespace {

/// A store without a cluster. It replies at once, or fails as the test specifies.
class lone_table final : public service {
public:
  lone_table() {
    table.use_version(6);
    jobs.use_version(3);
    rates.use_version(2);
  }

  /// A read that may wait completes in `publish`.
  change_reader reader() override {
    return [this](const changes_wanted& what, changes_taker then) {
      if (what.wait > 0s) {
        feed = std::move(then);
        return;
      }
      asked_from = what.from;
      if (lost_reads-- > 0)
        return then(understudy::fail(errc::history_lost));
      then(unless_failing(table_changes{{}, {index + 1}}));
    };
  }
  void publish() {
    std::exchange(feed, {})(unless_failing(table_changes{std::exchange(changes, {}), {index + 1}}));
  }
  void read_turns(understudy::log_index,
                  std::function<void(understudy::expected<turns>)> then) override {
    room = std::move(then);
  }
  /// Reports the changes so far to the waiting room.
  void publish_turns() {
    turns all{.next = {index + 1}};
    for (const auto& change : changes)
      add_attendants(change, all.waiters);
    std::exchange(room, {})(all);
  }
  void open_session(interval, taker<understudy::session_id> then) override {
    then(unless_failing(understudy::answered<understudy::session_id>{{17}, {{17}}}));
  }
  void keep_session(const understudy::keep_session& what, interval, done_taker then) override {
    kept = what;
    then({});
  }
  void close_session(understudy::session_id which, interval, done_taker then) override {
    closed = which;
    then({});
  }
  void after(interval delay, std::function<void()> task) override {
    if (delay == 0s)
      task();
  }
  understudy::node_status status() const override { return now; }

  store_machine whole;
  key_value& table = whole.member<table_member>();
  job_queue& jobs = whole.member<queue_member>();
  rate_table& rates = whole.member<rate_member>();
  std::vector<understudy::change<key_value>> changes;
  changes_taker feed;
  std::function<void(understudy::expected<turns>)> room;
  /// Runs once, after the next command is applied and before its reply arrives.
  std::function<void()> before_reply;
  int lost_reads = 0; ///< number of reads that fail with `history_lost`
  understudy::log_index asked_from;
  understudy::failure wanted;
  understudy::node_status now{
      .id = {1}, .name = "a\xff", .cluster = {5}, .leader = {1}, .ready = true};
  std::uint64_t index = 10;
  understudy::log_time stamp;
  interval asked_limit{0};
  understudy::read_options asked_how;
  write_name asked_name;
  understudy::keep_session kept;
  understudy::session_id closed;

private:
  template <class R> auto& member_for() {
    if constexpr (understudy::command_of<R, job_queue> || understudy::query_of<R, job_queue>)
      return jobs;
    else if constexpr (understudy::command_of<R, rate_table> || understudy::query_of<R, rate_table>)
      return rates;
    else
      return table;
  }

  template <class C> typename C::reply carry_out(const C& what, const understudy::applied_at& at) {
    return understudy::detail::apply_to(member_for<C>(), what, at);
  }

  transacted_and_pushed carry_out(const transact_and_push& what, const understudy::applied_at& at) {
    understudy::typed_machine<store_machine> port{whole, table_version};
    const auto reply = port.apply(understudy::encode_command<store_machine>(what), at, nullptr);
    whole = port.get();
    return reply.and_then(understudy::decode_reply<transact_and_push>).value();
  }

  void submit_any(store_command what, const writer& from, interval limit,
                  taker<store_reply> then) override {
    const auto& name = from.name;
    asked_limit = limit;
    asked_name = name;
    if (wanted.code != errc::none)
      return then(std::unexpected{wanted});
    const understudy::applied_at at{.index = {++index},
                                    .stamp = stamp,
                                    .session = name ? name->session : understudy::session_id{}};
    const auto apply = [&]<class C>(const C& c) -> store_reply {
      const auto reply = this->carry_out(c, at);
      if constexpr (understudy::command_of<C, key_value>)
        changes.push_back({.index = at.index, .what = understudy::applied<C>{c, reply}});
      return reply;
    };
    const auto reply = std::visit(apply, what);
    if (before_reply)
      std::exchange(before_reply, {})();
    then(understudy::answered<store_reply>{reply, {at.index, 2}});
  }

  void query_any(const store_query& what, const understudy::read_options& how, interval limit,
                 taker<store_reply> then) override {
    asked_limit = limit;
    asked_how = how;
    const auto ask = [&]<class Q>(const Q& q) -> store_reply {
      return understudy::detail::ask_of(member_for<Q>(), q, {{index}, stamp});
    };
    then(unless_failing(
        understudy::answered<store_reply>{std::visit(ask, what), {{index}, 0, 1'500ms}}));
  }

  template <class T> [[nodiscard]] understudy::expected<T> unless_failing(T result) const {
    if (wanted.code != errc::none)
      return std::unexpected{wanted};
    return result;
  }
};

struct fixture {
  lone_table store;
  http_counters counters;
  http_api api{store, counters};

  http_answer ask(std::string method, std::string path, std::string body = {},
                  std::vector<name_value> query = {}, std::vector<name_value> headers = {}) {
    return test_support::answer_now(api, {std::move(method), std::move(path), std::move(query),
                                          std::move(headers), std::move(body)});
  }

  /// A request whose response may come later.
  struct open_call {
    http_request asked;
    std::optional<http_answer> got = {};
  };
  std::list<open_call> open;

  open_call& begin(http_request asked) {
    auto& made = open.emplace_back(open_call{std::move(asked)});
    api.answer(made.asked, [&made](http_answer answer) { made.got = std::move(answer); });
    return made;
  }

  /// Sends a request for the lock `job`, with the session's number as the value.
  open_call& lock_as(std::uint64_t session, const char* method,
                     std::vector<name_value> query = {}) {
    return begin({method,
                  "/locks/job",
                  std::move(query),
                  {{"Understudy-Session", http_sessions::session_token({5}, {session})},
                   {"Understudy-Number", "1"}},
                  std::to_string(session)});
  }
};

std::string detail_of(const http_answer& answer) {
  return json_of(answer).at("detail").get<std::string>();
}

bool says(const std::string& text, std::string_view part) {
  CAPTURE(text);
  return text.find(part) != std::string::npos;
}

std::string document(const std::string& name) {
  std::ifstream file{UNDERSTUDY_DOCS "/" + name};
  REQUIRE(file);
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

} // namespace

TEST_CASE_FIXTURE(fixture, "a value is put, read back byte by byte, and erased") {
  const std::string value{"\0\xff\r\n", 4};
  const auto put = ask("PUT", "/kv/a/b", value);
  CHECK(put.status == 201);
  CHECK(put.header("understudy-index") == "11");
  CHECK(json_of(put) == nlohmann::json{{"result", "created"}, {"index", 11}, {"copies", 2}});
  CHECK(ask("PUT", "/kv/a/b", value).status == 200);

  const auto got = ask("GET", "/kv/a/b");
  CHECK(got.status == 200);
  CHECK(got.body == value);
  CHECK(got.type == "application/octet-stream");
  CHECK(got.header("Understudy-Index") == "12");
  CHECK(got.header("Understudy-Age").empty());
  CHECK(ask("HEAD", "/kv/a/b").status == 200);

  CHECK(ask("DELETE", "/kv/a/b").status == 200);
  CHECK(error_of(ask("DELETE", "/kv/a/b")) == "404 key_missing not_applied");
  const auto gone = ask("GET", "/kv/a/b");
  CHECK(error_of(gone) == "404 key_missing not_applied");
  CHECK(gone.header("Understudy-Index") == "14");
}

TEST_CASE_FIXTURE(fixture, "compare-and-set says which of the two went wrong") {
  const std::string fresh = R"({"key": "a", "expected": null, "value": "1"})";
  CHECK(ask("POST", "/cas", fresh).status == 201);
  CHECK(error_of(ask("POST", "/cas", fresh)) == "412 key_exists not_applied");
  CHECK(ask("POST", "/cas", R"({"key": "a", "expected": "1", "value": "2"})").status == 200);
  CHECK(error_of(ask("POST", "/cas", R"({"key": "a", "expected": "1", "value": "3"})"))
        == "412 value_differs not_applied");
  CHECK(error_of(ask("POST", "/cas", R"({"key": "b", "expected": "1", "value": "3"})"))
        == "404 key_missing not_applied");
}

TEST_CASE_FIXTURE(fixture, "adding answers the sum, and refuses what has none") {
  CHECK(json_of(ask("POST", "/add", R"({"key": "n", "by": 5})")).at("value") == 5);
  CHECK(json_of(ask("POST", "/add", R"({"key": "n", "by": -7})")).at("value") == -2);
  CHECK(error_of(ask("POST", "/add", R"({"key": "n", "by": -9223372036854775807})"))
        == "409 overflow not_applied");
  store.table.apply(key_value::put{"n", "ten"});
  CHECK(error_of(ask("POST", "/add", R"({"key": "n", "by": 1})"))
        == "409 not_a_number not_applied");
}

TEST_CASE_FIXTURE(fixture, "a prefix is cleared, once the cluster uses what can") {
  CHECK(ask("PUT", "/kv/a", "1").status == 201);
  CHECK(ask("PUT", "/kv/b", "1").status == 201);
  const auto cleared = ask("POST", "/clear", R"({"prefix": "a"})");
  CHECK(cleared.status == 200);
  CHECK(json_of(cleared)["erased"] == 1);
  CHECK(ask("GET", "/kv/a").status == 404);
  CHECK(ask("GET", "/kv/b").status == 200);
  CHECK(says(detail_of(ask("POST", "/clear", R"({"prefx": "a"})")), "did you mean prefix?"));
  store.wanted = {errc::version_not_in_use, "not yet"};
  CHECK(ask("POST", "/clear", R"({"prefix": "a"})").status == 409);
}

TEST_CASE_FIXTURE(fixture, "the table's limits are read, set and kept") {
  CHECK(ask("PUT", "/limits", R"({"keys_max": 1, "bytes_max": 3})").status == 200);
  CHECK(ask("PUT", "/kv/a", "12").status == 201);
  CHECK(error_of(ask("PUT", "/kv/b", "1")) == "507 too_many_keys not_applied");
  CHECK(error_of(ask("PUT", "/kv/a", "123")) == "507 too_many_bytes not_applied");
  CHECK(json_of(ask("GET", "/limits"))
        == nlohmann::json{{"keys", 1}, {"bytes", 3}, {"keys_max", 1}, {"bytes_max", 3}});
}

TEST_CASE_FIXTURE(fixture, "malformed JSON is answered with its line and column") {
  const auto refused = ask("POST", "/add", "{\"key\": \"n\",\n \"by\": 1x}");
  CHECK(error_of(refused) == "400 undecodable not_applied");
  CHECK(says(detail_of(refused), "line 2, column 9: "));
  CHECK_FALSE(says(detail_of(refused), "json.exception"));
  CHECK(detail_of(ask("POST", "/add", '"' + std::string(10'000, 'x'))).size() < 300);
  for (const auto* bad : {"", "{", "[1]", "3", "{\"key\": \"\xff\", \"by\": 1}", "{}{}"}) {
    CAPTURE(bad);
    CHECK(error_of(ask("POST", "/add", bad)) == "400 undecodable not_applied");
  }
  CHECK(error_of(ask("POST", "/add", std::string(100'000, '['))) == "413 too_large not_applied");
}

TEST_CASE_FIXTURE(fixture, "a member that is missing, superfluous or of a wrong type is named") {
  CHECK(says(detail_of(ask("POST", "/add", R"({"by": 1})")), "'key' is missing"));
  CHECK(says(detail_of(ask("POST", "/add", R"({"key": 1, "by": 1})")), "'key' must be a string"));
  CHECK(says(detail_of(ask("POST", "/add", R"({"key": "n", "by": 1.5})")), "must be an integer"));
  CHECK(says(detail_of(ask("POST", "/add", R"({"key": "n", "by": 9223372036854775808})")),
             "but is 9223372036854775808"));
  CHECK(says(detail_of(ask("POST", "/add", R"({"key": "n", "by": 1e999})")), "number overflow"));
  CHECK(says(detail_of(ask("POST", "/cas", R"({"key": "a", "expcted": "1", "value": "2"})")),
             "'expcted'; did you mean expected?"));
  CHECK(says(detail_of(ask("POST", "/cas", R"({"key": "a", "value": "2"})")), "'expected'"));
  CHECK(says(detail_of(ask("PUT", "/limits", R"({"keys_max": -1, "bytes_max": 1})")), "keys_max"));
}

TEST_CASE_FIXTURE(fixture, "keys and values that cannot be are refused without asking the node") {
  store.wanted = {errc::no_leader, ""};
  CHECK(error_of(ask("GET", "/kv/")) == "400 invalid_option not_applied");
  CHECK(error_of(ask("PUT", "/kv/" + std::string(257, 'k'), "1")) == "413 too_large not_applied");
  CHECK(error_of(ask("PUT", "/kv/a", std::string((1 << 20) + 1, 'v')))
        == "413 too_large not_applied");
  CHECK(error_of(ask("POST", "/add", R"({"key": "", "by": 1})"))
        == "400 invalid_option not_applied");
  const nlohmann::json large{
      {"key", "a"}, {"expected", nullptr}, {"value", std::string((1 << 20) + 1, 'v')}};
  CHECK(error_of(ask("POST", "/cas", large.dump())) == "413 too_large not_applied");
}

TEST_CASE_FIXTURE(fixture, "reads are as fresh as was asked for") {
  using understudy::consistency;
  ask("GET", "/kv/a");
  CHECK(store.asked_how.consistency == consistency::linearizable);
  CHECK(store.asked_limit == limit_default);
  const auto local
      = ask("GET", "/kv/a", {}, {{"consistency", "local"}, {"max_age", "0.5"}, {"timeout", "2"}});
  CHECK(store.asked_how.consistency == consistency::local);
  CHECK(store.asked_how.age_max == 500ms);
  CHECK(store.asked_limit == 2s);
  CHECK(says(local.header("Understudy-Age"), "1.5"));
  ask("GET", "/kv/a", {}, {{"consistency", "session"}, {"at_least", "12"}});
  CHECK(store.asked_how.consistency == consistency::session);
  CHECK(store.asked_how.at_least == understudy::log_index{12});
}

TEST_CASE_FIXTURE(fixture, "a parameter that cannot be kept is refused by name") {
  const auto refused = [&](std::vector<name_value> query) {
    const auto answer = ask("GET", "/kv/a", {}, std::move(query));
    CHECK(error_of(answer) == "400 invalid_option not_applied");
    return detail_of(answer);
  };
  CHECK(says(refused({{"consistancy", "local"}}), "did you mean consistency?"));
  CHECK(says(refused({{"consistency", "strong"}}), "'strong'"));
  CHECK(says(refused({{"max_age", "1"}}), "max_age needs consistency=local"));
  CHECK(says(refused({{"at_least", "1"}}), "must be used together"));
  CHECK(says(refused({{"consistency", "session"}}), "must be used together"));
  CHECK(says(refused({{"consistency", "session"}, {"at_least", "-1"}}), "'-1'"));
  for (const auto* bad : {" ", "0", "-1", "nan", "inf", "61", "1s", "1e400"})
    CHECK(says(refused({{"timeout", bad}}), "timeout must be above 0"));
  CHECK(says(refused({{"timeout", "1"}, {"timeout", "2"}}), "twice"));
  CHECK(error_of(ask("PUT", "/kv/a", "1", {{"consistency", "local"}}))
        == "400 invalid_option not_applied");
}

TEST_CASE_FIXTURE(fixture, "a write goes under the name that its headers give it") {
  const auto opened = ask("POST", "/sessions");
  CHECK(opened.status == 201);
  const auto token = json_of(opened).at("session").get<std::string>();
  CHECK(opened.header("Location") == "/sessions/" + token);

  ask("PUT", "/kv/a", "1", {}, {{"understudy-session", token}, {"understudy-number", "3"}});
  REQUIRE(store.asked_name);
  CHECK(store.asked_name->session == understudy::session_id{17});
  CHECK(store.asked_name->number == understudy::request_number{3});
  CHECK(store.asked_name->answered_below == understudy::request_number{3});
  ask("DELETE", "/kv/a", {}, {},
      {{"Understudy-Session", token},
       {"Understudy-Number", "9"},
       {"Understudy-Answered-Below", "4"}});
  CHECK(store.asked_name->answered_below == understudy::request_number{4});
  ask("PUT", "/kv/a", "1");
  CHECK_FALSE(store.asked_name);

  CHECK(ask("DELETE", "/sessions/" + token).status == 204);
  CHECK(store.closed == understudy::session_id{17});
}

TEST_CASE_FIXTURE(fixture, "a name that is half, wrong or of another cluster is refused") {
  const auto put = [&](std::vector<name_value> headers) {
    return error_of(ask("PUT", "/kv/a", "1", {}, std::move(headers)));
  };
  const auto token = http_sessions::session_token({5}, {17});
  const std::string bad = "400 invalid_option not_applied";
  const std::string unknown = "404 session_unknown unknown";
  CHECK(put({{"Understudy-Session", token}}) == bad);
  CHECK(put({{"Understudy-Number", "1"}}) == bad);
  CHECK(put({{"Understudy-Answered-Below", "1"}}) == bad);
  CHECK(put({{"Understudy-Session", token}, {"Understudy-Number", "0"}}) == bad);
  CHECK(put({{"Understudy-Session", token}, {"Understudy-Number", "x"}}) == bad);
  CHECK(put({{"Understudy-Session", token},
             {"Understudy-Number", "1"},
             {"Understudy-Answered-Below", "2"}})
        == bad);
  CHECK(put({{"Understudy-Session", "17"}, {"Understudy-Number", "1"}}) == unknown);
  CHECK(put({{"Understudy-Session", http_sessions::session_token({6}, {17})},
             {"Understudy-Number", "1"}})
        == unknown);
  CHECK(error_of(ask("DELETE", "/sessions/0-0")) == "404 session_unknown not_applied");
}

TEST_CASE_FIXTURE(fixture, "a write is refused if the node would ignore a header with a meaning") {
  ask("PUT", "/kv/a", "1");
  for (const std::string name : {"If", "if-unmodified-since", "Content-Range", "Idempotency-Key",
                                 "X-HTTP-Method-Override", "Expect", "Understudy-Sesion"}) {
    CAPTURE(name);
    for (const auto& refused :
         {ask("PUT", "/kv/a", "2", {}, {{name, "*"}}),
          ask("DELETE", "/kv/a", "", {}, {{name, "*"}}),
          ask("POST", "/add", R"({"key": "a", "by": 1})", {}, {{name, "*"}})}) {
      CHECK(error_of(refused) == "400 invalid_option not_applied");
      CHECK(says(detail_of(refused), "the header " + name + ' '));
    }
    CHECK(ask("GET", "/kv/a", "", {}, {{name, "*"}}).body == "1");
  }
  CHECK(ask("POST", "/add", R"({"key": "a", "by": 1})", {}, {{"If-Match", "*"}}).status == 400);
  const auto twice = ask("PUT", "/kv/a", "2", {},
                         {{"Understudy-Session", http_sessions::session_token({5}, {17})},
                          {"Understudy-Number", "1"},
                          {"understudy-number", "2"}});
  CHECK(says(detail_of(twice), "Understudy-Number is given twice"));
  CHECK(ask("PUT", "/kv/a", "2", {}, {{"Expect", "100-continue"}, {"X-Id", "1"}}).status == 200);
}

TEST_CASE_FIXTURE(fixture, "a node that knows no cluster neither judges nor makes a session") {
  const auto token = http_sessions::session_token({5}, {17});
  store.now.cluster = {};
  const auto retry
      = ask("PUT", "/kv/a", "1", {}, {{"Understudy-Session", token}, {"Understudy-Number", "1"}});
  CHECK(error_of(retry) == "503 no_leader unknown");
  CHECK(retry.header("Retry-After") == "1");
  CHECK(ask("DELETE", "/sessions/" + token).status == 503);
  CHECK(ask("POST", "/sessions").status == 503);
}

TEST_CASE_FIXTURE(fixture, "a write in a session is not_applied only if no attempt was applied") {
  const auto put = [&](errc code) {
    store.wanted = {code, ""};
    const auto answer = ask("PUT", "/kv/a", "1", {},
                            {{"Understudy-Session", http_sessions::session_token({5}, {17})},
                             {"Understudy-Number", "1"}});
    return json_of(answer).at("certainty").get<std::string>();
  };
  for (const auto code :
       {errc::session_unknown, errc::no_leader, errc::overloaded, errc::stopped, errc::storage_full,
        errc::machine_stopped, errc::too_large, errc::sequence_reused})
    CHECK_MESSAGE(put(code) == "unknown", code);
  for (const auto code : {errc::rejected, errc::not_applied})
    CHECK_MESSAGE(put(code) == "not_applied", code);
  CHECK(put(errc::reply_too_large) == "applied");
}

TEST_CASE_FIXTURE(fixture, "each failure has its status, its certainty and a text") {
  const auto put = [&](errc code) {
    store.wanted = {code, ""};
    return ask("PUT", "/kv/a", "1");
  };
  CHECK(error_of(put(errc::undecodable)) == "400 undecodable not_applied");
  CHECK(error_of(put(errc::rejected)) == "409 rejected not_applied");
  CHECK(error_of(put(errc::too_large)) == "413 too_large not_applied");
  CHECK(error_of(put(errc::no_leader)) == "503 no_leader not_applied");
  CHECK(error_of(put(errc::overloaded)) == "503 overloaded not_applied");
  CHECK(error_of(put(errc::outcome_unknown)) == "504 outcome_unknown unknown");
  CHECK(error_of(put(errc::already_answered)) == "410 already_answered unknown");
  CHECK(error_of(put(errc::reply_too_large)) == "500 reply_too_large applied");
  CHECK(put(errc::overloaded).header("Retry-After") == "1");
  CHECK(put(errc::outcome_unknown).header("Retry-After").empty());
  const auto odd = put(errc::quorum_intact);
  CHECK(error_of(odd) == "500 internal unknown");
  CHECK(says(detail_of(odd), "quorum_intact"));
}

TEST_CASE("no row of the table of errors is without an error, and none is there twice") {
  std::vector<std::string_view> seen;
  each_http_error([&](const http_error& line) {
    CHECK(std::ranges::find(seen, line.name) == seen.end());
    seen.push_back(line.name);
    CHECK(line.status >= 400);
    CHECK_FALSE(line.meaning.empty());
  });
  // The API never reports an uncertain outcome as certain.
  for (const auto& [code, name] : understudy::detail::errc_names)
    if (understudy::is_uncertain(code))
      CHECK(http_error_named(name).certainty == certainty::unknown);
  for (auto v = verdict::key_missing; v < verdict::waiting;
       v = static_cast<verdict>(static_cast<int>(v) + 1))
    CHECK(http_error_named(to_string(v)).name == to_string(v));
}

TEST_CASE("exactly the statuses 429 and 503 come with Retry-After") {
  each_http_error([](const http_error& line) {
    CHECK_MESSAGE(line.later == (line.status == 429 || line.status == 503), line.name);
  });
}

TEST_CASE("the certainty of an error over HTTP agrees with had_no_effect") {
  for (const auto& [code, name] : understudy::detail::errc_names) {
    auto wanted = certainty::unknown;
    if (understudy::had_no_effect(code) || code == errc::session_unknown)
      wanted = certainty::not_applied;
    else if (understudy::is_reply_lost(code) || code == errc::declined)
      wanted = certainty::applied;
    if (const auto line = http_error_named(name); line.name == name)
      CHECK_MESSAGE(line.certainty == wanted, line.name);
  }
}

TEST_CASE_FIXTURE(fixture, "unknown paths and methods are told apart") {
  CHECK(error_of(ask("GET", "/nothing")) == "404 no_such_route not_applied");
  CHECK(error_of(ask("GET", "/sessions")) == "405 method_not_allowed not_applied");
  const auto refused = ask("PATCH", "/kv/a");
  CHECK(error_of(refused) == "405 method_not_allowed not_applied");
  CHECK(refused.header("Allow") == "GET, PUT, DELETE");
  CHECK(says(ask("GET", "/").body, "PUT /kv/KEY"));
}

TEST_CASE_FIXTURE(fixture, "readiness ends with draining, liveness with the node") {
  CHECK(ask("GET", "/readyz").status == 200);
  CHECK(ask("GET", "/livez").status == 200);
  store.now.ready = false;
  store.now.cut_off = true;
  CHECK(says(detail_of(ask("GET", "/readyz")), "this node cannot reach the leader"));
  store.now.leader = {};
  CHECK(says(detail_of(ask("GET", "/readyz")), "this node knows no leader"));
  store.now.ready = true;
  api.begin_to_drain();
  CHECK(error_of(ask("GET", "/readyz")) == "503 draining not_applied");
  CHECK(ask("GET", "/livez").status == 200);
  CHECK(json_of(ask("GET", "/status")).at("ready") == false);
  CHECK(ask("PUT", "/kv/a", "1").status == 201); // still accepts requests
  store.now.trouble = {errc::machine_stopped, "why"};
  CHECK(error_of(ask("GET", "/livez")) == "503 not_ready not_applied");
}

TEST_CASE_FIXTURE(fixture, "the status is JSON, whatever bytes a name has") {
  store.now.members = {{.id = {1}, .name = "a", .rank = 1, .role = understudy::role::leader}};
  store.now.voters = {{1}};
  const auto status = json_of(ask("GET", "/status"));
  CHECK(status.at("id") == "1");
  CHECK(status.at("members").at(0).at("role") == "leader");
  CHECK(status.at("voters").at(0) == "1");
  CHECK(status.at("trouble").is_null());
}

TEST_CASE_FIXTURE(fixture, "a scrape has a type and a help for each name, and numbers only") {
  ask("GET", "/kv/a");
  ask("PUT", "/kv/a", "1");
  std::istringstream text{ask("GET", "/metrics").body};
  std::string line;
  std::string typed;
  while (std::getline(text, line)) {
    CAPTURE(line);
    std::istringstream words{line};
    std::string first, second, third;
    words >> first >> second >> third;
    if (first == "#") {
      typed = second == "TYPE" ? third : typed;
      continue;
    }
    CHECK(first.starts_with(typed));
    CHECK_NOTHROW(static_cast<void>(std::stod(second)));
    CHECK(third.empty());
  }
  const auto all = ask("GET", "/metrics").body;
  CHECK(says(all, "\nunderstudy_http_answers_total{class=\"4xx\"} 1\n"));
  CHECK(says(all, "\nunderstudy_table_keys 1\n"));
  CHECK(says(all, "\nunderstudy_ready 1\n"));
  store.wanted = {errc::stopped, ""};
  CHECK(says(ask("GET", "/metrics").body, "\nunderstudy_table_keys NaN\n"));
}

TEST_CASE("the documentation has the tables of this build") {
  CHECK(says(document("node/overview.md"), http_api::routes_as_markdown()));
}

TEST_CASE_FIXTURE(fixture,
                  "a ttl of zero or of a century is refused, and /touch changes a good one") {
  for (const auto* ttl : {"0", "-1", "3153600000", "nan", "30s", "None"}) {
    CHECK(says(detail_of(ask("PUT", "/kv/a", "1", {{"ttl", ttl}})), "ttl must be above 0"));
    CHECK(ask("POST", "/touch", R"({"key": "a"})", {{"ttl", ttl}}).status == 400);
  }
  CHECK(ask("POST", "/touch", R"({"key": "a"})").status == 404);
  CHECK(ask("PUT", "/kv/a", "1", {{"ttl", "315360000"}}).status == 201);
  CHECK(ask("POST", "/touch", R"({"key": "a"})", {{"ttl", "0.5"}}).status == 200);
  CHECK(store.table.due() == understudy::log_time{500ms});
  CHECK(ask("DELETE", "/kv/a", "", {{"ttl", "1"}}).status == 400);
}

TEST_CASE_FIXTURE(fixture, "a lock needs a session, and has one holder") {
  const auto as = [&](std::uint64_t session, const char* method) {
    return ask(method, "/locks/job", "", {},
               {{"Understudy-Session", http_sessions::session_token({5}, {session})},
                {"Understudy-Number", "1"}});
  };
  CHECK(says(detail_of(ask("PUT", "/locks/job")), "Understudy-Session"));
  CHECK(json_of(as(1, "PUT")).at("token") == "11");
  CHECK(error_of(as(2, "PUT")) == "423 locked not_applied");
  CHECK(as(2, "DELETE").status == 423);
  CHECK(as(1, "DELETE").status == 200);
  CHECK(json_of(as(2, "PUT")).at("token") == "15");
}

TEST_CASE_FIXTURE(fixture, "a watch streams the writes that changed a key with its prefix") {
  const auto stream = ask("GET", "/watch", "", {{"prefix", "a/"}});
  CHECK(stream.type == "text/event-stream");
  CHECK(stream.body == "id: 10\n\n");
  ask("PUT", "/kv/a/1", "two\nlines");
  ask("PUT", "/kv/a/\xff", "\xfe\xfd");
  ask("POST", "/add", R"({"key": "a/n", "by": 2})");
  ask("DELETE", "/kv/a/1");
  ask("POST", "/clear", R"({"prefix": "a"})");
  ask("DELETE", "/kv/a/1");
  ask("PUT", "/kv/b");
  ask("POST", "/clear", R"({"prefix": "b"})");
  store.publish();
  CHECK(part_now(stream).value() == R"(id: 11
data: {"changes":[{"op":"put","key":"a/1","value":"two\nlines"}]}

id: 12
data: {"changes":[{"op":"put","key_base64":"YS//","value_base64":"/v0="}]}

id: 13
data: {"changes":[{"op":"put","key":"a/n","value":"2"}]}

id: 14
data: {"changes":[{"op":"delete","key":"a/1","cause":"request"}]}

id: 15
data: {"changes":[{"op":"clear","prefix":"a"}]}

id: 18

)");
}

TEST_CASE_FIXTURE(fixture, "a watch begins after the last event, at its index, or after the data") {
  ask("GET", "/watch", "", {{"from", "3"}}, {{"Last-Event-ID", "7"}});
  CHECK(store.asked_from.value == 8);
  ask("GET", "/watch", "", {{"from", "3"}, {"lastEventId", "5"}});
  CHECK(store.asked_from.value == 6);
  ask("GET", "/watch", "", {{"from", "3"}});
  CHECK(store.asked_from.value == 3);
  ask("GET", "/watch");
  CHECK(store.asked_from.value == 11);
  CHECK(ask("GET", "/watch", "", {{"from", "-1"}}).status == 400);
}

TEST_CASE_FIXTURE(fixture, "a watch without an index begins later if a burst displaces its start") {
  store.lost_reads = 3;
  CHECK(ask("GET", "/watch").status == 200);
  store.lost_reads = 1;
  CHECK(ask("GET", "/watch", "", {{"from", "5"}}).status == 410);
}

TEST_CASE_FIXTURE(fixture, "a watch without an index skips the changes during its start") {
  store.now.applied = {20};
  const auto first = ask("GET", "/watch");
  CHECK(first.body == "id: 20\n\n");
  store.now.applied = {30};
  CHECK(ask("GET", "/watch").body == "id: 30\n\n");
  CHECK(ask("GET", "/watch", "", {{"from", "11"}}).body == "id: 10\n\n");
}

TEST_CASE_FIXTURE(fixture, "a watch outlasts three late reads in a row, and ends at the fourth") {
  const auto stream = ask("GET", "/watch");
  const auto miss = [&](int reads) {
    store.wanted = {errc::timed_out};
    for (int i = 0; i < reads; ++i)
      store.publish();
    store.wanted = {};
  };
  miss(3);
  store.publish();
  CHECK(part_now(stream) == "id: 10\n\n");
  miss(4);
  CHECK(part_now(stream).value().starts_with("event: failure\ndata: {\"error\":\"timed_out\""));
}

TEST_CASE_FIXTURE(fixture, "a watch that falls behind ends with the reason") {
  const auto stream = ask("GET", "/watch");
  store.wanted = {errc::history_lost};
  store.publish();
  CHECK(part_now(stream).value().starts_with("event: failure\ndata: {\"error\":\"history_lost\""));
  CHECK_FALSE(part_now(stream));
  CHECK(ask("GET", "/watch", "", {{"from", "1"}}).status == 410);
  store.wanted = {};
  const auto next = ask("GET", "/watch");
  store.publish();
  CHECK(part_now(next) == "id: 10\n\n");
}

TEST_CASE_FIXTURE(fixture, "a list has pages, binary keys, remaining times and its index") {
  ask("PUT", "/kv/a");
  ask("PUT", "/kv/b/1", "red", {{"ttl", "30"}});
  ask("PUT", "/kv/b/\xff", "\xfe");
  ask("PUT", "/kv/c");
  store.stamp = {500ms};
  CHECK(ask("GET", "/kv", "", {{"prefix", "b/"}, {"limit", "1"}}).body
        == R"({"index":14,"keys":[{"key":"b/1","value":"red","revision":"12","ttl":29.5}],)"
           R"("more":true,"next":"b/1","cursor":"k622f31"})"
           "\n");
  CHECK(json_of(ask("GET", "/kv", "", {{"prefix", "b/"}, {"after", "b/1"}})).at("keys").dump()
        == R"([{"key_base64":"Yi//","revision":"13","value_base64":"/g=="}])");
  CHECK(json_of(ask("GET", "/kv", "", {{"limit", "3"}})).at("next") == "b/%FF");
  CHECK(json_of(ask("GET", "/kv", "", {{"start", "a"}, {"end", "b/1"}, {"values", "false"}}))
            .at("keys")
            .dump()
        == R"([{"key":"a","revision":"11"}])");
  for (const name_value& bad :
       {name_value{"start", "a"}, {"limit", "0"}, {"limit", "10001"}, {"values", "no"}})
    CHECK(says(detail_of(ask("GET", "/kv", "", {{"prefix", "a"}, bad})), bad.first));
}

TEST_CASE_FIXTURE(fixture, "a read compares tags as RFC 9110 demands") {
  CHECK(ask("PUT", "/kv/a", "1").header("ETag") == R"("11")");
  const auto get = [&](std::vector<name_value> headers) {
    return ask("GET", "/kv/a", "", {}, std::move(headers));
  };
  for (const auto* same : {"*", R"("11")", R"(W/"11")", R"("a,b" ,, "11")"}) {
    const auto got = get({{"If-None-Match", same}});
    CHECK_MESSAGE(got.status == 304, same);
    CHECK(got.body.empty());
    CHECK(got.header("ETag") == R"("11")");
  }
  for (const auto* other : {R"("12")", R"("011")", R"("0")", R"("")", ""}) {
    CHECK_MESSAGE(get({{"If-None-Match", other}}).status == 200, other);
    CHECK_MESSAGE(get({{"If-Match", other}}).status == 412, other);
  }
  for (const auto* bad : {"11", R"("11)", R"("1" "11")", R"(*, "11")", "W/"})
    CHECK_MESSAGE(get({{"If-Match", bad}}).status == 400, bad);
  CHECK(get({{"If-Match", R"(W/"11")"}}).status == 412);
  CHECK(get({{"If-Match", R"("9")"}, {"if-match", R"("11")"}}).status == 200);
  CHECK(get({{"If-None-Match", "*"}, {"If-Match", R"("9")"}}).status == 412);
  CHECK(ask("GET", "/kv/b", "", {}, {{"If-Match", "*"}}).status == 404);
}

TEST_CASE_FIXTURE(fixture, "a write is applied only if its preconditions hold") {
  const auto write = [&](const char* method, const char* name, const char* tags) {
    return ask(method, "/kv/a", "v", {}, {{name, tags}});
  };
  CHECK(error_of(write("PUT", "If-Match", "*")) == "412 precondition_failed not_applied");
  CHECK(write("PUT", "If-Match", R"("0")").status == 412);
  CHECK(write("PUT", "If-None-Match", "*").status == 201);
  CHECK(write("PUT", "If-None-Match", "*").header("ETag") == R"("13")");
  CHECK(write("PUT", "If-Match", R"("13")").header("ETag") == R"("15")");
  CHECK(write("DELETE", "If-Match", R"("13")").status == 412);
  CHECK(write("DELETE", "If-Match", R"("15")").status == 200);
  CHECK(write("DELETE", "If-Match", R"("15")").status == 404);
  ask("PUT", "/kv/a", "v");
  CHECK(write("PUT", "If-Match", R"("15")").status == 412);
  const std::vector<name_value> conditional{{"conditional", "true"}};
  CHECK(says(detail_of(ask("DELETE", "/kv/a", "", conditional)), "needs the header If-Match"));
  CHECK(ask("DELETE", "/kv/a", "", conditional, {{"If-Match", "*"}}).status == 200);
}

TEST_CASE_FIXTURE(fixture, "a transaction replies with each step, and is one event for watchers") {
  ask("PUT", "/kv/a", "1");
  store.changes.clear();
  const auto stream = ask("GET", "/watch");
  const std::string body = R"({
    "if": [{"key": "a", "revision": "11"}, {"key": "a", "value": "1"},
           {"key": "b", "exists": false}],
    "then": [{"op": "delete", "key": "a"},
             {"op": "put", "key": "b", "value_base64": "/w==", "ttl": 2},
             {"op": "add", "key": "n", "by": 4}, {"op": "delete", "key": "c"},
             {"op": "get", "key": "b"}],
    "else": [{"op": "head", "key": "n"}, {"op": "get", "key": "a"}]})";
  CHECK(json_of(ask("POST", "/transact", body)) == R"({"succeeded": true, "index": 12, "copies": 2,
    "results": [{"result": "done"}, {"result": "created", "revision": "12"},
                {"result": "created", "value": 4, "revision": "12"}, {"result": "key_missing"},
                {"result": "done", "value_base64": "/w==", "revision": "12", "ttl": 2}]})"_json);
  CHECK(json_of(ask("POST", "/transact", body)) == R"({"succeeded": false, "index": 13, "copies": 2,
    "results": [{"result": "done", "revision": "12"}, {"result": "key_missing"}]})"_json);
  const auto failed = ask("POST", "/transact", R"({"then": [{"op": "delete", "key": "n"},
                                                            {"op": "add", "key": "b", "by": 1}]})");
  CHECK(error_of(failed) == "409 not_a_number not_applied");
  CHECK(json_of(failed).at("step") == "then[1]");
  store.publish();
  CHECK(part_now(stream).value()
        == "id: 12\n"
           R"(data: {"changes":[{"op":"delete","key":"a","cause":"request"},)"
           R"({"op":"put","key":"b","value_base64":"/w=="},{"op":"put","key":"n","value":"4"}]})"
           "\n\nid: 14\n\n");
}

TEST_CASE_FIXTURE(fixture, "a malformed transaction is refused with the place of its error") {
  const std::vector<name_value> bodies{
      {R"({"than": []})", "did you mean then?"},
      {R"({"then": {}})", "'then' must be an array"},
      {R"({"then": [1]})", "then[0]: must be a JSON object"},
      {R"({"else": [{"op": "set", "key": "a"}]})", "else[0]: 'op' must be"},
      {R"({"then": [{"op": "get", "key": "a", "ttl": 1}]})", "unknown field 'ttl'"},
      {R"({"then": [{"op": "put", "key": "a", "value": "", "ttl": 0}]})", "'ttl' must be above 0"},
      {R"({"then": [{"op": "get", "key_base64": "YQ"}]})", "must be base64"},
      {R"({"then": [{"op": "get", "key": ""}]})", "then[0]: the key is empty"},
      {R"({"then": [{"op": "delete", "key": "a"}, {"op": "delete", "key": "a"}]})",
       "then[1]: an earlier"},
      {R"({"if": [{"key": "a"}]})", "if[0]: needs exactly one"},
      {R"({"if": [{"key": "a", "exists": true, "value": ""}]})", "needs exactly one"},
      {R"({"if": [{"key": "a", "revision": "x"}]})", "'revision' must be an unsigned"},
      {nlohmann::json{{"if", std::vector(129, 0)}}.dump(), "the maximum is 128"}};
  for (const auto& [body, reason] : bodies)
    CHECK_MESSAGE(says(detail_of(ask("POST", "/transact", body)), reason), body);
  CHECK(store.index == 10);
}

TEST_CASE_FIXTURE(fixture, "/cas and /add set a ttl, and a read has the remaining time") {
  const auto left = [&] { return ask("GET", "/kv/n").header("Understudy-TTL"); };
  const std::string one = R"({"key": "n", "by": 1})";
  ask("POST", "/add", one);
  CHECK(left().empty());
  ask("POST", "/add", one, {{"ttl", "60"}, {"keep_ttl", "true"}});
  store.stamp = {10s};
  ask("POST", "/add", one, {{"ttl", "60"}, {"keep_ttl", "true"}});
  CHECK(left() == "50");
  ask("POST", "/add", one, {{"ttl", "315360000"}});
  CHECK(left() == "315360000");
  ask("POST", "/cas", R"({"key": "n", "expected": "4", "value": "x"})", {{"ttl", "0.25"}});
  ask("POST", "/cas", R"({"key": "n", "expected": "4", "value": "y"})", {{"ttl", "9"}});
  CHECK(left() == "0.25");
  store.stamp = {11s};
  store.table.use_version(4); // serves a key until its tick
  CHECK(left() == "0");
}

TEST_CASE_FIXTURE(fixture, "a session gets its own expiry") {
  const auto place = ask("POST", "/sessions", "", {{"ttl", "5"}}).header("Location");
  CHECK(store.kept == understudy::keep_session{{17}, 5s});
  CHECK(ask("PUT", place).status == 204);
  CHECK(store.kept == understudy::keep_session{{17}});
  CHECK(ask("PUT", place, "", {{"ttl", "86401"}}).status == 400);
}

TEST_CASE_FIXTURE(fixture, "a waiter that hangs up during its confirmation returns the lock") {
  lock_as(1, "PUT");
  auto& second = lock_as(2, "PUT", {{"wait", "60"}});
  auto& third = lock_as(3, "PUT", {{"wait", "60"}});
  lock_as(1, "DELETE");
  CHECK_FALSE(second.got);
  store.before_reply = second.asked.on_hang_up;
  store.publish_turns();
  CHECK(second.got.value().status == 423);
  store.publish_turns();
  CHECK(third.got.value().status == 201);
  CHECK(ask("GET", "/kv/job").body == "3");
  CHECK(counters.open == 0);
}

TEST_CASE_FIXTURE(fixture, "a waiter that hung up before its first reply does not attend") {
  lock_as(1, "PUT");
  store.before_reply = [&] { open.back().asked.on_hang_up(); };
  CHECK(lock_as(2, "PUT", {{"wait", "60"}}).got);
  CHECK(store.changes.size() == 3);
  CHECK(store.changes.back().as<key_value::leave_line>());
  CHECK(json_of(ask("GET", "/locks/job")).at("waiters") == 0);
}

TEST_CASE_FIXTURE(fixture, "a wait does not end as not_applied while its session has the lock") {
  lock_as(1, "PUT");
  auto& waiter = lock_as(2, "PUT", {{"wait", "60"}});
  lock_as(1, "DELETE");
  lock_as(2, "PUT");
  waiter.asked.on_hang_up();
  CHECK(error_of(waiter.got.value()) == "504 outcome_unknown unknown");
}

TEST_CASE_FIXTURE(fixture, "a claim stays in doubt after a command with an unknown outcome") {
  store.wanted = {errc::outcome_unknown};
  const auto& worker = begin({"POST", "/claim/mail", {{"wait", "60"}}});
  store.wanted = {errc::no_leader};
  worker.asked.on_hang_up();
  CHECK(json_of(worker.got.value()).at("certainty") == "unknown");
}

TEST_CASE_FIXTURE(fixture,
                  "a draining node ends its waits, and a waiter for a lock keeps its place") {
  lock_as(1, "PUT");
  const auto& waiter = lock_as(2, "PUT", {{"wait", "60"}});
  const auto& worker = begin({"POST", "/claim/mail", {{"wait", "60"}}});
  api.begin_to_drain();
  CHECK(error_of(waiter.got.value()) == "503 stopped unknown");
  CHECK(error_of(worker.got.value()) == "503 stopped not_applied");
  CHECK(json_of(ask("GET", "/queues/mail")).at("waiters") == 0);
  lock_as(1, "DELETE");
  CHECK(ask("GET", "/kv/job").body == "2");
  ask("POST", "/queues/mail", "Hello");
  CHECK(ask("POST", "/claim/mail").body == "Hello");
}

TEST_CASE_FIXTURE(fixture, "a job is claimed, fails, is revived and acknowledged") {
  CHECK(ask("POST", "/claim/mail").status == 204);
  const std::string id
      = json_of(ask("POST", "/queues/mail", "\xff", {{"attempts", "1"}})).at("job");
  const auto first = ask("POST", "/claim/mail");
  CHECK(first.body == "\xff");
  CHECK(first.header("Understudy-Job") == id);
  CHECK(first.header("Understudy-Attempts") == "1");
  const name_value token{"token", first.header("Understudy-Token")};
  CHECK(ask("POST", "/extend/mail", "", {token, {"ttl", "90"}}).status == 200);
  CHECK(store.jobs.due() == understudy::log_time{90s});
  CHECK(ask("POST", "/retry/mail", "", {token, {"delay", "0"}}).status == 200);
  CHECK(error_of(ask("POST", "/acknowledge/mail", "", {token})) == "409 claim_ended not_applied");
  CHECK(json_of(ask("GET", "/jobs/mail")).at("jobs").at(0).at("value_base64") == "/w==");
  CHECK(ask("POST", "/revive/mail", "", {{"job", id}}).status == 200);
  CHECK(json_of(ask("GET", "/queues/mail")).at("ready") == 1);
  const auto second = ask("POST", "/claim/mail").header("Understudy-Token");
  CHECK(ask("POST", "/acknowledge/mail", "", {{"token", second}}).status == 200);
  CHECK(error_of(ask("DELETE", "/jobs/mail", "", {{"job", id}})) == "404 job_missing not_applied");

  CHECK(says(detail_of(ask("POST", "/acknowledge/mail")), "'token' is missing"));
  CHECK(ask("GET", "/jobs/mail", "", {{"state", "done"}}).status == 400);
  CHECK(ask("POST", "/queues/mail", std::string(job_bytes_max + 1, 'x')).status == 413);
}

TEST_CASE_FIXTURE(fixture, "jobs are added once, claimed together, and handled by an operator") {
  store.now.machine_version = 5;
  const std::vector<name_value> once{{"unique_id", "7"}, {"backoff", "2"}};
  CHECK(ask("POST", "/queues/mail", "m", once).status == 201);
  CHECK(json_of(ask("POST", "/queues/mail", "m", once)).at("result") == "job_exists");
  ask("POST", "/queues/urgent", "u");
  ask("POST", "/queues/urgent", "v");
  const auto jobs
      = json_of(ask("POST", "/claim", R"({"queues":["urgent","mail"],"count":9})")).at("jobs");
  CHECK(jobs.at(0).at("value") == "u");
  const auto token = [&](std::size_t i) { return name_value{"token", jobs.at(i).at("token")}; };
  const nlohmann::json done{{"queue", "urgent"}, {"tokens", {token(0).second, 1, 2}}};
  CHECK(json_of(ask("POST", "/acknowledge", done.dump())).at("jobs") == 1);
  CHECK(ask("POST", "/put-back/urgent", "", {token(1)}).status == 200);
  CHECK(ask("POST", "/fail/mail", "bounced", {token(2)}).status == 200);
  CHECK(json_of(ask("GET", "/jobs/mail")).at("jobs").at(0).at("reason") == "bounced");
  store.stamp = {2'500ms};
  CHECK(ask("GET", "/queues", "", {{"after", "mail"}}).body
        == R"({"queues":[{"queue":"urgent","ready_age":2.5,"delayed":0,"ready":1,"claimed":0,)"
           R"("failed":0,"waiters":0,"paused":false}],"more":false})"
           "\n");
  CHECK(json_of(ask("POST", "/revive-all/mail")).at("jobs") == 1);
  CHECK(json_of(ask("DELETE", "/queues/mail", "", {{"state", "failed"}})).at("jobs") == 0);
  CHECK(json_of(ask("DELETE", "/queues/mail")).at("jobs") == 1);
  CHECK(ask("POST", "/claim", R"({"queues":["mail"],"count":2})").status == 204);
  CHECK(says(detail_of(ask("POST", "/claim", R"({"queues":["a",1]})")), "'queues[1]' must be"));
  CHECK(ask("POST", "/claim", R"({"queues":[]})").status == 400);
}

TEST_CASE_FIXTURE(fixture, "job_exists names the state, and a push chooses when its id is free") {
  store.now.machine_version = 6;
  const std::function<nlohmann::json(const char*)> alone = [&](const char* until) {
    return json_of(ask("POST", "/queues/q", "", {{"unique_id", "7"}, {"unique_until", until}}));
  };
  const decltype(alone) as_step = [&](const char* until) {
    const nlohmann::json step{
        {"op", "push"}, {"queue", "q"}, {"value", ""}, {"unique_id", "7"}, {"unique_until", until}};
    const auto got = json_of(ask("POST", "/transact", R"({"then":[)" + step.dump() + "]}"));
    return got.contains("results") ? got.at("results").at(0) : got;
  };
  const auto claim
      = [&] { return name_value{"token", ask("POST", "/claim/q").header("Understudy-Token")}; };
  for (const auto& push : {alone, as_step}) {
    CHECK_FALSE(push("claimed").contains("state"));
    CHECK(push("done").at("state") == "ready");
    CHECK(push("failed").at("state") == "ready");
    claim();
    CHECK(push("failed").at("result") == "created");
    ask("POST", "/fail/q", "", {claim()});
    CHECK(push("done").at("result") == "created");
    ask("POST", "/acknowledge/q", "", {claim()});
    CHECK(push("done").at("state") == "done");
    CHECK(says(push("noon").dump(), "unique_until must be done, failed or claimed, but is 'noon'"));
    CHECK(json_of(ask("DELETE", "/queues/q")).at("jobs") == 2);
  }
}

TEST_CASE_FIXTURE(fixture, "a paused queue takes jobs, and hands them out once it is resumed") {
  store.now.machine_version = 6;
  CHECK(ask("POST", "/pause/mail").status == 200);
  CHECK(ask("POST", "/pause/mail").status == 200);
  CHECK(json_of(ask("GET", "/queues")).at("queues").at(0).at("paused") == true);
  ask("POST", "/queues/mail", "Hello");
  CHECK(ask("POST", "/claim/mail").status == 204);
  CHECK(ask("POST", "/resume/mail").status == 200);
  CHECK(json_of(ask("GET", "/queues/mail")).at("paused") == false);
  CHECK(ask("POST", "/claim/mail").body == "Hello");
}

TEST_CASE_FIXTURE(fixture, "a transaction pushes its jobs only with its other changes") {
  const auto* order = R"({"if":[{"key":"closed","exists":false}],
    "then":[{"op":"push","queue":"q","value":"x","delay":0},{"op":"add","key":"n","by":1}]})";
  const auto results = json_of(ask("POST", "/transact", order)).at("results");
  CHECK(results.at(0).contains("job"));
  CHECK(results.at(1).at("value") == 1);
  ask("PUT", "/kv/n", "text");
  CHECK(json_of(ask("POST", "/transact", order)).at("step") == "then[1]");
  ask("PUT", "/kv/closed");
  CHECK(json_of(ask("POST", "/transact", order)).at("succeeded") == false);
  CHECK(json_of(ask("GET", "/queues/q")).at("ready") == 1);
}

TEST_CASE_FIXTURE(fixture, "a key keeps its deadline on request, and is missing from then on") {
  const std::vector<name_value> keep{{"ttl", "9"}, {"keep_ttl", "true"}};
  ask("PUT", "/kv/a", "1", keep);
  ask("PUT", "/kv/b", "1");
  store.stamp = {4s};
  CHECK(ask("PUT", "/kv/a", "2", keep).status == 200);
  CHECK(ask("GET", "/kv/a").header("Understudy-TTL") == "5");
  store.stamp = {9s}; // without a tick
  CHECK(ask("GET", "/kv/a").status == 404);
  CHECK(ask("DELETE", "/kv/a").status == 404);
  CHECK(ask("POST", "/touch", R"({"key":"a"})").status == 404);
  CHECK(ask("POST", "/cas", R"({"key":"a","expected":"2","value":"3"})").status == 404);
  CHECK(json_of(ask("GET", "/kv", "", {{"limit", "1"}})).at("keys").at(0).at("key") == "b");
  CHECK(json_of(ask("POST", "/clear", R"({"prefix":"a"})")).at("erased") == 0);
  CHECK(json_of(ask("POST", "/add", R"({"key":"a","by":1})")).at("value") == 1);
  CHECK_FALSE(store.table.due());
}

TEST_CASE_FIXTURE(fixture, "an empty bucket refuses with the time until its next permit") {
  const std::vector<name_value> rate{{"rate", "1"}, {"per", "2.5"}, {"burst", "2"}};
  CHECK(json_of(ask("POST", "/rates/ann", "", rate)).at("remaining") == 1);
  CHECK(json_of(ask("GET", "/rates/ann", "", rate)).at("remaining") == 1);
  CHECK(ask("POST", "/rates/ann", "", rate).status == 200);
  const auto refused = ask("POST", "/rates/ann", "", rate);
  CHECK(error_of(refused) == "429 rate_limited not_applied");
  CHECK(refused.header("Retry-After") == "3");
  CHECK(json_of(refused).at("retry_after") == 2.5);
  CHECK(ask("DELETE", "/rates/ann").status == 200);
  CHECK(ask("POST", "/rates/ann", "", rate).status == 200);
  CHECK(says(detail_of(ask("POST", "/rates/ann", "", {{"rate", "1"}, {"permits", "2"}})), "burst"));
}

TEST_CASE_FIXTURE(fixture, "a transaction takes null as absent, but needs each condition") {
  const auto status_of = [&](const char* body) { return ask("POST", "/transact", body).status; };
  CHECK(status_of(R"({"if": [{"key": "a", "exists": false, "value": null}], "else": null,
      "then": [{"op": "add", "key": "a", "by": 5e1, "ttl": null, "queue": null}]})")
        == 200);
  CHECK(ask("GET", "/kv/a").body == "50");
  CHECK(status_of(R"({"if": [{"key": "a", "value": null}]})") == 400);
  CHECK(status_of(R"({"if": [null]})") == 400);
  CHECK(status_of(R"({"then": [{"op": "put", "key": "a", "value": null}]})") == 400);
  CHECK(status_of(R"({"then": [{"op": "get", "key": "a", "tll": null}]})") == 400);
  CHECK(ask("POST", "/add", R"({"key": "a", "by": 9007199254740993.0})").status == 400);
  CHECK(ask("POST", "/cas", R"({"key": "a", "expected": null, "value": ""})").status == 412);
}

TEST_CASE_FIXTURE(fixture, "parameters have the spellings of common encoders") {
  CHECK(ask("PUT", "/kv/a", "", {{"ttl", ""}, {"keep_ttl", "True"}}).status == 201);
  const auto page
      = ask("GET", "/kv", "", {{"limit", "1e+03"}, {"values", "0"}, {"end", ""}, {"cursor", ""}});
  CHECK(json_of(page).at("keys").dump() == R"([{"key":"a","revision":"11"}])");
  CHECK(ask("POST", "/queues/q", "", {{"delay", "0.0"}, {"attempts", "2.0"}}).status == 201);
  CHECK(ask("POST", "/queues/q", "", {{"attempts", "2.5"}}).status == 400);
  CHECK(ask("PUT", "/kv/a", "", {{"keep_ttl", ""}}).status == 400);
  CHECK(ask("DELETE", "/queues/q", "", {{"state", ""}}).status == 400);
}

TEST_CASE_FIXTURE(fixture, "the cursor of each list survives an encoder") {
  for (const std::string name : {"a b", "a%20", "a+", "\xfe", "\xff"}) {
    ask("PUT", "/kv/" + name);
    ask("POST", "/queues/" + name);
    ask("POST", "/queues/a+", "", {{"delay", "9"}});
  }
  const auto count_pages = [&](const char* path, const name_value& more) {
    int pages = 0;
    for (std::string cursor; (pages == 0 || !cursor.empty()) && pages < 9; ++pages)
      cursor = json_of(ask("GET", path, "", {{"limit", "1"}, {"cursor", escaped(cursor)}, more}))
                   .value("cursor", "");
    return pages;
  };
  CHECK(count_pages("/kv", {"after", "a"}) == 5);
  CHECK(count_pages("/queues", {"after", "a"}) == 5);
  CHECK(count_pages("/jobs/a+", {"state", "delayed"}) == 5);
  for (const auto* bad : {"61", "k6", "k6g", "k-1"})
    CHECK(ask("GET", "/kv", "", {{"cursor", bad}}).status == 400);
}

TEST_CASE_FIXTURE(fixture, "a reader that accepts events receives its progress with data") {
  const auto stream = ask("GET", "/watch", "", {}, {{"accept", "text/event-stream"}});
  CHECK(stream.body == "id: 10\nevent: progress\ndata\n\n");
  store.publish();
  CHECK(part_now(stream) == stream.body);
}

} // namespace http_api_test
