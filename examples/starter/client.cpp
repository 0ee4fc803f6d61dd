// SPDX-License-Identifier: BSL-1.0
//
// Reads the lines `add GUEST ARTICLE` and `count GUEST`, and prints the replies of the carts:
//
//   echo add ann tea | guest_client --seed 127.0.0.1:7101

#include <understudy/named.hpp>
#include <understudy/understudy.hpp>

#include "cart.hpp"

#include <iostream>
#include <string>

int complain(const understudy::failure& why) {
  std::cerr << why << '\n';
  return 1;
}

int main(int argc, char** argv) {
  understudy::networked_config config;
  const auto options = understudy::remote_options_from(config, argc, argv);
  if (!options) // `stopped` after --help
    return options.error().code == understudy::errc::stopped ? 0 : complain(options.error());
  caf::actor_system system{config};
  const auto client = understudy::connect_client<shop>(system, *options);
  if (!client)
    return complain(client.error());
  const structures::named_client names{system, client->member<carts>()};

  for (std::string verb, guest, article; std::cin >> verb >> guest;) {
    const auto print = [&](auto reply) { std::cout << guest << ' ' << reply << std::endl; };
    if (verb != "count" && !(verb == "add" && std::cin >> article))
      return complain({understudy::errc::rejected, "write `add GUEST ARTICLE` or `count GUEST`"});
    const auto done = verb == "add"
                          ? names.request<cart>(guest, cart::add{article}).get().transform(print)
                          : names.query<cart>(guest, cart::count{}).get().transform(print);
    if (!done)
      return complain(done.error());
  }
}
