// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists the texts of the library that any release has acted on, for tests that misuse them.

#include <understudy/detail/base/core/errors/old_texts.hpp>

#include <string>
#include <vector>

namespace test_support {

/// Returns each text whole, after a space, and inside the sentence of an application.
[[nodiscard]] inline std::vector<std::string> own_sentences() {
  std::vector<std::string> whole{
      "[code paid] x",
      "[code ] x",
      "[code x",
      "x of the service: update all nodes and hosts, and run nodectl finish-update",
      "message 7 to cart/1 is set aside, because x",
      "cart/1 is paused",
      "before entry 5: apply(x) threw: x",
      "state: x",
      "its disk is slow: a sync has taken 600 ms",
      "it differs from b in the entries 1 to 9"};
  for (const auto& form : understudy::detail::old_texts::forms) {
    auto& text = whole.emplace_back();
    for (const char c : form.whole)
      text += c == '*' ? 'x' : c == '#' ? '2' : c;
  }
  auto all = whole;
  for (const auto& text : whole) {
    all.push_back(' ' + text);
    all.push_back("sorry, " + text + '!');
  }
  return all;
}

} // namespace test_support
