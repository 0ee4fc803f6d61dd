// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/tools/bytes_pool.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace bytes_pool_test {

using namespace understudy;

bytes copy(bytes_pool& pool, const std::string& text) {
  return pool.copy(std::as_bytes(std::span{text}));
}

bool are_neighbors(const bytes& first, const bytes& second) {
  return first.view().data() + first.size() == second.view().data();
}

TEST_CASE("copies of all sizes keep their bytes after the pool has ended") {
  const auto text = [](std::size_t i) { return std::string(i * 7 % 300, static_cast<char>(i)); };
  std::vector<bytes> all;
  for (bytes_pool pool; all.size() < 600;)
    all.push_back(copy(pool, text(all.size())));
  for (std::size_t i = 0; i < all.size(); ++i)
    CHECK(all[i].text() == text(i));
}

TEST_CASE("the first block holds one copy, and later blocks double up to their limit") {
  bytes_pool pool;
  const std::string text(bytes_pool::block_bytes_max / 8, 'x');
  std::vector<bytes> all{copy(pool, text)};
  std::vector<int> in_block{1};
  while (all.size() < 23) {
    all.push_back(copy(pool, text));
    if (are_neighbors(all[all.size() - 2], all.back()))
      ++in_block.back();
    else
      in_block.push_back(1);
  }
  CHECK(in_block == std::vector{1, 2, 4, 8, 8});
}

TEST_CASE("a long run takes no space in a block") {
  bytes_pool pool;
  const auto first = copy(pool, std::string(200, 'x'));
  const auto before = copy(pool, "a");
  const auto long_run = copy(pool, std::string(bytes_pool::run_bytes_max + 1, 'x'));
  CHECK(are_neighbors(before, copy(pool, "b")));
}

} // namespace bytes_pool_test
