// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides replicated topics: named sequences that keep their newest events.
///
/// \code
///   using news = understudy::structures::topics<>;
///   node.submit(news::publish{"sport", "1:0"});
/// \endcode
///
/// coordination/topic_client.hpp subscribes to them, and docs/developing/topics.md is the manual.
/// The bytes and the effect of a released command never change.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/usage_meter.hpp>
#include <understudy/detail/structures/tables/event_index.hpp>
#include <understudy/machine.hpp>
#include <understudy/structures/checks.hpp>
#include <understudy/structures/topics/requests.hpp>
#include <understudy/structures/topics/topic_batch.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace understudy::structures {

/// `Payload` is copyable, has a default constructor, and can be encoded.
template <class Payload = std::string> class topics {
public:
  // -- requests -----------------------------------------------------------------------------------

  /// Appends an event to a topic, whose name has 1 to 1,023 bytes.
  struct publish {
    using reply = event_number;
    std::string topic = {};
    Payload payload = {};

    template <class Archive> void serialize(Archive& archive) { archive(topic, payload); }
  };

  /// Returns up to `limit` events, and at most 10,000. The page also ends once it has 1 MiB.
  struct read {
    static constexpr bool idle_ticks = false;
    using reply = topic_page<Payload>;
    std::string topic = {};
    std::optional<topic_cursor> after = {}; ///< none: from the oldest event that is kept
    std::uint32_t limit = 1'000;

    template <class Archive> void serialize(Archive& archive) { archive(topic, after, limit); }
  };

  using erase = detail::topic_requests::erase;
  using set_limits = detail::topic_requests::set_limits;
  using newest = detail::topic_requests::newest;
  using list_topics = detail::topic_requests::list_topics;
  using get_usage = detail::topic_requests::get_usage;
  using fetch_events = understudy::detail::fetch_events; ///< only for subscriptions

  using commands = understudy::commands<publish, erase, set_limits>;
  using queries = understudy::queries<fetch_events, read, newest, list_topics, get_usage>;
  using client_messages = type_list<topic_batch<Payload>>; ///< for `UNDERSTUDY_MESSAGES_OF`

  // -- the state machine --------------------------------------------------------------------------

  static constexpr structure_version machine_version{1};
  using structure_type = topics;
  using structure_for_strings = topics<>; ///< every service describes that type
  using own_topic_requests = topics;      ///< a derived type may list other requests
  static constexpr bool quick_checks = true;

  [[nodiscard]] static std::optional<std::string> check(const publish& c) {
    return check_name(c.topic);
  }
  [[nodiscard]] static std::optional<std::string> check(const erase& c) {
    return check_name(c.topic);
  }
  [[nodiscard]] static std::optional<std::string> check(const set_limits& c) {
    return detail::first_of(
        {detail::check_range("topic_events_max", c.limits.topic_events_max, 1, UINT64_MAX),
         detail::check_duration("age_max", c.limits.age_max, std::chrono::seconds{1})});
  }

  event_number apply(const publish& c, applied_at at) {
    detail::refuse_if(check(c));
    const auto number = index_.add(c.topic, detail::counted_bytes(c.payload), at, dropper());
    payloads_.try_emplace(payloads_.cend(), number, c.payload);
    return number;
  }

  erase::reply apply(const erase& c, applied_at) {
    detail::refuse_if(check(c));
    return index_.erase(c, dropper());
  }

  topic_usage apply(const set_limits& c, applied_at) {
    detail::refuse_if(check(c));
    index_.limits = c.limits;
    return index_.usage();
  }

  [[nodiscard]] topic_page<Payload> query(const read& q, read_at at) const {
    // A transaction can read too, so builds with further added fields must count alike.
    const auto counted = [this](event_number of) { return wire::encode_in({1}, payloads_.at(of)); };
    const auto found = index_.read({q.topic, q.after, understudy::detail::topic_origin::oldest}, at,
                                   std::min(q.limit, page_keys_max), page_bytes_max, counted);
    topic_page<Payload> page{{}, found.next, found.has_more, found.history_lost};
    for (const auto& one : found.events)
      page.events.push_back({one.number, payloads_.at(one.number)});
    return page;
  }

  [[nodiscard]] fetch_events::reply query(const fetch_events& q, read_at at) const {
    return index_.fetch(q, at,
                        [this](event_number of) { return wire::encode_layered(payloads_.at(of)); });
  }

  [[nodiscard]] topic_cursor query(const newest&, read_at at) const { return index_.newest(at); }
  [[nodiscard]] list_topics::reply query(const list_topics& q) const { return index_.list(q); }
  [[nodiscard]] topic_usage query(const get_usage&) const { return index_.usage(); }

  [[nodiscard]] std::optional<log_time> due() const { return index_.due(); }

  /// Returns the number up to which all events are gone.
  event_number expire(applied_at) { return index_.drop_oldest(dropper()); }

  /// Returns the version in a cluster that uses protocol 12 or a later one. In version 2, an erased
  /// topic leaves no name.
  [[nodiscard]] static constexpr std::uint32_t version_in(std::uint32_t protocol) {
    return protocol >= 13 ? 2 : 1;
  }

  void use_version(std::uint32_t version) { index_.hides_erased = version >= 2; }

  void measure(usage_meter& to) const noexcept {
    const auto used = index_.usage();
    to.add("topics", "topics", used.topics);
    to.add("topics", "events", used.events);
    to.add("topics", "bytes", used.bytes); // an alert at `bytes_max` would report normal operation
  }

  [[nodiscard]] topics freeze() const { return *this; }

  template <class Archive> void serialize(Archive& archive) { archive(index_, payloads_); }

private:
  [[nodiscard]] static detail::complaint check_name(const std::string& topic) {
    return detail::check_range("the size of the topic's name", topic.size(), 1,
                               understudy::detail::topic_name_bytes_max);
  }

  [[nodiscard]] detail::event_index::dropper dropper() {
    return [this](event_number number) { payloads_.erase(number); };
  }

  detail::event_index index_;
  cow_map<event_number, Payload> payloads_;
};

} // namespace understudy::structures
