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

/// A part that submits an undecodable command at its start, and calls a function with the reply.
struct garbage_sender : on_notice<understudy::local_answer> {
  using on_notice::on_notice;
  void wake(understudy::instant, understudy::outbox& out) {
    out.tell(understudy::local_call{.body = understudy::command{}});
  }
};

} // namespace test_support
