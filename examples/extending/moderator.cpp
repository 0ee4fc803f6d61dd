// SPDX-License-Identifier: BSL-1.0
//
// A typed actor in front of the forwarder reads and changes the commands of a combined machine.

#include <understudy/parts.hpp>
#include <understudy/structures/combined.hpp>
#include <understudy/structures/map.hpp>
#include <understudy/understudy.hpp>

#include <iostream>
#include <string>
#include <utility>
#include <variant>

using texts = understudy::structures::map<std::string, std::string>;

struct posts : understudy::as_member<1, texts> {};
struct forum : understudy::combined<forum, posts> {
  using versions = understudy::service_version<1>;
};
UNDERSTUDY_MESSAGES_OF(forum_messages, forum)

/// Hides a word in each new post. Queries and all other commands stay as they are.
void moderate(understudy::request_body& body) {
  auto* written = std::get_if<understudy::command>(&body);
  if (!written)
    return;
  auto decoded = understudy::decode_command<forum>(written->body);
  using put = understudy::addressed<posts, texts::put>;
  if (auto* post = decoded ? std::get_if<put>(&*decoded) : nullptr) {
    auto& text = post->request.value;
    for (auto at = text.find("darn"); at != std::string::npos; at = text.find("darn"))
      text.replace(at, 4, "****");
    written->body = understudy::encode_command<forum>(*post);
  }
}

/// The calls of this process, and those of clients and of other nodes.
struct calls {
  using notices = understudy::type_list<understudy::local_call>;
  using peer_messages = understudy::type_list<understudy::requests>;
};

understudy::component_actor<calls>::behavior_type moderator(const understudy::part_link& link) {
  return {[link](understudy::member_id from, understudy::requests& all) {
            for (auto& one : all.batch)
              moderate(one.body);
            link.pass_on(from, std::move(all));
          },
          [link](understudy::local_call& call) {
            moderate(call.body);
            link.pass_on(std::move(call));
          }};
}

int main() {
  understudy::config config;
  caf::actor_system system{config};
  const auto spawn
      = [&](const understudy::part_link& link) { return system.spawn(moderator, link); };
  const auto part = understudy::in_front_of<understudy::forwarder>(
      "moderator", understudy::as_actor<calls>(spawn));
  const auto node = understudy::spawn_node<forum>(system, {.found = true, .parts = {part}}).value();
  const auto client = understudy::spawn_client<forum>(system, {node}).value();

  int hidden = 0;
  for (const auto& writer : {node.member<posts>(), client.member<posts>()}) {
    writer.submit(texts::put{"weather", "darn rain"}).get().value();
    const auto stored = writer.query(texts::get{"weather"}).get().value();
    std::cout << "the post is: " << stored.value().value << '\n';
    hidden += stored.value().value == "**** rain";
  }
  return hidden == 2 ? 0 : 1;
}
