// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Implements `event_index`.

#include <understudy/core/digest.hpp>
#include <understudy/detail/base/core/tools/seam.hpp>
#include <understudy/detail/structures/tables/event_index.hpp>
#include <understudy/structures/checks.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace understudy::structures::detail {

UNDERSTUDY_SEAM event_index::event_index() = default;
UNDERSTUDY_SEAM event_index::event_index(const event_index&) = default;
UNDERSTUDY_SEAM event_index::event_index(event_index&&) noexcept = default;
UNDERSTUDY_SEAM event_index& event_index::operator=(const event_index&) = default;
UNDERSTUDY_SEAM event_index& event_index::operator=(event_index&&) noexcept = default;
UNDERSTUDY_SEAM event_index::~event_index() = default;

UNDERSTUDY_SEAM void event_index::save(wire::output_archive& to) const {
  save<wire::output_archive>(to);
}

UNDERSTUDY_SEAM void event_index::load(wire::input_archive& from) {
  from(limits, numbers_, horizon_, rows_, events_);
  derive();
}

// -- stand-ins ------------------------------------------------------------------------------------

inline constexpr std::string_view stand_in_mark{"\0erased ", 8};

UNDERSTUDY_SEAM std::string event_index::stand_in_for(const std::string& topic) {
  return std::string{stand_in_mark} + std::to_string(digest_of(std::as_bytes(std::span{topic})));
}

UNDERSTUDY_SEAM bool event_index::is_stand_in(const std::string& topic) const {
  return hides_erased && topic.starts_with(stand_in_mark) && rows_.at(topic).kept.events == 0;
}

UNDERSTUDY_SEAM void event_index::rename(const std::string& from, const std::string& to) {
  const auto* found = std::as_const(rows_).find_value(from);
  if (!found || found->kept.events > 0 || rows_.contains(to))
    return;
  const auto row = *found;
  bytes_ += overhead(to) - overhead(from);
  by_newest_.insert_or_assign(row.kept.newest, to);
  rows_.erase(from);
  rows_.insert_or_assign(to, row);
}

UNDERSTUDY_SEAM bool event_index::hide_erased(const topic_requests::erase& what) {
  std::vector<std::string> names;
  for (auto i = std::as_const(rows_).lower_bound(what.topic);
       i != rows_.cend() && names.size() < what.events_max
       && (what.is_prefix ? i->first.starts_with(what.topic) : i->first == what.topic);
       ++i)
    if (!is_stand_in(i->first))
      names.push_back(i->first);
  for (const auto& name : names)
    rename(name, stand_in_for(name));
  return names.size() == what.events_max;
}

// -- changes --------------------------------------------------------------------------------------

UNDERSTUDY_SEAM event_number event_index::add(const std::string& topic, std::uint64_t payload_bytes,
                                              const applied_at& at, const dropper& drop) {
  const auto size = overhead(topic) + payload_bytes;
  refuse_if(first_of(
      {check_size("the payload", payload_bytes, "payload_bytes_max", limits.payload_bytes_max),
       check_size("the event", size, "topic_bytes_max", limits.topic_bytes_max),
       check_size("the event with its topic", size + overhead(topic), "bytes_max",
                  limits.bytes_max)}));
  // This bounds the work of one command after a limit was lowered.
  const auto bytes_min = bytes_ - std::min<std::uint64_t>(bytes_, 1 << 20);
  const event_number number{numbers_.draw(at)};
  if (hides_erased && !rows_.contains(topic))
    rename(stand_in_for(topic), topic);
  auto& [kept, stamp] = rows_[topic];
  if (by_newest_.erase(kept.newest) == 0) {
    kept.horizon = horizon_;
    bytes_ += overhead(topic);
  }
  kept = {kept.events + 1, kept.bytes + size, number, kept.horizon};
  stamp = at.stamp;
  bytes_ += size;
  events_.try_emplace(events_.cend(), number, event_row{topic, at.stamp, size});
  by_newest_.try_emplace(by_newest_.cend(), number, topic);
  by_topic_.emplace(topic, number);
  while ((kept.events > limits.topic_events_max || kept.bytes > limits.topic_bytes_max)
         && bytes_ > bytes_min)
    drop_first(topic, drop);
  while (bytes_ > std::max(limits.bytes_max, bytes_min))
    drop_oldest(drop);
  rows_.share();
  return number;
}

UNDERSTUDY_SEAM topic_requests::erase::reply event_index::erase(const topic_requests::erase& what,
                                                                const dropper& drop) {
  for (std::uint64_t count = 0;; ++count) {
    const auto next = by_topic_.lower_bound({what.topic, {}});
    const bool has_more
        = next != by_topic_.end()
          && (what.is_prefix ? next->first.starts_with(what.topic) : next->first == what.topic);
    if (!has_more || count == topic_requests::erase::events_max)
      return {count, has_more || (hides_erased && hide_erased(what))};
    drop_first(std::string{next->first}, drop);
  }
}

UNDERSTUDY_SEAM void event_index::drop_first(const std::string& topic, const dropper& drop) {
  const auto first = *by_topic_.lower_bound({topic, {}});
  const auto number = first.second;
  const auto size = std::as_const(events_).at(number).size;
  auto& kept = rows_.at(topic).kept;
  --kept.events;
  kept.bytes -= size;
  kept.horizon = number;
  bytes_ -= size;
  by_topic_.erase(first);
  events_.erase(number);
  drop(number);
}

