// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The types of an application's own routes. It needs no CAF.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/http/http_message.hpp>

#include <concepts>
#include <functional>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

namespace understudy {
class admin_port;
} // namespace understudy

namespace understudy::web {

/// Handles a request in the thread of the ports, so it must not block. Any thread may call the
/// reply, and the request is valid until then. An exception or a dropped reply gives status 500.
/// A reply has no effect after its caller has hung up.
///
/// A `Content-Type` header overrides the response's `type`. The statuses 204, 205 and 304 have no
/// body. A status outside 200 to 599, or a header with a control character, gives status 500.
using route_handler = std::function<void(const http_request&, http_reply)>;

/// Answers a request of a `route_handler` with the server-sent events of a topic, or of a list of
/// topics. No request can add a topic. Any thread may call it.
class topic_streamer : public std::function<void(std::string, const http_request&, http_reply)> {
public:
  using for_lists = std::function<void(std::vector<std::string>, const http_request&, http_reply)>;

  using function::function;
  topic_streamer() = default;
  topic_streamer(function one, for_lists several = {})
      : function{std::move(one)}, several_{std::move(several)} {}

  using function::operator();

  /// Each event names its topic.
  void operator()(std::same_as<std::vector<std::string>> auto topics, const http_request& asked,
                  http_reply reply) const {
    if (several_) // a dropped reply gives status 500
      several_(std::move(topics), asked, std::move(reply));
  }
  void operator()(std::initializer_list<std::string> topics, const http_request& asked,
                  http_reply reply) const {
    (*this)(std::vector<std::string>(topics), asked, std::move(reply));
  }

private:
  for_lists several_;
};

struct route_options {
  /// The handler authenticates its callers, as a webhook does. So the port demands no token.
  bool checks_callers = false;
  /// A page of another origin may send its cookies, if that origin is listed by its name.
  bool takes_cookies = false;
};

/// Returns the response for an error, with its status and its certainty, for a `route_handler`.
/// It has only the `public_text`, and the port logs the whole text.
[[nodiscard]] UNDERSTUDY_SEAM http_answer failure_response(const failure& why);

/// Adds routes to the second port of a service, from a file that starts no node. It is valid as
/// long as the `service` that has made it.
class router {
public:
  explicit router(admin_port& port) : port_{&port} {}

  /// See `admin_port::route`.
  void route(std::string method, std::string path, route_handler handler,
             route_options options = {}) const;

private:
  admin_port* port_;
};

} // namespace understudy::web
