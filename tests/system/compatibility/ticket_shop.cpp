// SPDX-License-Identifier: BSL-1.0
//
// The builds of one service, for tests/system/ticket_shop. The variable BUILD selects a build:
//
//   1         the first release
//   2         adds a field to a struct that an actor, a reply, a map, a queue and a topic share
//   3         adds a message
//   4         adds a member
//   5         removes a kind
//   swapped   is build 1 with two swapped fields in a kind
//   hostless  has the kinds of `swapped`, and runs no host
//   strict    is build 1 with a lower limit in `apply`
//   strict2   is build 2 with that limit
//   separate  has version 2 of the state machine, and version 4 of its fields and kinds
//   common    follows `separate` with `service_version`, and adds a field
//   coupons1  has only a kind, without a combined machine
//   coupons2  is its version 2
//   vouchers  has two kinds with the versions 2 and 3, and derives its version from them
//   hosted    has those kinds with separate versions, as `run_actors` had in release 0.11.0
//   retired   is `vouchers` without the newer kind
//   older     is `retired` without the message of version 2
//   stricter  is `vouchers` with a changed rule of the older kind in version 3

#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/counters.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/structures/queue.hpp>
#include <understudy/structures/topics.hpp>

#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <string_view>

namespace us = understudy;
namespace st = understudy::structures;

std::string_view build_name() {
  const char* name = std::getenv("BUILD");
  return name ? name : "1";
}

struct office {
  struct reserve {
    using reply = bool;
    int count = 0;
  };
  using commands = us::commands<reserve>;

  bool apply(const reserve& what) {
    ++requests;
    return what.count <= (build_name().starts_with("strict") ? 4 : 6);
  }

  int requests = 0;
};

struct redeem {};
struct show {
  static constexpr std::uint32_t since = 3;
  using reply = std::string;
};

struct actors : us::as_member<1, st::mailboxes, 4> {};
struct groups : us::as_member<2, office> {};
struct visits : us::as_member<6, st::counters<>, 2> {};

template <class Ticket> struct with {
  struct sold : us::as_member<3, st::map<std::string, Ticket>, 2> {};
  struct mails : us::as_member<4, st::queue<Ticket>, 3> {};
  struct news : us::as_member<5, st::topics<Ticket>> {};

  struct buy {
    using reply = Ticket;
    std::string user;
  };

  struct look {
    using reply = Ticket;
  };

  template <class... Messages> struct seat {
    static constexpr std::string_view kind_name = "seat";
    using messages = us::commands<buy, Messages...>;
    using queries = us::queries<look>;

    Ticket handle(const buy& what, const st::named<seat>& me) {
      held.user = what.user;
      if constexpr (requires { held.note; })
        held.note = "aisle";
      if constexpr (requires { held.gate; })
        held.gate = "north";
      me.template submit<sold>(typename sold::machine::put{what.user, held});
      me.template submit<mails>(typename mails::machine::push{what.user, held});
      me.template submit<news>(typename news::machine::publish{what.user, held});
      return held;
    }
    std::string handle(show) { return held.user; }
    [[nodiscard]] Ticket query(look) const { return held; }

    Ticket held;
  };

  template <class Versions, class... Tags>
  struct shop : us::combined<shop<Versions, Tags...>, actors, groups, sold, mails, news, Tags...> {
    static constexpr std::string_view service_name = "tickets";
    using versions = Versions;
  };

  /// Passes the rows of the build `separate` to `Table`.
  template <template <class...> class Table>
  using raised_shop = shop<Table<us::raises_fields<2, sold, 4>, us::raises_fields<2, mails, 4>,
                                 us::raises_fields<2, news, 4>>>;
};

namespace v1 {
struct ticket {
  std::string user;
};
struct coupon {
  static constexpr std::string_view kind_name = "coupon";
  using messages = us::commands<redeem>;
  void handle(redeem) { ++uses; }

  int uses = 0;
  int cents = 0;
};
using seat = with<ticket>::seat<>;
using shop = with<ticket>::shop<us::service_version<1>>;
} // namespace v1

namespace v2 {
struct ticket {
  std::string user;
  std::string note;
  using added = us::added_fields<2, us::may_drop, &ticket::note>;
};
using seat = with<ticket>::seat<>;
using shop = with<ticket>::shop<us::service_version<2>>;
} // namespace v2

namespace v3 {
using seat = with<v2::ticket>::seat<show>;
using shop = with<v2::ticket>::shop<us::service_version<3>>;
} // namespace v3

namespace v4 {
using shop = with<v2::ticket>::shop<us::service_version<4, us::adds_member<4, visits>>, visits>;
} // namespace v4

namespace v5 {
using shop = with<v2::ticket>::shop<us::service_version<5, us::adds_member<4, visits>>, visits>;
} // namespace v5

