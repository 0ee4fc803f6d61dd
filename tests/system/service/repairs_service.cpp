// SPDX-License-Identifier: BSL-1.0
//
// The service of the test `repairs`: devices with the bugs of docs/operating/data.md.

#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>

#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace structures = understudy::structures;
using namespace std::chrono_literals;

struct device {
  static constexpr std::string_view kind_name = "device";
  struct report {
    using reply = int;
    bool online = true;
    bool has_sensor = true;
  };
  struct ping {
    std::string peer;
  };
  struct upload {};
  struct record {
    std::size_t bytes = 0;
  };
  struct roll_out {};
  struct arm {};
  struct calibrate {};
  struct buy_update {};
  using messages
      = understudy::commands<report, ping, upload, record, roll_out, arm, calibrate, buy_update>;
  using blocking = understudy::commands<buy_update>;
  using self = structures::named<device>;

  static structures::kind_options hosting() { return {.attempts = 1}; }

  int handle(const report& what) {
    if (!what.has_sensor)
      std::_Exit(9);
    online = what.online;
    return ++reports;
  }

  void handle(const ping& what, const self& me) {
    ++reports;
    me.send(what.peer, ping{std::string{me.name()}});
  }

  static caf::result<void> handle(upload, const self& me) { return me.retry_later(1s); }

  void handle(const record& what) { log.append(what.bytes, 'x'); }

  void handle(roll_out, const self& me) {
    for (int i = 0; i < 150; ++i)
      me.send("new/" + std::to_string(i), report{});
    ++reports;
  }

  static void handle(arm, const self& me) {
    me.set_timer("calibration", calibrate{}, 0s);
    me.set_periodic_timer("check", report{}, 1h);
  }

  static void handle(calibrate) { throw std::runtime_error{"the database is down"}; }

  static void handle(buy_update, const self& me) {
    if (me.request("hub", record{5}))
      throw std::runtime_error{"the shop is down"};
  }

  bool online = false;
  int reports = 0;
  std::string log;
};

/// No host runs this kind, so the version of its added field is never in use.
struct gauge {
  static constexpr std::string_view kind_name = "gauge";
  struct reset {};
  using messages = understudy::commands<reset>;
  struct range {
    int low = 0;
    int high = 0;
  };

  std::vector<range> ranges;
  std::string unit;
  using added = understudy::added_fields<2, &gauge::unit>;
};

/// Only operators change this kind.
struct archive {
  static constexpr std::string_view kind_name = "archive";
  using messages = understudy::commands<gauge::reset>;

  std::vector<int> values;
  std::string x;
  std::string x_base64;
};

/// The kind of docs/developing/large-actors.md.
struct event {
  static constexpr std::string_view kind_name = "event";
  struct hold {
    int seat = 0;
    int count = 1;
  };
  using messages = understudy::commands<hold>;
  struct buyer {
    int seat = 0;
  };
  using queries = understudy::queries<buyer>;

  std::size_t handle(hold what) {
    for (int seat = what.seat; seat < what.seat + what.count; ++seat)
      buyers[seat] += "eve";
    return buyers.size();
  }
  [[nodiscard]] std::string query(buyer what) const { return buyers.at(what.seat); }

  understudy::entry_map<int, std::string> buyers;
  std::string title;
};

struct actors : understudy::as_member<1, structures::mailboxes> {};

struct fleet : understudy::combined<fleet, actors> {
  /// Stores 1,000 states without their handlers.
  struct fill {
    using reply = bool;
    int first = 0;
  };
  using commands = understudy::commands<fill>;

  static bool apply(const fill& what, transaction& all) {
    const auto state = structures::mail::encode_state(device{});
    for (int i = what.first; i < what.first + 1'000; ++i)
      all.apply<actors>(structures::mail::set_state{"device", "many/" + std::to_string(i), state});
    return true;
  }
};

UNDERSTUDY_MESSAGES_OF(fleet_messages, fleet, device)

int main(int argc, char** argv) {
  understudy::service_options options;
  options.admin.api = understudy::describe<fleet, device, gauge, archive, event>();
  const auto start = [](understudy::service<fleet>& here) { here.host<device, event>(); };
  return understudy::run_service<fleet>(argc, argv, start, options);
}
