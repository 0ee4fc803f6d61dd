// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Reads histories of operations that other programs recorded.
///
/// The beginning of the text shows its format:
///
/// - EDN, as Knossos, Porcupine and Jepsen's `history.edn` have it: maps such as
///   `{:process 0, :type :invoke, :f :write, :value 1}`, or tuples `[0 :invoke :write 1]`. They are
///   in one vector or list, or follow each other.
/// - The log of a Jepsen run. Only the lines of operations are read. The logger before them is
///   `jepsen.util - ` until 2016, `jepsen.util: ` since then, and `jepsen.print: ` since 2026:
///   `INFO [jepsen worker 0] jepsen.util: 0 :invoke :write 4`
/// - Jepsen's `history.txt`: lines such as `0 :invoke :write 4`.
///
/// A read of nil has two meanings. In EDN its result is unknown, as in Knossos, and may be any
/// value. In the other formats it found no value.

#include <understudy/core/text_file.hpp>
#include <understudy/testing/edn.hpp>

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::testing {

/// One line of a history: a client's request or its result.
struct written_event {
  enum class kind : std::uint8_t { invoke, ok, fail, info };

  kind what = kind::invoke;
  std::uint64_t process = 0;
  edn_value function = {};                     ///< a keyword, such as `:read`
  edn_value value = {};                        ///< nil if there is none
  std::optional<edn_value> key = std::nullopt; ///< the operation's key, if the event has one
  text_position at = {};
};

/// The events of clients, in their order.
struct written_history {
  std::vector<written_event> events = {};
  bool nil_is_a_value = false; ///< a read of nil found no value; otherwise its result is unknown
};

namespace detail {

[[nodiscard]] inline edn_value nil_at(text_position at) {
  return {edn_value::kind::atom, "nil", {}, at};
}

[[nodiscard]] inline std::optional<std::uint64_t> natural(std::string_view text) {
  constexpr std::size_t digits_max = 18;
  if (text.empty() || text.size() > digits_max)
    return std::nullopt;
  std::uint64_t all = 0;
  for (const char c : text) {
    if (c < '0' || c > '9')
      return std::nullopt;
    all = 10 * all + static_cast<std::uint64_t>(c - '0');
  }
  return all;
}

[[nodiscard]] inline std::optional<written_event::kind> kind_of(const edn_value& type) {
  using kind = written_event::kind;
  for (const auto& [name, what] : {std::pair{":invoke", kind::invoke}, std::pair{":ok", kind::ok},
                                   std::pair{":fail", kind::fail}, std::pair{":info", kind::info}})
    if (type.what == edn_value::kind::atom && type.text == name)
      return what;
  return std::nullopt;
}

/// Reads EDN.
class edn_history_reader {
public:
  explicit edn_history_reader(std::string_view text) : reader_{text} {}

  [[nodiscard]] written_history read() {
    written_history all;
    while (!reader_.at_end()) {
      const auto one = reader_.read();
      // A vector of maps or tuples is a history. The tuple of an operation begins with a process.
      if (one.what == edn_value::kind::sequence && !is_tuple(one))
        for (const auto& item : one.items)
          add(item, all);
      else
        add(one, all);
    }
    return all;
  }

private:
  static bool is_tuple(const edn_value& v) {
    return v.items.size() >= 3 && v.items[0].what == edn_value::kind::atom;
  }

  static void add(const edn_value& item, written_history& to) {
    written_event event;
    event.at = item.at;
    std::optional<edn_value> process;
    std::optional<edn_value> type;
    if (item.what == edn_value::kind::map) {
      process = part(item, ":process");
      type = part(item, ":type");
      event.function = part(item, ":f").value_or(nil_at(item.at));
      event.value = part(item, ":value").value_or(nil_at(item.at));
      event.key = part(item, ":key");
    } else if (item.what == edn_value::kind::sequence && is_tuple(item)) {
      process = item.items[0];
      type = item.items[1];
      event.function = item.items[2];
      event.value = item.items.size() > 3 ? item.items[3] : nil_at(item.at);
    } else {
      throw unreadable_text{item.at, "an operation must be a map, but is " + item.written()};
    }
    if (!process)
      throw unreadable_text{item.at, "an operation has no :process"};
    if (!type)
      throw unreadable_text{item.at, "an operation has no :type"};
    const auto kind = kind_of(*type);
    if (!kind)
      throw unreadable_text{type->at, ":type must be :invoke, :ok, :fail or :info, but is "
                                          + type->written()};
    if (process->is_keyword())
      return; // not a client, for example the nemesis
    const auto number = natural(process->text);
    if (process->what != edn_value::kind::atom || !number)
      throw unreadable_text{process->at,
                            ":process must be a number or a keyword, but is " + process->written()};
    event.process = *number;
    event.what = *kind;
    to.events.push_back(std::move(event));
  }

  static std::optional<edn_value> part(const edn_value& map, std::string_view keyword) {
    const auto* const found = map.find(keyword);
    return found == nullptr ? std::nullopt : std::optional{*found};
  }

  edn_reader reader_;
};

/// Returns what the logger of operations wrote in a line; empty if the line is from another logger.
[[nodiscard]] inline std::string_view message_of(std::string_view line) {
  constexpr std::string_view separators = " -:\u00a0";
  for (const std::string_view logger : {"jepsen.util", "jepsen.print"})
    if (const auto at = line.find(logger); at != std::string_view::npos) {
      line.remove_prefix(at + logger.size());
      return line.substr(std::min(line.find_first_not_of(separators), line.size()));
    }
  return {};
}

/// Reads a message such as `0 :invoke :read nil`. Returns nothing if it is not an operation of a
/// client.
[[nodiscard]] inline std::optional<written_event> read_message(std::string_view message,
                                                               text_position at) {
  edn_reader words{message, at};
  if (!std::isdigit(static_cast<unsigned char>(words.peek())))
    return std::nullopt; // the nemesis, or a remark
  written_event event;
  const auto process = words.read();
  if (!words.at_end() && words.peek() != ':')
    return std::nullopt; // a remark that begins with a number
  event.at = {at.line, 1};
  const auto type = words.read();
  const auto kind = kind_of(type);
  if (!kind)
    throw unreadable_text{type.at,
                          "the type of an operation must be :invoke, :ok, :fail or :info, but is "
                              + type.written()};
  const auto process_number = natural(process.text);
  if (!process_number)
    throw unreadable_text{process.at, "a process must be a number, but is " + process.written()};
  event.process = *process_number;
  event.what = *kind;
  event.function = words.read();
  event.value = words.read(); // required, even if `nil`: otherwise the line is truncated
  return event;
}

/// Reads a log, or the same messages without the names of loggers.
[[nodiscard]] inline written_history read_log(std::string_view text, bool has_loggers) {
  written_history all;
  all.nil_is_a_value = true;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto line = take_line(text);
    const auto message = has_loggers ? message_of(line) : line;
    const auto column = message.empty() ? 1 : line.size() - message.size() + 1;
    if (auto event = read_message(message, {number, column}))
      all.events.push_back(std::move(*event));
  }
  return all;
}

/// Reads a history in the format that its beginning shows.
[[nodiscard]] inline written_history read_any(std::string_view text) {
  edn_reader beginning{text};
  const char first = beginning.peek();
  if (first == '\0')
    throw unreadable_text{{}, "the file is empty"};
  const auto content = text.find_first_not_of("[{ \n\t");
  if ((first == '[' || first == '{') && content != std::string_view::npos && text[content] == '"')
    throw unreadable_text{beginning.position(),
                          "this is JSON; use the EDN of the same run, such as history.edn"};
  if (first == '[' || first == '(' || first == '{' || first == '#')
    return edn_history_reader{text}.read();
  if (!message_of(text).empty())
    return read_log(text, true);
  if (std::isdigit(static_cast<unsigned char>(first)) || first == ':')
    return read_log(text, false);
  throw unreadable_text{beginning.position(), "this is neither a history in EDN, which begins with "
                                              "[, ( or {, nor a log of Jepsen with operations"};
}

} // namespace detail

/// Reads a history from the text of a file, as `read_text_file` returns it. Throws
/// `unreadable_text` if the text is not a history, or has no operation of a client.
[[nodiscard]] inline written_history read_history(std::string_view text) {
  auto all = detail::read_any(text);
  if (all.events.empty())
    throw unreadable_text{{}, "the file contains no operation of a client"};
  return all;
}

} // namespace understudy::testing
