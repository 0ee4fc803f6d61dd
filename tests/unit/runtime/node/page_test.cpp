// SPDX-License-Identifier: BSL-1.0
#include <understudy/page.hpp>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include <support/nodes.hpp>

#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace page_test {

using namespace understudy;
using namespace std::chrono_literals;
using namespace test_support;
using nlohmann::json;

TEST_CASE_FIXTURE(node_fixture, "a listener's page has the state and the forecast of the others") {
  grow_to(4, 3);
  value(nodes[1].submit(inventory::restock{"apple", 1}));
  wait(nodes[1], [](const node_status& s) { return s.measures.calls.taken == 1; });
  const page shown{nodes[3]};
  const auto state = json::parse(shown.get("/state").body);
  const auto& members = state.at("members");
  CHECK(members.at(1).at("requests") == 1);
  CHECK(members.at(3).at("votes") == false);
  CHECK(state.at("decisions").dump().find("The leader seats b, c.") != std::string::npos);

  const auto plan = json::parse(shown.get("/plan/" + std::to_string(nodes[1].id().value)).body);
  CHECK(plan.at("voters") == json{members[0]["id"], members[2]["id"], members[3]["id"]});

  nodes[1].body().freeze();
  CHECK(json::parse(page{nodes[3]}.get("/state").body)["members"][1]["health"] == "no reply");
  nodes[1].body().crash();
}

TEST_CASE_FIXTURE(node_fixture, "only the admin page has admin URLs, and names are escaped") {
  const auto one = add({.name = "\"</script>\\", .found = true, .pages = {"http://a", "http://b"}});
  wait(one, [](const node_status& s) { return s.ready; });
  const auto own = [&](page::access how) {
    return json::parse(page{one, how}.get("/state").body).at("members").at(0);
  };
  CHECK(own(page::access::open).at("page") == "http://a");
  CHECK(own(page::access::admin).at("page") == "http://b");
  CHECK(own(page::access::open).at("name") == "\"</script>\\");
  CHECK_FALSE(spawn_node<inventory>(system, {.found = true, .pages = {std::string(2'000, 'x')}}));
}

TEST_CASE_FIXTURE(node_fixture, "a page refuses unknown paths, and its events end with its node") {
  const page shown{found()};
  for (const auto* path : {"x", "/plan/", "/plan/1x", "/plan/99999999999999999999999"})
    CHECK(shown.get(path).status == 404);
  const auto stream = shown.get("/events");
  CHECK(stream.body.starts_with("data: {"));
  nodes[0].stop().wait();
  CHECK_FALSE(stream.more());
  CHECK(shown.get("/events").status == 503);
}

TEST_CASE_FIXTURE(node_fixture, "an asynchronous page has the paths of the other page") {
  const auto one = found();
  wait(one, [](const node_status& s) { return s.ready; });
  const async_page shown{one.async({})};
  const auto get = [&](const char* path) {
    const auto got = std::make_shared<std::promise<page::response>>();
    shown.get(path, [got](page::response reply) { got->set_value(std::move(reply)); });
    return got->get_future().get();
  };
  CHECK(json::parse(get("/state").body).at("members").size() == 1);
  CHECK(get("/events").body.starts_with("data: {"));
  CHECK(get("").type.starts_with("text/html"));
  CHECK(get("/plan/1x").status == 404);
}

TEST_CASE("the viewers of an asynchronous page share one survey, and no viewer waits for it") {
  std::vector<std::function<void(expected<cluster_survey>)>> surveys;
  const async_page shown{
      async_page::source{[&](member_id, auto then) { surveys.push_back(then); }}};
  int status = 0;
  std::optional<std::string> event = "none yet";
  shown.get("/events", [&](const page::response& got) { status = got.status; });
  shown.next_event([&](std::optional<std::string> got) { event = std::move(got); });
  REQUIRE(surveys.size() == 1);
  CHECK(status == 0);
  surveys[0](fail(errc::stopped, "the node is stopped"));
  CHECK(status == 503);
  CHECK_FALSE(event);
}

TEST_CASE("the page shows a member's own role, and a member that does not reply") {
  const cluster_survey all{
      .own = {.id = {1}, .members = {{.id = {1}}, {.id = {2}, .role = role::leader}, {.id = {3}}}},
      .reports = {{{2}, {.role = role::follower}}}};
  const auto members = json::parse(ui::survey_json(all, false, {})).at("members");
  CHECK(members.at(1).at("role") == "follower");
  CHECK(members.at(2).at("health") == "no reply");
}

} // namespace page_test
