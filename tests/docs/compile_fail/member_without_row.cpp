// expect: the adopted machine was released without this member
//
// A member beside an adopted machine, which no version adds. Old snapshots would lack it.

#include <understudy/structures/combined.hpp>

struct counter {
  struct bump {
    using reply = int;
  };
  using commands = understudy::commands<bump>;

  int apply(const bump&) { return ++value; }

  int value = 0;
  template <class Archive> void serialize(Archive& archive) { archive(value); }
};

struct visits : understudy::adopted<counter, 1> {};
struct sales : understudy::as_member<1, counter> {};
struct shop : understudy::combined<shop, visits, sales> {};

int main() {
  return understudy::kind_of<shop>().can_freeze ? 0 : 1;
}
