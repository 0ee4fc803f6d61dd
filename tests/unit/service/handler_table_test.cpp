// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/process/handler_table.hpp>

#include <doctest/doctest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace handler_table_test {

namespace web = understudy::web;

struct table {
  void get(const char* path) {
    web::http_reply reply = [this](web::http_answer got) { responses.push_back(std::move(got)); };
    REQUIRE(handlers.answer({"GET", path}, reply));
  }

  std::vector<web::http_answer> responses;
  web::detail::handler_table handlers{[](const auto& task) { task(); }};
};

TEST_CASE_FIXTURE(table, "only the first response of a handler is sent") {
  handlers.add("GET", "/twice", [](const web::http_request&, const web::http_reply& reply) {
    reply({.body = "first"});
    reply({.body = "second"});
  });
  get("/twice");
  REQUIRE(responses.size() == 1);
  CHECK(responses[0].body == "first");
}

TEST_CASE_FIXTURE(table, "a stream ends when its handler is removed") {
  handlers.add("GET", "/stream", [](const web::http_request&, const web::http_reply& reply) {
    reply({.more = [](const web::part_taker& take) { take("part"); }});
  });
  get("/stream");
  std::string parts;
  const auto take = [&](const std::optional<std::string>& part) { parts += part.value_or("."); };
  responses.at(0).more(take);
  handlers.clear();
  responses.at(0).more(take);
  CHECK(parts == "part.");
}

} // namespace handler_table_test
