// SPDX-License-Identifier: BSL-1.0

// Opens many silent or short-lived connections. UNDERSTUDY_SECONDS sets the duration.

#include <understudy/core/messages.hpp>

#include <doctest/doctest.h>

#include "programs/hostile/support/hellos.hpp"
#include "programs/hostile/support/victim.hpp"
#include "support/environment.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <utility>
#include <vector>

namespace strangers_test {

using namespace hostile;
using namespace std::chrono_literals;
using namespace understudy;

TEST_CASE("T4: of 500 that connect and say nothing 128 are kept, for two seconds") {
  victim node;
  std::list<stranger> silent;
  const auto begun = stranger::clock::now();
  {
    watch others{node};
    for (int i = 0; i < 500; ++i)
      silent.emplace_back(node.port());
    guest known{node.port(), hello_of(peer_role::client, 4711)};
    CHECK(known.is_known()); // a peer that identifies itself is still admitted
    const auto kept = std::ranges::count_if(silent, [](stranger& s) { return !s.is_over(); });
    CHECK(kept <= 128);
    for (auto& s : silent)
      CHECK(s.ends());
    CHECK(stranger::clock::now() - begun < 10s);
    others.end();
    CHECK(others.slowest() < 5s);
    // Each may have a buffer of 256 KiB that its first bytes are read into: 32 MiB for all.
    CHECK(others.grown_bytes_max() < 64 * mebibyte);
    MESSAGE("kept ", kept, "; grown by ", others.grown_bytes_max() / mebibyte, " MiB");
  }
  node.must_end_well();
}

TEST_CASE("T4: a connection refused at the limit leaks nothing") {
  victim node{{}, nullptr, "a", 128}; // half of which may be connections
  const auto at_rest = node.open_files();
  {
    std::list<guest> all;
    for (std::uint64_t i = 0; i < 100; ++i)
      all.emplace_back(node.port(), hello_of(peer_role::client, 5'000 + i));
    std::vector<guest*> admitted;
    for (auto& one : all)
      if (one.is_known())
        admitted.push_back(&one);
    CHECK_FALSE(admitted.empty());
    // An early guest may have timed out, and a later one taken its place.
    CHECK(std::ranges::count_if(admitted, [](guest* g) { return g->is_known(); }) <= 64);
  }
  const auto few = at_rest + 2; // a call that has just been answered
  for (const auto until = stranger::clock::now() + patience;
       node.open_files() > few && stranger::clock::now() < until;)
    CHECK(has(node.ask("GET /livez"), " 200 ")); // callers are refused until the peers have gone
  CHECK(node.open_files() <= few);
  node.must_end_well();
}

TEST_CASE("T11: clients that come and go leave nothing behind, whatever they call themselves") {
  const auto limit = std::chrono::seconds{test_support::number_from("UNDERSTUDY_SECONDS", 1)};
  victim node;
  std::uint64_t come = 0;
  watch others{node};
  for (const auto until = stranger::clock::now() + limit; stranger::clock::now() < until;) {
    ++come;
    const request one{{come}, query{bytes{"nonsense"}, consistency::local, {}, {}}, 5s};
    guest client{node.port(),
                 hello_of(peer_role::client, 1'000'000 + come),
                 {protocol::encode(requests{.batch = {one}})}};
    CHECK(client.heard().next(protocol::frame_kind_of<answers>));
  }
  others.end();
  MESSAGE(come, " clients; grown by ", others.grown_bytes_max() / mebibyte, " MiB");
  // The node remembers up to 4,096 former peers for a while, to route replies.
  CHECK(others.grown_bytes_max() < 64 * mebibyte);
  node.must_end_well();
}

} // namespace strangers_test
