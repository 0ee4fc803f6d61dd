// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Parts for tests.

#include <understudy/parts/typed_part.hpp>

#include <functional>
#include <utility>

namespace test_support {

/// A part that calls a function for each notice `N`.
template <class N> struct on_notice : understudy::basic_part {
  using notices = understudy::type_list<N>;
  using handler = std::function<void(N&, understudy::part_outbox&)>;

  explicit on_notice(handler first = [](auto&, auto&) {}) : handle{std::move(first)} {}
  void on(N& what, understudy::instant, understudy::part_outbox& out) { handle(what, out); }

  handler handle;
};

} // namespace test_support
