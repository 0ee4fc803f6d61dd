// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the query with which a process reads topics for all its subscribers.
///
/// Its payloads are encoded, so one reader serves all types. It is outside of structures/, which
/// service.hpp must not include.

#include <understudy/core/bytes.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/wire/codec.hpp>

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace understudy::detail {

/// Stored commands depend on this constant, so it never changes.
inline constexpr std::size_t topic_name_bytes_max = 1'023;

/// All topics of a structure share one rising sequence of numbers, which has gaps.
using event_number = counter<struct event_tag>;

/// A reader's position: it needs only the events with higher numbers.
struct topic_cursor {
  event_number number = {};
  cluster_id cluster = {}; ///< none: the cursor fits every cluster, and cannot notice a restore

  friend auto operator<=>(const topic_cursor&, const topic_cursor&) = default;
  template <class Archive> void serialize(Archive& archive) { archive(number, cluster); }
};

template <class Payload> struct topic_event {
  event_number number = {};
  Payload payload = {};

  template <class Archive> void serialize(Archive& archive) { archive(number, payload); }
};

/// Consecutive events of one topic.
template <class Payload> struct topic_page {
  std::vector<topic_event<Payload>> events = {};
  topic_cursor next = {}; ///< the position after these events
  bool has_more = false;
  /// Events after the cursor may be gone, or the cursor is of another cluster. The page then has no
  /// events, and `next` is that cursor.
  bool history_lost = false;

  template <class Archive> void serialize(Archive& archive) {
    archive(events, next, has_more, history_lost);
  }
};

/// The position of a reader that has no cursor yet.
enum class topic_origin : std::uint8_t { now, oldest };

struct fetch_events {
  /// The position in `topics::queries`.
  static constexpr std::size_t tag = 0;
  static constexpr bool idle_ticks = false;
  static constexpr std::size_t wanted_max = 256;

  struct want {
    std::string topic = {};
    std::optional<topic_cursor> after = {};
    topic_origin origin = topic_origin::now; ///< counts only without `after`

    friend auto operator<=>(const want&, const want&) = default;
    template <class Archive> void serialize(Archive& archive) { archive(topic, after, origin); }
  };

  struct reply {
    topic_cursor newest = {};
    /// The topics with events after `news_after`. None: any topic may have such events.
    std::optional<std::vector<std::string>> changed = {};
    /// For the first items of `wanted`, or else of `changed`. A size limit leaves out the others.
    std::vector<topic_page<bytes>> pages = {};

    template <class Archive> void serialize(Archive& archive) { archive(newest, changed, pages); }
  };

  std::vector<want> wanted = {};
  std::optional<topic_cursor> news_after = {}; ///< counts only without `wanted`

  /// Lets the replica hold a poll while only other structures change.
  [[nodiscard]] bool lacks_news(const reply& got) const {
    return got.changed && got.changed->empty();
  }
  template <class Archive> void serialize(Archive& archive) { archive(wanted, news_after); }
};

} // namespace understudy::detail
