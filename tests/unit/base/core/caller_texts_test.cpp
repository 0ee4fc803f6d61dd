// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/errors/caller_texts.hpp>

#include <doctest/doctest.h>

#include "support/own_sentences.hpp"

#include <cstdint>
#include <string>

namespace caller_texts_test {

using namespace understudy;
using understudy::detail::cause;
using understudy::detail::caused_by;

namespace {

constexpr auto new_message
    = "a message needs version 12 of the kinds: update all hosts, and submit raise_version";

std::string in_service(cause is, std::uint32_t version, const std::string& text,
                       std::uint32_t common_from) {
  auto why = caused_by(is, errc::rejected, text, version);
  detail::use_service_terms(why, common_from);
  detail::use_service_terms(why, common_from); // a host and its node both do that
  CHECK(why.public_text == why.detail);
  return why.detail;
}

} // namespace

TEST_CASE("a refusal in a service with one version names only that version") {
  CHECK(in_service(cause::needs_kinds, 12, new_message, 12)
        == "a message needs version 12 of the service: update all nodes and hosts, and run nodectl "
           "finish-update");
  CHECK(in_service(cause::old_host_runs, 1, "a host knows only version 1 of the kinds: b", 1)
        == "a host knows only version 1 of the service: b");
}

TEST_CASE("a refusal keeps its text while the kinds have their own versions") {
  CHECK(in_service(cause::needs_kinds, 12, new_message, 0) == new_message);
  CHECK(in_service(cause::needs_kinds, 12, new_message, 13) == new_message);
}

TEST_CASE("the refusal of a host's join stays as it is") {
  const auto* text = "the host knows version 1 of the kinds, but version 2 is in use";
  CHECK(in_service(cause::host_too_old, 2, text, 1) == text);
}

TEST_CASE("a refusal of the application keeps its code and its text, whatever it says") {
  for (const auto& text : test_support::own_sentences()) {
    auto why = public_failure(errc::rejected, text);
    detail::mark_if_passing(why);
    detail::explain_unknown_query(why);
    detail::use_service_terms(why, 1);
    CHECK(why == failure{errc::rejected, text});
  }
}

TEST_CASE("a command that has met a full mailbox is overloaded for its caller") {
  auto why = caused_by(cause::mailboxes_full, errc::rejected, "full");
  detail::mark_if_passing(why);
  CHECK(why == failure{errc::overloaded, "full; in a session, a retry needs a new number"});
}

TEST_CASE("the error for an unknown query gets its fix once") {
  auto why = caused_by(cause::unknown_query, errc::undecodable,
                       "query: tag 3, and this version knows 3");
  detail::explain_unknown_query(why);
  detail::explain_unknown_query(why);
  CHECK(why.detail
        == "the node that ran the query has an older build, so update that node (query: tag 3, "
           "and this version knows 3)");
}

} // namespace caller_texts_test
