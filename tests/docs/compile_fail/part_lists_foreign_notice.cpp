// expect: its built-in component does not receive
//
// A part that would wait in vain, because the puller takes no calls.

#include <understudy/parts/make_part.hpp>

struct gate : understudy::basic_part {
  using notices = understudy::type_list<understudy::local_call>;
  void on(understudy::local_call&, understudy::instant, understudy::outbox&) {}
};

const auto part = understudy::in_front_of<understudy::puller>("gate", gate{});
