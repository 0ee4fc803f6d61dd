// expect: bump.*has no serialize
//
// The macro explains a mistake before any use of the state machine.

#include <understudy/api/machine_type_ids.hpp>

struct counter {
  struct bump {
    using reply = int;
    bump() = default;
    int by = 0;
  };
  using commands = understudy::commands<bump>;

  int apply(const bump& what) { return value += what.by; }

  int value = 0;
  template <class Archive> void serialize(Archive& archive) { archive(value); }
};

UNDERSTUDY_MESSAGES_OF(counter_messages, counter)
