// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/machine_type_ids.hpp>

#include <doctest/doctest.h>

#include <cstddef>
#include <utility>

namespace machine_type_ids_test {

template <std::size_t N> struct result {};
template <std::size_t N> struct request {
  using reply = result<N>;
};

template <std::size_t... Ns> understudy::commands<request<Ns>...> list(std::index_sequence<Ns...>);

TEST_CASE("a list of messages may be longer than a fold expression, and keeps its order") {
  using all
      = decltype(understudy::detail::with_replies<void>(list(std::make_index_sequence<300>{})));
  CHECK(all::size == 600);
  CHECK(understudy::index_in<request<299>, all> == 299);
  CHECK(understudy::index_in<result<0>, all> == 300);
  CHECK(understudy::index_in<result<299>, all> == 599);
  CHECK_FALSE(understudy::is_listed<result<300>, all>);
}

} // namespace machine_type_ids_test
