// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs a service with every structure as three durable nodes in this process, and calls it.

#include <understudy/named.hpp>
#include <understudy/service/admin_port.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/limiter.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/structures/queue.hpp>
#include <understudy/structures/topics.hpp>
#include <understudy/understudy.hpp>

#include "checked.hpp"
#include "remote_followers.hpp"
#include "scratch_directory.hpp"
#include <httplib.h>

#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <format>
#include <list>
#include <stdexcept>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

namespace benchmarks::features {

using namespace understudy::structures;
using text_map = map<std::string, std::string>;

struct prices : understudy::as_member<1, text_map> {};
struct stock : understudy::as_member<2, counters<>> {};
struct quotas : understudy::as_member<3, limiter<>> {};
struct doors : understudy::as_member<4, locks<>> {};
struct jobs : understudy::as_member<5, queue<>> {};
struct news : understudy::as_member<6, topics<>> {};
struct boxes : understudy::as_member<7, mailboxes> {};
struct shop : understudy::combined<shop, prices, stock, quotas, doors, jobs, news, boxes> {};

struct meter {
  static constexpr std::string_view kind_name = "meter";

  struct report {
    using reply = std::int64_t;
  };
  struct watch {};
  struct forward {};
  struct sell {};
  struct ask {
    using reply = std::int64_t;
  };
  struct refuse_all {};
  struct fail {};
  using messages = understudy::commands<report, watch, forward, sell, ask, refuse_all, fail>;
  using blocking = understudy::commands<ask>;

  std::int64_t handle(report) { return ++reports; }
  static void handle(watch, const named<meter>& me) {
    me.set_timer("silent", report{}, std::chrono::hours{1});
  }
  static void handle(forward, const named<meter>& me) { me.send(partner_of(me), report{}); }
  static void handle(sell, const named<meter>& me) {
    me.submit<stock>(counters<>::add{std::string{me.name()}});
  }
  static std::int64_t handle(ask, const named<meter>& me) {
    return me.request(partner_of(me), report{}).value();
  }
  static void handle(refuse_all) { understudy::refuse("it is out of order"); }
  /// Sets a message aside at once.
  static void handle(fail, const named<meter>& me) { me.send(me.name(), refuse_all{}); }

  struct read {
    using reply = std::int64_t;
  };
  using queries = understudy::queries<read>;
  [[nodiscard]] std::int64_t query(read) const { return reports; }

  [[nodiscard]] static std::string partner_of(const named<meter>& me) {
    return std::format("partner/{}", me.name());
  }

  std::int64_t reports = 0;
};

/// All callers share one name of this kind.
struct till {
  static constexpr std::string_view kind_name = "till";
  using messages = understudy::commands<meter::report>;
  static kind_options hosting() { return {.runs_ahead = true}; }
  std::int64_t handle(meter::report) { return ++reports; }
  std::int64_t reports = 0;
};

} // namespace benchmarks::features

UNDERSTUDY_MESSAGES_OF(feature_messages, benchmarks::features::shop, benchmarks::features::meter,
                       benchmarks::features::till)

namespace benchmarks::features {

struct sharing_config : understudy::networked_config {
  sharing_config() { share_work(); }
};

/// A node with a host and its ports. Without a seed, it founds the cluster.
struct shop_node {
  shop_node(const std::string& name, const scratch_directory& disk, const shop_node* seed)
      : node{[&] {
          auto options = tcp_node(name, disk.make(name));
          options.found = seed == nullptr;
          if (seed)
            options.seeds = {seed->node};
          options.log = {};
          return checked(understudy::spawn_node<shop>(system, options));
        }()} {
    port.serve(node);
  }
  ~shop_node() { node.stop(); }

  sharing_config config;
  caf::actor_system system{config};
  understudy::node<shop> node;
  named_host host = checked(
      spawn_host(system, node.member<boxes>(), {kind<meter>(), kind<till>()}, {.log = {}}));
  understudy::admin_port port = checked(understudy::admin_port::open(
      {.listen = "127.0.0.1:0",
       .insecure = true,
       .probes = "127.0.0.1:0",
       .log = understudy::web::event_log{understudy::web::level::error},
       .api = understudy::describe<shop, meter, till>(),
       .offers = {"prices.put", "prices.get", "prices.touch", "prices.erase", "stock.add",
                  "stock.get", "stock.take_ids", "quotas.take", "jobs.push", "jobs.enqueue",
                  "news.publish", "meter/report", "meter/watch", "meter/forward", "meter/sell",
                  "meter/ask", "meter/read", "till/report"}}));
};

/// All calls go to the leader.
class shop_cluster {
public:
  shop_cluster() {
    for (const auto* name : {"second", "third"})
      others_.emplace_back(name, disk_, &first);
    checked(first.node.wait_until(
        [](const auto& now) { return now.voters.size() == 3 && now.plan_settled; },
        std::chrono::seconds{30}));
    await([](const mail::usage& now) { return now.hosts == 3; });
  }
  ~shop_cluster() { client.stop(); }

  void await(auto holds) const {
    while (!holds(checked(first.node.member<boxes>().query(mailboxes::get_usage{}).get())))
      std::this_thread::sleep_for(std::chrono::milliseconds{2});
  }

  /// Each thread keeps one connection, so it must not outlive this cluster.
  void post(const std::string& path, const std::string& body) const {
    thread_local auto line = [this] {
      httplib::Client made{"http://" + first.port.probe_address()};
      made.set_keep_alive(true);
      made.set_tcp_nodelay(true);
      return made;
    }();
    if (const auto got = line.Post(path, body, "application/json"); !got || got->status >= 300)
      throw std::runtime_error{path + " has failed: " + (got ? got->body : "no response")};
  }

  /// `words` are for a shell, in a directory that it may write to.
  void nodectl(const std::string& words) const {
    const auto line = std::format("cd '{}' && '{}' --admin {} {} >/dev/null", files_,
                                  UNDERSTUDY_NODECTL_PROGRAM, first.port.address(), words);
    if (std::system(line.c_str()) != 0)
      throw std::runtime_error{"nodectl has failed: " + words.substr(0, 100)};
  }

private:
  scratch_directory disk_{disk_to_measure()};
  std::string files_ = disk_.make("files");
  sharing_config config_;

public:
  shop_node first{"first", disk_, nullptr};
  caf::actor_system client_system{config_};
  understudy::cluster_client<shop> client = checked(
      understudy::spawn_client<shop>(client_system, {first.node}, {}, 0, understudy::over_tcp({})));

private:
  std::list<shop_node> others_;
};

} // namespace benchmarks::features
