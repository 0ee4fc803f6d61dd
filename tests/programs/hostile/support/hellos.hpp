// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Test peers that send a hello with a true or false identity.

#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/cluster/protocol/hello.hpp>
#include <understudy/detail/cluster/protocol/message_codec.hpp>
#include <understudy/detail/cluster/protocol/start_report.hpp>

#include <doctest/doctest.h>

#include "programs/hostile/support/stranger.hpp"
#include "unit/cluster/protocol/support/stream.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace hostile {

using protocol_samples::on_the_wire;
using understudy::protocol::frame;
using understudy::protocol::frame_kind;
using understudy::protocol::hello;
using understudy::protocol::peer_role;

[[nodiscard]] inline hello hello_of(peer_role role, std::uint64_t id,
                                    const std::string& name = "stranger") {
  return {.role = role, .id = {id}, .start = id, .name = name};
}

/// Returns the hello and, without a key, the service and the starts that must follow it, here
/// empty.
[[nodiscard]] inline std::vector<frame> introduction_of(const hello& own) {
  std::vector<frame> all{understudy::protocol::encode(own)};
  if (!own.keyed)
    all.push_back(
        understudy::protocol::encode(understudy::protocol::service_report{}, own.protocol_max));
  if (!own.keyed && own.role == peer_role::node)
    all.push_back(understudy::protocol::encode(understudy::protocol::start_report{}));
  return all;
}

/// A connection on which a peer introduces itself as `own`, and then sends `then`.
class guest {
public:
  guest(std::uint16_t port, const hello& own, const std::vector<frame>& then = {}) : line_{port} {
    auto all = introduction_of(own);
    all.insert(all.end(), then.begin(), then.end());
    say(all);
  }
  guest(const guest&) = delete;
  guest& operator=(const guest&) = delete;

  bool say(const std::vector<frame>& what) { return line_.say(on_the_wire(what)); }
  bool say(const understudy::peer_message& what) {
    return say(std::vector{understudy::protocol::encode(what)});
  }

  [[nodiscard]] stranger& line() { return line_; }
  [[nodiscard]] frames_heard& heard() { return heard_; }

  /// Returns true if the peer replies to a ping, which shows that it accepted the identity.
  [[nodiscard]] bool is_known(std::chrono::milliseconds limit = patience) {
    say(std::vector{frame{frame_kind::ping, {}}});
    return heard_.next(frame_kind::pong, limit).has_value();
  }

  /// Returns the reason in the peer's goodbye frame, or an empty string without that frame.
  [[nodiscard]] std::string last_word() {
    const auto said = heard_.next(frame_kind::goodbye);
    return said ? std::string{said->body.text()} : std::string{};
  }

private:
  stranger line_;
  frames_heard heard_{line_};
};

} // namespace hostile
