// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Decides which events of `topics` are kept, and which cursors are valid. It has no payloads.
///
/// Each topic has a horizon, which is the number of its newest dropped event. All forgotten topics
/// share one horizon. An erased topic is forgotten only when its newest event would have been
/// dropped anyway. Otherwise an erasure would end the readers of all empty topics. From version 2
/// on, a *stand-in* with a digest of its name takes its place until then.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/cow_set.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/structures/tables/rising_numbers.hpp>
#include <understudy/structures/topics/requests.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

class event_index {
public:
  using fetch_events = understudy::detail::fetch_events;
  /// Receives the number of each event that is dropped.
  using dropper = std::function<void(event_number)>;
  /// Returns the encoded payload of an event.
  using encoder = std::function<bytes(event_number)>;

  /// Adds an event, and drops older events beyond the limits.
  event_number add(const std::string& topic, std::uint64_t payload_bytes, const applied_at& at,
                   const dropper& drop);
  topic_requests::erase::reply erase(const topic_requests::erase& what, const dropper& drop);

  [[nodiscard]] std::optional<log_time> due() const;
  /// Drops the oldest event, or forgets an erased topic that is older. Returns that number.
  event_number drop_oldest(const dropper& drop);

  [[nodiscard]] topic_cursor newest(const read_at& at) const {
    return {{numbers_.last()}, at.cluster};
  }
  /// Returns a page, which ends once it has `count` events or `size` bytes.
  [[nodiscard]] topic_page<bytes> read(const fetch_events::want& what, const read_at& at,
                                       std::uint64_t count, std::uint64_t size,
                                       const encoder& encode) const;
  [[nodiscard]] fetch_events::reply fetch(const fetch_events& what, const read_at& at,
                                          const encoder& encode) const;
  [[nodiscard]] topic_requests::list_topics::reply
  list(const topic_requests::list_topics& what) const;
  [[nodiscard]] topic_usage usage() const { return {rows_.size(), events_.size(), bytes_, limits}; }

  template <class Archive> void save(Archive& archive) const {
    archive(limits, numbers_, horizon_, rows_, events_);
  }
  void save(wire::output_archive& to) const;
  void load(wire::input_archive& from);

  // Implicit versions would be inline, so each file would compile them for all containers.
  event_index();
  event_index(const event_index&);
  event_index(event_index&&) noexcept;
  event_index& operator=(const event_index&);
  event_index& operator=(event_index&&) noexcept;
  ~event_index();

  topic_limits limits;
  bool hides_erased = false; ///< version 2 is in use

private:
  struct event_row {
    std::string topic = {};
    log_time stamp = {};
    std::uint64_t size = 0;
    template <class Archive> void serialize(Archive& archive) { archive(topic, stamp, size); }
  };

  /// The kept events of one topic.
  struct topic_summary {
    std::uint64_t events = 0;
    std::uint64_t bytes = 0;
    event_number newest = {};
    event_number horizon = {}; ///< a cursor below this number has lost its history

    template <class Archive> void serialize(Archive& archive) {
      archive(events, bytes, newest, horizon);
    }
  };

  struct topic_row {
    topic_summary kept = {};
    log_time stamp = {}; ///< of the newest event
    template <class Archive> void serialize(Archive& archive) { archive(kept, stamp); }
  };

  /// Returns the size of a topic itself, or of one of its events without the payload.
  [[nodiscard]] static std::uint64_t overhead(const std::string& topic) {
    return 256 + 2 * topic.size();
  }

  [[nodiscard]] static std::string stand_in_for(const std::string& topic);
  [[nodiscard]] bool is_stand_in(const std::string& topic) const;
  /// Has no effect unless only `from` exists.
  void rename(const std::string& from, const std::string& to);
  /// Returns true if further topics are left.
  bool hide_erased(const topic_requests::erase& what);
  void drop_first(const std::string& topic, const dropper& drop);
  [[nodiscard]] bool is_erased_topic_oldest() const;
  [[nodiscard]] std::optional<std::vector<std::string>> changed_after(const topic_cursor& known,
                                                                      const read_at& at) const;
  void derive();

  rising_numbers numbers_;
  event_number horizon_; ///< of the forgotten topics
  cow_map<std::string, topic_row> rows_;
  cow_map<event_number, event_row> events_;
  // A snapshot omits the next members.
  cow_set<std::pair<std::string, event_number>> by_topic_;
  cow_map<event_number, std::string> by_newest_; ///< one for each topic
  std::uint64_t bytes_ = 0;
};

} // namespace understudy::structures::detail

#ifndef UNDERSTUDY_COMPILED
#include <understudy/detail/structures/tables/compiled/event_index.ipp>
#endif
