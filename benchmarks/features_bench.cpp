// SPDX-License-Identifier: BSL-1.0
//
// Times each feature through each interface that has it:  features_bench [PART_OF_A_FEATURE]
//
// Each measurement gets a new cluster of three durable nodes in this process, and 2,000 or 20,000
// items. 32 callers share them, whereas nodectl gets all of them at once. The table has the cost of
// an item as a multiple of a plain command on a node, for both sizes. The feature
// `refusals` has a table of its own.

#include <understudy/coordination/lock_client.hpp>
#include <understudy/coordination/queue_client.hpp>

#include "support/feature_service.hpp"
#include "support/feature_table.hpp"
#include "support/refusal_table.hpp"

#include <chrono>
#include <cstddef>
#include <cstdio>
#include <exception>
#include <format>
#include <functional>
#include <print>
#include <string>
#include <utility>
#include <vector>

namespace features_bench {

using namespace benchmarks;
using namespace benchmarks::features;
using namespace std::chrono_literals;

/// The C++ interface of a node or of a client.
struct calls {
  calls(caf::actor_system& system, const understudy::caller<shop>& to)
      : all{to}, names{system, to.member<boxes>()}, keys{system, to.member<doors>()},
        work{system, to.member<jobs>()} {}

  template <class Tag> void submit(const auto& what) const {
    checked(all.member<Tag>().submit(what).get());
  }
  template <class Tag> void query(const auto& what) const {
    checked(all.member<Tag>().query(what).get());
  }

