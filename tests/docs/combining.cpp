// SPDX-License-Identifier: BSL-1.0
//
// The code of combining.md and evolving.md in docs/developing/, and of the appendix on separate
// versions. It runs the command of the combined machine.

#include <understudy/coordination/lock_client.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/locks.hpp>
#include <understudy/structures/map.hpp>

#include "lone_node.hpp"

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <string>

namespace combining {

using texts = understudy::structures::map<std::string, std::string>;

struct logins : understudy::as_member<1, texts> {};
struct settings : understudy::as_member<2, texts> {};
struct editors : understudy::as_member<3, understudy::structures::locks<>> {};

namespace first {

struct service : understudy::combined<service, logins, settings, editors> {
  using versions = understudy::service_version<1>;
};

bool log_in(const understudy::node<service>& node, const std::string& token) {
  const understudy::caller<texts> all_logins = node.member<logins>();
  const auto written = all_logins.submit(texts::put{token, "ann"}).get();
  return written.has_value();
}

} // namespace first

namespace guarded {

struct edit {
  using reply = understudy::structures::written;
  std::string key;
  std::string value;
  understudy::structures::fencing_token token;
};

struct service : understudy::combined<service, logins, settings, editors> {
  using versions = understudy::service_version<1>;
  using commands = understudy::commands<edit>;

  static edit::reply apply(const edit& what, transaction& all) {
    if (!all.member<editors>().holds(what.key, what.token, all.at().stamp))
      understudy::refuse("the token does not hold the lock of " + what.key);
    return all.apply<settings>(texts::put{what.key, what.value});
  }
};

} // namespace guarded

struct inventory {
  struct restock {
    using reply = int;
  };
  using commands = understudy::commands<restock>;
  int apply(const restock&) { return ++count; }

  int count = 0;
};

struct stock : understudy::adopted<inventory, 2> {}; // released up to version 2

struct shop : understudy::combined<shop, stock, logins> {
  using versions = understudy::service_version<3, understudy::adds_member<3, logins>>;
};

understudy::bytes restock() {
  return understudy::encode_command<shop>(understudy::to_member<stock>(inventory::restock{}));
}

struct delivery {
  int attempts = 0;
  std::string topic;
  using added = understudy::added_fields<3, &delivery::topic>;
};

struct deliveries : understudy::as_member<1, understudy::structures::map<int, delivery>, 2> {};

struct hub : understudy::combined<hub, deliveries> {
  static constexpr std::uint32_t machine_version = 2;
  using versions = understudy::version_table<understudy::raises_fields<2, deliveries, 3>>;
};

namespace adopting {

struct hub : understudy::combined<hub, deliveries> {
  using versions = understudy::service_version<4, understudy::raises_fields<2, deliveries, 3>,
                                               understudy::one_version_from<4>>;
};

} // namespace adopting

namespace evolving {

struct ticket {
  std::string user;
  std::string note;                                         // new
  using added = understudy::added_fields<2, &ticket::note>; // new
};

struct sold : understudy::as_member<1, understudy::structures::map<int, ticket>> {};

struct shop : understudy::combined<shop, sold> {
  using versions = understudy::service_version<2>; // was 1
};

struct holder {
  std::string name;
  std::string title;
  using added = understudy::added_fields<2, &holder::title>;

  template <class Self> void take_title(const Self& me) {
    if (me.version() >= 2 && name.starts_with("Dr. ")) {
      title = "Dr.";
      name.erase(0, 4);
    }
  }
};

struct office {
  struct sell {
    using reply = int;
  };
  using versions = understudy::service_version<2>;
  using commands = understudy::commands<sell>;

  void use_version(std::uint32_t next) { version = next; }
  int apply(sell) {
    if (version >= 2 && sold_today >= 100)
      understudy::refuse("today's tickets are sold out");
    ++sold_today;
    return ++sold_ever;
  }

  template <class Archive> void serialize(Archive& archive) {
    archive(sold_ever, understudy::added_in<2>(sold_today), understudy::not_stored(version));
  }

  int sold_ever = 0;
  int sold_today = 0;
  std::uint32_t version = 1;
};
static_assert(understudy::state_machine<office>);

} // namespace evolving

} // namespace combining

UNDERSTUDY_MESSAGES_OF(page_messages, combining::guarded::service)

int main() {
  using combining::editors;
  using combining::guarded::edit;
  lone_node<combining::guarded::service> here;
  auto& system = here.system;
  const auto& node = here.node;

  const understudy::structures::lock_client doors{system, node.member<editors>()};
  const auto held = doors.acquire({.key = "color"}).get().value();
  for (const std::string key : {"color", "font"}) {
    const auto edited = node.submit(edit{key, "default", held.token()}).get();
    std::cout << (edited ? key + " is changed" : edited.error().detail) << '\n';
  }
}
