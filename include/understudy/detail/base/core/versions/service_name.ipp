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

namespace understudy::detail {

UNDERSTUDY_SEAM std::string readable_name(const std::type_info& type) {
  int problem = 0;
  const std::unique_ptr<char, void (*)(void*)> text{
      abi::__cxa_demangle(type.name(), nullptr, nullptr, &problem), std::free};
  std::string name{text ? text.get() : type.name()};
  for (std::size_t at = 0; (at = name.find("std::expected<", at)) != std::string::npos; ++at)
    if (at == 0 || name[at - 1] == '<' || name[at - 1] == ' ')
      name.replace(at, 3, "tl");
  if (name.size() <= service_name_bytes_max)
    return name;
  std::array<char, 17> digits{'#'};
  const auto digest = digest_of(std::as_bytes(std::span{name}));
  const auto end = std::to_chars(digits.begin() + 1, digits.end(), digest, 16).ptr;
  name.resize(service_name_bytes_max - digits.size());
  return name.append(digits.begin(), end);
}

} // namespace understudy::detail
