// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Refuses the headers that would change the meaning of a write, and that the node does not honor.
///
/// If the node ignored such a header, it would apply a write that the caller has ruled out.

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/cut_text.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/http/http_message.hpp>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::web {

namespace detail {

struct unsupported_header {
  std::string_view name;
  std::string_view fix;
};

inline constexpr std::string_view use_tags
    = "PUT and DELETE of /kv/KEY take If-Match and If-None-Match";
inline constexpr std::string_view use_method = "send the method in the request line";

inline constexpr std::array unsupported_headers{
    unsupported_header{"If-Match", use_tags},
    unsupported_header{"If-None-Match", use_tags},
    unsupported_header{"If-Unmodified-Since", use_tags},
    unsupported_header{"If", use_tags},
    unsupported_header{"Content-Range", "a write replaces the whole value"},
    unsupported_header{"Idempotency-Key", "a session applies a retried write only once"},
    unsupported_header{"X-HTTP-Method-Override", use_method},
    unsupported_header{"X-HTTP-Method", use_method},
    unsupported_header{"X-Method-Override", use_method},
};

/// Returns why a write cannot have this header; empty if it can.
[[nodiscard]] inline std::string complaint_about(const name_value& header, const http_request& of) {
  static const std::vector<std::string> own{"Understudy-Session", "Understudy-Number",
                                            "Understudy-Answered-Below"};
  constexpr std::string_view own_prefix = "Understudy-";
  const std::string_view name = header.first;
  const auto is_this = [name](std::string_view other) { return same_header(name, other); };
  if (of.path.starts_with("/kv/") && (is_this("If-Match") || is_this("If-None-Match")))
    return {};
  const auto refuse_second = [&] {
    return std::ranges::count_if(of.headers, is_this, &name_value::first) > 1 ? "is given twice"
                                                                              : "";
  };
  if ((of.path.starts_with("/actors/") || of.path.starts_with("/admin/data/actors/"))
      && (is_this("Idempotency-Key") || is_this("If-None-Match")))
    return refuse_second();
  for (const auto& row : unsupported_headers)
    if (is_this(row.name))
      return "is not supported for this write; " + std::string{row.fix};
  if (is_this("Expect") && !same_header(header.second, "100-continue"))
    return "must be 100-continue";
  if (!same_header(name.substr(0, own_prefix.size()), own_prefix))
    return {};
  if (std::ranges::none_of(own, is_this))
    return "is unknown" + understudy::hint_at(understudy::detail::cut_text(name, 80), own);
  return refuse_second();
}

} // namespace detail

/// Fails with `invalid_option`, the name of the header and the fix.
[[nodiscard]] inline expected<void> check_write_headers(const http_request& asked) {
  for (const auto& header : asked.headers)
    if (const auto why = detail::complaint_about(header, asked); !why.empty())
      return fail_publicly(
          errc::invalid_option,
          formatted("the header {} {}", understudy::detail::cut_text(header.first, 80), why));
  return {};
}

} // namespace understudy::web
