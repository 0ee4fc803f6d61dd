// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/service/http/entity_tags.hpp>

#include <doctest/doctest.h>

#include <string>
#include <string_view>

namespace entity_tags_test {

using namespace understudy::web;

std::string tags_in(std::string_view list) {
  const auto all = detail::entity_tags_in(list);
  std::string text = all ? "" : "malformed";
  for (const auto& one : all.value_or(std::vector<detail::entity_tag>{}))
    text.append(one.is_weak ? "~" : "").append(one.text).append(" ");
  return text;
}

TEST_CASE("a list of tags can have weak ones, several lines, and the suffix of a compression") {
  const http_request asked{.headers = {{"if-none-match", R"(W/"1" , "2-gzip")"},
                                       {"If-None-Match", R"(W/"3-br", "a,b")"}}};
  CHECK(tags_in(detail::joined_header(asked, "If-None-Match").value()) == "~1 2 ~3 a,b ");
  CHECK_FALSE(detail::joined_header(asked, "If-Match"));
  for (const auto* bad : {"1", "\"1", "W/", R"("1" "2")", "*"})
    CHECK(tags_in(bad) == "malformed");
}

} // namespace entity_tags_test
