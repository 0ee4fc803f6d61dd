// SPDX-License-Identifier: BSL-1.0
#include <understudy/api/config.hpp>

#include <doctest/doctest.h>

#include <future>

namespace caf_version_test {

using namespace understudy;
using namespace std::chrono_literals;

TEST_CASE("an actor hears of another one's end, also of one that lies in the past") {
  config prepared;
  caf::actor_system system{prepared};
  const auto idle = [] { return caf::behavior{[](int) {}}; };
  std::promise<caf::actor_id> told;
  auto end = told.get_future();
  const auto watched = forget_type(system.spawn(idle));
  const auto id = watched->id();
  const auto listen = [&](bool kill_it) {
    return system.spawn([&told, watched, kill_it](caf::event_based_actor* self) {
      watch_actor(*self, watched, [self, &told](caf::actor_id who) {
        told.set_value(who);
        self->quit();
      });
      if (kill_it)
        kill(watched);
      return caf::behavior{[](int) {}};
    });
  };
  caf::actor listener; // CAF ends an actor that has no handle
  SUBCASE("it ends later") {
    listener = listen(true);
  }
  SUBCASE("it has ended before") {
    kill(watched);
    caf::scoped_actor self{system};
    self->wait_for(caf::actor_cast<caf::actor>(watched));
    listener = listen(false);
  }
  CHECK(end.get() == id);
}

TEST_CASE("a message to oneself comes at its time, by the system's clock") {
  config prepared;
  caf::actor_system system{prepared};
  std::promise<interval> waited;
  auto result = waited.get_future();
  system.spawn([&](caf::event_based_actor* self) {
    const auto begin = self->clock().now();
    post_to_self_at(*self, begin + 5ms, 7);
    return caf::behavior{[self, begin, &waited](int) {
      waited.set_value(self->clock().now() - begin);
      self->quit();
    }};
  });
  CHECK(result.get() >= 5ms);
}

} // namespace caf_version_test
