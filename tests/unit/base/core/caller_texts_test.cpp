// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/errors/caller_texts.hpp>

#include <doctest/doctest.h>

#include <string>

namespace caller_texts_test {

using namespace understudy;
using understudy::detail::in_service_terms;

namespace {

constexpr auto new_message
    = "a message needs version 12 of the kinds: update all hosts, and submit raise_version";

} // namespace

TEST_CASE("a refusal in a service with one version names only that version") {
  CHECK(in_service_terms(std::string{"set aside: "} + new_message + '.', 12)
        == "set aside: a message needs version 12 of the service: update all nodes and hosts, and "
           "run nodectl finish-update.");
  CHECK(in_service_terms("a host knows only version 1 of the kinds: b", 1)
        == "a host knows only version 1 of the service: b");
}

TEST_CASE("a refusal keeps its text while the kinds have their own versions") {
  CHECK(in_service_terms(new_message, 0) == new_message);
  CHECK(in_service_terms(new_message, 13) == new_message);
}

TEST_CASE("the refusal of a host's join and the texts of an application stay as they are") {
  for (const auto* text : {"the host knows version 1 of the kinds, but version 2 is in use",
                           "none of the kinds is in stock", " of the kinds", ""})
    CHECK(in_service_terms(text, 1) == text);
}

TEST_CASE("the error for an unknown query gets its fix once") {
  failure why{errc::undecodable, "query: tag 3, and this version knows 3"};
  understudy::detail::explain_unknown_query(why);
  understudy::detail::explain_unknown_query(why);
  CHECK(why.detail
        == "the node that ran the query has an older build, so update that node (query: tag 3, "
           "and this version knows 3)");
}

} // namespace caller_texts_test
