// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// All added parts of a simulated node, as one component of its host.

#include <understudy/detail/runtime/parts/added_part.hpp>

#include <utility>
#include <vector>

namespace understudy::testing {

class added_parts {
public:
  using peer_messages = type_list<>;
  using notices = type_list<>;

  void add(added_part one) {
    overheard_ |= one.overheard();
    all_.push_back(std::move(one));
  }

  [[nodiscard]] const notice_set& overheard() const { return overheard_; }

  void overhear(const sibling_message& what, instant now, outbox& out) {
    for (auto& one : all_)
      one.overhear(what, now, out);
  }

  void wake(instant now, outbox& out) {
    for (auto& one : all_)
      one.wake(now, out);
  }

  void settle(instant now, outbox& out) {
    for (auto& one : all_)
      one.settle(now, out);
  }

private:
  std::vector<added_part> all_;
  notice_set overheard_;
};

} // namespace understudy::testing
