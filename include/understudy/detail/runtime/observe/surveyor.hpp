// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/messages.hpp>
#include <understudy/core/outbox.hpp>

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace understudy {

/// Collects the reports of the other members, and sends this node's report to members that ask. It
/// sends nothing until a survey begins.
class surveyor {
public:
  using peer_messages = type_list<survey_request, survey_reply>;
  using notices = type_list<>;

  using reports = std::map<member_id, member_report>;
  /// Returns this node's report. See `survey_request` for the parameter.
  using reporter = std::function<member_report(member_id without)>;

  /// Time after which a survey ends without the missing reports.
  static constexpr interval timeout = std::chrono::milliseconds{500};
  /// Maximum number of open surveys, then `overloaded`.
  static constexpr std::size_t open_max = 256;

  surveyor(member_id self, reporter own) : self_{self}, own_{std::move(own)} {}

  /// Calls `done` with the reports of this node and of all `members` that reply in time.
  void begin(std::set<member_id> members, member_id without,
             std::function<void(expected<reports>)> done, instant now, outbox& out) {
    if (open_.size() >= open_max)
      return done(fail(errc::overloaded, "too many surveys are open"));
    const ticket id{++last_};
    members.erase(self_);
    for (const auto member : members)
      out.send(member, survey_request{id, without});
    open_[id] = {now + timeout, std::move(members), {{self_, own_(without)}}, std::move(done)};
  }

  void on(member_id from, survey_request& m, instant, outbox& out) {
    out.send(from, survey_reply{m.id, std::make_shared<const member_report>(own_(m.without))});
  }

  void on(member_id from, survey_reply& m, instant, outbox&) {
    if (const auto found = open_.find(m.id);
        found != open_.end() && found->second.missing.erase(from) > 0)
      found->second.received[from] = *m.report;
  }

  void wake(instant, outbox&) {}

  void settle(instant now, outbox& out) {
    for (auto i = open_.begin(); i != open_.end();) {
      if (auto& one = i->second; one.missing.empty() || one.until <= now) {
        one.done(std::move(one.received));
        i = open_.erase(i);
      } else {
        out.wake(one.until);
        ++i;
      }
    }
  }

private:
  struct survey {
    instant until = {};
    std::set<member_id> missing = {};
    reports received = {};
    std::function<void(expected<reports>)> done = {};
  };

  member_id self_;
  reporter own_;
  std::map<ticket, survey> open_;
  std::uint64_t last_ = 0;
};

} // namespace understudy
