// SPDX-License-Identifier: BSL-1.0

// Runs scenarios on simulated clusters. A scenario is a text file with commands and their outcomes.
//
//   play tests/scenarios/*.script       prints ok or the differences for each
//   play --rewrite FILE                 records the actual outcomes in the file

#include "drivers/play.hpp"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

int main(int argc, char** argv) {
  std::vector<std::string> files;
  bool rewrite = false;
  std::uint64_t segment_bytes = 0;
  CLI::App app{"Runs scenarios on simulated clusters. Exits with 1 if an outcome differs from the "
               "recorded one or a rule is broken, and with 2 if a script is invalid."};
  app.add_option("file", files, "scripts to run");
  app.add_flag("--rewrite", rewrite, "record the actual outcomes in the files");
  app.add_option("--segments", segment_bytes,
                 "keep logs in the durable store, with segments of this many bytes")
      ->check(CLI::Range(std::uint64_t{4'096}, std::uint64_t{1} << 30));
  try {
    app.parse(argc, argv);
    if (files.empty()) // checked here, so that CLI11 reports unknown options first
      throw CLI::RequiredError{"file"};
  } catch (const CLI::ParseError& wrong) {
    return app.exit(wrong) == 0 ? 0 : 2;
  }
  int worst = 0;
  for (const auto& file : files)
    worst
        = std::max(worst, understudy::testing::play_file(file, rewrite, std::cout, segment_bytes));
  return worst;
}
