// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Records a node's decisions about seats, so that operators can see why the voters changed.

#include <understudy/core/outbox.hpp>
#include <understudy/status/journal_line.hpp>

#include <cstddef>
#include <deque>
#include <string>
#include <utility>

namespace understudy {

/// The newest decisions, oldest first. Each new decision is also emitted as an event.
class journal {
public:
  static constexpr std::size_t lines_max = 256;

  void note(journal_line line, outbox& out) {
    out.tell(node_event{.what = node_event::kind::decided,
                        .who = line.who,
                        .index = line.base,
                        .detail = std::string{to_string(line.what)} + ": " + line.text,
                        .decision = line.what});
    if (lines_.size() == lines_max)
      lines_.pop_front();
    lines_.push_back(std::move(line));
  }

  [[nodiscard]] const std::deque<journal_line>& lines() const { return lines_; }

private:
  std::deque<journal_line> lines_ = {};
};

} // namespace understudy
