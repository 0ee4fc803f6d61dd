// SPDX-License-Identifier: BSL-1.0
#include <understudy/core/cow_map.hpp>
#include <understudy/core/random.hpp>

#include <doctest/doctest.h>

#include "support/environment.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace cow_tree_test {

using namespace understudy;

namespace {

/// Counts its objects, and throws at a chosen copy.
struct fragile {
  static inline std::size_t alive = 0;
  static inline int copies_left = -1; ///< negative: never throws

  explicit fragile(std::uint64_t initial = 0) : number{initial} { ++alive; }
  fragile(const fragile& other) : number{other.number} {
    if (copies_left >= 0 && copies_left-- == 0)
      throw std::runtime_error{"the copy failed"};
    ++alive;
  }
  fragile& operator=(const fragile&) = default;
  ~fragile() { --alive; }
  bool operator==(const fragile&) const = default;

  std::uint64_t number;
};

/// A map, and the content that it must have.
template <class Key> struct compared {
  cow_map<Key, fragile> map = {};
  std::map<Key, std::uint64_t> model = {};

  [[nodiscard]] bool agrees() const {
    const auto same = [](const auto& a, const auto& b) {
      return a.first == b.first && a.second.number == b.second;
    };
    return map.size() == model.size() && std::ranges::equal(map, model, same);
  }

  template <class Found, class Wanted> void expect(const Found& found, const Wanted& wanted) const {
    REQUIRE((found == map.end()) == (wanted == model.end()));
    if (wanted != model.end())
      REQUIRE(found->first == wanted->first);
  }
};

/// Applies random operations to a map, its copies and their models.
template <class Key> class walk {
public:
  explicit walk(std::uint64_t seed) : random_{seed} {}

  /// Each step may fail at the copy of a value. Only steps that succeed change the model.
  void run(int steps, std::uint64_t inserts_in_ten) {
    for (int i = 0; i < steps; ++i) {
      fragile::copies_left = random_.below(10) == 0 ? static_cast<int>(random_.below(3)) : -1;
      try {
        step(inserts_in_ten);
      } catch (const std::runtime_error&) {
        ++failures;
      }
    }
    fragile::copies_left = -1;
    REQUIRE(now_.agrees());
    for (const auto& one : copies_)
      REQUIRE(one.agrees());
  }

  [[nodiscard]] std::size_t size() const { return now_.map.size(); }

  int failures = 0;

private:
  static constexpr std::uint64_t keys = 3'000;

  Key draw_key() {
    if constexpr (std::is_same_v<Key, std::string>)
      return std::to_string(random_.below(keys));
    else
      return random_.below(keys);
  }

  void step(std::uint64_t inserts_in_ten) {
    if (random_.below(400) == 0)
      return copy();
    if (random_.below(4) == 0)
      return visit(draw_key());
    if (random_.below(10) < inserts_in_ten)
      return insert(draw_key(), random_.next());
    erase(draw_key());
  }

  void copy() {
    if (copies_.size() == 3) {
      const auto dropped = copies_.begin() + static_cast<std::ptrdiff_t>(random_.below(3));
      REQUIRE(dropped->agrees());
      copies_.erase(dropped);
    }
    copies_.push_back(now_);
    if (random_.below(2) == 0) // a copy can be changed too
      std::swap(now_, copies_.back());
  }

  void insert(const Key& key, std::uint64_t number) {
    auto& [map, model] = now_;
    const bool is_new = !model.contains(key);
    switch (random_.below(4)) {
    case 0:
      map[key].number = number;
      model[key] = number;
      return;
    case 1:
      REQUIRE(map.insert_or_assign(key, fragile{number}).second == is_new);
      model[key] = number;
      return;
    case 2:
      REQUIRE(map.try_emplace(key, number).second == is_new);
      break;
    default:
      map.emplace_hint(map.end(), key, fragile{number});
    }
    model.emplace(key, number);
  }

  void erase(const Key& key) {
    auto& [map, model] = now_;
    if (random_.below(2) == 0) {
      REQUIRE(map.erase(key) == model.erase(key));
    } else if (const auto found = model.lower_bound(key); found != model.end()) {
      const auto next = map.erase(map.lower_bound(key));
      now_.template expect<typename decltype(now_.map)::const_iterator>(next, model.erase(found));
    }
  }

  /// Moves an iterator, writes through it, and keeps it while the map changes.
  void visit(const Key& key) {
    auto& [map, model] = now_;
    now_.expect(std::as_const(map).find(key), model.find(key));
    auto found = map.upper_bound(key);
    auto wanted = model.upper_bound(key);
    for (auto steps = random_.below(4); steps > 0 && wanted != model.begin(); --steps) {
      --found;
      --wanted;
    }
    for (auto steps = random_.below(4); steps > 0 && wanted != model.end(); --steps) {
      if (const auto other = draw_key(); other != wanted->first && random_.below(3) == 0)
        REQUIRE(map.erase(other) == model.erase(other));
      found++->second.number += 1;
      wanted++->second += 1;
    }
    now_.expect(found, wanted);
  }

  random_source random_;
  compared<Key> now_;
  std::vector<compared<Key>> copies_;
};

template <class Key> void grow_and_shrink() {
  for (std::uint64_t seed = 1; seed <= test_support::walks(4); ++seed) {
    CAPTURE(seed);
    {
      walk<Key> one{seed};
      one.run(8'000, 9);
      CHECK(one.size() > 1'024); // two levels hold fewer elements
      one.run(3'000, 5);
      one.run(8'000, 0);
      CHECK(one.size() < 10);
      CHECK(one.failures > 0);
    }
    CHECK(fragile::alive == 0);
  }
}

/// Returns the share of the slots that are used in the leaves.
double fill_of(const std::vector<int>& keys) {
  using tree = detail::cow_tree<int, int, std::less<>>;
  tree all;
  for (const int key : keys)
    all.insert(key, [&] { return tree::make(key); });
  std::map<tree::node*, std::size_t> leaves;
  for (const int key : keys)
    if (const auto at = tree::find(all, key); at.holder->leaf())
      ++leaves[at.holder];
  return static_cast<double>(keys.size()) / static_cast<double>(leaves.size())
         / (tree::node::capacity + 1);
}

} // namespace

TEST_CASE("random operations, copies and failures agree with std::map, for keys in the nodes") {
  grow_and_shrink<std::uint64_t>();
}

TEST_CASE("random operations, copies and failures agree with std::map, for keys in the elements") {
  grow_and_shrink<std::string>();
}

TEST_CASE("sorted keys fill the nodes, and other orders fill about half of them or more") {
  std::vector<int> keys(5'000);
  std::ranges::generate(keys, [next = 0]() mutable { return next++; });
  CHECK(fill_of(keys) > 0.9);
  std::ranges::reverse(keys);
  CHECK(fill_of(keys) > 0.49);
  random_source random{1};
  for (auto& key : keys)
    std::swap(key, keys[random.below(keys.size())]);
  CHECK(fill_of(keys) > 0.6);
}

TEST_CASE("a sorted map can be emptied from either end") {
  cow_map<int, int> full;
  for (int key = 0; key < 2'000; ++key)
    full.emplace_hint(full.end(), key, key);
  auto rising = full;
  auto falling = full;
  for (int key = 0; key < 2'000; ++key) {
    REQUIRE(rising.cbegin()->first == key);
    REQUIRE(falling.crbegin()->first == 1'999 - key);
    rising.erase(rising.begin());
    falling.erase(std::prev(falling.end()));
  }
  CHECK(rising.begin() == rising.end());
  CHECK(falling.empty());
  CHECK(std::ranges::distance(full.cbegin(), full.cend()) == 2'000);
}

TEST_CASE("only mutable access to a shared element copies its value") {
  cow_map<int, fragile> map;
  for (int key = 0; key < 1'000; ++key)
    map.try_emplace(key);
  const auto copy = map;
  CHECK(map.find(1) != map.end());
  CHECK(map.find_value(2)->number == 0);
  CHECK(std::distance(map.begin(), map.end()) == 1'000);
  map.erase(map.find(3));
  CHECK_FALSE(map.try_emplace(4).second);
  CHECK(fragile::alive == 1'000);
  map[5].number = 1;
  map[5].number = 2;
  CHECK(fragile::alive == 1'001);
}

} // namespace cow_tree_test
