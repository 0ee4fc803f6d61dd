// SPDX-License-Identifier: BSL-1.0
//
// Sends admin requests, reads and writes to nodes and services, for operators and scripts.
// docs/reference/admin.md is the manual.

#include <understudy/core/tools/system_calls.hpp>
#include <understudy/http/token_file.hpp>

#include "nodectl/commands.hpp"
#include "nodectl/data_commands.hpp"
#include "nodectl/http_admin_client.hpp"
#include "nodectl/key_commands.hpp"
#include "nodectl/options.hpp"
#include <sys/ioctl.h>
#include <unistd.h>

#include <csignal>
#include <cstddef>
#include <iostream>
#include <string>
#include <vector>

namespace nodectl {

namespace {

std::size_t terminal_rows() {
  constexpr std::size_t usual = 24;
  ::winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row : usual;
}

exit_code run(const options& told) {
  const auto tokens = told.token_file.empty() ? std::vector<std::string>(1)
                                              : understudy::web::read_token_file(told.token_file);
  if (!tokens) {
    std::cerr << "nodectl: " << tokens.error().detail << '\n';
    return exit_code::bad_options;
  }
  http_admin_client nodes{{.timeout = as_duration(told.timeout),
                           .authority = told.authority,
                           .token = tokens->front(),
                           .option = told.address_option()}};
  const bool is_terminal = ::isatty(STDOUT_FILENO) == 1;
  if (told.uses_http)
    return key_commands{told, nodes, std::cin, std::cout, std::cerr, is_terminal}.run();
  if (is_data_command(told.command))
    return data_commands{told, nodes, std::cin, std::cout, std::cerr, ::isatty(STDIN_FILENO) == 1}
        .run();
  return commands{told,
                  nodes,
                  std::cout,
                  std::cerr,
                  is_terminal ? terminal_rows : nullptr,
                  ::isatty(STDERR_FILENO) == 1}
      .run();
}

} // namespace

} // namespace nodectl

int main(int argc, char** argv) {
  using namespace nodectl;
  understudy::detail::fill_standard_streams();
  std::ios::sync_with_stdio(false); // otherwise a read error looks like the end of the input
  const auto line = read_command_line(argc, argv);
  if (line.over) {
    (line.status == exit_code::done ? std::cout : std::cerr) << line.text << std::flush;
    return static_cast<int>(line.status);
  }
  std::signal(SIGPIPE, SIG_IGN); // a node may close its connection during a write
  return static_cast<int>(run(line.options));
}
