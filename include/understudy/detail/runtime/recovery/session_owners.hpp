// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Finds the member behind the session of a logged command.

#include <understudy/core/configuration.hpp>
#include <understudy/detail/base/core/log/entry.hpp>
#include <understudy/detail/base/core/members/member_name.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/cluster/replica/replica.hpp>
#include <understudy/detail/runtime/recovery/entry_reader.hpp>
#include <understudy/storage/remains.hpp>

#include <map>
#include <string>

namespace understudy::detail {

/// Follows the log of one node, and reads each of its entries once.
class session_owners {
public:
  /// Reads the entries up to `through`, which must be committed. Waits for the disk.
  [[nodiscard]] expected<void> follow(const remains& log, log_index through) {
    if (const auto& base = log.kept.base; base && base->at.index != covered_)
      begin_at(*base);
    return entry_reader{log}.visit_from(read_.next(), [&](const entry& e) {
      if (e.index <= through)
        add(e);
      return e.index < through;
    });
  }

  /// Returns the name of a member, or else the id of the session.
  [[nodiscard]] std::string name_of(session_id session) const {
    const auto found = names_.find(session);
    return found != names_.end() ? found->second : formatted("session-{}", session.value);
  }

private:
  void begin_at(const snapshot& base) {
    names_.clear();
    read_ = covered_ = base.at.index;
    if (base.members.content)
      add(*base.members.content);
    const auto sessions = replica::sessions_in(base);
    for (const auto& [first, current] : sessions.of_members())
      names_.emplace(current, name_of(first));
  }

  void add(const entry& e) {
    read_ = e.index;
    if (const auto* roster = e.as<configuration_ptr>())
      add(**roster);
    else if (const auto* resumed = e.as<resume_session>())
      names_.emplace(resumed->successor, name_of(resumed->session));
  }

  void add(const configuration& roster) {
    for (const auto& one : roster.members)
      names_.emplace(session_id{one.entered.value}, display_name(one.id, one.name));
  }

  log_index covered_; ///< the last entry of the snapshot
  log_index read_;
  std::map<session_id, std::string> names_;
};

} // namespace understudy::detail
