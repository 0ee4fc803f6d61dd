// SPDX-License-Identifier: BSL-1.0
//
// A chat. Each room is a named actor, and each node streams its lines to its own browsers.
//
//   chat --found --listen 127.0.0.1:7001 --http 127.0.0.1:8080    and open http://127.0.0.1:8080

#include <understudy/named.hpp>
#include <understudy/service.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/structures/topics.hpp>

#include "chat_page.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace st = understudy::structures;

struct say {
  std::string who;
  std::string text;
};

/// A key is the negated time of a room's last line, and its name. So the newest room comes first.
using room_list = st::map<std::pair<std::int64_t, std::string>, std::string>;

struct rooms : understudy::as_member<1, st::mailboxes> {};
struct lines : understudy::as_member<2, st::topics<say>> {};
struct active : understudy::as_member<3, room_list> {};
/// This service was released without a `service_version`. A new service declares one: see
/// docs/developing/combining.md.
struct chat : understudy::combined<chat, rooms, lines, active> {};

struct room {
  static constexpr std::string_view kind_name = "room";
  using messages = understudy::commands<say>;

  void handle(const say& what, const st::named<room>& me) {
    if (what.text.empty() || what.who.size() + what.text.size() > 2'000)
      understudy::refuse("a line has 1 to 2,000 bytes");
    const std::string name{me.name()};
    me.submit<lines>(st::topics<say>::publish{"room/" + name, what});
    me.submit<active>(room_list::erase{{-last_ms, name}});
    last_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds{1};
    me.submit<active>(room_list::put{{-last_ms, name}, what.who});
  }

  std::int64_t last_ms = 0;
};

UNDERSTUDY_MESSAGES_OF(chat_messages, chat, room)

int main(int argc, char** argv) {
  understudy::service_options options;
  options.admin.api = understudy::describe<chat, room>();
  options.admin.offers = {"room/say", "active.list", "/topics/room/*"};
  const auto start = [](understudy::service<chat>& here) {
    here.host<room>();
    here.route("GET", "/", [](const auto&, const understudy::web::http_reply& reply) {
      reply({.type = "text/html; charset=utf-8", .body = chat_page});
    });
  };
  return understudy::run_service<chat>(argc, argv, start, options);
}
