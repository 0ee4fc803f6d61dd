// SPDX-License-Identifier: BSL-1.0
// The code of docs/developing/named-actors.md for requests, lists of kinds, timers and fan-outs.

#include <understudy/actors.hpp>

#include <algorithm>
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
  using blocking = understudy::commands<start>;

  void handle(const start& what, const structures::named<transfer>& me) {
    if (const auto taken = me.request<account>(what.from, account::withdraw{what.cents}); !taken)
      understudy::refuse(taken.error().public_text);
    me.send<account>(what.to, account::deposit{what.cents});
  }
};

struct shelf {
  static constexpr std::string_view kind_name = "shelf";
  struct take {};
  using messages = understudy::commands<take>;
};

struct order {
  static constexpr std::string_view kind_name = "order";
  struct buy {
    std::string buyer, article;
    int cents = 0;
  };
  using messages = understudy::commands<buy>;
  using blocking = understudy::commands<buy>;

  bool handle(const buy& what, const structures::named<order>& me) {
    if (!me.request<account>(what.buyer, account::withdraw{what.cents}))
      return false;
    if (me.request<shelf>(what.article, shelf::take{}))
      return true;
    me.send<account>(what.buyer, account::deposit{what.cents});
    return false;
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
