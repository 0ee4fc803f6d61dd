// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/versions/service_name.hpp>

#include <cxxabi.h>

#include <array>
#include <charconv>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <span>
#include <string>
#include <typeinfo>
#include <vector>

namespace understudy::detail {

UNDERSTUDY_SEAM std::string readable_name(const std::type_info& type) {
  int problem = 0;
  const std::unique_ptr<char, void (*)(void*)> text{
      abi::__cxa_demangle(type.name(), nullptr, nullptr, &problem), std::free};
  std::string name{text ? text.get() : type.name()};
  std::vector<std::size_t> open; // the brackets of the templates around `at`
  for (std::size_t at = 0; at < name.size(); ++at) {
    if (name[at] == '<')
      open.push_back(at);
    if (name[at] != '>' || open.empty())
      continue;
    const auto head = std::string_view{name}.substr(0, open.back());
    const auto start = head.find_last_of("< ") + 1;
    if (head.substr(start) == "std::expected"
        && std::string_view{name}.substr(0, at).ends_with(", understudy::failure")) {
      name.replace(start, 3, "tl");
      --at;
    }
    open.pop_back();
  }
  if (name.size() <= service_name_bytes_max)
    return name;
  std::array<char, 17> digits{'#'};
  const auto digest = digest_of(std::as_bytes(std::span{name}));
  const auto end = std::to_chars(digits.begin() + 1, digits.end(), digest, 16).ptr;
  name.resize(service_name_bytes_max - digits.size());
  return name.append(digits.begin(), end);
}

} // namespace understudy::detail
