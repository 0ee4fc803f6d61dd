// SPDX-License-Identifier: BSL-1.0
//
// Shows and verifies the data directory of a node, without changing it.

#include <understudy/detail/cluster/storage/inspection.hpp>
#include <understudy/detail/cluster/storage/posix_directory.hpp>

#include <CLI/CLI.hpp>

#include <iomanip>
#include <iostream>
#include <string>

namespace {

namespace storage = understudy::storage;

void print_record(const std::string& segment, const storage::record& at,
                  const std::string& content) {
  std::cout << segment << " at byte " << at.offset << ": " << content << '\n';
}

/// Returns the exit code. 0: a node can start. 1: a node cannot start. 2: the directory is
/// unreadable.
int run(const std::string& path, bool records) {
  const auto in = storage::posix_directory::open(path, storage::access::look);
  if (!in) {
    std::cerr << "inspect: " << in.error() << '\n';
    return 2;
  }
  const auto found = storage::inspect(**in, records ? print_record : storage::record_listener{});
  if (found.files.empty() && !found.refusal) {
    std::cout << path << ": the directory is empty; a new node can start here\n";
    return 0;
  }
  std::cout << path << ": node " << found.owner.node << ", start " << found.owner.start
            << ", cluster " << found.owner.cluster << '\n';
  for (const auto& file : found.files) {
    std::cout << "  " << std::left << std::setw(50) << file.name << "  " << file.content << '\n';
    if (!file.damage.empty())
      std::cout << "    DAMAGED: " << file.damage << '\n';
  }
  for (const auto& line : found.log)
    std::cout << line << '\n';
  if (found.refusal) {
    std::cout << "a node cannot start here: " << *found.refusal << '\n';
    return 1;
  }
  std::cout << "a node can start here\n";
  return 0;
}

} // namespace

int main(int argc, char** argv) {
  std::string path;
  bool records = false;
  CLI::App app{
      "Shows and verifies the data directory of a node, without changing it. Exits with 0 if a "
      "node can start there, with 1 if not, and with 2 if the directory is unreadable."};
  app.add_option("directory", path, "data directory of the node")->required();
  app.add_flag("--records", records, "show every record of the log");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    return app.exit(e) == 0 ? 0 : 2;
  }
  return run(path, records);
}
