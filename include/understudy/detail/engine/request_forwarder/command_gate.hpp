// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps a command out of the log while a member has declared that its build lacks it.

#include <understudy/core/configuration.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>
#include <understudy/detail/cluster/roster/layout_votes.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

namespace understudy::detail {

/// Only the leader uses it.
class command_gate {
public:
  command_gate(member_id self, command_table own) : self_{self}, own_{own} {}

  /// Takes a command of the version in use, and the committed configuration.
  [[nodiscard]] std::optional<failure> refusal_of(const bytes& command,
                                                  const configuration_ptr& in) {
    if (in && in != seen_ && own_.counts_in)
      follow(in);
    for (const auto& [counts, who] : others_)
      if (!own_.is_within(command, seen_->machine_version, counts))
        return public_failure(
            errc::version_not_in_use,
            "the build of " + label_of(*seen_, who)
                + " lacks the command: update all nodes. A new command needs `static "
                  "constexpr std::uint32_t since = N;`, and a new member adds_member");
    return std::nullopt;
  }

private:
  void follow(const configuration_ptr& in) {
    const auto before = std::exchange(seen_, in);
    if (!before || before->layout.digest != in->layout.digest
        || before->machine_version != in->machine_version)
      recorded_ = recorded_commands(*in);
    others_.clear();
    const auto own = own_.counts_in(in->machine_version);
    for (const auto& one : in->members)
      if (auto counts = declared_commands(*in, one, recorded_);
          one.id != self_ && !counts.empty() && counts != own)
        others_.emplace(std::move(counts), one.id);
  }

  member_id self_;
  command_table own_;
  configuration_ptr seen_;
  command_counts recorded_;
  std::map<command_counts, member_id> others_; ///< the builds that differ from this one
};

} // namespace understudy::detail
