// SPDX-License-Identifier: BSL-1.0
//
// Prints the digests of the layouts in builds.hpp, for the test `layout_compilers`.

#include <understudy/wire/layout.hpp>

#include "builds.hpp"

#include <iostream>

int main() {
  for (const auto& one : builds::table)
    std::cout << understudy::wire::detail::types_of(*one.make()).layout_in(2).digest << '\n';
}
