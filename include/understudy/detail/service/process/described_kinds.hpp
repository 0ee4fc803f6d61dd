// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Checks the kinds in `admin_options::api`, which a service knows before its hosts start.

#include <understudy/detail/base/core/versions/build_digest.hpp>
#include <understudy/detail/cluster/replica/state_checks.hpp>
#include <understudy/detail/runtime/api/node_guests.hpp>
#include <understudy/detail/service/json/catalog.hpp>
#include <understudy/detail/service/process/application.hpp>
#include <understudy/service/service_options.hpp>

#include <future>
#include <memory>
#include <string>
#include <utility>

namespace understudy::detail {

/// With several `mailboxes`, only the hosts know the member of each kind, so the check is empty.
[[nodiscard]] inline state_check check_of_kinds(const service_options& o) {
  if (!o.admin.api.check_of_kinds || names_this_build(o.node.accept_types))
    return {};
  const auto all = web::detail::catalog::of(o.admin.api);
  if (!all || all->mailboxes.size() != 1)
    return {};
  outlines_by_kind kinds;
  for (const auto& one : o.admin.api.kinds)
    kinds.emplace(one.name, one.types);
  return o.admin.api.check_of_kinds(kinds, all->mailboxes.front().number,
                                    !o.node.monitor.kinds.empty());
}

/// Keeps the service from being ready if its kinds are refused, also without a host. Throws if
/// the data belongs to another service, before a host can add its kinds there.
inline void require_kinds(const state_check& kinds, application_run& run) {
  const auto promise = std::make_shared<std::promise<expected<reply>>>();
  auto result = promise->get_future();
  run.body->call(query{kinds.query, consistency::local}, {},
                 {false, [promise](expected<reply>&& got) { promise->set_value(std::move(got)); }});
  const auto got = result.get();
  if (const auto good = got ? kinds.judge(got->body) : expected<void>{}; !good) {
    if (good.error().code == errc::service_mismatch)
      throw std::bad_expected_access<failure>{good.error()};
    const auto refusal
        = std::make_shared<node_guests::condition>([why = good.error().detail] { return why; });
    run.kept.push_back(refusal);
    run.body->guests->add(std::weak_ptr<const node_guests::condition>{refusal});
  }
}

[[nodiscard]] inline application with_check_of_kinds(application what, const service_options& o) {
  const auto kinds = check_of_kinds(o);
  if (!kinds.judge)
    return what;
  what.machine = [make = what.machine, kinds] {
    auto made = make();
    made.checks = std::make_shared<state_checks>(kinds);
    return made;
  };
  what.start = [own = what.start, kinds](application_run& run) {
    require_kinds(kinds, run);
    if (own)
      own(run);
  };
  return what;
}

} // namespace understudy::detail
