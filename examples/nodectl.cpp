// SPDX-License-Identifier: BSL-1.0
//
// Sends admin requests to nodes of the program `node`, for operators and scripts. docs/operating.md
// is the manual.

#include "node/http/token_file.hpp"
#include "nodectl/commands.hpp"
#include "nodectl/http_admin_client.hpp"
#include "nodectl/options.hpp"
#include <sys/ioctl.h>
#include <unistd.h>

#include <csignal>
#include <cstddef>
#include <iostream>
#include <string>

namespace nodectl {

namespace {

std::size_t terminal_rows() {
  constexpr std::size_t usual = 24;
  ::winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row : usual;
}

exit_code run(const options& told) {
  const auto token = told.token_file.empty() ? std::vector<std::string>(1)
                                             : node_program::read_token_file(told.token_file);
  if (!token) {
    std::cerr << "nodectl: " << token.error().detail << '\n';
    return exit_code::bad_options;
  }
  http_admin_client nodes{
      {.timeout = as_duration(told.timeout), .authority = told.authority, .token = token->front()}};
  return commands{told,
                  nodes,
                  std::cout,
                  std::cerr,
                  ::isatty(STDOUT_FILENO) ? terminal_rows : nullptr,
                  ::isatty(STDERR_FILENO) == 1}
      .run();
}

} // namespace

} // namespace nodectl

int main(int argc, char** argv) {
  using namespace nodectl;
  const auto line = read_command_line(argc, argv);
  if (line.over) {
    (line.status == exit_code::done ? std::cout : std::cerr) << line.text << std::flush;
    return static_cast<int>(line.status);
  }
  std::signal(SIGPIPE, SIG_IGN); // a node may close its connection during a write
  return static_cast<int>(run(line.options));
}
