// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/errors/causes.hpp>

#include <doctest/doctest.h>

#include <utility>

namespace causes_test {

using understudy::detail::cause;
using understudy::detail::cause_in;
using understudy::detail::cause_of;

TEST_CASE("each text that release 0.10.0 has stored or sent keeps its cause") {
  for (const auto& [text, wanted] :
       {std::pair{"the mailbox of k/1 is full: mailbox_max is 3", cause::mailbox_full},
        {"the mailboxes are full: bytes", cause::mailboxes_full},
        {"the idempotency key belongs to another message to k/1", cause::key_reused},
        {"query: tag 3, and this version knows 3", cause::unknown_query},
        {"it needs a newer version of the state machine than 2", cause::needs_switch},
        {"the request for member 1 needs version 3 of the state machine, but its receiver uses "
         "version 2",
         cause::needs_switch},
        {"the state needs version 2 of the kinds: update all hosts, and submit raise_version",
         cause::needs_kinds},
        {"a host knows only version 1 of the kinds: b", cause::old_host_runs},
        {"no host runs that knows version 2 of the kinds", cause::no_host_knows},
        {"the host knows version 1 of the kinds, but version 2 is in use", cause::host_too_old},
        {"two hosts have died with it", cause::two_deaths},
        {"two hosts have died with it, probably because of message 7 to k/1", cause::shared_deaths},
        {"its disk is slow: a sync has taken 600 ms", cause::slow_disk},
        {"its disk hangs: a sync has taken 9000 ms", cause::slow_disk},
        {"it differs from b in the entries 1 to 9", cause::members_differ},
        {"named actors are paused until nodectl resume", cause::actors_paused}})
    CHECK_MESSAGE((cause_of(text) == wanted), doctest::String{text});
}

TEST_CASE("a refused host learns the version in use") {
  CHECK(cause_in("the host knows version 1 of the kinds, but version 25 is in use").version == 25);
}

TEST_CASE("a text that only quotes a form has no cause") {
  for (const auto* text : {"", "none of the kinds, but version 3, is in stock", " of the kinds",
                           "its last attempt has failed: two hosts have died with it"})
    CHECK((cause_of(text) == cause::none));
}

} // namespace causes_test
