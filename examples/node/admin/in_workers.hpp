// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs an API whose functions block in the worker threads of a loop.
///
/// Admin requests are rare, have several steps, and read files. They must not delay other callers.

#include "../http/error_answer.hpp"
#include "../http/http_message.hpp"
#include "../http/io_loop.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace node_program {

/// `Api::answer` returns its response, and is safe from any thread.
template <class Api> class in_workers {
public:
  in_workers(Api& api, io_loop& loop) : api_{api}, loop_{loop} {}

  /// The `Api` must exist until `reply` is called.
  void answer(const http_request& asked, http_reply reply) const {
    loop_.offload([&api = api_, &loop = loop_, &asked, reply = std::move(reply)]() mutable {
      auto result = or_internal_error([&] { return api.answer(asked); });
      if (result.more && !result.is_event_stream())
        result.more = offloaded(std::move(result.more), loop);
      loop.post([reply = std::exchange(reply, nullptr), result = std::move(result)]() mutable {
        reply(std::move(result));
      });
    });
  }

private:
  using stream = std::function<void(part_taker)>;

  /// A worker reads each part of a file. A worker also closes it, which may free its disk space.
  [[nodiscard]] static stream offloaded(stream more, io_loop& loop) {
    const auto close
        = [&loop](stream* open) { loop.offload([last = std::shared_ptr<stream>{open}] {}); };
    const std::shared_ptr<stream> file{new stream{std::move(more)}, close};
    return [&loop, file](part_taker take) {
      loop.offload([&loop, file, take = std::move(take)] {
        (*file)([&](std::optional<std::string> part) {
          loop.post([take, part = std::move(part)]() mutable { take(std::move(part)); });
        });
      });
    };
  }

  Api& api_;
  io_loop& loop_;
};

} // namespace node_program
