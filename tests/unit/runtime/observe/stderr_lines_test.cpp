// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/runtime/observe/stderr_lines.hpp>

#include <doctest/doctest.h>

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace stderr_lines_test {

using understudy::descriptor;
using understudy::line_stream;

namespace {

/// Both ends of a pipe or a socket pair.
struct two_ends {
  descriptor read;
  descriptor write;

  [[nodiscard]] std::string take(std::size_t size) const {
    std::string all(size, '\0');
    const auto got = ::read(read.get(), all.data(), all.size());
    REQUIRE(got >= 0);
    all.resize(static_cast<std::size_t>(got));
    return all;
  }
};

two_ends pipe_ends() {
  std::array<int, 2> ends{};
  REQUIRE(::pipe2(ends.data(), O_CLOEXEC) == 0);
  return {descriptor{ends[0]}, descriptor{ends[1]}};
}

two_ends socket_ends() {
  std::array<int, 2> ends{};
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0);
  return {descriptor{ends[0]}, descriptor{ends[1]}};
}

std::string report(std::uint64_t count) {
  return std::to_string(count) + " dropped\n";
}

} // namespace

TEST_CASE("lines that nobody reads are dropped and counted, and reported when there is space") {
  for (const auto& ends : {pipe_ends(), socket_ends()}) {
    line_stream lines{ends.write.get()};
    const std::string line = std::string(999, 'x') + '\n';
    std::uint64_t written = 0;
    while (lines.dropped() == 0) {
      lines.write(line, report);
      ++written;
    }
    lines.write(line, report);
    CHECK(lines.dropped() == 2);
    for (auto left = (written - 1) * line.size(); left > 0;)
      left -= ends.take(left).size();
    lines.write("again\n", report);
    CHECK(ends.take(100) == "2 dropped\nagain\n");
    CHECK(lines.dropped() == 2);
  }
}

TEST_CASE("a reader that is gone ends neither the process nor the log") {
  auto ends = pipe_ends();
  line_stream lines{ends.write.get()};
  ends.read = descriptor{};
  lines.write("unheard\n", report);
  CHECK(lines.dropped() == 1);
}

TEST_CASE("no line goes into a pipe that has taken the place of closed standard streams") {
  const auto ends = pipe_ends();
  line_stream lines{ends.write.get()};
  const descriptor output{::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)};
  ::dup2(ends.read.get(), STDOUT_FILENO);
  lines.write("not for this reader\n", report);
  ::dup2(output.get(), STDOUT_FILENO);
  CHECK(lines.dropped() == 1);
}

TEST_CASE("a line that a pipe would not take in one piece is cut") {
  const auto ends = pipe_ends();
  line_stream lines{ends.write.get()};
  lines.write(std::string(10'000, 'x') + '\n', report);
  CHECK(ends.take(20'000) == std::string(line_stream::line_bytes_max - 1, 'x') + '\n');
}

} // namespace stderr_lines_test
