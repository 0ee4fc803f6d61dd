// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/log/entry_run.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

namespace entry_run_test {

using namespace understudy;
using numbers = std::vector<std::uint64_t>;

static_assert(std::forward_iterator<entry_run::iterator>);

namespace {

numbers indexes_of(const entry_run& run) {
  numbers all;
  for (const auto& e : run)
    all.push_back(e.index.value);
  return all;
}

/// Adds a piece with its own allocation.
void add(entry_run& to, const numbers& indexes) {
  const auto owner = std::make_shared<std::vector<entry>>();
  for (const auto index : indexes)
    owner->push_back({.index = {index}});
  to.add({owner, owner->data()}, owner->size());
}

} // namespace

TEST_CASE("a run without entries is empty") {
  for (const auto& run : {entry_run{}, entry_run{std::vector<entry>{}}}) {
    CHECK(run.empty());
    CHECK(run.begin() == run.end());
  }
}

TEST_CASE("a run visits the entries of all its pieces in order") {
  entry_run run{entry{.index = {1}}};
  add(run, {2, 3, 4});
  add(run, {5});
  CHECK(indexes_of(run) == numbers{1, 2, 3, 4, 5});
  CHECK(run.size() == 5);
  CHECK(run.front().index == log_index{1});
  CHECK(run.back().index == log_index{5});
}

TEST_CASE("a copy of a run shares its entries") {
  const auto what = share(no_op{});
  {
    const entry_run run{entry{.what = what}};
    const std::vector<entry_run> copies(3, run);
    CHECK(&copies.back().front() == &run.front());
    CHECK(what.use_count() == 2);
  }
  CHECK(what.use_count() == 1);
}

TEST_CASE("a run is empty after a move") {
  std::vector<entry_run> runs(2);
  add(runs[0], {1});
  add(runs[0], {2, 3});
  runs[1] = std::move(runs[0]);
  const auto last = std::move(runs[1]);
  CHECK(indexes_of(last) == numbers{1, 2, 3});
  for (auto& run : runs) {
    add(run, {9});
    CHECK(indexes_of(run) == numbers{9});
    CHECK(run.back().index == log_index{9});
  }
}

} // namespace entry_run_test
