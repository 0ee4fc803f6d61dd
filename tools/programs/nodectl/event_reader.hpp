// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Splits a node's stream into server-sent events.

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace nodectl {

/// The fields of an event. A missing field is empty.
struct sent_event {
  std::string id = {};
  std::string type = {};
  std::string data = {};
};

/// Reads one connection. An event that the connection cuts off is never passed on.
class event_reader {
public:
  explicit event_reader(std::size_t line_bytes_max) : line_bytes_max_{line_bytes_max} {}

  /// Calls `use(event)` for each event that `part` completes. Returns false if `use` does, or if a
  /// line is too long.
  template <class Use> [[nodiscard]] bool read(std::string_view part, Use use) {
    for (auto end = part.find('\n'); end != part.npos; end = part.find('\n')) {
      line_ += part.substr(0, end);
      part.remove_prefix(end + 1);
      if (!line_.empty())
        add_field(std::exchange(line_, {}));
      else if (!use(std::exchange(event_, {})))
        return false;
    }
    line_ += part;
    return line_.size() <= line_bytes_max_;
  }

private:
  void add_field(std::string_view line) {
    const auto take = [&](std::string_view name, std::string& to) {
      if (line.starts_with(name))
        to = line.substr(name.size());
    };
    take("id: ", event_.id);
    take("event: ", event_.type);
    take("data: ", event_.data);
  }

  std::size_t line_bytes_max_;
  std::string line_;
  sent_event event_;
};

} // namespace nodectl
