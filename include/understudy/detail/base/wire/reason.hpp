// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes the reason of a failure for a session or a structure, from protocol version 13 on.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/wire/versioned.hpp>

#include <cstdint>
#include <string>
#include <utility>

namespace understudy::wire {

/// The fields of a `failure` beside its code and its leader.
struct reason {
  understudy::detail::cause cause = {};
  std::uint32_t version = 0;
  std::string application_code = {};
  std::string public_text = {};
  std::string private_text = {}; ///< empty: the public text is the whole text
  refusal_status status = {};

  template <class Archive> void serialize(Archive& archive) {
    archive(cause, version, application_code, public_text, private_text, status);
  }
};

/// The result is never empty.
[[nodiscard]] inline bytes encode_reason(const failure& why) {
  return encode_layered(reason{why.cause, why.version, why.application_code, why.public_text,
                               why.detail == why.public_text ? std::string{} : why.detail,
                               why.status});
}

/// A reason that is purged or unreadable leaves only the code.
[[nodiscard]] inline failure decode_reason(errc code, const bytes& encoded) {
  auto read = decode_layered<reason>(encoded.view(), "reason").value_or(reason{});
  return {.code = code,
          .detail = read.private_text.empty() ? read.public_text : std::move(read.private_text),
          .application_code = std::move(read.application_code),
          .public_text = std::move(read.public_text),
          .cause = read.cause,
          .version = read.version,
          .status = read.status};
}

} // namespace understudy::wire
