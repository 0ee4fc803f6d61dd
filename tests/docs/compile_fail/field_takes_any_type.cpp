// expect: as caf::optional does: use std::optional
// SPDX-License-Identifier: BSL-1.0
//
// The constructor of a field hides it from the count of the fields, as in `caf::optional` of 0.17.
#include <understudy/wire/codec.hpp>

struct maybe {
  maybe() = default;
  template <class T> maybe(T) {}
  int value = 0;
};

struct profile {
  int level = 0;
  maybe age;
};

int main() {
  return understudy::wire::decode<profile>(understudy::wire::encode(profile{}).view()) ? 0 : 1;
}
