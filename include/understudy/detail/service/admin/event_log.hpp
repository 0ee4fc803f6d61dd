// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Writes one line per event: time, level, name, and `key=value` for each field that has a value.
///
/// \code
/// log.line(level::info, "http_listening", {{"address", "127.0.0.1:8080"}});
/// // 2025-01-31T12:00:00.123Z level=info event=http_listening address=127.0.0.1:8080
/// \endcode

#include <understudy/core/errors.hpp>
#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/text/utc_text.hpp>
#include <understudy/detail/runtime/observe/stderr_lines.hpp>
#include <understudy/status/events.hpp>

#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace understudy::web {

enum class level : std::uint8_t { debug = 0, info = 1, warning = 2, error = 3 };

inline constexpr std::array<std::string_view, 4> level_names{"debug", "info", "warning", "error"};

[[nodiscard]] constexpr std::optional<level> level_named(std::string_view name) {
  for (std::size_t i = 0; i < level_names.size(); ++i)
    if (level_names[i] == name)
      return static_cast<level>(i);
  return std::nullopt;
}

inline constexpr std::size_t log_value_bytes_max = 1'000;

/// Returns a value for a log line, in quotes if it has special characters. The result is always a
/// single line of UTF-8, and is cut after `log_value_bytes_max`.
[[nodiscard]] inline std::string log_value(std::string_view value) {
  const bool cut = value.size() > log_value_bytes_max;
  value = value.substr(0, log_value_bytes_max);
  const bool bare
      = !value.empty() && !cut && value.find_first_of(" \t\r\n\"=\\") == std::string_view::npos
        && value.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                   "-_.:/[]+,@%")
               == std::string_view::npos;
  if (bare)
    return std::string{value};
  std::string quoted{"\""};
  while (!value.empty()) {
    const char first = value.front();
    const auto letter = understudy::detail::take_printable(value);
    if (first == '"' || first == '\\' || first == '\n')
      quoted += '\\';
    quoted += first == '\n' ? "n" : letter;
  }
  return quoted + (cut ? "...\"" : "\"");
}

using understudy::detail::as_utc;

/// Writes events to a sink. Safe from any thread: each line is one call of the sink.
class event_log {
public:
  using sink = std::function<void(std::string_view)>;
  using fields = std::initializer_list<std::pair<std::string_view, std::string>>;

  explicit event_log(level least, sink to = to_stderr) : least_{least}, to_{std::move(to)} {}

  void line(level how, std::string_view event, fields all = {}) const {
    if (how < least_)
      return;
    to_(text_of(how, event, all));
  }

  void warn(std::string_view event, std::string_view detail) const {
    line(level::warning, event, {{"detail", std::string{detail}}});
  }

  /// Writes to standard error. Drops lines while the stream is blocked, and logs their number
  /// later.
  static void to_stderr(std::string_view line) {
    understudy::stderr_lines().write(line, [](std::uint64_t count) {
      return text_of(level::warning, "log_lines_dropped", {{"count", std::to_string(count)}});
    });
  }

private:
  static std::string text_of(level how, std::string_view event, fields all) {
    std::string text = as_utc(std::chrono::system_clock::now())
                       + " level=" + std::string{level_names[static_cast<std::size_t>(how)]}
                       + " event=" + std::string{event};
    for (const auto& [name, value] : all)
      if (!value.empty())
        text += ' ' + std::string{name} + '=' + log_value(value);
    return text += '\n';
  }

  level least_;
  sink to_;
};

/// Logs the result of reading certificates or tokens again. `port` is empty for those of the node.
inline void log_reload(const event_log& to, std::string_view event, const std::string& port,
                       const expected<void>& done) {
  if (done)
    to.line(level::info, event, {{"port", port}});
  else
    to.line(level::error, "not_reloaded", {{"port", port}, {"detail", done.error().detail}});
}

inline void log_event(const event_log& to, const node_event& what) {
  using enum node_event::kind;
  const auto how = what.what == machine_failed || what.what == node_stopped ? level::error
                   : what.what == source_changed                            ? level::debug
                   : is_warning(what.what)                                  ? level::warning
                                                                            : level::info;
  const auto text
      = [](std::uint64_t number) { return number ? std::to_string(number) : std::string{}; };
  to.line(how, to_string(what.what),
          {{"who", what.who_name},
           {"index", text(what.index.value)},
           {"error", std::string{what.code == errc::none ? "" : to_string(what.code)}},
           {"detail", what.detail}});
}

inline void log_failure(const event_log& to, std::string_view event, const failure& why) {
  to.line(level::error, event,
          {{"error", std::string{to_string(why.code)}}, {"detail", why.detail}});
}

} // namespace understudy::web
