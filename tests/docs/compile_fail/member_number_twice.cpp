// expect: the members need different numbers
//
// Two members with one number.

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

struct visits : understudy::as_member<1, counter> {};
struct sales : understudy::as_member<1, counter> {};
struct shop : understudy::combined<shop, visits, sales> {};

int main() {
  return understudy::kind_of<shop>().can_freeze ? 0 : 1;
}
