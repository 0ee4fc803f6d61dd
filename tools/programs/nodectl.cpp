// SPDX-License-Identifier: BSL-1.0
//
// Sends admin requests, reads and writes to nodes and services, for operators and scripts.
// docs/reference/admin.md is the manual.

#include <understudy/detail/base/core/tools/system_calls.hpp>
#include <understudy/detail/service/http/token_file.hpp>

#include "nodectl/commands.hpp"
#include "nodectl/data_commands.hpp"
#include "nodectl/http_admin_client.hpp"
#include "nodectl/key_commands.hpp"
#include "nodectl/options.hpp"
#include "nodectl/probing_client.hpp"
#include <sys/ioctl.h>
#include <unistd.h>

#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <iostream>
#include <string>
#include <utility>
#include <vector>

namespace nodectl {

namespace {

std::size_t terminal_rows() {
  constexpr std::size_t usual = 24;
  ::winsize size{};
  return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 ? size.ws_row : usual;
}

/// A node reads its token files again, but nodectl reads once, and so can take a pipe.
understudy::expected<std::vector<std::string>> read_tokens(const std::string& path) {
  namespace web = understudy::web;
  if (path.empty())
    return std::vector<std::string>(1);
  if (!understudy::detail::is_pipe(path))
    return web::read_token_file(path);
  return understudy::detail::read_whole_file(path, web::token_file_bytes_max)
      .and_then(
          [&](std::string content) { return web::detail::tokens_in(std::move(content), path); });
}

/// The kernel drops the signals for which process 1, as in a container, has no handler.
void exit_on_signals() {
  if (::getpid() == 1)
    for (const int number : {SIGHUP, SIGINT, SIGTERM})
      std::signal(number, [](int got) { std::_Exit(128 + got); });
}

exit_code execute(const options& told, admin_client& nodes) {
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

exit_code run(const options& told) {
  if (const bool reads = told.command == "verify";
      told.file == standard_stream && ::isatty(reads ? STDIN_FILENO : STDOUT_FILENO) == 1) {
    std::cerr << "nodectl: the standard " << (reads ? "input" : "output")
              << " is a terminal; use a pipe or a FILE for a backup\n";
    return exit_code::bad_options;
  }
  const auto tokens = read_tokens(told.token_file);
  if (!tokens) {
    std::cerr << "nodectl: " << tokens.error().detail << '\n';
    return exit_code::bad_options;
  }
  http_admin_client ports{{.timeout = as_duration(told.timeout),
                           .authority = told.authority,
                           .token = tokens->front(),
                           .option = told.address_option()}};
  probing_client nodes{ports, told.addresses, as_duration(told.timeout)};
  const auto status = execute(told, nodes);
  if (told.addresses.size() > 1) { // the destructor would wait for the probe of a hung node
    std::cout.flush();
    std::_Exit(static_cast<int>(status));
  }
  return status;
}

} // namespace

} // namespace nodectl

int main(int argc, char** argv) {
  using namespace nodectl;
  exit_on_signals();
  understudy::detail::fill_standard_streams();
  std::ios::sync_with_stdio(false); // otherwise a read error looks like the end of the input
  const auto line
      = read_command_line(argc, argv, [](const char* name) { return std::getenv(name); });
  if (line.over) {
    (line.status == exit_code::done ? std::cout : std::cerr) << line.text << std::flush;
    return static_cast<int>(line.status);
  }
  std::signal(SIGPIPE, SIG_IGN); // a node may close its connection during a write
  return static_cast<int>(run(line.options));
}
