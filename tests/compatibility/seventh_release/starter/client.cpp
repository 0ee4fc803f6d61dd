// SPDX-License-Identifier: BSL-1.0
//
// Reads the lines `sign GUEST` and `count GUEST`, and prints each guest's visits:
//
//   echo sign ann | guest_client --seed 127.0.0.1:7101

#include <understudy/understudy.hpp>

#include "guest_book.hpp"

#include <iostream>
#include <string>

UNDERSTUDY_MESSAGES_OF(guest_messages, guest_book)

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
  const auto book = understudy::connect_client<guest_book>(system, *options);
  if (!book)
    return complain(book.error());

  for (std::string verb, guest; std::cin >> verb >> guest;) {
    if (verb != "sign" && verb != "count")
      return complain({understudy::errc::rejected, "'" + verb + "' is neither sign nor count"});
    const auto visits = verb == "sign" ? book->submit(guest_book::sign{guest}).get()
                                       : book->query(guest_book::count{guest}).get();
    if (!visits)
      return complain(visits.error());
    std::cout << guest << ' ' << *visits << std::endl;
  }
}
