// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Revives or erases messages that are set aside, and prints their ids.

#include "actor_requests.hpp"
#include "data_client.hpp"

#include <algorithm>
#include <cstddef>
#include <ostream>
#include <ranges>
#include <set>
#include <span>
#include <string>

namespace nodectl {

/// Each function throws `command_end` if it fails.
struct aside_settler {
  data_client& service;
  std::string verb; ///< "revive" or "erase"
  std::ostream& out;

  /// Takes one command for each id. Returns the ids that it has skipped, each after a space.
  [[nodiscard]] std::string settle_each(std::span<const std::string> ids) const {
    const auto command = service.mailboxes() + (verb == "erase" ? "erase_aside" : verb);
    std::string skipped;
    for (const auto& id : ids) {
      const auto done = service.reply_to(command, bytes_field("id", id));
      if (done.text == "true" || done["is_erased"].text == "true")
        out << verb << "d " << printable(id) << '\n' << std::flush;
      else
        skipped += ' ' + id;
      print_abandoned(done, out);
    }
    return skipped;
  }

  /// Takes ids that the cluster has listed. It skips those that are gone by now.
  void settle_all(std::span<const std::string> ids) const {
    while (!ids.empty())
      ids = ids.subspan(settle_batch(ids.first(std::min(ids.size(), batch_size))));
  }

private:
  static constexpr std::size_t batch_size = 1'000;

  /// Returns the number of ids that the cluster has looked at.
  [[nodiscard]] std::size_t settle_batch(std::span<const std::string> ids) const {
    const auto listed = ids | std::views::join_with(',') | std::ranges::to<std::string>();
    const auto done
        = service.reply_to(service.mailboxes() + verb + "_many", R"("ids":[)" + listed + ']');
    const auto skipped = done["skipped"].items | std::views::transform(&json_tree::text)
                         | std::ranges::to<std::set>();
    const auto count = ids.size() - (verb == "erase" ? std::stoul(done["rest"].text) : 0);
    for (const auto& id : ids.first(count))
      if (!skipped.contains(id))
        out << verb << "d " << printable(id) << '\n';
    print_abandoned(done, out);
    out.flush(); // the next batch can fail
    return count;
  }
};

} // namespace nodectl
