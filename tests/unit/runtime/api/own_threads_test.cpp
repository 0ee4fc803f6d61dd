// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/config.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>

#include <doctest/doctest.h>

#include <future>
#include <string>

namespace own_threads_test {

TEST_CASE("the actor of a function has a name of ours for CAF's metrics") {
  std::promise<std::string> name;
  understudy::config prepared;
  caf::actor_system system{prepared};
  auto told = name.get_future();
  understudy::detail::spawn_body(
      system, [&](caf::event_based_actor* self) { name.set_value(self->name()); });
  CHECK(told.get() == "understudy.task");
}

} // namespace own_threads_test
