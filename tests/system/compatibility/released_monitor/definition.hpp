// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Makes a part of `understudy::released::monitor`. Only the file that `extract` writes includes
/// this header.

#include <understudy/parts/typed_part.hpp>

#include "release.hpp"

#include <map>
#include <memory>

namespace test_support {

using namespace understudy;

namespace {

/// The monitor of the newest process of each member.
using monitor_list = std::map<member_id, const released::monitor*>;

class listed_monitor : public released::monitor {
public:
  listed_monitor(const part_context& context, monitor_list& list)
      : released::monitor{context.monitor, random_source{context.seed}} {
    list[context.self.id] = this;
  }
  listed_monitor(const listed_monitor&) = delete;
};

void report(const released::monitor& from, status_notes& notes) {
  const auto own = from.status();
  notes.core = from.view();
  notes.obstacle = own.obstacle;
  notes.leaving = own.leaving;
  notes.cut_off = own.cut_off;
  notes.trails = own.trails;
  notes.heeds_predecessor = own.heeds_predecessor;
  notes.announced_stop = own.announced_stop;
  notes.silent_voters = own.silent_voters;
}

} // namespace

testing::detail::earlier_release last_release() {
  using port = understudy::detail::typed_part<listed_monitor>;
  const auto list = std::make_shared<monitor_list>();
  const auto make = [list](const part_context& context) { return listed_monitor{context, *list}; };
  return {.protocol = released::protocol_newest,
          .monitor = {.name = "released monitor",
                      .place = part_place::monitor,
                      .replaces = true,
                      .lists = &port::lists(),
                      .make =
                          [make](const part_context& context) {
                            return std::make_unique<port>(make, context);
                          }},
          .report = [list](member_id id, status_notes& notes) { report(*list->at(id), notes); }};
}

} // namespace test_support
