// expect: a handle such as caf::actor cannot be stored
// SPDX-License-Identifier: BSL-1.0
//
// A command has the handle of an actor.
#include <understudy/wire/codec.hpp>

#include <caf/actor.hpp>

struct join {
  caf::actor player;
};

int main() {
  return understudy::wire::decode<join>(understudy::wire::encode(join{}).view()) ? 0 : 1;
}
