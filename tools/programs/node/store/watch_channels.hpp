// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sorts changes by the prefixes that are watched, and keeps their events until they are sent.
///
/// A change costs one look-up for each length of a watched prefix, however many watchers there are.
/// All watchers of a prefix share its events.

#include <understudy/change.hpp>
#include <understudy/core/ids.hpp>

#include "key_effects.hpp"
#include "key_value.hpp"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace node_program {

class watch_channels {
public:
  using log_index = understudy::log_index;
  using shared_text = std::shared_ptr<const std::string>;
  using alarms = std::vector<std::function<void()>>;

  struct watcher {
    log_index next = {};             ///< the first index that it still needs
    std::function<void()> wake = {}; ///< set while it waits for an event
  };

  struct event {
    log_index index;
    shared_text text;

    [[nodiscard]] std::size_t weight() const { return text->size() + 64; }
  };

  struct channel {
    log_index first = {}; ///< `events` is complete from this index on
    std::deque<event> events = {};
    std::size_t bytes = 0;
    std::list<watcher> watchers = {};
  };

  using by_prefix = std::map<std::string, channel, std::less<>>;

  /// The place of one watcher, from `join` to `leave`.
  struct place {
    by_prefix::iterator in;
    std::list<watcher>::iterator self;

    [[nodiscard]] const std::string& prefix() const { return in->first; }

    /// Returns true if the watcher needs changes that its channel does not have.
    [[nodiscard]] bool is_behind() const { return self->next < in->second.first; }

    /// Returns the watcher's next event and moves past it. Returns null if the channel has none.
    [[nodiscard]] shared_text take_event() const {
      const auto& all = in->second.events;
      const auto found = std::ranges::lower_bound(all, self->next, {}, &event::index);
      if (is_behind() || found == all.end())
        return nullptr;
      self->next = found->index.next();
      return found->text;
    }
  };

  /// Beyond `bytes_max`, the channel with the most unsent events drops its oldest events.
  watch_channels(log_index from, std::size_t bytes_max) : next_{from}, bytes_max_{bytes_max} {}

  /// Returns the index at which the next call of `add` must begin.
  [[nodiscard]] log_index next() const { return next_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

  [[nodiscard]] place join(const std::string& prefix, log_index from) {
    const auto [in, is_new] = channels_.try_emplace(prefix, channel{.first = next_});
    if (is_new)
      ++lengths_[prefix.size()];
    return {in, in->second.watchers.insert(in->second.watchers.end(), watcher{from})};
  }

  void leave(const place& at) {
    at.in->second.watchers.erase(at.self);
    if (!at.in->second.watchers.empty())
      return;
    if (--lengths_[at.prefix().size()] == 0)
      lengths_.erase(at.prefix().size());
    bytes_ -= at.in->second.bytes;
    channels_.erase(at.in);
  }

  /// Adds the changes before `next`. Returns the `wake` of each watcher that has new events.
  [[nodiscard]] alarms add(const std::vector<understudy::change<key_value>>& changes,
                           log_index next) {
    std::set<channel*> changed;
    for (const auto& change : changes)
      for (const auto& [to, list] : lists_of(change)) {
        append(*to,
               {change.index, std::make_shared<std::string>(change_event(change.index, list))});
        changed.insert(to);
      }
    next_ = next;
    alarms due;
    for (auto* each : changed)
      tend(*each, due);
    return due;
  }

  /// Returns the `wake` of each watcher that waits.
  [[nodiscard]] alarms take_all_alarms() {
    alarms due;
    for (auto& [prefix, each] : channels_)
      tend(each, due);
    return due;
  }

private:
  /// Returns the effects of a change in JSON, for each channel that they concern.
  [[nodiscard]] std::map<channel*, std::string>
  lists_of(const understudy::change<key_value>& change) {
    std::map<channel*, std::string> lists;
    for (const auto& effect : effects_of(change))
      if (const auto concerned = channels_of(effect); !concerned.empty()) {
        const auto json = as_json(effect);
        for (auto* each : concerned)
          add_to_list(lists[each], json);
      }
    return lists;
  }

  [[nodiscard]] std::vector<channel*> channels_of(const key_effect& effect) {
    std::vector<channel*> found;
    for (auto i = lengths_.begin(); i != lengths_.end() && i->first <= effect.key.size(); ++i)
      if (const auto shorter = channels_.find(effect.key.substr(0, i->first));
          shorter != channels_.end())
        found.push_back(&shorter->second);
    if (effect.what == key_effect::kind::clear)
      for (auto longer = channels_.upper_bound(effect.key);
           longer != channels_.end() && longer->first.starts_with(effect.key); ++longer)
        found.push_back(&longer->second);
    return found;
  }

  void append(channel& to, event one) {
    to.bytes += one.weight();
    bytes_ += one.weight();
    to.events.push_back(std::move(one));
    while (bytes_ > bytes_max_) {
      const auto size = [](const auto& entry) { return entry.second.bytes; };
      auto& largest = std::ranges::max_element(channels_, {}, size)->second;
      for (const auto half = largest.bytes / 2; largest.bytes > half;)
        drop_oldest(largest);
    }
  }

  void drop_oldest(channel& of) {
    const auto& oldest = of.events.front();
    of.first = oldest.index.next();
    of.bytes -= oldest.weight();
    bytes_ -= oldest.weight();
    of.events.pop_front();
  }

  /// Drops the events that all watchers have taken, and moves their `wake` to `due`.
  void tend(channel& of, alarms& due) {
    auto needed = next_;
    for (auto& each : of.watchers) {
      needed = std::min(needed, each.next);
      if (each.wake)
        due.push_back(std::exchange(each.wake, nullptr));
    }
    while (!of.events.empty() && of.events.front().index < needed)
      drop_oldest(of);
  }

  by_prefix channels_;
  std::map<std::size_t, std::size_t> lengths_; ///< the number of prefixes of each length
  log_index next_;
  std::size_t bytes_ = 0;
  std::size_t bytes_max_;
};

} // namespace node_program
