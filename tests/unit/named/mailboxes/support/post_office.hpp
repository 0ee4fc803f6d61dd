// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Applies commands to a `mailboxes` with one host, whose part the test plays.

#include <understudy/structures/mailboxes.hpp>

#include <doctest/doctest.h>

#include "unit/structures/support/stepped.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace structure_support {

using namespace understudy;
namespace mail = structures::mail;

inline mail::payload text(const std::string& content) {
  return {bytes{content}};
}

/// Returns the reply to a host's query for work.
inline mail::take_guarded::reply work_in(const structures::mailboxes& boxes, const mail::take& what,
                                         const read_at& at = {}) {
  return boxes.query(mail::take_guarded{{what}}, at);
}

struct post_office : stepped<structures::mailboxes> {
  static constexpr interval lease = std::chrono::seconds{10};

  template <class Query> [[nodiscard]] typename Query::reply ask(const Query& what) const {
    return understudy::detail::ask_of(machine, what, read_at{now.index, now.stamp});
  }
  [[nodiscard]] mail::usage usage() const { return ask(mail::get_usage{}); }
  [[nodiscard]] std::vector<mail::timed_work> work() const {
    const auto all = work_in(machine, {host}, {now.index, now.stamp}).first;
    return {all.begin(), all.end()};
  }

  /// Also checks that a snapshot keeps the derived sizes.
  template <class Command> typename Command::reply apply_and_reload(const Command& what) {
    auto got = apply(what);
    const auto before = wire::encode(usage());
    reload();
    CHECK(wire::encode(usage()) == before);
    return got;
  }

  mail::verdict finish(const mail::result& what) {
    return apply_and_reload(mail::finish{{what}}).verdicts.at(0);
  }

  void replace_dead_host() {
    pass(lease);
    tick();
    host = apply(mail::join{{now.index.value}, lease});
  }

  structures::fencing_token host = apply(mail::join{{1}, lease});
};

/// Uses version 2. Its host runs on node 1.
struct updated_office : post_office {
  updated_office() {
    use_version(2);
    pass(std::chrono::milliseconds{1});
    apply(mail::introduce{host, {{1}, 1, "first"}});
  }

  /// Ends the oldest attempt.
  mail::verdict finish_first(mail::timed_result what = {}) {
    what.of = work().at(0).of;
    return apply_and_reload(mail::finish_timed{{what}}).verdicts.at(0);
  }

  void wait(interval time) {
    pass(time);
    tick();
  }
};

} // namespace structure_support
