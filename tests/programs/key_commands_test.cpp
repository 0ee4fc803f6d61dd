// SPDX-License-Identifier: BSL-1.0
#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <nodectl/key_commands.hpp>

#include <chrono>
#include <cstddef>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

namespace key_commands_test {

using namespace nodectl;
using nlohmann::json;
using texts = std::vector<std::string>;

namespace {

/// Nodes that give the next of `script` to each request. A stream arrives byte by byte.
struct scripted_nodes final : admin_client {
  reply ask(const std::string& address, const request& what) override {
    auto line = address + ' ' + what.method + ' ' + what.path;
    for (const auto& fields : {what.query, what.headers})
      for (const auto& [name, value] : fields)
        line += name == "timeout" ? "" : ' ' + name + '=' + value;
    asked.push_back(line);
    auto next = script.at(asked.size() - 1);
    for (const char c : what.on_stream && !what.excludes(next.cluster) ? next.bytes : "")
      if (!what.on_stream({&c, 1}))
        break;
    return next;
  }

  std::vector<reply> script;
  texts asked;
};

reply with(const char* body) {
  return {.status = 200, .body = json::parse(body)};
}

reply stream(std::string events) {
  return {.status = 200, .bytes = std::move(events)};
}

reply error(int status, const char* name, const char* certainty = "not_applied") {
  return {.status = status, .body = {{"error", name}, {"certainty", certainty}}};
}

std::string put_event(int index, const std::string& key) {
  return "id: " + std::to_string(index) + R"(
data: {"changes":[{"op":"put","key":")"
         + key + R"(","value":"v"}]})" + "\n\n";
}

command_line read(std::vector<const char*> words) {
  words.insert(words.begin(), {"nodectl", "--http", "a:1,b:2"});
  return read_command_line(static_cast<int>(words.size()), words.data());
}

struct fixture {
  exit_code run(std::vector<const char*> words, std::vector<reply> script) {
    const auto line = read(std::move(words));
    REQUIRE_MESSAGE(!line.over, line.text);
    nodes.script = std::move(script);
    nodes.asked.clear();
    std::istringstream in;
    return key_commands{line.options, nodes, in, out, err}.run();
  }

  scripted_nodes nodes;
  std::ostringstream out;
  std::ostringstream err;
};

} // namespace

TEST_CASE("any bytes survive their escapes, and text stays readable") {
  std::string all;
  for (int byte = 0; byte < 256; ++byte)
    all += static_cast<char>(byte);
  CHECK(unescaped(escaped(all)) == all);
  CHECK(escaped("gr\u00fcn? 5%\t\\\u009b\xff") == "gr\u00fcn? 5%\\x09\\x5c\\xc2\\x9b\\xff");
  for (const auto* bad : {"\\", "\\n", "\\x1", "\\x1g", "\\x-1"})
    CHECK_MESSAGE(!unescaped(bad), bad);
}

TEST_CASE("invalid arguments of a key command are refused before a request") {
  const auto refuses = [](std::vector<const char*> words, const char* why) {
    const auto line = read(std::move(words));
    return line.status == exit_code::bad_options && line.text.find(why) != std::string::npos;
  };
  CHECK(refuses({"delete", "--prefix", ""}, "KEY must not be empty"));
  CHECK(refuses({"delete", "--prefix", "\xff"}, "UTF-8"));
  CHECK(refuses({"get", "--escaped", "a\\b"}, "each backslash"));
  CHECK(refuses({"put", "k", "--if-revision=-1"}, "but is '-1'"));
  CHECK(refuses({"watch", "--initial", "--from", "1"}, "excludes"));
  CHECK(refuses({"status"}, "--admin is missing"));
}

TEST_CASE_FIXTURE(fixture, "a write moves to the next node only if it was certainly not applied") {
  CHECK(run({"put", "k", "v", "--if-revision", "7"},
            {error(503, "no_leader"), error(412, "revision_differs")})
        == exit_code::unmet);
  CHECK(nodes.asked.at(1) == R"(b:2 PUT /kv/k conditional=true If-Match="7")");
  CHECK(run({"put", "k", "--if-revision", "0"}, {error(504, "outcome_unknown", "unknown")})
        == exit_code::unknown);
  CHECK(nodes.asked == texts{"a:1 PUT /kv/k conditional=true If-None-Match=*"});
}

