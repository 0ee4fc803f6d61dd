// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/containers/cow_map.hpp>
#include <understudy/machine.hpp>

#include <string>

/// The replicated data: the number of visits of each guest.
struct guest_book {
  /// Nodes and backups carry this name, so never change it after a release.
  static constexpr const char* service_name = "guest_book";

  struct sign {
    using reply = int; ///< the guest's visits, including this one
    std::string guest;
  };
  struct count {
    using reply = int;
    std::string guest;
  };
  using commands = understudy::commands<sign>;
  using queries = understudy::queries<count>;

  int apply(const sign& what) { return ++visits[what.guest]; }
  [[nodiscard]] int query(const count& what) const {
    return visits.contains(what.guest) ? visits.at(what.guest) : 0;
  }

  understudy::cow_map<std::string, int> visits;
  [[nodiscard]] guest_book freeze() const { return *this; } // snapshots need no pause
};
