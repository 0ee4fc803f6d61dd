// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Encodes commands and queries as requests. It needs no CAF.

#include <understudy/api/calls.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/request_body.hpp>
#include <understudy/detail/base/core/tools/bytes_pool.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/machine.hpp>

#include <cstdint>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

namespace understudy {

namespace detail {

/// The type of the items of a range. `<ranges>` has it too, but takes long to compile.
template <class Range>
using item_of = std::iter_value_t<decltype(std::ranges::begin(std::declval<const Range&>()))>;

/// Refers to a function that encodes a command or query. The application's `serialize` may throw.
class request_encoder {
public:
  template <class Encode>
  request_encoder(const Encode& encode)
      : encode_{&encode}, call_{[](const void* f) { return (*static_cast<const Encode*>(f))(); }} {}

  [[nodiscard]] bytes operator()() const { return call_(encode_); }

private:
  const void* encode_;
  bytes (*call_)(const void*);
};

[[nodiscard]] UNDERSTUDY_SEAM expected<request_body>
checked_command(request_encoder encode, expected<void> (*check)(const bytes&));

[[nodiscard]] UNDERSTUDY_SEAM expected<request_body> query_with(const read_options& how,
                                                                request_encoder encode);

/// Returns a command as a request, if it passes the state machine's `check`.
template <class M, class C>
[[nodiscard]] expected<request_body> command_request(const C& what, bytes_pool* pool = nullptr) {
  const auto encode = [&] {
    if constexpr (is_member_command<C, M>)
      wire::detail::check_whole(what.request);
    else
      wire::detail::check_whole(what);
    return encode_command<M>(what, pool);
  };
  return checked_command(encode, check_as<M, C>);
}

template <class M, class Commands>
[[nodiscard]] std::vector<expected<request_body>> command_requests(const Commands& what) {
  std::vector<expected<request_body>> all;
  if constexpr (requires { what.size(); })
    all.reserve(what.size());
  bytes_pool pool;
  for (const auto& one : what)
    all.push_back(command_request<M>(one, &pool));
  return all;
}

template <class M, class Q>
[[nodiscard]] expected<request_body> query_request(const Q& what, const read_options& how) {
  return query_with(how, [&] { return encode_query<M>(what); });
}

/// The number of the member that a handle addresses. None: the node's whole state machine.
using member_route = std::optional<std::uint16_t>;

/// Puts the address of a member in front of a command or query.
UNDERSTUDY_SEAM void address_to(std::uint16_t member, expected<request_body>& request);

/// Returns `requests` with the address of `route`, if it has one.
[[nodiscard]] UNDERSTUDY_SEAM std::vector<expected<request_body>>
routed(member_route route, std::vector<expected<request_body>> requests);

} // namespace detail

} // namespace understudy

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/runtime/api/encoded_requests.ipp>
#endif
