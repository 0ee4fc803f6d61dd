// SPDX-License-Identifier: BSL-1.0
//
// The code of docs/developing/structures.md for views.

#include <understudy/node.hpp>
#include <understudy/structures/map.hpp>

#include <chrono>
#include <string>

namespace views_page {

using namespace std::chrono_literals;
using logins = understudy::structures::map<std::string, std::string>;

bool is_logged_in(const understudy::node<logins>& node, const std::string& cookie) {
  const auto reader = node.reader().value(); // keep it
  const auto view = reader.view();
  return view.age() < 1s && view->find(cookie, view.stamp()) != nullptr;
}

} // namespace views_page
