// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the ports of a service send encoded messages to named actors. Only a program that includes
/// named.hpp compiles and links the sender.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/time.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace understudy {

struct node_body;

namespace detail {

struct encoded_letter {
  std::string to = {}; ///< `KIND/NAME`
  bytes body = {};
  std::uint32_t version = 1;
  interval delay{0};
  bool wants_answer = false;
  interval timeout{0};
};

/// Sends a letter. The sender's thread passes the encoded reply to the function.
using letter_port = std::function<void(encoded_letter, std::function<void(expected<bytes>)>)>;
using letter_port_opener = letter_port (*)(std::shared_ptr<const node_body>, std::uint16_t member);

/// named/named_client.hpp specializes it.
template <class M, bool HasKinds> inline constexpr letter_port_opener letter_port_for = nullptr;

} // namespace detail

} // namespace understudy
