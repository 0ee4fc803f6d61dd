// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/engine/raft_core/entry_blocks.hpp>

#include <doctest/doctest.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <future>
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
    model_.resize(model_.size() - std::min(count, model_.size()));
    blocks_.keep_front(model_.size());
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
    REQUIRE(std::ranges::equal(blocks_.run(0, blocks_.size()), model_, {}, &entry::index));
    REQUIRE(blocks_.empty() == model_.empty());
    REQUIRE(std::cmp_equal(payload_.use_count(), 1 + model_.size()));
  }

  std::shared_ptr<const payload> payload_ = share(no_op{});
  entry_blocks blocks_;
  std::deque<log_index> model_;
  log_index newest_;
};

constexpr auto block = entry_blocks::block_size;

/// Appends `count` entries of `term`. The index of each is its offset.
void append(entry_blocks& to, std::size_t count, std::uint64_t term) {
  for (; count > 0; --count)
    to.push_back({.index = {to.size()}, .term = {term}, .what = share(no_op{})});
}

/// Returns true if `run` has `count` entries of `term` with payloads, from index `first` on.
bool has(const entry_run& run, std::size_t first, std::size_t count, std::uint64_t term) {
  auto next = first;
  for (const auto& e : run)
    if (e.index.value != next++ || e.term.value != term || !e.as<no_op>())
      return false;
  return next == first + count && run.size() == count && run.back().index.value == next - 1;
}

} // namespace

TEST_CASE("a run keeps its entries when the blocks drop or replace them") {
  for (const auto first : {std::size_t{0}, block - 1, block, block + 1})
    for (const auto count : {std::size_t{1}, block - 1, block, 2 * block + 2}) {
      entry_blocks blocks;
      append(blocks, first + count, 1);
      const auto run = blocks.run(first, count);
      blocks.keep_front(first + count / 2);
      append(blocks, count, 2);
      blocks.drop_front(first + 1);
      CHECK(has(run, first, count, 1));
      blocks = {};
      CHECK(has(run, first, count, 1));
    }
}

TEST_CASE("a copy of entry blocks grows apart from its source") {
  entry_blocks source;
  append(source, block + 3, 1);
  auto copy = source;
  append(source, 2, 2);
  append(copy, 5, 3);
  CHECK(has(source.run(block + 3, 2), block + 3, 2, 2));
  CHECK(has(copy.run(block + 3, 5), block + 3, 5, 3));
}

TEST_CASE("an assignment replaces all entries with a copy that grows apart from its source") {
  entry_blocks source;
  entry_blocks copy;
  append(source, 3, 1);
  append(copy, block + 1, 9);
  copy = source;
  CHECK(has(copy.run(0, copy.size()), 0, 3, 1));
  append(source, 2, 2);
  append(copy, 5, 3);
  CHECK(has(source.run(3, 2), 3, 2, 2));
  CHECK(has(copy.run(3, 5), 3, 5, 3));
}

TEST_CASE("another thread can read a run while its blocks change") {
  entry_blocks blocks;
  for (std::uint64_t term = 1; term <= 20; ++term) {
    append(blocks, 7 * term, term);
    auto is_whole = std::async(std::launch::async, [term, run = blocks.run(0, 7 * term)] {
      return has(run, 0, 7 * term, term);
    });
    append(blocks, 3, term);
    blocks.keep_front(5);
    append(blocks, 3, term + 1);
    blocks.drop_front(blocks.size());
    CHECK(is_whole.get());
  }
}

TEST_CASE("entry blocks keep their order and release dropped payloads at every block boundary") {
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
