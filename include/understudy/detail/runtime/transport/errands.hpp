// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs the blocking calls of an exchange, each in a thread of its own.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/bytes.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/protocol/dial_plan.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/runtime/actors/shell/node_context.hpp>
#include <understudy/detail/runtime/api/own_threads.hpp>
#include <understudy/detail/runtime/transport/dialer.hpp>
#include <understudy/detail/runtime/transport/exchange_messages.hpp>
#include <understudy/detail/runtime/transport/unsent_data.hpp>

#include <caf/io/broker.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace understudy::detail {

/// Connects to a node, and gives up when the node `of` stops. The exchange receives a `dial_ended`.
inline void begin_dialing(caf::io::broker& exchange, const protocol::dial_plan::call& what,
                          interval limit, std::shared_ptr<const node_context> of) {
  run_in_thread(
      exchange.system(), [to = forget_type(exchange.ctrl()), what, limit, of = std::move(of)] {
        auto result
            = std::make_shared<dial_result>(dial(what.at.host, what.at.port, limit, &of->closed));
        post_from_outside(to, exchange_news{dial_ended{what.to, std::move(result)}});
      });
}

/// Resolves the name of a seed, and gives up when the node `of` stops. The exchange receives a
/// `lookup_ended`.
inline void begin_looking_up(caf::io::broker& exchange, const protocol::endpoint& name,
                             std::shared_ptr<const node_context> of) {
  run_in_thread(exchange.system(), [to = forget_type(exchange.ctrl()), name, of = std::move(of)] {
    post_from_outside(
        to, exchange_news{lookup_ended{name, look_up(name.host, of ? &of->closed : nullptr)}});
  });
}

/// Gives the peers `linger_limit` to take the data that is still to be written to `sockets`.
inline void begin_lingering(caf::io::broker& exchange, std::vector<descriptor> sockets) {
  if (!sockets.empty())
    run_in_thread(exchange.system(),
                  [all = std::make_shared<std::vector<descriptor>>(std::move(sockets))] {
                    shut_down_after(linger_limit, *all);
                  });
}

/// Stores the node's records of other members' starts. Threads write one at a time, and older
/// records never replace newer ones.
class record_writer {
public:
  explicit record_writer(std::function<void(const bytes&)> store) {
    file_->store = std::move(store);
  }

  void begin(caf::io::broker& exchange, bytes records) {
    if (file_->store)
      run_in_thread(exchange.system(),
                    [to = file_, number = ++begun_, records = std::move(records)] {
                      to->write(number, records);
                    });
  }

  /// Stores the last records in the calling thread. No earlier call writes after that.
  void finish(const bytes& records) {
    if (begun_ > 0)
      file_->write(++begun_, records);
  }

private:
  struct shared_file {
    std::function<void(const bytes&)> store;
    std::mutex mutex;
    std::uint64_t written = 0;

    void write(std::uint64_t number, const bytes& records) {
      const std::lock_guard lock{mutex};
      if (number < written)
        return;
      written = number;
      store(records);
    }
  };

  std::shared_ptr<shared_file> file_ = std::make_shared<shared_file>();
  std::uint64_t begun_ = 0;
};

} // namespace understudy::detail
