// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds the end of a request or a query in the form in which `mailboxes` stores and sends it.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/errors/old_texts.hpp>
#include <understudy/detail/base/wire/reason.hpp>

#include <cstdint>

namespace understudy::structures::mail {

/// The first version of `mailboxes` that has the fields of protocol version 13.
inline constexpr std::uint32_t reasons_since = 7;

/// A client of release 0.11.0 would take the code `declined` for "no effect". So that error is
/// stored and sent as `reply_too_large`, and its cause identifies it.
struct outcome {
  errc error = errc::none;
  bytes body = {};   ///< the encoded reply. Before version 7, also the old text of an error
  bytes reason = {}; ///< the `wire::reason` of an error, from version 7 on

  /// `format` is the version of `mailboxes` that is in use.
  [[nodiscard]] static outcome of(const failure& why, std::uint32_t format) {
    if (format >= reasons_since)
      return {why.code == errc::declined ? errc::reply_too_large : why.code,
              {},
              wire::encode_reason(why)};
    return {why.code, bytes{understudy::detail::old_texts::write(why)}};
  }

  [[nodiscard]] failure why() const {
    if (reason.empty())
      return understudy::detail::old_texts::read(error, body.text());
    auto read = wire::decode_reason(error, reason);
    if (error == errc::reply_too_large && read.cause == understudy::detail::cause::declined)
      read.code = errc::declined;
    return read;
  }

  [[nodiscard]] expected<bytes> result() const {
    return error == errc::none ? expected<bytes>{body} : std::unexpected{why()};
  }

  /// Adds the old text for a reply, whose reader may have release 0.11.0.
  [[nodiscard]] outcome for_any_reader() const {
    return reason.empty() ? *this : outcome{error, of(why(), 6).body, reason};
  }

  [[nodiscard]] std::uint64_t size() const { return body.size() + reason.size(); }

  /// Leaves out the reply or the reason. The caller still learns whether the message took effect.
  [[nodiscard]] outcome dropped() const {
    return {error == errc::none && !body.empty() ? errc::reply_too_large : error};
  }
};

} // namespace understudy::structures::mail
