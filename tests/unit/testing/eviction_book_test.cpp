// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/testing/simulator/eviction_book.hpp>

#include <doctest/doctest.h>

namespace eviction_book_test {

using namespace understudy;
using testing::eviction_book;

namespace {

constexpr member_id a{1}, b{2};

} // namespace

TEST_CASE("I12: only a running member that a leader evicts needs a successor") {
  eviction_book book;
  CHECK_FALSE(book.needs_successor(a));
  book.decided(a, true);
  CHECK(book.needs_successor(a));
  CHECK_FALSE(book.needs_successor(b));
  book.decided(a, false); // the earlier decision was never logged, and the node has now ended
  CHECK_FALSE(book.needs_successor(a));
}

TEST_CASE(
    "I12: a member that an operator evicts needs no successor, even if a leader evicts it too") {
  eviction_book book;
  SUBCASE("before") {
    book.ordered(a);
    book.decided(a, true);
  }
  SUBCASE("or after") {
    book.decided(a, true);
    book.ordered(a);
  }
  CHECK_FALSE(book.needs_successor(a));
}

} // namespace eviction_book_test
