// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/named/host/fitness.hpp>

#include <doctest/doctest.h>

namespace host_fitness_test {

using understudy::structures::detail::host_fitness;
using understudy::structures::detail::unfitness;
using terms = host_fitness::return_terms;

TEST_CASE("the last host stays with a clogged pool, and returns to a cluster without hosts") {
  CHECK_FALSE(host_fitness::verdict_on({.pool_clogged = true}).has_value());
  CHECK(host_fitness::verdict_on({.pool_clogged = true, .has_successor = true}).has_value());
  CHECK(host_fitness{}.to_return(true).joins == terms::if_alone);
}

TEST_CASE("a process hosts again only when its own reason has ended") {
  host_fitness fitness;
  fitness.give_up(unfitness::lacks_threads);
  fitness.give_up(unfitness::node_stalls);
  fitness.on_free_thread();
  CHECK(fitness.to_return(false).joins == terms::later);
  CHECK(fitness.to_return(false).checks_node);
  fitness.on_caught_up();
  CHECK(fitness.to_return(false).joins == terms::now);
  fitness.give_up(unfitness::node_lags);
  CHECK(fitness.to_return(false).joins == terms::if_alone);
}

TEST_CASE("a process whose state machine has stopped hosts again only once its node replies") {
  host_fitness fitness;
  fitness.give_up(unfitness::lacks_threads);
  fitness.give_up(unfitness::machine_stopped);
  fitness.on_free_thread();
  CHECK(fitness.to_return(false).joins == terms::later);
  CHECK(fitness.to_return(false).checks_node);
  fitness.on_caught_up();
  CHECK(fitness.to_return(false).joins == terms::now);
}

} // namespace host_fitness_test
