// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/wire/request.hpp>
#include <understudy/detail/cluster/replica/reply_sums.hpp>
#include <understudy/detail/structures/tables/before_switch.hpp>
#include <understudy/wire/codec.hpp>

#include <doctest/doctest.h>

#include <cstdint>
#include <functional>
#include <unordered_map>
#include <utility>
#include <vector>

namespace reply_sums_test {

using namespace understudy;
using found = std::vector<divergence>;

namespace {

struct labeled {
  int seat = 0;
  std::unordered_map<int, int> labels = {{1, 1}, {2, 2}};
  using added = added_fields<2, &labeled::labels>;
};

/// Does what a transaction does with an added field before the switch.
void reset_labels() {
  labeled older;
  REQUIRE(detail::reset_request(1, labeled{1, {{3, 3}, {4, 4}}}, older));
  static_cast<void>(wire::encode_request(0, older, 2));
}

void encode_labels() {
  static_cast<void>(wire::encode(labeled{}.labels));
}

struct directory {
  /// Starts at the snapshot `from`, applies one entry for each reply, and stops.
  template <class Reply = int>
  found run(std::uint64_t from, const std::vector<Reply>& replies, std::uint64_t snapshot = 0) {
    detail::reply_sums sums{marks};
    sums.continue_at({from});
    found all;
    for (const auto& one : replies) {
      sums.begin_entry();
      in_apply();
      sums.add(wire::encode(one));
      if (const auto difference = sums.end_entry({++from}))
        all.push_back(*difference);
      if (from == snapshot)
        sums.mark_snapshot();
    }
    sums.is_doubted = is_doubted;
    sums.copy_marks(marks);
    return all;
  }

  std::vector<digest_sum> marks;
  bool is_doubted = false;
  std::function<void()> in_apply = [] {};
};

} // namespace

TEST_CASE_FIXTURE(directory, "each replay with another reply is found, and a rollback is not") {
  run(0, {1, 2, 3, 4}, 2);
  CHECK(run(2, {3, 0, 5}) == found{{{}, {3}, {4}}});
  CHECK(run(2, {3, 0, 5}) == found{{{}, {3}, {4}}});
  CHECK(run(2, {3, 4, 5}).empty());
}

TEST_CASE_FIXTURE(directory, "a doubted member compares no replay, and its snapshot is no copy") {
  is_doubted = true;
  run(0, {1, 2, 3, 4}, 2);
  CHECK(run(2, {0, 0}).empty());
  detail::reply_sums next{marks};
  next.continue_at({2});
  CHECK(next.copied_at() == log_index{});
}

TEST_CASE_FIXTURE(directory, "a snapshot without a mark gives no false report") {
  run(0, {1, 2});
  run(0, {1, 2, 3});
  CHECK(run(1, {2, 3}).empty());
  CHECK(run(1, {2, 0}) == found{{{}, {3}, {3}}});
  CHECK(run(4, {5}).empty());
  CHECK(run(0, {1, 2, 3, 4, 5}).empty());
}

TEST_CASE_FIXTURE(directory, "only an unordered container may change its order") {
  using table = std::unordered_map<int, int>;
  const table first{{1, 10}, {2, 20}};
  const table second{{2, 20}, {1, 10}};
  REQUIRE(wire::encode(first) != wire::encode(second));
  run<table>(0, {first});
  CHECK(run<table>(0, {second}).empty());
  CHECK(run<table>(0, {table{{1, 10}, {2, 21}}}).size() == 1);

  run<std::pair<int, int>>(1, {{4, 0}});
  CHECK(run<std::pair<int, int>>(1, {{0, 4}}).size() == 1);
}

TEST_CASE_FIXTURE(directory, "an added unordered field changes no sum before the switch") {
  run(0, {1, 2});
  in_apply = reset_labels;
  CHECK(run(0, {1, 2, 3}).empty());
  CHECK(run(0, {1, 2, 4}).size() == 1);
  in_apply = [] {};
  CHECK(run(0, {1, 2, 3}).empty());
}

TEST_CASE_FIXTURE(directory, "a build may encode a further unordered container") {
  run(0, {1, 2});
  in_apply = encode_labels;
  CHECK(run(0, {1, 2}).empty());
  CHECK(run(0, {1, 3}).size() == 1);
}

TEST_CASE_FIXTURE(directory,
                  "the sums of release 0.8.0 hold, which counts a reset as any encoding") {
  in_apply = encode_labels;
  run(0, {1, 2});
  in_apply = reset_labels;
  CHECK(run(0, {1, 2}).empty());
  CHECK(run(0, {1, 3}).size() == 1);
}

TEST_CASE_FIXTURE(directory, "a snapshot is in doubt until the replay's last mark is compared") {
  run(0, {1});
  detail::reply_sums sums{marks};
  CHECK(sums.doubted_until() == log_index{1});
  sums.begin_entry();
  sums.add(wire::encode(1));
  CHECK_FALSE(sums.end_entry({1}));
  CHECK(sums.doubted_until() == log_index{});
}

TEST_CASE_FIXTURE(directory, "the number of marks has a limit") {
  for (std::uint64_t index = 0; index < 100; ++index)
    CHECK(run(index, {1}).empty());
  CHECK(marks.size() == detail::reply_sums::marks_max);
}

} // namespace reply_sums_test
