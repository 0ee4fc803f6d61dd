// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A cluster whose leader runs in this process, and each of its followers in a process of its own.

#include <understudy/detail/base/core/tools/descriptor.hpp>
#include <understudy/options/tcp_network.hpp>
#include <understudy/understudy.hpp>

#include "checked.hpp"
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <stdexcept>
#include <string>
#include <utility>

namespace benchmarks {

/// Options of a node that listens on localhost. `directory` may be empty.
[[nodiscard]] inline understudy::node_options tcp_node(std::string name, std::string directory) {
  understudy::node_options options;
  options.name = std::move(name);
  options.directory = std::move(directory);
  options.network = understudy::over_tcp({});
  return options;
}

/// A process with one node of `M`, which enters the cluster of its seed. Construct it before this
/// process has threads, because it is forked.
template <understudy::state_machine M> class remote_follower {
public:
  /// Runs in that process, beside its node.
  using application = void (*)(const understudy::node<M>&);

  explicit remote_follower(understudy::node_options options, application beside = nullptr) {
    std::array<int, 2> ends{};
    if (::pipe(ends.data()) != 0)
      throw std::runtime_error{"no pipe for a follower"};
    const understudy::descriptor seed{ends[0]};
    to_seed_ = understudy::descriptor{ends[1]};
    process_ = ::fork();
    if (process_ < 0)
      throw std::runtime_error{"a follower cannot be forked"};
    if (process_ == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      run(seed.get(), std::move(options), beside);
    }
  }
  remote_follower(const remote_follower&) = delete;
  remote_follower& operator=(const remote_follower&) = delete;
  ~remote_follower() {
    kill();
    ::waitpid(process_, nullptr, 0);
  }

  void kill() const { ::kill(process_, SIGKILL); }
  /// The process stays silent, and keeps its connections.
  void pause() const { ::kill(process_, SIGSTOP); }

  void enter(const understudy::contact& seed) {
    const std::string text = std::to_string(seed.id.value) + ' ' + seed.address;
    if (::write(to_seed_.get(), text.data(), text.size()) != static_cast<ssize_t>(text.size()))
      throw std::runtime_error{"a follower has ended"};
    to_seed_ = understudy::descriptor{};
  }

private:
  [[noreturn]] static void run(int from, understudy::node_options options,
                               application beside) noexcept {
    try {
      std::array<char, 1'024> text{};
      if (::read(from, text.data(), text.size() - 1) <= 0)
        ::_exit(1);
      std::size_t end = 0;
      const understudy::member_id id{std::stoull(text.data(), &end)};
      understudy::networked_config config;
      if (beside)
        config.share_work();
      caf::actor_system system{config};
      options.seeds = {{id, text.data() + end + 1}};
      const auto node = checked(understudy::spawn_node<M>(system, std::move(options)));
      if (beside)
        beside(node);
      while (true)
        ::pause();
    } catch (const std::exception& e) {
      std::fprintf(stderr, "a follower cannot start: %s\n", e.what());
    }
    ::_exit(1);
  }

  understudy::descriptor to_seed_;
  pid_t process_ = -1;
};

} // namespace benchmarks
