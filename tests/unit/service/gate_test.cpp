// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "unit/service/support/bank.hpp"
#include <httplib.h>

#include <algorithm>
#include <future>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace gate_test {

using namespace bank_support;
using nlohmann::json;
using cluster = small_cluster<bank>;

json post_json(const std::string& address, const std::string& path, const json& body) {
  httplib::Client http{"http://" + address};
  http.set_read_timeout(patience);
  http.set_tcp_nodelay(true);
  const auto response = http.Post(path + "?timeout=60", body.dump(), "application/json");
  REQUIRE(response);
  return json::parse(response->body);
}

struct bad_request {
  std::string name;
  std::string field;
  std::string value;
  std::optional<bank::withdraw> typed; ///< none: C++ has no such value
  errc code;
  std::string detail;

  [[nodiscard]] json body() const { return json::object({{field, json::parse(value)}}); }

  template <class Reply> void expect(const expected<Reply>& result) const {
    REQUIRE_FALSE(result);
    CHECK(result.error().code == code);
    CHECK(result.error().detail == detail);
  }
};

std::vector<bad_request> bad_requests() {
  const std::string twice = "command: a set or map contains a key twice";
  return {
      {"withdraw", "cents", "-500", bank::withdraw{-500}, errc::rejected,
       "cents must be from 1 to 1000"},
      {"withdraw", "cents", "13", bank::withdraw{bank::unlucky}, errc::rejected,
       "check threw: unlucky"},
      {"withdraw", "fee", R"({"value":101})", bank::withdraw{1, {101}}, errc::undecodable,
       "command: more than 100 percent"},
      {"enroll", "who", R"({"tags":["tea","tea"]})", {}, errc::undecodable, twice},
      {"enroll", "who", R"({"grades":[[1,"gold"],[1,"plain"]]})", {}, errc::undecodable, twice}};
}

void try_typed(const bad_request& bad, const caller<bank>& at) {
  if (!bad.typed)
    return;
  const auto what = *bad.typed;
  bad.expect(got(at.submit(what)));
  bad.expect(got(at.submit_all(std::vector{what})).front());
  std::future<expected<int>> later;
  at.async({}).submit(what).then(understudy::detail::fulfiller_of(later));
  bad.expect(got(std::move(later)));
  const caf::scoped_actor self{at.body().system};
  ask(self, at.actor(), patience, what)
      .receive([&](int paid) { bad.expect<int>(paid); },
               [&](const caf::error& why) { bad.expect<int>(std::unexpected{as_failure(why)}); });
}

void try_encoded(const bad_request& bad, const caller<bank>& at) {
  const auto entry = web::detail::catalog::of(describe<bank>()).value().find(bad.name).value();
  const command what{.body = entry.encode(bad.body().dump()).value().data};
  auto slot = std::make_shared<future_slot<int, int>>(true);
  auto result = slot->future();
  post_from_outside(at.body().doors.front, call_from_outside{what, {}, std::move(slot)});
  bad.expect(got(std::move(result)));
}

void try_json(const bad_request& bad, const admin_port& ports) {
  const auto shown = bad.detail == "check threw: unlucky"
                         ? "check threw; the node's log has the details"
                         : bad.detail;
  const json refusal{
      {"error", to_string(bad.code)}, {"detail", shown}, {"certainty", "not_applied"}};
  CHECK(post_json(ports.probe_address(), "/call/" + bad.name, bad.body()).dump() == refusal.dump());
  auto tool = nodectl(ports, {"call", bad.name, bad.field + '=' + bad.value});
  CHECK(tool.wait() == 1);
  CHECK_MESSAGE(tool.says(bad.detail), tool.last_words());
}

TEST_CASE_FIXTURE(cluster, "each way in refuses a bad command alike, at a node of each role") {
  auto nodes = add_voters();
  nodes.push_back(first);
  nodes.push_back(add_node({.name = "d", .listener = true}));
  for (const auto& at : nodes) {
    const auto ports = ports_of(at);
    const auto outsider = spawn_client<bank>(system, {at}).value();
    for (const auto& bad : bad_requests()) {
      INFO(bad.value, " at ", at.status());
      for (const auto& from : std::vector<caller<bank>>{at, outsider}) {
        try_typed(bad, from);
        try_encoded(bad, from);
      }
      try_json(bad, ports);
    }
  }
  CHECK(got(first.submit(bank::withdraw{1}, patience)) == 1);
}

TEST_CASE_FIXTURE(cluster, "the leader checks a command once, and never in the ports' thread") {
  bank::checks = 0;
  CHECK(got(first.submit(bank::withdraw{}, patience)) == 1);
  CHECK(got(first.submit_all(std::vector{bank::withdraw{}}, patience)).front() == 2);
  CHECK(bank::checks == 2);
  std::promise<std::thread::id> of_ports;
  const auto ports = ports_of(first);
  ports.answer({"POST", "/admin/data/call/withdraw"},
               [&](const web::http_answer&) { of_ports.set_value(std::this_thread::get_id()); });
  const auto replier = got(of_ports.get_future());
  CHECK(bank::checks == 3);
  CHECK(bank::checker.load() != replier);
}

struct branch_office {
  static constexpr std::string_view kind_name = "office";
  using messages = understudy::commands<bank::enroll>;
  template <class Archive> void serialize(Archive&) {}
};

TEST_CASE("a message that its kind cannot decode is refused before it is sent") {
  const auto all = web::detail::catalog::of(describe<structures::mailboxes, branch_office>());
  const auto message = all.value().find("office/enroll").value();
  CHECK(message.encode(R"({"who":{"tags":["tea","milk"]}})"));
  for (const auto* body :
       {R"({"who":{"tags":["tea","tea"]}})", R"({"who":{"share":{"value":101}}})"})
    CHECK(message.encode(body).error().code == errc::undecodable);
}

TEST_CASE("the start logs each offered request that has an opaque part") {
  std::string lines;
  const web::event_log log{web::level::warning, [&](std::string_view one) { lines += one; }};
  REQUIRE(
      admin_port::open({.log = log, .api = describe<bank>(), .offers = {"withdraw", "enroll"}}));
  CHECK_MESSAGE(lines.ends_with("request_opaque detail=\"enroll: body.who.secret is opaque\"\n"),
                lines);
  CHECK(std::ranges::count(lines, '\n') == 1);
}

} // namespace gate_test
