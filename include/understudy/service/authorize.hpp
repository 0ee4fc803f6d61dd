// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The types of `admin_options::authorize`. docs/developing/json.md is the manual.

#include <understudy/detail/runtime/api/node_body.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/machine.hpp>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <typeinfo>
#include <utility>

namespace understudy {
template <state_machine M> class node;
} // namespace understudy

namespace understudy::web {

/// A call of an offer, or one topic of a stream. A copy stays valid until the decision.
struct offered_call {
  const http_request& request;
  std::string offer = {}; ///< as in `offers`, such as `stock.get`, `cart/add` or `/topics/room/*`
  std::string name = {};  ///< of the actor, without its kind, or of the topic. Otherwise empty
  bool has_token = false; ///< the request has a token of the port that would admit it

  // Internal.
  std::shared_ptr<const node_body> body = nullptr;
  const std::type_info* type = nullptr;
  bytes encoded = {};

  /// Returns the command, query or message, if it has the type `T`.
  template <class T> [[nodiscard]] std::optional<T> message() const {
    const auto parts
        = type && *type == typeid(T) ? wire::split_request(encoded.view()) : std::nullopt;
    T value{};
    if (!parts || !wire::decode_in(parts->version, parts->body, "message", value))
      return std::nullopt;
    return value;
  }

  /// Returns the node, for a query. `M` must be the state machine of the service.
  template <state_machine M> [[nodiscard]] understudy::node<M> node() const {
    return understudy::node<M>{body};
  }
};

/// Takes the decision on an `offered_call`, from any thread. Only the first decision counts, and
/// the caller gets status 500 if the last copy ends without one.
class decision {
public:
  using taker = std::function<void(std::string caller, std::optional<http_answer> refusal)>;

  explicit decision(taker take) : take_{std::move(take)} {}

  /// Lets the call run. `caller` has 1 to 256 bytes. It is `named::caller` in the handler, and has
  /// its own idempotency keys.
  void admit(std::string caller) const { take_(std::move(caller), std::nullopt); }

  /// Refuses with status 401, because the caller has not proved who it is.
  void challenge(std::string reason = "the caller is unknown") const {
    take_({}, error("unauthorized", std::move(reason)));
  }

  /// Refuses with status 403.
  void refuse(std::string reason = "the caller may not make this call") const {
    take_({}, error("forbidden", std::move(reason)));
  }

  /// Refuses with any response, such as that of `failure_response`.
  void refuse_with(http_answer response) const { take_({}, std::move(response)); }

private:
  [[nodiscard]] static http_answer error(const char* name, std::string reason);

  taker take_;
};

/// Runs in the thread of the ports, so it must not block.
using authorizer = std::function<void(const offered_call&, decision)>;

} // namespace understudy::web
