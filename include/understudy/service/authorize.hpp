// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The types of `admin_options::authorize`. docs/developing/json.md is the manual.
///
/// The hook sees only calls with a valid body. After `nodectl finish-update`, the idempotency key
/// of a caller with the port's token also matches the same key without a caller. A retry therefore
/// runs only once when an update adds the hook.

#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/named/mailboxes/letter_port.hpp>
#include <understudy/http/http_message.hpp>
#include <understudy/machine.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>

namespace understudy {
template <state_machine M> class node;
} // namespace understudy

namespace understudy::web {

namespace detail {
using actor_reader
    = std::function<void(understudy::detail::name_query, std::function<void(expected<bytes>)>)>;
} // namespace detail

/// A call of an offer, or one topic of a stream. A copy stays valid while its `decision` exists.
struct offered_call {
  const http_request& request;
  std::string offer = {}; ///< as in `offers`, such as `stock.get`, `cart/add` or `/topics/room/*`
  std::string name = {};  ///< of the actor, without its kind, or of the topic. Otherwise empty
  bool has_token = false; ///< the request has a token of the port that would admit it
  interval delay{0};      ///< of a message

  // Internal.
  std::shared_ptr<const node_body> body = nullptr;
  const std::type_info* type = nullptr;
  bytes encoded = {};
  std::shared_ptr<const detail::actor_reader> reader = nullptr;

  /// Returns the command, query or message, if it has the type `T`.
  template <class T> [[nodiscard]] std::optional<T> message() const {
    const auto parts
        = type && *type == typeid(T) ? wire::split_request(encoded.view()) : std::nullopt;
    T value{};
    if (!parts || !wire::decode_in(parts->version, parts->body, "message", value))
      return std::nullopt;
    return value;
  }

  /// Runs a query of a named actor, and passes its `expected` reply to `then`, in any thread. Of
  /// several members with `mailboxes`, it asks the first.
  template <class Kind, class Query, class Then>
  void query(std::string_view actor, const Query& what, Then then) const {
    const auto take = [then = std::move(then)](const expected<bytes>& got) {
      then(got.and_then(decode_reply_as<understudy::detail::reply_of<Kind, Query>>));
    };
    if (auto asked = understudy::detail::kind_queries<Kind>::make(actor, what))
      (*reader)(std::move(*asked), take);
    else
      take(std::unexpected{asked.error()});
  }

  /// Returns the node, for a query. `M` must be the state machine of the service.
  template <state_machine M> [[nodiscard]] understudy::node<M> node() const {
    if (!body)
      throw std::logic_error{"the bench has no node: look the caller up with offered_call::query"};
    return understudy::node<M>{body};
  }
};

/// The terms on which a call is admitted.
struct admission {
  interval delay_max{0}; ///< a longer `delay` needs a token of the port
  /// Time after which the hook decides about an open stream again.
  interval recheck_after = std::chrono::minutes{1};
};

namespace detail {

struct verdict {
  std::string caller = {};
  admission terms = {};
  std::string error = {}; ///< the name of an HTTP error; empty with a `caller` or a `response`
  std::string reason = {};
  std::optional<http_answer> response = {};

  [[nodiscard]] bool admits() const { return error.empty() && !response; }

  /// Returns a refusal in place of an admission that does not cover the call.
  [[nodiscard]] verdict checked(bool has_token, interval delay) && {
    constexpr std::size_t caller_bytes_max = 256; // as in `mailboxes`
    if (admits() && (caller.empty() || caller.size() > caller_bytes_max))
      return {.error = "internal", .reason = "authorize must name the caller with 1 to 256 bytes"};
    if (admits() && !has_token && delay > terms.delay_max)
      return {.error = "forbidden",
              .reason = formatted("this caller may delay a message by at most {} s",
                                  terms.delay_max / std::chrono::seconds{1})};
    return std::move(*this);
  }
};

} // namespace detail

/// Takes the decision on an `offered_call`, from any thread. Only the first decision counts, and
/// the caller gets status 500 if the last copy ends without one. A decision has no effect after the
/// call's `timeout`, after its caller has hung up, or after the stop of the service.
class decision {
public:
  using taker = std::function<void(detail::verdict)>;

  explicit decision(taker take) : take_{std::move(take)} {}

  /// Lets the call run. `caller` has 1 to 256 bytes. It is `named::caller` in the handler, and has
  /// its own idempotency keys and its own share of the port.
  void admit(std::string caller, const admission& terms = {}) const {
    take_({std::move(caller), terms});
  }

  /// Refuses with status 401, because the caller has not proved who it is.
  void challenge(std::string reason = "the caller is unknown") const {
    take_({.error = "unauthorized", .reason = std::move(reason)});
  }

  /// Refuses with status 403.
  void refuse(std::string reason = "the caller may not make this call") const {
    take_({.error = "forbidden", .reason = std::move(reason)});
  }

  /// Refuses with any response, such as that of `failure_response`.
  void refuse_with(http_answer response) const { take_({.response = std::move(response)}); }

private:
  taker take_;
};

/// Runs in the thread of the ports, so it must not block.
using authorizer = std::function<void(const offered_call&, decision)>;

} // namespace understudy::web
