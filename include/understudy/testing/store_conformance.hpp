// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tests a store against the contract of `node_store`. The built-in stores pass this suite.
///
/// \code
/// CHECK(check_store(my_opener, {.seed = 1}) == "");
/// \endcode

#include <understudy/core/errors.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/testing/disks/store_workload.hpp>
#include <understudy/detail/testing/simulator/random.hpp>
#include <understudy/storage/any_store.hpp>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace understudy::testing {

/// The options of `check_store`.
struct conformance_options {
  std::uint64_t seed = 1;
  std::size_t lives = 20;  ///< number of times that the store is opened
  std::size_t writes = 60; ///< number of writes after each opening
  /// Discards unsynced data, as a power failure would. Called while no store is open. If unset, the
  /// store is only closed, or dropped without being closed.
  std::function<void()> lose_power = {};
};

namespace detail {

/// Opens and tests a store repeatedly in one location.
class store_trial {
public:
  store_trial(store_opener opener, conformance_options options)
      : opener_{std::move(opener)}, options_{std::move(options)}, random_{options_.seed},
        work_{options_.seed} {}

  std::string run() {
    for (std::size_t life = 0; life < options_.lives && complaint_.empty(); ++life)
      live(life);
    if (complaint_.empty())
      check_retirement();
    return complaint_;
  }

private:
  static constexpr node_identity first{{7}, 99};

  /// Opens the store, compares its content, writes, and then closes or abandons it.
  void live(std::size_t number) {
    auto store = open(formatted("start {}", number), {.newcomer = number == 0 ? first : later()});
    if (!store)
      return;
    if (store->identity() != first)
      return complain("identity() differs from that of the node that created the store");
    if (!compare(*store))
      return;
    for (std::size_t i = 0; i < options_.writes; ++i) {
      const auto what = work_.next();
      const auto stage = store->stager();
      if (stage && what.base && random_.chance(0.5) && !went_well(stage(*what.base), "stage"))
        return;
      if (!went_well(store->write(what), "write") || !keep_ballot(*store))
        return;
      if (!random_.chance(0.3))
        continue;
      if (!went_well(store->sync(), "sync"))
        return;
      certain_ = work_.model().told();
    }
    if (random_.chance(0.5)) {
      if (went_well(store->close(), "close"))
        certain_ = work_.model().told();
      return;
    }
    store->abandon();
    if (options_.lose_power && random_.chance(0.7))
      options_.lose_power();
  }

  /// Sometimes syncs only the ballot, if the store supports that. Returns false on failure.
  bool keep_ballot(any_store& store) {
    if (!random_.chance(0.1))
      return true;
    const auto done = store.sync_ballot();
    if (!done && done.error().code == errc::storage_full)
      return true; // the store keeps ballots in the log
    if (went_well(done, "sync_ballot"))
      certain_.ballots = work_.model().told().ballots;
    return done.has_value();
  }

  /// Checks that a store opens empty and with a new identity once its old data is retired.
  void check_retirement() {
    if (auto store = open("the last start", {.newcomer = later()})) {
      if (!went_well(store->retire(), "retire") || !went_well(store->close(), "close"))
        return;
    }
    for (const bool anew : {false, true}) {
      const auto newcomer = later();
      auto store = open("the start after retire()", {.newcomer = newcomer, .anew = anew});
      if (!store)
        return;
      if (store->identity() != newcomer)
        return complain("identity() of a new store differs from that of its node");
      const auto found = store->recover();
      if (!found || found->base || !found->entries.empty() || found->vote != ballot{})
        return complain("a new store is not empty");
      if (!went_well(store->write({.vote = ballot{{1}, newcomer.id}}), "write")
          || !went_well(store->close(), "close"))
        return;
    }
  }

  /// Checks that the store recovers all synced writes, and possibly some later writes. The model
  /// continues from the recovered state.
  bool compare(any_store& store) {
    auto found = store.recover();
    if (!found) {
      complain("recover: " + found.error().detail);
      return false;
    }
    auto why = work_.model().complaint(*found, certain_, work_.model().told());
    if (!why.empty())
      complain(std::move(why));
    work_.resume_from(*found);
    certain_ = work_.model().told();
    return complaint_.empty();
  }

  std::optional<any_store> open(const std::string& when, store_wish wish) {
    wish.seed = random_.next();
    auto opened = opener_(wish);
    if (opened)
      return std::move(*opened);
    complain(when + ": open: " + opened.error().detail);
    return std::nullopt;
  }

  bool went_well(const expected<void>& done, const std::string& call) {
    if (!done)
      complain(call + ": " + done.error().detail);
    return done.has_value();
  }

  node_identity later() { return {{random_.next() | 1}, random_.next()}; }

  void complain(std::string why) {
    if (complaint_.empty())
      complaint_ = formatted("{} (seed {})", std::move(why), options_.seed);
  }

  store_opener opener_;
  conformance_options options_;
  random_stream random_;
  store_workload work_;
  store_extent certain_;
  std::string complaint_;
};

} // namespace detail

/// Tests the stores that `opener` opens, and describes the first violation. Returns an empty text
/// if there is none. `opener` must always use the same location, which is empty at the start.
[[nodiscard]] inline std::string check_store(store_opener opener,
                                             conformance_options options = {}) {
  return detail::store_trial{std::move(opener), std::move(options)}.run();
}

} // namespace understudy::testing
