// SPDX-License-Identifier: BSL-1.0
//
// The processor time of `cow_map` beside that of `std::map`. Both run in turns, with random keys.
//
//   integers, strings   the keys: 8 bytes, or 15 characters with a common prefix
//   /N                  the number of elements
//   look_up             `find` in a const map, and a read of the value
//   overwrite           `map[key] += 1`
//   insert_and_erase    an insertion of a new key, and an erasure of the oldest key
//   ..._beside_copy     a copy exists during each round of 50,000 operations, as for a snapshot
//   ..._between_copies  a new copy replaces the previous copy after every 100 operations
//   ratio               the median of the rounds' times, in multiples of those of `std::map`
//   ns, std_ns          the time for one operation
//
// Only `cow_map` is copied. The last copy of a round is destroyed outside of the measured time,
// because a snapshot does that in its own thread.

#include <understudy/core/cow_map.hpp>
#include <understudy/core/random.hpp>

#include <benchmark/benchmark.h>

#include "support/figures.hpp"
#include <time.h>

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace cow_map_bench {

using namespace benchmarks;
using integers = std::uint64_t;
using strings = std::string;

enum class operation { look_up, overwrite, insert_and_erase };

constexpr std::size_t round_size = 50'000;

struct workload {
  operation what = operation::look_up;
  std::size_t copy_every = 0; ///< operations; 0: no copy
};

double thread_nanoseconds() {
  ::timespec now{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) * 1e9 + static_cast<double>(now.tv_nsec);
}

/// Returns a different key for each number, in no order.
template <class Key> Key key_number(std::uint64_t number) {
  const auto mixed = understudy::random_source{number}.next();
  if constexpr (std::same_as<Key, strings>)
    return "key" + std::to_string(100'000'000'000 + mixed % 900'000'000'000);
  else
    return mixed;
}

/// A map of constant size.
template <class Map> class subject {
public:
  using key = typename Map::key_type;

  explicit subject(std::size_t size) : size_{size} {
    for (std::size_t i = 0; i < size; ++i)
      map_.try_emplace(key_number<key>(i), i);
  }

  /// Returns the nanoseconds for one operation.
  double round(workload load) {
    std::vector<key> keys;
    while (keys.size() < round_size) {
      if (load.what == operation::insert_and_erase) {
        keys.push_back(key_number<key>(oldest_ + size_));
        keys.push_back(key_number<key>(oldest_++));
      } else {
        keys.push_back(key_number<key>(oldest_ + random_.below(size_)));
      }
    }
    Map copy;
    const auto stretch = load.copy_every > 0 ? load.copy_every : round_size;
    const auto begun = thread_nanoseconds();
    for (const auto* next = keys.data(); next != keys.data() + round_size;) {
      if (load.copy_every > 0)
        copy = map_;
      for (const auto* end = next + stretch; next != end;)
        perform(load.what, map_, next);
    }
    return (thread_nanoseconds() - begun) / round_size;
  }

private:
  static void perform(operation what, Map& map, const key*& next) {
    if (what == operation::look_up) {
      benchmark::DoNotOptimize(std::as_const(map).find(*next++)->second + 1);
    } else if (what == operation::overwrite) {
      map[*next++] += 1;
    } else {
      map.try_emplace(*next++);
      map.erase(*next++);
    }
  }

  std::size_t size_;
  Map map_;
  std::size_t oldest_ = 0; ///< number of the oldest key
  understudy::random_source random_{1};
};

template <class Key> struct both_subjects {
  explicit both_subjects(std::size_t size) : plain{size}, cow{size} {}

  subject<std::map<Key, std::uint64_t>> plain;
  subject<understudy::cow_map<Key, std::uint64_t>> cow;
};

template <class Key> void compare(benchmark::State& state, workload load) {
  static std::map<std::int64_t, both_subjects<Key>> by_size; // filling takes longer than measuring
  const auto size = static_cast<std::size_t>(state.range());
  auto& [plain, cow] = by_size.try_emplace(state.range(), size).first->second;
  std::vector<double> own;
  std::vector<double> standard;
  std::vector<double> ratios;
  for ([[maybe_unused]] auto each : state) {
    standard.push_back(plain.round({.what = load.what}));
    own.push_back(cow.round(load));
    ratios.push_back(own.back() / standard.back());
  }
  state.counters["ratio"] = median(ratios);
  state.counters["ns"] = median(own);
  state.counters["std_ns"] = median(standard);
}

template <class Key> bool register_all(const std::string& keys) {
  using enum operation;
  const std::vector<std::pair<std::string, workload>> all{
      {"look_up", {look_up}},
      {"overwrite", {overwrite}},
      {"insert_and_erase", {insert_and_erase}},
      {"overwrite_beside_copy", {overwrite, round_size}},
      {"insert_and_erase_beside_copy", {insert_and_erase, round_size}},
      {"overwrite_between_copies", {overwrite, 100}}};
  for (const auto& [name, load] : all)
    for (const auto size : {100, 10'000, 1'000'000})
      benchmark::RegisterBenchmark((keys + "/" + name).c_str(), compare<Key>, load)
          ->Arg(size)
          ->Iterations(size < 1'000'000 ? 9 : 3);
  return true;
}

const bool registered = register_all<integers>("integers") && register_all<strings>("strings");

} // namespace cow_map_bench
