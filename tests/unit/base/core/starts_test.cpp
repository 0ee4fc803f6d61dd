// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/members/starts.hpp>

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <initializer_list>

namespace starts_test {

using namespace understudy;

namespace {

confirmed_state at(std::uint64_t term, std::uint64_t vote, std::uint64_t last) {
  return {.vote = {{term}, {vote}}, .last = {last}};
}

start_list list_of(std::initializer_list<std::uint64_t> numbers) {
  start_list all;
  for (const auto n : numbers)
    all.add({.number = n});
  return all;
}

} // namespace

TEST_CASE("a node has forgotten something if its term, its vote or its log went back") {
  CHECK(includes(at(5, 2, 10), at(5, 2, 10)));
  CHECK(includes(at(5, 2, 11), at(5, 0, 10)));
  CHECK_FALSE(includes(at(5, 2, 9), at(5, 2, 10)));
  CHECK_FALSE(includes(at(5, 3, 10), at(5, 2, 10)));
  CHECK_FALSE(includes(at(5, 0, 10), at(5, 2, 10)));
  CHECK_FALSE(includes(at(4, 2, 99), at(5, 2, 10)));
}

TEST_CASE("the leader of a newer term may have shortened the log") {
  CHECK(includes(at(6, 0, 0), at(5, 2, 10)));
  CHECK(state_at({{6}, {1}}, {{8}, {5}}) == at(6, 1, 0)); // an old tail is ignored
  CHECK(state_at({{6}, {1}}, {{9}, {6}}) == at(6, 1, 9));
  CHECK(state_at({{6}, {1}}, {{9}, {7}}) == at(7, 0, 9)); // stored before the ballot
}

TEST_CASE("two confirmations make one") {
  CHECK(both(at(5, 0, 10), at(5, 2, 9)) == at(5, 2, 10));
  CHECK(both(at(6, 0, 1), at(5, 2, 9)) == at(6, 0, 1));
}

TEST_CASE("the relation of two lists shows whether one process has followed the other") {
  const auto known = list_of({1, 2, 3});
  CHECK(compare(known, known) == lineage::same);
  CHECK(compare(known, list_of({1, 2, 3, 4, 5})) == lineage::continued);
  CHECK(compare(known, list_of({1, 2})) == lineage::past);
  CHECK(compare(known, list_of({1, 2, 4})) == lineage::other);
  CHECK(compare(known, list_of({1, 4, 3, 5})) == lineage::other);
  CHECK(compare({}, known) == lineage::continued);
}

TEST_CASE("only the newest starts are listed, and the older ones are counted") {
  start_list all;
  for (std::uint64_t n = 1; n <= 40; ++n)
    all.add({.number = n});
  CHECK(all.count() == 40);
  CHECK(all.listed.size() == start_list::listed_max);
  CHECK(all.at(39)->number == 40);
  CHECK(all.at(40) == nullptr);
  CHECK(all.at(23) == nullptr);
  auto later = all;
  later.add({.number = 41});
  CHECK(compare(all, later) == lineage::continued);
  CHECK(compare(list_of({1, 2}), all)
        == lineage::continued); // lists without overlap do not conflict
}

TEST_CASE("a node that has lost its list continues every earlier one") {
  using namespace std::chrono_literals;
  const auto known = list_of({1, 2, 3});
  const auto first = with_start({}, {.resumes = true, .since_1970 = 1h, .found = at(5, 2, 10)});
  CHECK(compare(known, first) == lineage::continued);
  CHECK(has_kept(known, at(5, 2, 10), first));
  CHECK_FALSE(has_kept(known, at(5, 2, 11), first));
  CHECK(compare(first, with_start({}, {.resumes = true, .since_1970 = 1h + 1ms}))
        == lineage::continued);
  CHECK(with_start({}, {.since_1970 = 1h}).count() == 1); // a new id has lost nothing
  CHECK(with_start(known, {.resumes = true, .since_1970 = 1h}).count() == 4);
}

TEST_CASE("of two processes with one identity, exactly one counts as the original") {
  const auto is_only_original
      = [](const start_list& a, const start_list& b) { return precedes(a, b) && !precedes(b, a); };
  CHECK(is_only_original(list_of({9}), list_of({9, 2})));
  CHECK(is_only_original(list_of({1, 2, 9}), list_of({1, 3}))); // its own line began first
  auto has_more = list_of({1});
  has_more.add({.number = 7, .found = at(5, 2, 10)});
  CHECK(is_only_original(has_more, list_of({1, 3})));
  CHECK(is_only_original({.forgotten = 20, .listed = {{.number = 4}}}, list_of({1, 5})));
  CHECK(is_only_original(list_of({1, 3}), {.forgotten = 20, .listed = {{.number = 4}}}));
  CHECK_FALSE(precedes(has_more, has_more));
}

TEST_CASE("all later starts have to find what the known ones have confirmed") {
  auto shown = list_of({1, 2});
  shown.add({.number = 3, .found = at(5, 2, 12)});
  shown.add({.number = 4, .found = at(5, 2, 11)}); // a part was only in the system's memory
  CHECK(has_kept(list_of({1, 2}), at(5, 2, 11), shown));
  CHECK_FALSE(has_kept(list_of({1, 2}), at(5, 2, 12), shown));
  CHECK(has_kept(shown, at(9, 9, 99), shown));
  shown.shorten(1); // the next start is not listed any more
  CHECK_FALSE(has_kept(list_of({1, 2}), at(5, 2, 12), shown));
}

} // namespace starts_test
