// SPDX-License-Identifier: BSL-1.0
//
// The service of the test `overload`. It holds a lock, and runs a singleton. Its data is in the
// directory DISK. While the file `slow` exists, that disk is uneven and stores 2 MB a second.
//
// With CUT_OFF, the node writes all the time, and the file `cut` cuts it off. With CLIENT_OF, the
// program is a client of that address. For each line of input, it prints the result of a write.

#include <understudy/coordination/lock_client.hpp>
#include <understudy/coordination/singleton.hpp>
#include <understudy/detail/cluster/storage/store_in.hpp>
#include <understudy/named.hpp>
#include <understudy/parts.hpp>
#include <understudy/remote_client.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/queue.hpp>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <iostream>
#include <random>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

using namespace std::chrono_literals;
namespace structures = understudy::structures;

/// Stands for the work of a query, a handler or a disk, and leaves the processors to the nodes.
void work_for(std::chrono::nanoseconds time) {
  std::promise<void> never;
  never.get_future().wait_for(time);
}

/// Callers leave this text out, because an unoptimized node parses less JSON than its disk stores.
std::string long_text() {
  std::string text(20'000, 'x');
  return text;
}

struct books {
  struct book {
    using reply = int;
    std::string text = long_text();
  };
  struct upload {
    using reply = int;
    std::string text = long_text();
  };
  struct note {
    using reply = int;
  };
  struct report {
    using reply = int;
  };
  struct count_uploads {
    using reply = int;
  };
  using commands = understudy::commands<book, upload, note>;
  using queries = understudy::queries<report, count_uploads>;

  int apply(const book&) { return ++entries; }
  int apply(const upload&) { return ++uploads; }
  int apply(note) { return ++entries; }
  [[nodiscard]] int query(count_uploads) const { return uploads; }
  [[nodiscard]] int query(report) const {
    work_for(20ms);
    return entries;
  }

  int entries = 0;
  int uploads = 0;
};

struct seat {
  static constexpr std::string_view kind_name = "seat";
  struct sell {
    using reply = int;
  };
  using messages = understudy::commands<sell>;
  using blocking = understudy::commands<sell>;
  int handle(sell) {
    work_for(20ms);
    return ++sold;
  }
  int sold = 0;
};

struct ledger : understudy::as_member<1, books> {};
struct jobs : understudy::as_member<2, structures::queue<>, 3> {};
struct leases : understudy::as_member<3, structures::locks<>, 2> {};
struct actors : understudy::as_member<4, structures::mailboxes, 5> {};
struct shop : understudy::combined<shop, ledger, jobs, leases, actors> {};

UNDERSTUDY_MESSAGES_OF(shop_messages, shop, seat)

namespace {

struct uneven_disk : understudy::any_store {
  explicit uneven_disk(any_store inner) : any_store{std::move(inner)} {}

  understudy::expected<void> write(const understudy::store_write& what) {
    for (const auto& one : what.entries)
      owed += 500ns * static_cast<int>(one.weight_bytes());
    return any_store::write(what);
  }

  understudy::expected<void> sync() {
    const auto time = std::exchange(owed, {}) + std::chrono::milliseconds{5 + chance() % 100};
    if (std::filesystem::exists("slow"))
      work_for(time);
    return any_store::sync();
  }

  std::chrono::nanoseconds owed{0};
  std::minstd_rand chance{std::random_device{}()};
};

/// Loses these messages to other nodes while the file `cut` exists.
template <class... Messages> struct cable : understudy::basic_part {
  using outbound_messages = understudy::type_list<Messages...>;

  void on(understudy::outbound, understudy::member_id to, auto& what, understudy::instant,
          understudy::part_outbox& out) {
    if (!std::filesystem::exists("cut"))
      out.send(to, std::move(what));
  }
};

void keep_writing(understudy::service<shop>& here) {
  here.keep(std::jthread{[node = here.node()](const std::stop_token& stop) {
    for (; !stop.stop_requested(); work_for(10ms))
      static_cast<void>(node.member<ledger>().submit(books::note{}));
  }});
  std::cerr << "keeps writing\n";
}

int run_client(const std::string& address) {
  understudy::networked_config config;
  caf::actor_system system{config};
  const auto client
      = understudy::connect_client<shop>(system, understudy::remote_options{{address}}).value();
  for (std::string line; std::getline(std::cin, line);) {
    const auto got = client.member<ledger>().submit(books::note{}, 5s).get();
    std::cout << (got ? "written" : got.error().detail) << '\n' << std::flush;
  }
  return 0;
}

caf::behavior idle(caf::event_based_actor*) {
  std::cerr << "runs the singleton\n";
  return {[](int) {}};
}

void start(understudy::service<shop>& here) {
  auto& system = here.system();
  const auto node = here.node();
  here.keep(
      structures::spawn_host(system, node.member<actors>(), {structures::kind<seat>()}).value());
  const auto spawn = [&system](const structures::singleton_lease&) { return system.spawn(idle); };
  here.keep(structures::spawn_singleton<leases>(system, node, {.key = "one"}, spawn).value());
  here.keep(std::jthread{[&system, node](const std::stop_token& stop) {
    const structures::lock_client<> locks{system, node.member<leases>()};
    const auto held = locks.acquire({.key = node.status().name}).get().value();
    std::cerr << "holds its lock\n";
    const std::stop_callback on_stop{stop, [&held] { static_cast<void>(held.release()); }};
    held.ended().wait();
    std::cerr << "has lost its lock\n";
  }});
}

} // namespace

int main(int argc, char** argv) {
  using namespace understudy;
  if (const auto* address = std::getenv("CLIENT_OF"))
    return run_client(address);
  service_options options;
  options.admin.api = describe<shop, seat>();
  options.admin.offers = {"ledger.book",   "ledger.upload",        "ledger.note",
                          "ledger.report", "ledger.count_uploads", "jobs.push",
                          "jobs.claim",    "jobs.acknowledge",     "seat/sell"};
  if (const auto* directory = std::getenv("DISK"))
    options.node.store = [path = std::string{directory}](const store_wish& wish) {
      return open_any(
          store_in(path)(wish).transform([](auto store) { return uneven_disk{std::move(store)}; }));
    };
  if (!std::getenv("CUT_OFF"))
    return run_service<shop>(argc, argv, start, options);
  options.node.parts = {in_front_of<forwarder>("calls", cable<requests, relayed_requests>{}),
                        in_front_of<puller>("pulls", cable<pull_request, pull_more>{})};
  return run_service<shop>(argc, argv, keep_writing, options);
}
