// SPDX-License-Identifier: BSL-1.0
// Fuzzes the reader of configuration files in both syntaxes, and the conversion of their values.
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/runtime/command_line/toml_settings.hpp>
#include <understudy/detail/runtime/options/config_parser.hpp>
#include <understudy/detail/runtime/options/option_values.hpp>

using namespace understudy::detail;

/// A value that is accepted must keep its meaning as text.
template <class T> void convert(const std::string& text) {
  if (T first{}, second{}; set_variable(&first, {text}).empty())
    UNDERSTUDY_ASSERT(set_variable(&second, {variable_as_text(&first)}).empty() && first == second,
                      "a value survives its text");
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto text = understudy::decode_text({data, data + size}).value_or("");
  for (const auto& all : {toml_settings(text, "file"), config_parser::parse(text, "file")}) {
    UNDERSTUDY_ASSERT(all || all.error().detail.starts_with("file:"), "an error has its place");
    for (const auto& one : all.value_or(std::vector<config_setting>{}))
      for (const auto& value : split_lists(one.values.value_or(texts{}))) {
        convert<bool>(value);
        convert<int>(value);
        convert<std::uint64_t>(value);
        convert<std::chrono::nanoseconds>(value);
      }
  }
  return 0;
}