UNDERSTUDY_SEAM bool event_index::is_erased_topic_oldest() const {
  return events_.empty() || by_newest_.begin()->first < events_.begin()->first;
}

UNDERSTUDY_SEAM std::optional<log_time> event_index::due() const {
  if (rows_.empty())
    return std::nullopt;
  const auto oldest = is_erased_topic_oldest() ? rows_.at(by_newest_.begin()->second).stamp
                                               : events_.begin()->second.stamp;
  return oldest + limits.age_max;
}

UNDERSTUDY_SEAM event_number event_index::drop_oldest(const dropper& drop) {
  const auto [last, topic] = *by_newest_.cbegin();
  if (!is_erased_topic_oldest()) {
    const auto [number, oldest] = *events_.cbegin();
    drop_first(oldest.topic, drop);
    if (number != last)
      return number;
  }
  horizon_ = last;
  bytes_ -= overhead(topic);
  by_newest_.erase(last);
  rows_.erase(topic);
  return last;
}

UNDERSTUDY_SEAM void event_index::derive() {
  by_topic_.clear();
  by_newest_.clear();
  bytes_ = 0;
  for (const auto& [topic, row] : std::as_const(rows_)) {
    by_newest_.try_emplace(row.kept.newest, topic);
    bytes_ += overhead(topic) + row.kept.bytes;
  }
  for (const auto& [number, one] : std::as_const(events_)) {
    if (!rows_.contains(one.topic))
      throw wire::malformed{"an event has an unknown topic"};
    by_topic_.emplace(one.topic, number);
  }
}

// -- queries --------------------------------------------------------------------------------------

UNDERSTUDY_SEAM topic_page<bytes> event_index::read(const fetch_events::want& what,
                                                    const read_at& at, std::uint64_t count,
                                                    std::uint64_t size,
                                                    const encoder& encode) const {
  const auto* row = rows_.find_value(what.topic);
  if (!row && hides_erased)
    row = rows_.find_value(stand_in_for(what.topic));
  const auto horizon = row ? row->kept.horizon : horizon_;
  const auto after = what.after.value_or(
      what.origin == understudy::detail::topic_origin::now ? newest(at) : topic_cursor{horizon});
  if (after.number < horizon || (after.cluster && at.cluster && after.cluster != at.cluster))
    return {.next = after, .history_lost = true};
  topic_page<bytes> page{.next = {std::max(after.number, newest(at).number), at.cluster}};
  std::uint64_t used = 0;
  for (auto i = by_topic_.upper_bound({what.topic, after.number});
       i != by_topic_.end() && i->first == what.topic; ++i) {
    if (!page.events.empty() && (page.events.size() >= count || used >= size)) {
      page.next.number = page.events.back().number;
      page.has_more = true;
      break;
    }
    page.events.push_back({i->second, encode(i->second)});
    used += page.events.back().payload.size();
  }
  return page;
}

UNDERSTUDY_SEAM std::optional<std::vector<std::string>>
event_index::changed_after(const topic_cursor& known, const read_at& at) const {
  if (known.cluster != at.cluster || known.number < horizon_)
    return std::nullopt;
  std::vector<std::string> names;
  std::uint64_t used = 0;
  for (auto i = by_newest_.upper_bound(known.number); i != by_newest_.end(); ++i) {
    used += 32 + i->second.size();
    if (used > page_bytes_max || is_stand_in(i->second))
      return std::nullopt;
    names.push_back(i->second);
  }
  return names;
}

UNDERSTUDY_SEAM event_index::fetch_events::reply
event_index::fetch(const fetch_events& what, const read_at& at, const encoder& encode) const {
  refuse_if(check_range("the number of topics", what.wanted.size(), 0, fetch_events::wanted_max));
  fetch_events::reply found{newest(at)};
  std::uint64_t used = 0;
  const encoder counting = [&](event_number number) {
    auto payload = encode(number);
    used += 32 + payload.size();
    return payload;
  };
  for (auto i = what.wanted.begin(); i != what.wanted.end() && used < page_bytes_max; ++i)
    found.pages.push_back(read(*i, at, 1'024, 64 << 10, counting));
  if (what.wanted.empty() && what.news_after)
    found.changed = changed_after(*what.news_after, at);
  // A few events spare the reader its second query. More events could all be of unwanted topics.
  if (found.changed && found.changed->size() <= 8)
    for (auto i = found.changed->begin(); i != found.changed->end() && used < 4'096; ++i)
      found.pages.push_back(read({*i, what.news_after}, at, 16, 4'096, counting));
  return found;
}

UNDERSTUDY_SEAM topic_requests::list_topics::reply
event_index::list(const topic_requests::list_topics& what) const {
  topic_requests::list_topics::reply page;
  const auto count = std::clamp<std::uint32_t>(what.limit, 1, 1'000);
  for (auto i = rows_.lower_bound(std::max(what.prefix, what.after + '\0'));
       i != rows_.end() && i->first.starts_with(what.prefix) && !page.has_more; ++i) {
    if (is_stand_in(i->first))
      continue;
    page.has_more = page.items.size() == count;
    if (const auto& kept = i->second.kept; !page.has_more)
      page.items.push_back({i->first, kept.events, kept.bytes, kept.newest});
  }
  return page;
}

} // namespace understudy::structures::detail
