// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Runs random handlers on containers that are stored by entry, and on their standard twins in the
/// same state. It uses the real containers as `serving_state` does.

#include <understudy/core/entry_map.hpp>
#include <understudy/detail/base/machine/entry_fields.hpp>
#include <understudy/detail/named/host/host_driver.hpp>
#include <understudy/detail/testing/simulator/random.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace structure_support {

using namespace understudy;
namespace mail = structures::mail;

class twin_seats {
public:
  /// An operator may have set other bytes, which count as the initial state.
  twin_seats(std::optional<mail::payload> state, structures::detail::entry_store entries)
      : stored_{std::move(state)},
        entries_{std::make_shared<const structures::detail::entry_store>(std::move(entries))} {
    load();
  }
  twin_seats(const twin_seats&) = delete;
  twin_seats& operator=(const twin_seats&) = delete;

  /// False once a container has acted differently from its twin.
  bool agrees = true;

  /// A seed of 0 changes nothing. The values have up to `value_bytes`.
  [[nodiscard]] mail::timed_result handle(std::uint64_t seed, std::size_t value_bytes,
                                          std::uint32_t version) {
    testing::random_stream random{seed};
    for (auto left = seed == 0 ? 0 : 1 + random.below(6); left > 0; --left)
      act(random, value_bytes);
    if (seed == 0 || random.chance(0.3))
      compare();
    if (seed != 0 && random.chance(0.1)) {
      load();
      return {{.how = mail::ending::refused}};
    }
    mail::timed_result done;
    done.entries
        = fields_.take_changes(entries_.get(), version, understudy::detail::encode_kind_state);
    const auto [data, newest] = understudy::detail::encode_kind_state(wire::detail::view_of(own_));
    if (!stored_ || stored_->data != data)
      done.state = stored_ = {data, newest};
    auto next = *entries_;
    next.apply(done.entries);
    fields_.attach(entries_ = std::make_shared<const structures::detail::entry_store>(next));
    return done;
  }

private:
  using label = std::pair<std::string, std::int8_t>;

  struct state {
    entry_set<label, 3> labels; // an earlier version has stored a `std::set`
    entry_map<int, std::string> seats;
    entry_map<int, std::string> spare;
    std::set<label> twin_labels;
    std::map<int, std::size_t> twin_seats; ///< with the sizes of the values
    std::map<int, std::size_t> twin_spare;
  };

  void load() {
    own_ = wire::decode_layered<state>(stored_.value_or(mail::payload{}).data.view(), "state")
               .value_or(state{});
    fields_.attach(entries_);
  }

  void expect(bool holds) { agrees = agrees && holds; }

  template <class Items, class Twin>
  void expect_same(const Items& all, auto at, const Twin& twin, auto twin_at) {
    expect(at == all.end() ? twin_at == twin.end()
                           : twin_at != twin.end() && at->first == twin_at->first
                                 && at->second.size() == twin_at->second);
  }

  void act(testing::random_stream& random, std::size_t value_bytes) {
    auto& [labels, seats, spare, twin_labels, twin, twin_spare] = own_;
    const int key = static_cast<int>(random.below(60)) - 30;
    const auto size = random.below(value_bytes);
    const label text{std::string(random.below(3), static_cast<char>(0xff * random.below(2))),
                     static_cast<std::int8_t>(key / 10)};
    switch (random.below(random.chance(0.05) ? 13 : 10)) {
    case 0:
    case 1:
      return expect(seats.try_emplace(key, size, 'x').second == twin.try_emplace(key, size).second);
    case 2:
      seats[key].resize(twin[key] = size);
      return;
    case 3:
      return expect(seats.insert_or_assign(key, std::string(size, 'y')).second
                    == twin.insert_or_assign(key, size).second);
    case 4:
      return expect(seats.erase(key) == twin.erase(key));
    case 5:
      expect_same(seats, seats.lower_bound(key), twin, twin.lower_bound(key));
      return expect_same(seats, seats.upper_bound(key), twin, twin.upper_bound(key));
    case 6:
      return expect_same(seats, seats.find(key), twin, twin.find(key));
    case 7:
      expect(seats.size() == twin.size());
      if (agrees && !twin.empty())
        expect_same(seats, seats.erase(seats.begin()), twin, twin.erase(twin.begin()));
      return;
    case 8:
      return expect(labels.insert(text).second == twin_labels.insert(text).second);
    case 9:
      return expect(labels.erase(text) == twin_labels.erase(text));
    case 10:
      seats.clear();
      return twin.clear();
    case 11:
      std::swap(seats, spare);
      return std::swap(twin, twin_spare);
    default:
      spare = seats;
      twin_spare = twin;
    }
  }

  void compare() {
    const auto is_same = [](const auto& one, const auto& twin) {
      return one.first == twin.first && one.second.size() == twin.second;
    };
    expect(std::ranges::equal(own_.labels, own_.twin_labels)
           && std::ranges::equal(own_.seats, own_.twin_seats, is_same)
           && std::ranges::equal(own_.spare, own_.twin_spare, is_same));
  }

  std::optional<mail::payload> stored_;
  std::shared_ptr<const structures::detail::entry_store> entries_;
  state own_;
  understudy::detail::entry_fields fields_{wire::detail::view_of(own_)};
};

} // namespace structure_support
