// expect: this struct needs a serialize
// SPDX-License-Identifier: BSL-1.0
//
// The fields of a struct with a base cannot be listed.
#include <understudy/wire/codec.hpp>

struct person {
  int age = 0;
};
struct guest : person {
  int room = 0;
};

int main() {
  return understudy::wire::decode<guest>(understudy::wire::encode(guest{}).view()) ? 0 : 1;
}
