// SPDX-License-Identifier: BSL-1.0
// The code of docs/developing/calling-others.md, and the timers and kind list of named-actors.md.

#include <understudy/actors.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <string>
#include <string_view>

namespace asking_page {

using namespace std::chrono_literals;
namespace structures = understudy::structures;

struct account {
  static constexpr std::string_view kind_name = "account";
  struct withdraw {
    int cents = 0;
  };
  struct deposit {
    int cents = 0;
  };
  using messages = understudy::commands<withdraw, deposit>;
  void handle(withdraw what) { cents -= what.cents; }
  void handle(deposit what) { cents += what.cents; }
  int cents = 0;
};

struct transfer {
  static constexpr std::string_view kind_name = "transfer";
  struct start {
    std::string from, to;
    int cents = 0;
  };
  using messages = understudy::commands<start>;

  understudy::task<> handle(const start& what, const structures::named<transfer>& me) {
    const account::withdraw amount{what.cents};
    if (const auto taken = co_await me.async_request<account>(what.from, amount); !taken)
      understudy::refuse(taken.error().public_text);
    me.send<account>(what.to, account::deposit{what.cents});
  }
};

struct shelf {
  static constexpr std::string_view kind_name = "shelf";
  struct take {};
  struct put_back {};
  using messages = understudy::commands<take, put_back>;
};

struct order {
  static constexpr std::string_view kind_name = "order";
  struct buy {
    std::string buyer, article;
    int cents = 0;
  };
  using messages = understudy::commands<buy>;

  understudy::task<int> handle(const buy& what, const structures::named<order>& me) {
    const auto paying = me.async_request<account>(what.buyer, account::withdraw{what.cents});
    const auto taking = me.async_request<shelf>(what.article, shelf::take{});
    const auto paid = co_await paying;
    const auto taken = co_await taking;
    if (paid && taken)
      co_return ++articles;
    if (paid)
      me.send<account>(what.buyer, account::deposit{what.cents});
    if (taken)
      me.send<shelf>(what.article, shelf::put_back{});
    co_return me.decline("the purchase has failed", paid ? "sold_out" : "no_cover");
  }

  int articles = 0;
};

struct mail_client {
  std::function<void(std::string key, std::string text, std::function<void(bool)> then)> send;
};

struct store {
  static constexpr std::string_view kind_name = "store";
  struct open_doors {};
  struct announce {
    std::string text;
  };
  using messages = understudy::commands<open_doors, announce>;

  void handle(open_doors, const structures::named<store>& me) {
    using namespace std::chrono;
    const auto local = zoned_time{"Europe/Berlin", me.now()}.get_local_time();
    const zoned_time next{"Europe/Berlin", floor<days>(local - 9h) + days{1} + 9h};
    me.set_timer("morning", open_doors{}, next.get_sys_time());
  }

  understudy::task<bool> handle(const announce& what, const structures::named<store>& me,
                                mail_client& mailer) {
    const auto is_sent = co_await me.async_call<bool>(
        [&](const auto& done) { mailer.send(me.message_key(), what.text, done); });
    co_return is_sent;
  }
};

struct device {
  static constexpr std::string_view kind_name = "device";
  struct connect {};
  struct check {};
  using messages = understudy::commands<connect, check>;

  void handle(connect, const structures::named<device>& me) {
    me.set_periodic_timer("health", check{}, 1min);
  }
};

struct fleet {
  static constexpr std::string_view kind_name = "fleet";
  struct check_all {
    int from = 0;
  };
  using messages = understudy::commands<check_all>;

  void handle(check_all what, const structures::named<fleet>& me) {
    const int end = std::min(what.from + 50, 250);
    for (int i = what.from; i < end; ++i)
      me.send<device>(std::to_string(i), device::check{});
    if (end < 250)
      me.send(me.name(), check_all{end});
  }
};

} // namespace asking_page

using namespace asking_page;

using bank_kinds = understudy::kind_list<account, transfer>;

int main(int argc, char** argv) {
  return understudy::run_actors<bank_kinds>(argc, argv);
}
