// SPDX-License-Identifier: BSL-1.0
// A service with login sessions, a rate limiter, a job queue and one scheduler, in one log:
//   job_service --name a --listen 127.0.0.1:7001 --found
//   job_service --name b --seed 127.0.0.1:7001
// Each process has a visitor that places orders, and a worker. SIGTERM makes it leave. Add
// --admin 127.0.0.1:9001 for nodectl.

#include <understudy/coordination/queue_client.hpp>
#include <understudy/coordination/singleton.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/map.hpp>

#include <iostream>
#include <syncstream>

using namespace std::chrono_literals;
namespace structures = understudy::structures;

using session_map = structures::map<std::string, std::string>; // from a cookie to its user
using job_queue = structures::queue<std::string>;

struct sessions : understudy::as_member<1, session_map> {};
struct limits : understudy::as_member<2, structures::limiter<>> {};
struct jobs : understudy::as_member<3, job_queue> {};
struct leases : understudy::as_member<4, structures::locks<>> {};

struct shop : understudy::combined<shop, sessions, limits, jobs, leases> {
  using versions = understudy::service_version<1>;

  struct order {
    using reply = structures::job_id; ///< 0: the user has exceeded the rate
    std::string cookie;
    std::uint32_t permits = 40; ///< each second. A constant in `apply` could never change
  };
  struct plan_report {
    using reply = structures::job_id;
    structures::fencing_token token;
  };
  using commands = understudy::commands<order, plan_report>;

  static structures::job_id apply(const order& what, transaction& all) {
    const auto user = all.query<sessions>(session_map::get{what.cookie});
    if (!user)
      understudy::refuse("the session has ended");
    if (!all.apply<limits>(structures::limiter<>::take{user->value, {.permits = what.permits}})
             .granted)
      return {};
    return all.apply_last<jobs>(job_queue::push{"work", "parcel for " + user->value}).id;
  }

  static structures::job_id apply(const plan_report& what, transaction& all) {
    if (!all.member<leases>().holds("scheduler", what.token, all.at().stamp))
      understudy::refuse("the scheduler has lost its lease");
    return all.apply_last<jobs>(job_queue::push{"work", "report"}).id;
  }
};

struct tick {};
UNDERSTUDY_MESSAGES_OF(shop_messages, shop, tick)

void say(const auto&... parts) {
  (std::osyncstream{std::cerr} << ... << parts) << '\n';
}

void complain(const caf::error& why) {
  say("failed: ", understudy::as_failure(why));
}

/// Stands in for a web tier. It looks up the session in memory, so only an order sends a message.
caf::behavior visitor(caf::event_based_actor* self, const understudy::node<shop>& node,
                      const understudy::data_reader<shop>& reader) {
  const auto next = [self](const auto&... outcome) {
    say(outcome...);
    understudy::send_to_self(self, 50ms, tick{});
  };
  const auto logged_in = [=](const structures::written&) { next("logs in"); };
  const auto ordered = [=](structures::job_id id) {
    id.value == 0 ? next("orders too fast") : next("orders job ", id.value);
  };
  const auto failed = [=](const caf::error& why) { next("failed: ", understudy::as_failure(why)); };
  understudy::send_to_self(self, 0s, tick{});
  return {[=, logins = node.member<sessions>().actor()](tick) {
    if (reader.view().member<sessions>()->find("cookie"))
      understudy::ask(self, node.actor(), 30s, shop::order{"cookie"}).then(ordered, failed);
    else
      understudy::ask(self, logins, 30s,
                      session_map::put{.key = "cookie", .value = "ann", .ttl = 30min})
          .then(logged_in, failed);
  }};
}

/// Waits for a job without polling. If this process dies, another worker gets its job.
void worker(caf::event_based_actor* self, const structures::queue_client<>::gateway_type& claims) {
  const auto run = [=](const structures::held_job<>& job) {
    say("runs job ", job.id().value, ": ", job.payload());
    job.acknowledge();
    worker(self, claims);
  };
  const structures::work_request<> next{.keys = {"work"}, .lease = 3s};
  understudy::ask(self, claims, caf::infinite, next).then(run, complain);
}

/// Runs in one process. The token guards its command, and `is_held` guards its outside effect.
caf::behavior scheduler(caf::event_based_actor* self, const understudy::machine_actor<shop>& data,
                        const structures::singleton_lease& lease) {
  understudy::send_to_self(self, 0s, tick{});
  return {[=](tick) {
    understudy::send_to_self(self, 500ms, tick{});
    const auto announce = [=](structures::job_id id) {
      if (lease.is_held())
        say("plans job ", id.value, " with token ", lease.token().value);
    };
    understudy::ask(self, data, 30s, shop::plan_report{lease.token()}).then(announce, complain);
  }};
}

void start(understudy::service<shop>& here) {
  const auto own = here.node();
  say("serves at ", static_cast<understudy::contact>(own).address);
  auto& system = here.system();
  const auto plan = [&system, data = own.actor()](const structures::singleton_lease& lease) {
    return system.spawn(scheduler, data, lease);
  };
  const structures::singleton_options<> one{.key = "scheduler", .lease = 3s};
  here.keep(structures::spawn_singleton<leases>(system, own, one, plan).value());
  here.spawn(worker, structures::queue_client{system, own.member<jobs>()}.spawn_actor());
  here.spawn(visitor, own, own.reader().value());
}

int main(int argc, char** argv) {
  return understudy::run_service<shop>(argc, argv, start);
}
