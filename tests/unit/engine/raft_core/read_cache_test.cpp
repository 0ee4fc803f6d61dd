// SPDX-License-Identifier: BSL-1.0

#include <understudy/detail/engine/raft_core/read_cache.hpp>

#include <doctest/doctest.h>

#include "unit/engine/raft_core/support/entries.hpp"
#include "unit/engine/raft_core/support/files.hpp"

#include <chrono>
#include <cstdint>
#include <memory>

namespace read_cache_test {

using namespace support;
using namespace std::chrono_literals;

namespace {

std::shared_ptr<const snapshot> in_pieces_of(std::size_t piece_bytes) {
  return std::make_shared<snapshot>(
      snapshot{.at = {{5}, {1}},
               .file = std::make_shared<text_file_image>("0123456789abcdefghij", piece_bytes)});
}

} // namespace

TEST_CASE("a piece of an image is read once, and serves all chunks within it") {
  core_state state{{1}, {}, 1};
  const auto image = in_pieces_of(8);
  CHECK_FALSE(state.reads.chunk(image, 0, 5));
  CHECK_FALSE(state.reads.chunk(image, 0, 5));
  CHECK(finish_reads(state) == 1);
  CHECK(state.reads.chunk(image, 0, 5)->data.text() == "01234");
  CHECK(state.reads.chunk(image, 5, 5)->data.text() == "567");
  CHECK(state.reads.chunk(image, 5, 5)->size == 20);
  CHECK_FALSE(state.reads.chunk(image, 8, 5));
  CHECK(state.reads.chunk(image, 99, 5)->data.empty()); // a puller may name any offset
}

TEST_CASE("stored entries are cut to the limits of a message") {
  core_state state{{1}, {}, 1};
  for (std::uint64_t i = 1; i <= 10; ++i)
    state.append(entry_of(i, 1));
  const auto run = run_of(state.log, 1, 10);
  CHECK_FALSE(state.reads.entries(run, {4}, 100, 1'000));
  finish_reads(state);
  CHECK(state.reads.entries(run, {4}, 100, 1'000)->back().index == log_index{10});
  CHECK(state.reads.entries(run, {4}, 2, 1'000)->size() == 2);
  CHECK(state.reads.entries(run, {4}, 100, 3 * 64)->size() == 3);
  CHECK(state.reads.entries(run, {4}, 100, 1)->front().index == log_index{4});
}

TEST_CASE("the reads in progress are limited, and their results are freed after a second") {
  core_state state{{1}, {}, 1};
  const auto image = in_pieces_of(1);
  for (std::uint64_t offset = 0; offset < 20; ++offset)
    CHECK_FALSE(state.reads.chunk(image, offset, 1));
  CHECK(finish_reads(state) == read_cache::reads_max);
  CHECK(finish_reads(state, instant{999ms}) == 0);
  CHECK(state.reads.chunk(image, 0, 1));
  finish_reads(state, instant{1s});
  finish_reads(state, instant{2s});
  CHECK_FALSE(state.reads.chunk(image, 0, 1));
}

TEST_CASE("the result of an unknown read does not complete another read") {
  core_state state{{1}, {}, 1};
  const auto image = in_pieces_of(8);
  CHECK_FALSE(state.reads.chunk(image, 0, 5));
  stored_read stray{.id = {99}};
  state.reads.on(stray);
  CHECK_FALSE(state.reads.chunk(image, 0, 5));
  finish_reads(state);
  CHECK(state.reads.chunk(image, 0, 5)->data.text() == "01234");
}

} // namespace read_cache_test
