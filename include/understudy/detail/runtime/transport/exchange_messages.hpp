// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the messages within a node's transport.

#include <understudy/api/caf_version.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/protocol/frame.hpp>
#include <understudy/detail/runtime/api/caf_type_ids.hpp>
#include <understudy/detail/runtime/transport/dialer.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace understudy {

/// A frame that a link passes to the exchange for sending.
struct outgoing_frame {
  protocol::endpoint to = {};
  protocol::frame what = {};
};

/// The result of a connection attempt, for the exchange.
struct dial_ended {
  protocol::endpoint where = {};
  std::shared_ptr<dial_result> result = nullptr;
};

/// The result of resolving a seed's name, for the exchange.
struct lookup_ended {
  protocol::endpoint name = {};
  std::optional<std::vector<std::string>> hosts = {}; ///< none: the resolver did not answer
};

/// A timer message that the exchange sends to itself.
struct exchange_alarm {
  instant at = {};
};

/// Wraps the transport's messages in one CAF message type.
struct exchange_news {
  std::variant<outgoing_frame, dial_ended, lookup_ended, exchange_alarm> what = {};
};

} // namespace understudy

UNDERSTUDY_LIBRARY_MESSAGES(understudy::exchange_news)
