// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A ready-made part that checks typed commands and queries in front of the forwarder.
///
/// The gate can see a request more than once, because it checks each retry. The caller gets the
/// gate's text with `rejected`, unless the gate chose `overloaded`. The watcher of one member of a
/// combined machine fetches the changes of all members, so a gate cannot restrict it to that
/// member.

#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/engine/request_forwarder/duplicate_filter.hpp>
#include <understudy/machine.hpp>
#include <understudy/parts/make_part.hpp>

#include <concepts>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace understudy {

/// Calls `expected<void> check(const T&, instant)` for each command and query `T` of `M` that
/// enters the cluster at this node. The caller receives a failure in place of the reply.
///
/// A watcher receives the commands of all callers. So the gate refuses watchers, unless `check`
/// also takes a `wire::watch_request`.
///
/// In a combined machine, `T` is `addressed<Tag, R>` for the request `R` of a member. The gate of a
/// host's node also checks each command that a named actor submits.
template <state_machine M, class Check> class call_gate : public basic_part {
public:
  using peer_messages = type_list<requests>;
  using notices = type_list<local_call, core_view>;

  call_gate() = default;
  explicit call_gate(Check check) : check_{std::move(check)} {}

  void on(local_call& what, instant now, part_outbox& out) {
    if (auto good = judge(what.body, now); !good)
      return out.tell(local_answer{what.id, std::unexpected{std::move(good.error())}});
    out.pass_on(std::move(what));
  }

  void on(member_id from, requests& what, instant now, part_outbox& out) {
    if (what.forwarded && roster_ && find(*roster_, from)) // that member's gate has checked them
      return out.pass_on(from, std::move(what));
    // The duplicate of a refused request must never be applied (C4 in
    // tests/scenarios/README.md).
    if (what.batch.empty() || !seen_.first_time(from, what.batch.front().id))
      return;
    answers refused;
    for (auto& one : std::exchange(what.batch, {})) {
      if (auto good = judge(one.body, now))
        what.batch.push_back(std::move(one));
      else
        refused.batch.push_back({one.id, std::unexpected{std::move(good.error())}});
    }
    if (!refused.batch.empty())
      out.send(from, std::move(refused));
    if (!what.batch.empty())
      out.pass_on(from, std::move(what));
  }

  void on(core_view& view, instant, part_outbox& out) {
    roster_ = view.newest.content;
    out.pass_on(std::move(view));
  }

private:
  /// Requests about sessions always pass.
  [[nodiscard]] expected<void> judge(const request_body& body, instant now) {
    if (const auto* written = std::get_if<command>(&body))
      return judge_one_of(typename M::commands{}, written->body, "command", now);
    const auto* asked = std::get_if<query>(&body);
    if (!asked)
      return {};
    if (asked->kind == query_kind::watch)
      return judge_watch(asked->watch, now);
    return judge_one_of(typename detail::queries_of<M>::type{}, asked->body, "query", now);
  }

  template <class List>
  [[nodiscard]] expected<void> judge_one_of(List list, const bytes& body, std::string_view kind,
                                            instant now) {
    expected<void> result;
    const auto use
        = [&](const auto& what) { return (result = this->check(what, now)).has_value(); };
    const auto decoded = [&] {
      if constexpr (combined_machine<M>)
        return detail::combination<M>::visit(list, body, kind, use);
      else
        return detail::dispatch<bool>(list, body.view(), kind, version_of<M>, use);
    }();
    return decoded.and_then([&](bool) { return result; });
  }

  [[nodiscard]] expected<void> judge_watch(const wire::watch_request& what, instant now) {
    if constexpr (std::invocable<Check&, const wire::watch_request&, instant>)
      return check(what, now);
    else
      return fail_publicly(errc::rejected,
                           "the node's call_gate has no check for wire::watch_request");
  }

  template <class T> [[nodiscard]] expected<void> check(const T& what, instant now) {
    expected<void> result = expected<void>{check_(what, now)}.transform_error(detail::published);
    // With other codes a client would retry, or misreport an earlier attempt (C4).
    if (!result && result.error().code != errc::overloaded)
      result.error().code = errc::rejected;
    return result;
  }

  Check check_;
  configuration_ptr roster_;
  duplicate_filter seen_;
};

} // namespace understudy
