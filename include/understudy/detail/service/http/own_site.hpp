// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tells the requests of a port's own pages from those that a foreign page makes a browser send.

#include <understudy/detail/service/http/port_options.hpp>
#include <understudy/http/http_message.hpp>

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace understudy::web::detail {

/// Returns `HOST` of `HOST[:PORT]`.
[[nodiscard]] inline std::string_view without_port(std::string_view place) {
  return place.ends_with(']') ? place : place.substr(0, place.rfind(':'));
}

/// Returns true for an address, `localhost`, the host of `url`, or one of `others`. A foreign page
/// can point any other name at this computer (DNS rebinding).
[[nodiscard]] inline bool is_own_host(std::string_view header, std::string_view url,
                                      const std::vector<std::string>& others) {
  const auto host = without_port(header);
  return host.find_first_not_of("0123456789.") == host.npos || host.starts_with('[')
         || same_header(host, "localhost")
         || same_header(host, without_port(url.substr(url.rfind('/') + 1)))
         || std::ranges::any_of(others, [&](const auto& one) { return same_header(host, one); });
}

/// Returns true if a page has the port's URL, or the address to which it has sent the request. A
/// proxy may have ended the TLS, so both schemes count. Under `no-referrer` a form has no origin,
/// but the browser still reports its site in a header that no page can set.
[[nodiscard]] inline bool is_own_origin(const std::string& origin, const http_request& asked,
                                        const std::string& url) {
  const auto host = asked.header("Host").value_or("");
  return (!url.empty() && origin == url) || origin == origin_of("http://" + host)
         || origin == origin_of("https://" + host)
         || (origin == "null" && asked.header("Sec-Fetch-Site") == "same-origin");
}

} // namespace understudy::web::detail
