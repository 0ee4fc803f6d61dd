// SPDX-License-Identifier: BSL-1.0
//
// A service on CAF 1.x with its own block of type ids. It crashes unless it registers the block.

#include <understudy/service.hpp>
#include <understudy/structures/counters.hpp>

#if UNDERSTUDY_CAF_1

using counters = understudy::structures::counters<>;
UNDERSTUDY_MESSAGES_OF(counter_messages, counters)

CAF_BEGIN_TYPE_ID_BLOCK(shop, caf::first_custom_type_id)
CAF_ADD_ATOM(shop, close_atom)
CAF_END_TYPE_ID_BLOCK(shop)

namespace {

void start(understudy::service<counters>& here) {
  const auto closer = here.spawn(
      [stop = here.stopper()]() -> caf::behavior { return {[stop](close_atom) { stop(); }}; });
  caf::anon_mail(close_atom_v).send(closer);
}

} // namespace

int main(int argc, char** argv) {
  caf::init_global_meta_objects<caf::id_block::shop>();
  return understudy::run_service<counters>(argc, argv, start);
}

#endif
