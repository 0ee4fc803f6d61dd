// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/log/payload_pool.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace payload_pool_test {

using namespace understudy;

TEST_CASE("payloads keep their values after more were made and the pool has ended") {
  std::vector<std::shared_ptr<const payload>> all;
  for (payload_pool pool; all.size() < 200;)
    all.push_back(pool.share({.number = {all.size()}}));
  for (std::uint64_t i = 0; i < all.size(); ++i)
    CHECK(std::get<command>(*all[i]).number.value == i);
}

TEST_CASE("small commands share an allocation, and a large one is freed by itself") {
  payload_pool pool;
  const auto first = pool.share({});
  const std::weak_ptr small = pool.share({});
  const std::weak_ptr large = pool.share({.body = bytes{std::string(2'000, 'x')}});
  CHECK_FALSE(small.expired());
  CHECK(large.expired());
}

} // namespace payload_pool_test
