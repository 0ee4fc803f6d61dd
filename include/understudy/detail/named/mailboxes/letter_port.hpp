// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the ports of a service send encoded messages and queries to named actors. Only a program
/// that includes named.hpp compiles and links the sender.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/core/time.hpp>
#include <understudy/detail/base/core/calls/http_caller.hpp>
#include <understudy/detail/base/machine/kind_outline.hpp>
#include <understudy/detail/base/machine/state_answerer.hpp>
#include <understudy/detail/base/machine/state_check.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

namespace understudy {

struct node_body;

namespace detail {

struct admitted_caller {
  std::string name = {};  ///< see `named::caller`
  bool has_token = false; ///< needs protocol version 13
};

struct encoded_letter {
  std::string to = {}; ///< `KIND/NAME`
  bytes body = {};
  std::uint32_t version = 1;
  interval delay{0};
  bool wants_answer = false;
  interval timeout{0};
  std::string key = {}; ///< empty: the message has no idempotency key
  const kind_outline* types = nullptr;
  http_caller http = {};
  admitted_caller caller = {};
};

struct name_query {
  std::string to = {}; ///< `KIND/NAME`
  query asked = {};
  state_answerer answer = nullptr;
  interval timeout{0};                   ///< of the first read
  std::vector<std::uint64_t> known = {}; ///< the tags of the replies that the caller has
  interval wait{0};                      ///< maximum time to wait for another reply
  const kind_outline* types = nullptr;
  asked_by by = {};
};

/// Makes the `name_query` of a kind. named/name_calls.hpp defines it.
template <class Kind> struct kind_queries;

struct name_reply {
  std::optional<bytes> body = {}; ///< none: the caller has this reply
  std::uint64_t tag = 0;          ///< the digest of the encoded reply
  log_index index = {};
  interval age{0};
};

/// The thread of the sender or of the reader passes each result to the last argument.
struct letter_port {
  std::function<void(encoded_letter, std::function<void(expected<reply>)>)> send = {};
  std::function<void(name_query, std::stop_token, std::function<void(expected<name_reply>)>)> ask
      = {};
};

using letter_port_opener = letter_port (*)(std::shared_ptr<const node_body>, std::uint16_t member);

/// named/named_client.hpp specializes it.
template <class M, bool HasKinds> inline constexpr letter_port_opener letter_port_for = nullptr;

using outlines_by_kind = std::map<std::string, const kind_outline*>;
/// Returns the check of kinds against their records in a member with `mailboxes`.
using kind_checker
    = state_check (*)(const outlines_by_kind&, std::uint16_t member, bool names_service);

/// named/named_client.hpp specializes it.
template <class M, bool HasKinds> inline constexpr kind_checker kind_checker_for = nullptr;

} // namespace detail

} // namespace understudy
