// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the limits of `topics`, and its requests that have no payload.

#include <understudy/core/time.hpp>
#include <understudy/detail/structures/topics/fetch_events.hpp>
#include <understudy/structures/key_range.hpp>

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace understudy::structures {

using event_number = understudy::detail::event_number;
using topic_cursor = understudy::detail::topic_cursor;
template <class Payload> using topic_event = understudy::detail::topic_event<Payload>;
template <class Payload> using topic_page = understudy::detail::topic_page<Payload>;

/// Beyond the first four limits, the oldest events are dropped. An event counts its payload, twice
/// its topic's name, and 256 bytes. The defaults never change, because stored commands depend on
/// them.
struct topic_limits {
  std::uint64_t topic_events_max = 10'000;
  std::uint64_t topic_bytes_max = 16 << 20;
  interval age_max = std::chrono::hours{24};
  std::uint64_t bytes_max = 256 << 20;        ///< of all topics
  std::uint64_t payload_bytes_max = 64 << 10; ///< a larger payload is refused

  friend bool operator==(const topic_limits&, const topic_limits&) = default;
  template <class Archive> void serialize(Archive& archive) {
    archive(topic_events_max, topic_bytes_max, age_max, bytes_max, payload_bytes_max);
  }
};

struct topic_usage {
  std::uint64_t topics = 0;
  std::uint64_t events = 0;
  std::uint64_t bytes = 0;
  topic_limits limits = {};

  template <class Archive> void serialize(Archive& archive) {
    archive(topics, events, bytes, limits);
  }
};

namespace detail::topic_requests {

/// Drops the events of one topic, or of all topics that begin with `topic`.
struct erase {
  /// Maximum number of events for one command.
  static constexpr std::uint64_t events_max = 10'000;

  struct reply {
    std::uint64_t events = 0;
    bool has_more = false; ///< repeat the command
    template <class Archive> void serialize(Archive& archive) { archive(events, has_more); }
  };
  std::string topic = {};
  bool is_prefix = false;

  template <class Archive> void serialize(Archive& archive) { archive(topic, is_prefix); }
};

/// Replaces all limits. Topics shrink to a lower size in steps, with their next events.
struct set_limits {
  using reply = topic_usage;
  topic_limits limits = {};

  template <class Archive> void serialize(Archive& archive) { archive(limits); }
};

/// Returns the cursor after the newest event. It is valid for every topic.
struct newest {
  static constexpr bool idle_ticks = false;
  using reply = topic_cursor;

  template <class Archive> void serialize(Archive&) {}
};

/// Lists the topics that begin with `prefix`, in the order of their names.
struct list_topics {
  struct item {
    std::string topic = {};
    std::uint64_t events = 0; ///< 0: version 1 has erased the topic
    std::uint64_t bytes = 0;
    event_number newest = {};
    template <class Archive> void serialize(Archive& archive) {
      archive(topic, events, bytes, newest);
    }
  };
  struct reply {
    std::vector<item> items = {};
    bool has_more = false;
    template <class Archive> void serialize(Archive& archive) { archive(items, has_more); }
  };
  std::string prefix = {};
  std::string after = {};      ///< the last topic of the previous page
  std::uint32_t limit = 1'000; ///< at most 1,000

  template <class Archive> void serialize(Archive& archive) { archive(prefix, after, limit); }
};

struct get_usage {
  using reply = topic_usage;

  template <class Archive> void serialize(Archive&) {}
};

} // namespace detail::topic_requests

} // namespace understudy::structures
