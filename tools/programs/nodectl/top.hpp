// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Shows the table of nodes repeatedly, for `nodectl top`.

#include <understudy/core/text_file.hpp>
#include <understudy/detail/service/admin/event_log.hpp>

#include "admin_client.hpp"
#include "options.hpp"
#include "tables.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <format>
#include <functional>
#include <future>
#include <ostream>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

namespace nodectl {

/// Returns the current number of rows of the terminal. Empty if the output is not a terminal.
using terminal_height = std::function<std::size_t()>;

/// Returns the output that replaces the content of a terminal with `text`, cut to its size. The
/// terminal is in its normal mode afterwards, so a signal may end the program between two frames.
[[nodiscard]] inline std::string terminal_frame(std::string_view text, std::size_t height) {
  std::string frame = "\033[H\033[?7l"; // moves to the top, and turns line wrapping off
  const auto add = [&](std::string_view line) { frame += "\033[K" + std::string{line} + '\n'; };
  for (std::size_t row = 1; row < height && !text.empty(); ++row) { // the cursor needs the last row
    const auto left = std::ranges::count(text, '\n');
    if (row + 1 == height && left > 1)
      add(std::format("... {} more lines", left));
    else
      add(understudy::take_line(text));
  }
  return frame + "\033[J\033[?7h"; // erases the rest, and turns line wrapping on
}

namespace detail {

struct top_page {
  std::string text = {};
  bool replied = false; ///< at least one node sent its status
};

/// Asks all nodes in parallel with a short timeout, so that stalled nodes do not stall the display.
[[nodiscard]] inline top_page read_top_page(const options& told, admin_client& nodes) {
  auto status = plain_request("status");
  status.timeout = as_duration(std::min(told.timeout, std::max(told.interval, 1.0)));
  std::vector<std::future<reply>> replies;
  for (const auto& at : told.addresses)
    replies.push_back(std::async(std::launch::async, [&] { return nodes.ask(at, status); }));
  std::vector<nlohmann::json> all;
  std::string complaints;
  for (std::size_t i = 0; i < replies.size(); ++i)
    if (auto got = replies[i].get(); got.succeeded())
      all.push_back(std::move(got.body));
    else
      complaints += complaint_about(told.addresses[i], got);
  return {std::format("{}  {} of {} addresses reply\n{}{}",
                      understudy::web::as_utc(std::chrono::system_clock::now()), all.size(),
                      replies.size(), status_table(all), complaints),
          !all.empty()};
}

} // namespace detail

/// Runs until `--count` tables are shown or the output closes. The last table decides the result.
[[nodiscard]] inline exit_code show_top(const options& told, admin_client& nodes, std::ostream& out,
                                        const terminal_height& height) {
  for (std::uint64_t shown = 1;; ++shown) {
    const auto next = std::chrono::steady_clock::now() + as_duration(told.interval);
    const auto page = detail::read_top_page(told, nodes);
    out << (height ? terminal_frame(page.text, height()) : page.text + '\n') << std::flush;
    if (shown == told.count || !out)
      return page.replied ? exit_code::done : exit_code::unknown;
    std::this_thread::sleep_until(next);
  }
}

} // namespace nodectl
