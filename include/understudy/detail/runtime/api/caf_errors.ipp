// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/api/caf_errors.hpp>
#include <understudy/core/errors.hpp>

#include <cstdint>
#include <string>
#include <utility>

namespace understudy {

UNDERSTUDY_SEAM caf::error as_caf_error(const failure& why) {
  const auto context = [&](auto... more) {
    return caf::make_message(why.detail, why.leader.value, why.application_code, why.public_text,
                             std::to_underlying(why.cause), why.version,
                             std::to_underlying(why.status), std::move(more)...);
  };
#if UNDERSTUDY_CAF_1
  return caf::error{why.code, context()};
#else // CAF 0.17 prints only the number of a code
  return {static_cast<std::uint8_t>(why.code), detail::error_category,
          context(std::string{to_string(why.code)})};
#endif
}

UNDERSTUDY_SEAM failure as_failure(const caf::error& why) {
#if UNDERSTUDY_CAF_1
  const bool ours = why.category() == caf::type_id_v<errc>;
#else
  const bool ours = why.category() == detail::error_category;
#endif
  if (!ours)
    return {errc::outcome_unknown, caf::to_string(why)};
  failure result{static_cast<errc>(why.code())};
  const auto& context = why.context();
  if (context.size() >= 2) {
    result.detail = context.get_as<std::string>(0);
    result.leader = {context.get_as<std::uint64_t>(1)};
  }
  if (context.size() >= 7) {
    result.application_code = context.get_as<std::string>(2);
    result.public_text = context.get_as<std::string>(3);
    result.cause = detail::cause{context.get_as<std::uint8_t>(4)};
    result.version = context.get_as<std::uint32_t>(5);
    result.status = refusal_status{context.get_as<std::uint16_t>(6)};
  }
  return result;
}

} // namespace understudy
