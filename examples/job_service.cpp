// SPDX-License-Identifier: BSL-1.0
//
// A service with login sessions, a rate limiter, a job queue and one scheduler, in one log.
//
//   job_service --understudy.name=a --understudy.listen=127.0.0.1:7001 --understudy.found
//   job_service --understudy.name=b --understudy.seeds=127.0.0.1:7001
//
// Each process has a visitor that places orders, and a worker. SIGTERM makes it leave.

#include <understudy/coordination/queue_client.hpp>
#include <understudy/coordination/singleton.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/understudy.hpp>

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <sstream>
#include <string>

using namespace std::chrono_literals;
namespace ready = understudy::structures;

using session_map = ready::map<std::string, std::string>; // from a cookie to its user
using job_queue = ready::queue<std::string>;

struct sessions : understudy::as_member<1, session_map, 2> {};
struct limits : understudy::as_member<2, ready::limiter<>, 2> {};
struct jobs : understudy::as_member<3, job_queue, 2> {};
struct leases : understudy::as_member<4, ready::locks<>, 2> {};

struct shop : understudy::combined<shop, sessions, limits, jobs, leases> {
  struct order {
    using reply = ready::job_id; ///< 0: the user has exceeded the rate
    std::string cookie;
    template <class Archive> void serialize(Archive& archive) { archive(cookie); }
  };
  struct plan_report {
    using reply = ready::job_id;
    ready::fencing_token token;
    template <class Archive> void serialize(Archive& archive) { archive(token); }
  };
  using commands = understudy::commands<order, plan_report>;

  static ready::job_id apply(const order& what, transaction& all) {
    const auto user = all.query<sessions>(session_map::get{what.cookie});
    if (!user)
      understudy::refuse("the session has ended");
    if (!all.apply<limits>(ready::limiter<>::take{user->value, {.permits = 40}}).granted)
      return {};
    return all.apply_last<jobs>(job_queue::push{"work", "parcel for " + user->value}).id;
  }

  static ready::job_id apply(const plan_report& what, transaction& all) {
    if (!all.member<leases>().holds("scheduler", what.token, all.at().stamp))
      understudy::refuse("the scheduler has lost its lease");
    return all.apply_last<jobs>(job_queue::push{"work", "report"}).id;
  }
};

struct tick {
  template <class Archive> void serialize(Archive&) {}
};
UNDERSTUDY_MESSAGES(shop_messages, tick, shop::order, shop::plan_report, ready::job_id,
                    ready::job_request<>, job_queue::job)

// Only CAF 1.x needs this list: all requests and replies of the member whose actor is in use.
UNDERSTUDY_MESSAGES(session_messages, session_map::put, session_map::erase, session_map::touch,
                    session_map::transact, session_map::transacted, session_map::get,
                    session_map::get::reply, session_map::list, session_map::page, ready::written,
                    ready::set_key_limits, ready::get_key_usage, ready::key_usage)

void say(const auto&... parts) {
  std::ostringstream line;
  (line << ... << parts) << '\n';
  std::cerr << line.str();
}

void complain(const caf::error& why) {
  say("failed: ", understudy::as_failure(why));
}

/// Stands in for a web tier. It looks up the session in memory, so only an order sends a message.
caf::behavior visitor(caf::event_based_actor* self, const understudy::node<shop>& node,
                      const understudy::data_reader<shop>& reader) {
  const auto next = [self](const auto&... outcome) {
    say(outcome...);
    self->delayed_send(self, 50ms, tick{});
  };
  const auto logged_in = [=](const ready::written&) { next("logs in"); };
  const auto ordered = [=](ready::job_id id) {
    id.value == 0 ? next("orders too fast") : next("orders job ", id.value);
  };
  const auto failed = [=](const caf::error& why) { next("failed: ", understudy::as_failure(why)); };
  self->send(self, tick{});
  return {[=, logins = node.member<sessions>().actor()](tick) {
    if (reader.view().member<sessions>()->find("cookie"))
      self->request(node.actor(), 30s, shop::order{"cookie"}).then(ordered, failed);
    else
      self->request(logins, 30s, session_map::put{.key = "cookie", .value = "ann", .ttl = 30min})
          .then(logged_in, failed);
  }};
}

/// Waits for a job without polling. If this process dies, another worker gets its job.
void worker(caf::event_based_actor* self, const ready::queue_client<>::gateway_type& claims) {
  const auto run = [=](const ready::held_job<>& job) {
    say("runs job ", job.id().value, ": ", job.payload());
    job.acknowledge();
    worker(self, claims);
  };
  const ready::work_request<> next{.keys = {"work"}, .lease = 3s};
  self->request(claims, caf::infinite, next).then(run, complain);
}

/// Runs in one process. The token guards its command, and `is_held` guards its outside effect.
caf::behavior scheduler(caf::event_based_actor* self, const understudy::machine_actor<shop>& data,
                        const ready::singleton_lease& lease) {
  self->send(self, tick{});
  return {[=](tick) {
    self->delayed_send(self, 500ms, tick{});
    const auto announce = [=](ready::job_id id) {
      if (lease.is_held())
        say("plans job ", id.value, " with token ", lease.token().value);
    };
    self->request(data, 30s, shop::plan_report{lease.token()}).then(announce, complain);
  }};
}

template <class T> T or_exit(understudy::expected<T> result) {
  if (!result) {
    say(result.error());
    std::quick_exit(EXIT_FAILURE);
  }
  return std::move(*result);
}

/// Blocked before CAF starts its threads, so that only `sigwait` receives them.
const sigset_t stop_signals = []() noexcept {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  return signals;
}();

struct shop_config : understudy::networked_config {
  shop_config() { understudy::add_options(*this); }
};

void caf_main(caf::actor_system& system, const shop_config& config) {
  const auto options = or_exit(understudy::node_options_from(config, {.rejoin = true}));
  const auto node = or_exit(understudy::spawn_node<shop>(system, options));
  or_exit(node.wait_until([](const auto& now) { return now.ready; }, 1min));
  const auto reader = or_exit(node.reader());
  const understudy::contact own = node;
  say("serves at ", own.address);

  const auto planning = or_exit(ready::spawn_singleton<leases>(
      system, node, {.key = "scheduler", .lease = 3s}, [&](const ready::singleton_lease& lease) {
        return system.spawn(scheduler, node.actor(), lease);
      }));
  const ready::queue_client<> claims{system, node.member<jobs>()};
  const auto works = system.spawn(worker, claims.spawn_actor());
  const auto visits = system.spawn(visitor, node, reader);

  int received = 0;
  sigwait(&stop_signals, &received);
  const caf::scoped_actor self{system};
  self->send_exit(visits, caf::exit_reason::user_shutdown);
  self->send_exit(works, caf::exit_reason::user_shutdown);
  self->wait_for(visits, works);
  say("ends: ", or_exit(node.leave().get()).how); // it first stops the scheduler, if that runs here
}

CAF_MAIN()