  understudy::caller<shop> all;
  named_client names;
  lock_client<> keys;
  queue_client<> work;
};

/// Handles the item with this key.
using step = std::function<void(const calls&, const std::string& key)>;

/// `$` in the path and in the body stands for the key.
struct called_feature {
  std::string name;
  step call;
  std::string path = {}; ///< empty: HTTP lacks it
  std::string body = {};
  step prepare = {};
};

struct operated_feature {
  step prepare;
  std::string words;
};

[[nodiscard]] std::string key_of(std::size_t item) {
  return std::format("site-{}.meter-{}", item % 37, item * 7'919);
}

const std::string note(180, 'n');

template <class Message> void tell(const calls& by, const std::string& key) {
  checked(by.names.request<meter>(key, Message{}).get());
}

void put(const calls& by, const std::string& key) {
  by.submit<prices>(text_map::put{key, note});
}
void add(const calls& by, const std::string& key) {
  by.submit<stock>(counters<>::add{key});
}
void push(const calls& by, const std::string&) {
  by.submit<jobs>(queue<>::push{"mail", note});
}
void publish(const calls& by, const std::string& key) {
  by.submit<news>(topics<>::publish{key, note});
}

[[nodiscard]] std::vector<called_feature> structure_features() {
  using key = const std::string&;
  const std::string keyed = R"({"key":"$"})";
  const auto with = [](const std::string& more) { return R"({"key":"$",)" + more + '}'; };
  const auto transact = [](const calls& by, key k) {
    by.submit<prices>(text_map::transact{{text_map::get{k}, text_map::put{k + '+', note}}});
  };
  return {{"counters: add", add, "/call/stock.add", keyed},
          {"counters: get", [](const calls& by, key k) { by.query<stock>(counters<>::get{k}); },
           "/call/stock.get", keyed, add},
          {"counters: take_ids",
           [](const calls& by, key) { by.submit<stock>(counters<>::take_ids{"orders"}); },
           "/call/stock.take_ids", R"({"key":"orders"})"},
          {"map: put", put, "/call/prices.put", with(R"("value":")" + note + '"')},
          {"map: get", [](const calls& by, key k) { by.query<prices>(text_map::get{k}); },
           "/call/prices.get", keyed, put},
          {"map: touch", [](const calls& by, key k) { by.submit<prices>(text_map::touch{k, 1h}); },
           "/call/prices.touch", with(R"("ttl":3600)"), put},
          {"map: erase", [](const calls& by, key k) { by.submit<prices>(text_map::erase{k}); },
           "/call/prices.erase", keyed, put},
          {"map: transact", transact, {}, {}, put},
          {"map: list of 20",
           [](const calls& by, key k) { by.query<prices>(text_map::list{{k}, 20}); },
           {},
           {},
           put},
          {"limiter: take",
           [](const calls& by, key k) { by.submit<quotas>(limiter<>::take{k, {9}}); },
           "/call/quotas.take", with(R"("rate":{"permits":9})")},
          {"locks: acquire, release",
           [](const calls& by, key k) {
             checked(checked(by.keys.acquire({k}).get()).release().get());
           }},
          {"queue: push", push, "/call/jobs.push", R"({"key":"mail","payload":")" + note + "\"}"},
          {"queue: enqueue with an id",
           [](const calls& by, key k) {
             by.submit<jobs>(queue<>::enqueue{.key = "mail", .unique_id = k});
           },
           "/call/jobs.enqueue", R"({"key":"mail","unique_id":"$"})"},
          {"queue: take, acknowledge",
           [](const calls& by, key) {
             checked(checked(by.work.take({{"mail"}}).get()).acknowledge().get());
           },
           {},
           {},
           push},
          {"topics: publish", publish, "/call/news.publish",
           R"({"topic":"$","payload":")" + note + "\"}"}};
}

[[nodiscard]] std::vector<called_feature> actor_features() {
  using key = const std::string&;
  return {
      {"actors: new name", tell<meter::report>, "/actors/meter/$/report"},
      {"actors: known name",
       tell<meter::report>,
       "/actors/meter/$/report",
       {},
       tell<meter::report>},
      {"actors: one busy name",
       [](const calls& by, key) { checked(by.names.request<till>("one", meter::report{}).get()); },
       "/actors/till/one/report"},
      {"actors: idempotency key",
       [](const calls& by, key k) {
         checked(by.names.request<meter>(k, meter::report{}, idempotency_key{k}).get());
       }},
      {"actors: delayed send",
       [](const calls& by, key k) { checked(by.names.send<meter>(k, meter::report{}, 1h).get()); }},
      {"actors: query",
       [](const calls& by, key k) { checked(by.names.query<meter>(k, meter::read{}).get()); },
       "/actors/meter/$/read",
       {},
       tell<meter::report>},
      {"actors: me.set_timer", tell<meter::watch>, "/actors/meter/$/watch"},
      {"actors: me.send", tell<meter::forward>, "/actors/meter/$/forward"},
      {"actors: me.submit", tell<meter::sell>, "/actors/meter/$/sell"},
      {"actors: me.request", tell<meter::ask>, "/actors/meter/$/ask"}};
}

[[nodiscard]] std::vector<operated_feature> operated_features() {
  const auto own_queue
      = [](const calls& by, const std::string& key) { by.submit<jobs>(queue<>::push{key, note}); };
  return {{tell<meter::report>, "actors meter"},
          {tell<meter::report>, "actors meter --state"},
          {tell<meter::report>, "actors --largest"},
          {tell<meter::report>, "erase-actors meter --prefix site- --yes"},
          {tell<meter::watch>, "cancel-timer meter --prefix site- silent"},
          {tell<meter::watch>, "pause meter"},
          {tell<meter::fail>, "aside"},
          {tell<meter::fail>, "revive --all"},
          {tell<meter::fail>, "erase-aside --all --yes"},
          {own_queue, "queues"},
          {push, "call jobs.purge key=mail state=ready --yes"},
          {publish, "topics"},
          {publish, "erase-topics --prefix site- --yes"},
          {put, "history"},
          {put, "backup saved.backup"},
          {put, "snapshot"},
          {put, "compare"},
          {put, "purge --yes"}};
}

[[nodiscard]] std::string with_key(std::string text, const std::string& key) {
  if (const auto place = text.find('$'); place != std::string::npos)
    text.replace(place, 1, key);
  return text;
}

using measurement = std::function<item_cost(shop_cluster&, std::size_t items)>;

[[nodiscard]] item_cost cost_of(const step& prepare, std::size_t items, const measurement& run) {
  shop_cluster cluster;
  if (prepare) {
    const calls by{cluster.first.system, cluster.first.node};
    share_items(items, [&](std::size_t item) { prepare(by, key_of(item)); });
    cluster.await([](const mail::usage& now) { return now.waiting == 0; });
  }
  return run(cluster, items) / static_cast<double>(items);
}

[[nodiscard]] measurement from_cpp(const step& call, bool is_on_client) {
  return [=](shop_cluster& on, std::size_t items) {
    const auto by
        = is_on_client ? calls{on.client_system, on.client} : calls{on.first.system, on.first.node};
    return time_of([&] { share_items(items, [&](std::size_t item) { call(by, key_of(item)); }); });
  };
}

[[nodiscard]] measurement over_http(const called_feature& what) {
  return [=](shop_cluster& on, std::size_t items) {
    return time_of([&] {
      share_items(items, [&](std::size_t item) {
        on.post(with_key(what.path, key_of(item)), with_key(what.body, key_of(item)));
      });
    });
  };
}

/// Returns false if a feature has failed.
[[nodiscard]] bool run(const std::string& wanted) {
  constexpr std::size_t usual = 2'000;
  std::vector<feature_row> rows;
  bool is_complete = true;
  const auto add_row = [&](const std::string& name, const std::string& through, const step& prepare,
                           const measurement& how) {
    try {
      if (name.contains(wanted) || through == wanted)
        rows.push_back({name.substr(0, 27), through, cost_of(prepare, usual, how),
                        cost_of(prepare, 10 * usual, how)});
    } catch (const std::exception& thrown) {
      std::println(stderr, "{} through {}: {}", name, through, thrown.what());
      is_complete = false;
    }
  };
  auto called = structure_features();
  called.append_range(actor_features());
  for (const auto& one : called) {
    add_row(one.name, "node", one.prepare, from_cpp(one.call, false));
    add_row(one.name, "client", one.prepare, from_cpp(one.call, true));
    if (!one.path.empty())
      add_row(one.name, "HTTP", one.prepare, over_http(one));
  }
  for (const auto& one : operated_features())
    add_row(one.words, "nodectl", one.prepare,
            [&](shop_cluster& on, std::size_t) { return time_of([&] { on.nodectl(one.words); }); });
  print_table(std::move(rows), cost_of({}, 10 * usual, from_cpp(add, false)));
  return is_complete;
}

} // namespace features_bench

int main(int argc, char** argv) {
  const std::string wanted = argc > 1 ? argv[1] : "";
  if (wanted.empty() || wanted == "refusals")
    benchmarks::print_refusal_table();
  return wanted == "refusals" || features_bench::run(wanted) ? 0 : 1;
}
