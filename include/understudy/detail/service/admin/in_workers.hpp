// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads the files of a response in the worker threads of a loop, so that a slow disk delays no
/// other caller.

#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/io_loop.hpp>
#include <understudy/http/http_message.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace understudy::web {

namespace detail {

using part_source = std::function<void(part_taker)>;

/// A worker reads each part of a file. A worker also closes it, which may free its disk space.
[[nodiscard]] inline part_source offloaded(part_source more, io_loop& loop) {
  const auto close = [&loop](part_source* open) {
    loop.offload([last = std::shared_ptr<part_source>{open}] {});
  };
  const std::shared_ptr<part_source> file{new part_source{std::move(more)}, close};
  return [&loop, file](part_taker take) {
    loop.offload([&loop, file, take = std::move(take)] {
      (*file)([&](std::optional<std::string> part) {
        loop.post([take, part = std::move(part)]() mutable { take(std::move(part)); });
      });
    });
  };
}

} // namespace detail

/// Calls `open` and the `more` of its response in workers, where they may wait for the disk. The
/// response and its parts arrive in the thread of the loop.
inline void answer_in_workers(io_loop& loop, std::function<http_answer()> open, http_reply reply) {
  loop.offload([&loop, open = std::move(open), reply = std::move(reply)]() mutable {
    auto result = or_internal_error(open);
    if (result.more)
      result.more = detail::offloaded(std::move(result.more), loop);
    loop.post([reply = std::exchange(reply, nullptr), result = std::move(result)]() mutable {
      reply(std::move(result));
    });
  });
}

} // namespace understudy::web