TEST_CASE_FIXTURE(fixture, "a list continues after its last key, also at another node") {
  CHECK(run({"list", "--values", "p"},
            {with(R"({"keys": [{"key_base64": "cP8=", "value": "a\tb"}], "more": true})"),
             error(503, "stopped"), with(R"({"keys": [{"key": "pq", "value_base64": "/g=="}]})")})
        == exit_code::done);
  CHECK(nodes.asked.at(2) == "b:2 GET /kv prefix=p values=true after=p\xff");
  CHECK(out.str() == "p\\xff\ta\\x09b\npq\t\\xfe\n");
  CHECK(err.str().empty());
}

TEST_CASE_FIXTURE(fixture, "a watch with the existing keys begins after the first page") {
  CHECK(run({"watch", "--initial", "--count", "3"},
            {with(R"({"index": 5, "keys": [{"key": "a", "value": ""}], "more": true})"),
             with(R"({"index": 9, "keys": [{"key": "b", "value": "v"}]})"),
             stream(put_event(7, "a"))})
        == exit_code::done);
  CHECK(nodes.asked.at(2) == "a:1 GET /watch prefix= from=6");
  CHECK(out.str() == "5\tput\ta\t\n5\tput\tb\tv\n7\tput\ta\tv\n");
}

TEST_CASE_FIXTURE(fixture, "a watch resumes after its last whole event, until all nodes refuse") {
  auto cut = put_event(8, "b");
  cut.pop_back();
  nodes.script = {stream(put_event(3, "a") + "id: 6\n\n" + cut),
                  error(410, "history_lost"),
                  {.how = contact::unreachable},
                  stream(put_event(8, "b") + "event: failure\ndata: {\"error\": \"stopped\"}\n\n"),
                  error(410, "history_lost"),
                  error(410, "history_lost")};
  const auto line = read({"watch"});
  CHECK(key_watch{line.options, nodes, out, err}.run({}, std::chrono::milliseconds{0})
        == exit_code::no);
  CHECK(out.str() == "3\tput\ta\tv\n8\tput\tb\tv\n");
  CHECK(nodes.asked.at(3).ends_with("from=7"));
  CHECK(nodes.asked.at(4).ends_with("from=9"));
}

TEST_CASE_FIXTURE(fixture, "a watch ends if one node stays away and the other lacks the history") {
  nodes.script = {stream(put_event(3, "a"))};
  for (int i = 0; i < 20; ++i)
    nodes.script.insert(nodes.script.end(),
                        {error(410, "history_lost"), {.how = contact::unreachable}});
  const auto line = read({"watch"});
  CHECK(key_watch{line.options, nodes, out, err}.run({}, std::chrono::milliseconds{0})
        == exit_code::no);
  CHECK(nodes.asked.size() == 22);
}

TEST_CASE_FIXTURE(fixture, "queues prints all pages as one table") {
  CHECK(
      run({"queues"}, {with(R"({"queues":[{"queue":"a","ready":2,"ready_age":1.5}],"more":true})"),
                       with(R"({"queues":[{"queue":"b","failed":3,"paused":true}],"more":false})")})
      == exit_code::done);
  CHECK(nodes.asked.back() == "a:1 GET /queues after=a");
  CHECK(out.str()
        == "QUEUE  READY  DELAYED  CLAIMED  FAILED  WAITERS  OLDEST READY  PAUSED\n"
           "a      2      0        0        0       0        1.5 s         no\n"
           "b      0      0        0        3       0        -             yes\n");
}

TEST_CASE_FIXTURE(fixture, "a watch and a list end when the nodes are in another cluster") {
  const auto in = [](const char* cluster, reply got) {
    got.cluster = cluster;
    return got;
  };
  const auto other = in("2", stream(put_event(9, "new")));
  nodes.script = {in("1", stream(put_event(3, "a"))), stream(put_event(4, "b")), other,
                  in("2", error(503, "stale"))};
  const auto line = read({"watch"});
  CHECK(key_watch{line.options, nodes, out, err}.run({}, std::chrono::milliseconds{0})
        == exit_code::no);
  CHECK(run({"watch", "--initial"}, {in("1", with("{}")), other, other}) == exit_code::no);
  CHECK(out.str() == "3\tput\ta\tv\n4\tput\tb\tv\n");
  CHECK(err.str().find("is in cluster 2") != std::string::npos);
  CHECK(run({"list"},
            {in("1", with(R"({"keys": [{"key": "a"}], "more": true})")), in("2", with("{}"))})
        == exit_code::no);
}

} // namespace key_commands_test
