// SPDX-License-Identifier: BSL-1.0
#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/detail/base/core/tools/system_calls.hpp>

#include <doctest/doctest.h>

#include <array>

namespace system_calls_test {

using understudy::descriptor;

TEST_CASE("a write to a pipe without a reader fails, and leaves no signal and no mask") {
  std::array<int, 2> ends{};
  REQUIRE(::pipe2(ends.data(), O_CLOEXEC) == 0);
  const descriptor writer{ends[1]};
  CHECK(understudy::detail::write_to_pipe(writer.get(), "ab") == 2);
  ::close(ends[0]);
  const auto handler = std::signal(SIGPIPE, SIG_DFL);
  CHECK(understudy::detail::write_to_pipe(writer.get(), "ab") == -1);
  std::signal(SIGPIPE, handler);
  ::sigset_t blocked{};
  ::pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
  CHECK(::sigismember(&blocked, SIGPIPE) == 0);
}

TEST_CASE("no new descriptor gets the number of a closed standard stream") {
  const descriptor input{::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)};
  ::close(STDIN_FILENO);
  understudy::detail::fill_standard_streams();
  CHECK(descriptor{::open("/", O_RDONLY | O_CLOEXEC)}.get() > STDERR_FILENO);
  ::dup2(input.get(), STDIN_FILENO);
}

} // namespace system_calls_test
