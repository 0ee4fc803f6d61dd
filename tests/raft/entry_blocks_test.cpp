// SPDX-License-Identifier: BSL-1.0
#include <understudy/raft/entry_blocks.hpp>

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

namespace entry_blocks_test {

using namespace understudy;

namespace {

/// Applies each change to the blocks and to a deque, and compares both.
class compared_blocks {
public:
  void push_back(std::size_t count) {
    for (; count > 0; --count) {
      model_.push_back(++newest_);
      blocks_.push_back({.index = newest_, .what = payload_});
    }
    compare();
  }

  void pop_back(std::size_t count) {
    for (; count > 0 && !model_.empty(); --count) {
      model_.pop_back();
      blocks_.pop_back();
    }
    compare();
  }

  void drop_front(std::size_t count) {
    count = std::min(count, model_.size());
    model_.erase(model_.begin(), model_.begin() + static_cast<std::ptrdiff_t>(count));
    blocks_.drop_front(count);
    compare();
  }

private:
  void compare() const {
    std::deque<log_index> found;
    for (std::size_t i = 0; i < blocks_.size(); ++i)
      if (blocks_[i].what)
        found.push_back(blocks_[i].index);
    REQUIRE(found == model_);
    REQUIRE(blocks_.empty() == model_.empty());
    REQUIRE(std::cmp_equal(payload_.use_count(), 1 + model_.size()));
  }

  std::shared_ptr<const payload> payload_ = share(no_op{});
  entry_blocks blocks_;
  std::deque<log_index> model_;
  log_index newest_;
};

} // namespace

TEST_CASE("entry blocks keep their order and release dropped payloads at every block boundary") {
  constexpr auto block = entry_blocks::block_size;
  constexpr std::array<std::size_t, 7> counts{0,         1,         block - 1,    block,
                                              block + 1, 2 * block, 3 * block + 1};
  for (const auto pushed : counts)
    for (const auto dropped : counts)
      for (const auto popped : counts) {
        compared_blocks both;
        for (int round = 0; round < 3; ++round) {
          both.push_back(pushed);
          both.drop_front(dropped);
          both.pop_back(popped);
        }
      }
}

} // namespace entry_blocks_test
