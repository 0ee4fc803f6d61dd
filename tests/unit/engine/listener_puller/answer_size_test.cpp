// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/listener_puller/answer_size.hpp>

#include <doctest/doctest.h>

#include <cstdint>

namespace answer_size_test {

using namespace understudy;
using namespace std::chrono_literals;

namespace {

constexpr std::uint32_t most = 100'000;
const puller_options options{.bytes_max = most, .source_timeout = 400ms};

} // namespace

TEST_CASE("N9: a timeout halves the requested size, down to the minimum") {
  answer_size size{options};
  CHECK(size.bytes() == most);
  size.missed();
  CHECK(size.bytes() == most / 2);
  for (int i = 0; i < 40; ++i)
    size.missed();
  CHECK(size.bytes() == answer_bytes_least);
}

TEST_CASE("N9: a fast and full reply doubles the requested size, up to the maximum") {
  answer_size size{options};
  size.missed();
  size.missed();
  size.came(most / 4, false, {100ms, 100ms});
  CHECK(size.bytes() == most / 2);
  size.came(most / 2, false, {1ms, 1ms});
  CHECK(size.bytes() == most);
  size.came(2 * most, false, {1ms, 1ms});
  CHECK(size.bytes() == most);
}

TEST_CASE("N9: an answer that was slow, or small, does not say that more would come in time") {
  answer_size size{options};
  size.missed();
  size.came(most / 2, false, {151ms, 151ms});
  CHECK(size.bytes() == most / 2);
  size.came(most / 4 - 1, false, {1ms, 1ms});
  CHECK(size.bytes() == most / 2);
}

TEST_CASE("the size recovers although the round trip alone takes most of the timeout") {
  answer_size size{options};
  size.missed();
  size.came(most / 2, true, {290ms, 290ms});
  CHECK(size.bytes() == most / 2);
  CHECK(size.replies() == 2);
  size.came(most / 2, true, {290ms, 5ms});
  CHECK(size.bytes() == most);
}

TEST_CASE("more replies are in flight while they are quick, and fewer once they queue up") {
  answer_size size{{.bytes_max = most, .source_timeout = 400ms, .window_bytes = 4 * most}};
  size.came(most, false, {80ms, 80ms});
  CHECK(size.replies() == 1);
  for (const std::size_t replies : {2u, 3u, 4u, 4u}) {
    size.came(most, true, {80ms, 80ms});
    CHECK(size.replies() == replies);
  }
  size.came(most, true, {301ms, 80ms});
  CHECK(size.replies() == 3);
  size.missed();
  CHECK(size.replies() == 1);
}

} // namespace answer_size_test
