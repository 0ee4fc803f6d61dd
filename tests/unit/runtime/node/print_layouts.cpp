// SPDX-License-Identifier: BSL-1.0
//
// Prints the digests of the layouts in builds.hpp, for the test `layout_compilers`.

#include <understudy/detail/base/wire/layout.hpp>

#include "builds.hpp"

#include <iostream>

int main() {
  for (const auto& one : builds::table) {
    const auto types = understudy::wire::detail::types_of(*one.make());
    std::cout << types.layout_in(2).digest << ' ' << types.digest_in(2) << '\n';
  }
}