namespace swapped {
struct coupon {
  static constexpr std::string_view kind_name = "coupon";
  using messages = us::commands<redeem>;
  void handle(redeem) { ++uses; }

  int cents = 0;
  int uses = 0;
};
} // namespace swapped

namespace separate {
struct ticket {
  std::string user;
  std::string note;
  using added = us::added_fields<4, &ticket::note>;
};
using seat = with<ticket>::seat<>;
using shop = with<ticket>::raised_shop<us::version_table>;
} // namespace separate

namespace common {
struct ticket {
  std::string user;
  std::string note;
  std::string gate;
  using added = us::added_fields<4, &ticket::note, 5, us::may_drop, &ticket::gate>;
};
template <class... Rows> using table = us::service_version<5, Rows..., us::one_version_from<5>>;
using seat = with<ticket>::seat<>;
using shop = with<ticket>::raised_shop<table>;
} // namespace common

struct login {
  static constexpr std::string_view kind_name = "login";
  using messages = us::commands<redeem>;
  void handle(redeem) { locked_until = std::chrono::steady_clock::now(); }

  std::chrono::steady_clock::time_point locked_until;
};

struct count_uses {
  static constexpr std::uint32_t since = 2;
  using reply = int;
};

template <class... Messages> struct voucher {
  static constexpr std::string_view kind_name = "voucher";
  using messages = us::commands<redeem, Messages...>;
  void handle(redeem) { ++uses; }
  [[nodiscard]] int handle(count_uses) const { return uses; }

  int uses = 0;
};
using first_voucher = voucher<>;
using counted_voucher = voucher<count_uses>;

struct strict_voucher {
  static constexpr std::string_view kind_name = "voucher";
  static constexpr std::uint32_t machine_version = 3;
  using messages = us::commands<redeem, count_uses>;
  void handle(redeem) { uses += 2; }
  [[nodiscard]] int handle(count_uses) const { return uses; }

  int uses = 0;
};

struct gift {
  static constexpr std::string_view kind_name = "gift";
  static constexpr std::uint32_t since = 3;
  using messages = us::commands<redeem>;
  void handle(redeem) { ++uses; }

  int uses = 0;
};

UNDERSTUDY_MESSAGES_OF(ticket_messages, first_voucher, counted_voucher, strict_voucher, gift, login,
                       v1::shop, v2::shop, v3::shop, v4::shop, v5::shop, separate::shop,
                       common::shop, v1::seat, v2::seat, v3::seat, separate::seat, common::seat,
                       v1::coupon, swapped::coupon)

template <class Shop, class... Kinds> int run(int argc, char** argv) {
  return us::run_actors<Shop, Kinds...>(
      argc, argv, {.offers = {"seat/buy", "seat/look", "sold.get", "sold.put", "/topics/*"}});
}

int run_without_host(int argc, char** argv) {
  us::service_options options;
  options.admin.api = us::describe<v1::shop, v1::seat, swapped::coupon>();
  return us::run_service<v1::shop>(argc, argv, {}, options);
}

template <std::uint32_t Version> int run_coupons(int argc, char** argv) {
  return us::run_actors<v1::coupon>(argc, argv, {.version = Version});
}

template <class... Kinds> int run_kinds(int argc, char** argv) {
  return us::run_actors<Kinds...>(argc, argv);
}

int host_vouchers(int argc, char** argv) {
  us::service_options options;
  options.admin.api = us::describe<st::mailboxes, counted_voucher, gift>();
  const auto start = [](us::service<st::mailboxes>& here) { here.host<counted_voucher, gift>(); };
  return us::run_service<st::mailboxes>(argc, argv, start, options);
}

int main(int argc, char** argv) {
  const std::map<std::string_view, int (*)(int, char**)> builds{
      {"1", run<v1::shop, v1::seat, v1::coupon>},
      {"2", run<v2::shop, v2::seat, v1::coupon>},
      {"3", run<v3::shop, v3::seat, v1::coupon>},
      {"4", run<v4::shop, v3::seat, v1::coupon>},
      {"5", run<v5::shop, v3::seat>},
      {"swapped", run<v1::shop, v1::seat, swapped::coupon>},
      {"hostless", run_without_host},
      {"strict", run<v1::shop, v1::seat, v1::coupon>},
      {"strict2", run<v2::shop, v2::seat, v1::coupon>},
      {"separate", run<separate::shop, separate::seat>},
      {"common", run<common::shop, common::seat>},
      {"coupons1", run_coupons<1>},
      {"coupons2", run_coupons<2>},
      {"vouchers", run_kinds<counted_voucher, gift>},
      {"hosted", host_vouchers},
      {"retired", run_kinds<counted_voucher>},
      {"stricter", run_kinds<strict_voucher, gift>},
      {"older", run_kinds<first_voucher>},
      {"logins", run_kinds<login>},
      {"seats", run_kinds<v1::seat>},
  };
  return builds.at(build_name())(argc, argv);
}
