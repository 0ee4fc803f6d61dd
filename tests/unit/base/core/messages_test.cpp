// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/messages.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <ostream>
#include <set>

namespace messages_test {

using namespace understudy;

static_assert(is_peer_message<presence> && !is_peer_message<query>);

TEST_CASE("a type and its values have the same row of the table") {
  CHECK(info_of(pull_reply{}).name == "pull_reply");
  CHECK(&info_of(pull_reply{}) == &message_table[message_index_of<pull_reply>]);
}

TEST_CASE("each row has its own name, a higher kind than the row before, and no older version") {
  CHECK(message_table.front().kind == 16);
  std::set names{message_table.front().name};
  for (std::size_t i = 1; i < message_table.size(); ++i) {
    CHECK(names.insert(message_table[i].name).second);
    CHECK(message_table[i].kind > message_table[i - 1].kind);
    CHECK(message_table[i].since >= message_table[i - 1].since);
  }
}

TEST_CASE("letters and their replies go to the actors of their components") {
  CHECK(info_of(pull_request{}).receiver == actor_kind::core);
  CHECK(info_of(pull_request{}).sender == actor_kind::puller);
  CHECK(info_of(pull_reply{}).receiver == actor_kind::puller);
  CHECK(info_of(pull_reply{}).sender == actor_kind::core);
  CHECK(info_of(enter_request{}).receiver == actor_kind::monitor);
  CHECK(info_of(answers{}).receiver == actor_kind::forwarder);
}

} // namespace messages_test
