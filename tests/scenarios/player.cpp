// SPDX-License-Identifier: BSL-1.0

// Plays one script, with an optional segment size in bytes. tools/play plays many scripts, and can
// rewrite their recorded output.

#include "drivers/play.hpp"

#include <iostream>
#include <string>

int main(int argc, char** argv) {
  if (argc != 2 && argc != 3) {
    std::cerr << "usage: test_scenarios [SEGMENT_BYTES] FILE\n";
    return 2;
  }
  const auto segment_bytes = argc == 3 ? std::stoull(argv[1]) : 0;
  return understudy::testing::play_file(argv[argc - 1], false, std::cout, segment_bytes);
}
