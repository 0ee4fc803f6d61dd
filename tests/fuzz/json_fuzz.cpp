// SPDX-License-Identifier: BSL-1.0
// Fuzzes both directions of the converter between JSON and encoded values.
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/service/http/json_check.hpp>

#include "unit/service/json/support/samples.hpp"

using namespace json_samples;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto field = understudy::web::detail::json_field("v", described<everything>(),
                                                         std::as_bytes(std::span{data, size}));
  UNDERSTUDY_ASSERT(field && nlohmann::json::accept('{' + *field + '}'), "any bytes give JSON");
  if (const auto value = from_json<everything>({data, data + size})) {
    const auto text = as_json(*value);
    const auto again = from_json<everything>(text);
    UNDERSTUDY_ASSERT(again ? as_json(*again) == text : !understudy::web::check_json(text),
                      "an accepted value survives its JSON");
  }
  return 0;
}
