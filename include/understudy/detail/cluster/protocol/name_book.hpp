// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Keeps the addresses that the names of seeds stand for.
///
/// The name of a headless service has one address for each of its nodes. Some of them may hang, and
/// one may be this node's own. So each address is a place: a seed of its own, with a connection of
/// its own. Nothing is sent to the name itself.
///
/// Addresses come and go while a service starts. A name is looked up again from time to time, as
/// long as something is sent to it or to one of its places.

#include <understudy/core/time.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace understudy::protocol {

/// Returns true if `where` is a seed that is known by name, so that its places are called instead.
[[nodiscard]] inline bool is_name(const endpoint& where) {
  return !where.who && !where.host.empty() && !is_numeric(where.host);
}

/// The places of a name after a change.
struct new_places {
  std::vector<endpoint> all = {};
  std::vector<endpoint> lost = {}; ///< places that no longer belong to any name
};

/// Schedules the look-ups of names, which the driver performs. Not thread-safe.
class name_book {
public:
  /// Maximum number of places of a name. Further addresses are ignored.
  static constexpr std::size_t places_max = 64;
  /// Time from one look-up of a name to the next. It doubles while the addresses stay the same.
  static constexpr interval pause_min = std::chrono::seconds{1};
  static constexpr interval pause_max = std::chrono::seconds{10};

  /// Records a send to `to`. Returns the names to look up now: `to` itself, or the names that it is
  /// a place of. Call `found` with the result for each name.
  [[nodiscard]] std::vector<endpoint> use(const endpoint& to, instant now) {
    std::vector<endpoint> due;
    if (to.who)
      return due;
    if (is_name(to))
      names_.try_emplace(to);
    for (auto& [name, known] : names_)
      if ((name == to || has(known.places, to)) && !known.is_looked_up && now >= known.next) {
        known.is_looked_up = true;
        due.push_back(name);
      }
    return due;
  }

  /// Records the result of looking up `name`. If `hosts` is none, the resolver did not answer, and
  /// the places stay. A place that is not among the hosts stays while `is_connected(place)` holds.
  /// Returns none if the places are unchanged.
  template <class Predicate>
  std::optional<new_places> found(const endpoint& name,
                                  const std::optional<std::vector<std::string>>& hosts, instant now,
                                  Predicate is_connected) {
    auto& known = names_[name];
    known.is_looked_up = false;
    known.next = now + known.pause;
    known.pause = std::min(known.pause * 2, pause_max);
    if (!hosts)
      return std::nullopt;
    const auto stays = [&](const endpoint& place) {
      return std::ranges::contains(*hosts, place.host) || is_connected(place);
    };
    auto now_there = known.places;
    const auto others = std::ranges::stable_partition(now_there, stays);
    std::vector<endpoint> lost{others.begin(), others.end()};
    now_there.erase(others.begin(), others.end());
    for (const auto& host : *hosts)
      if (const endpoint place{host, name.port, {}};
          now_there.size() < places_max && !has(now_there, place))
        now_there.push_back(place);
    if (std::exchange(known.is_resolved, true) && now_there == known.places)
      return std::nullopt;
    known.places = now_there;
    known.pause = pause_min;
    std::erase_if(lost, [all = places()](const endpoint& place) { return has(all, place); });
    return new_places{std::move(now_there), std::move(lost)};
  }

  /// Returns the places of all names. Two names may share a place.
  [[nodiscard]] std::vector<endpoint> places() const {
    std::vector<endpoint> all;
    for (const auto& [name, known] : names_)
      all.insert(all.end(), known.places.begin(), known.places.end());
    return all;
  }

private:
  struct entry {
    std::vector<endpoint> places = {};
    bool is_resolved = false;  ///< the resolver has answered before
    bool is_looked_up = false; ///< a look-up is under way
    instant next = {};         ///< earliest time of the next look-up
    interval pause = pause_min;
  };

  [[nodiscard]] static bool has(const std::vector<endpoint>& places, const endpoint& one) {
    return std::ranges::contains(places, one);
  }

  std::map<endpoint, entry> names_;
};

} // namespace understudy::protocol
