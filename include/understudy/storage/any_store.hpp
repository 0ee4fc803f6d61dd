// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Holds a node's log store of any type, and opens it at startup.
///
/// The type of a node does not depend on its store. To use another store, pass a `store_opener`:
///
/// \code
/// options.store = [](const store_wish& wish) {
///   return open_any(my_store::open("data.db", wish));
/// };
/// \endcode

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/log/store_write.hpp>
#include <understudy/detail/cluster/storage/counters.hpp>
#include <understudy/detail/cluster/storage/retirement.hpp>
#include <understudy/storage/load_progress.hpp>
#include <understudy/storage/log_store.hpp>

#include <chrono>
#include <concepts>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Holds a `node_store` of any type, and measures its syncs.
class any_store {
public:
  using wall_time = std::chrono::system_clock::time_point;

  // The check for `any_store` comes first. Otherwise a move would evaluate `node_store<any_store>`.
  template <class S>
    requires(!std::same_as<S, any_store> && node_store<S>)
  explicit any_store(S store, wall_time first_snapshot_time = {})
      : held_{std::make_unique<model<S>>(std::move(store))},
        first_snapshot_time_{first_snapshot_time} {}

  [[nodiscard]] expected<void> write(const store_write& what) { return held_->write(what); }
  [[nodiscard]] expected<void> sync() {
    const auto begun = std::chrono::steady_clock::now();
    auto done = held_->sync();
    if (done)
      counters_.sync_latency.add(std::chrono::steady_clock::now() - begun);
    return done;
  }
  /// Fails with `storage_full` if the store has no `sync_ballot`.
  [[nodiscard]] expected<void> sync_ballot() { return held_->sync_ballot(); }
  /// Succeeds if the store has no `check_files`.
  [[nodiscard]] expected<void> check_files() { return held_->check_files(); }
  /// Returns 0 if the store has no `free_bytes`.
  [[nodiscard]] std::uint64_t free_bytes() const { return held_->free_bytes(); }
  /// Returns `ample` if the store has no `space`.
  [[nodiscard]] log_space space() const { return held_->space(); }
  /// Returns 0 if the store has no `left_out`.
  [[nodiscard]] log_index left_out() const { return held_->left_out(); }

  /// Returns the highest index if the store has no `files_after`.
  [[nodiscard]] log_index files_after() const { return held_->files_after(); }
  [[nodiscard]] expected<recovered_state> recover() { return held_->recover(); }
  [[nodiscard]] node_identity identity() const { return held_->identity(); }
  [[nodiscard]] expected<void> close() { return held_->close(); }
  /// Passes `why` on if the store's `retire` takes it.
  [[nodiscard]] expected<void> retire(storage::retirement why = storage::retirement::departed) {
    return held_->retire(why);
  }

  /// Returns an empty function if the store has no `stager`.
  [[nodiscard]] snapshot_stager stager() { return held_->stager(); }
  /// Returns an empty function unless the store streams.
  [[nodiscard]] draft_maker drafts() { return held_->drafts(); }
  [[nodiscard]] std::vector<stored_run> take_runs() { return held_->take_runs(); }

  [[nodiscard]] const store_counters& counters() const { return counters_; }
  /// Returns the date of the snapshot that the store was opened with; the epoch if it is unknown.
  [[nodiscard]] wall_time first_snapshot_time() const { return first_snapshot_time_; }

  /// Closes the store without a sync, as a killed process would. Do not use the store afterwards.
  void abandon() { held_.reset(); }

private:
  struct base {
    base() = default;
    base(const base&) = delete;
    base& operator=(const base&) = delete;
    virtual ~base() = default;
    virtual expected<void> write(const store_write& what) = 0;
    virtual expected<void> sync() = 0;
    virtual expected<void> sync_ballot() = 0;
    virtual expected<void> check_files() = 0;
    virtual std::uint64_t free_bytes() const = 0;
    virtual log_space space() const = 0;
    virtual log_index left_out() const = 0;
    virtual log_index files_after() const = 0;
    virtual expected<recovered_state> recover() = 0;
    virtual node_identity identity() = 0;
    virtual expected<void> close() = 0;
    virtual expected<void> retire(storage::retirement why) = 0;
    virtual snapshot_stager stager() = 0;
    virtual draft_maker drafts() = 0;
    virtual std::vector<stored_run> take_runs() = 0;
  };

  template <class S> struct model final : base {
    explicit model(S s) : store{std::move(s)} {}
    expected<void> write(const store_write& what) override {
      if (streaming_store<S> || !what.base || !what.base->file)
        return store.write(what);
      return what.base->loaded().and_then([&](snapshot whole) {
        auto in_memory = what;
        in_memory.base = std::make_shared<const snapshot>(std::move(whole));
        return store.write(in_memory);
      });
    }
    expected<void> sync() override { return store.sync(); }
    expected<void> sync_ballot() override {
      if constexpr (ballot_keeper<S>)
        return store.sync_ballot();
      else
        return fail(errc::storage_full, "this store cannot sync a ballot without the log");
    }
    expected<void> check_files() override {
      if constexpr (detail::file_checker<S>)
        return store.check_files();
      else
        return {};
    }
    std::uint64_t free_bytes() const override {
      if constexpr (detail::space_reporter<S>)
        return store.free_bytes();
      else
        return 0;
    }
    log_space space() const override {
      if constexpr (detail::reserve_keeper<S>)
        return store.space();
      else
        return log_space::ample;
    }
    log_index left_out() const override {
      if constexpr (snapshot_leaver<S>)
        return store.left_out();
      else
        return {};
    }
    log_index files_after() const override {
      if constexpr (detail::file_keeper<S>)
        return store.files_after();
      else
        return {UINT64_MAX};
    }

    expected<recovered_state> recover() override { return store.recover(); }
    node_identity identity() override { return store.identity(); }
    expected<void> close() override { return store.close(); }
    expected<void> retire([[maybe_unused]] storage::retirement why) override {
      if constexpr (requires { store.retire(why); })
        return store.retire(why);
      else
        return store.retire();
    }
    snapshot_stager stager() override {
      if constexpr (requires { store.stager(); })
        return store.stager();
      else
        return {};
    }
    draft_maker drafts() override {
      if constexpr (streaming_store<S>)
        return store.drafts();
      else
        return {};
    }
    std::vector<stored_run> take_runs() override {
      if constexpr (streaming_store<S>)
        return store.take_runs();
      else
        return {};
    }

    S store;
  };

  std::unique_ptr<base> held_;
  wall_time first_snapshot_time_;
  store_counters counters_;
};

static_assert(node_store<any_store>);

/// The options with which a starting node opens its store.
struct store_wish {
  node_identity newcomer = {}; ///< owner of a newly created store
  bool anew = false;           ///< moves existing files aside, and creates a new store
  std::uint64_t seed = 0;      ///< seed of the store's random numbers
  load_hook on_loading = {};   ///< receives the progress of reading; may be empty
  std::string service = {};    ///< service that the store must belong to; empty: any
};

/// Opens a node's store, or creates it.
using store_opener = std::function<expected<any_store>(const store_wish&)>;

/// Wraps an opened store, or returns its error.
template <node_store S> [[nodiscard]] expected<any_store> open_any(expected<S> store) {
  if (!store)
    return std::unexpected<failure>{std::move(store.error())};
  return any_store{std::move(*store)};
}

} // namespace understudy
