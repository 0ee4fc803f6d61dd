// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Models the states that a log store may hold after a crash.
///
/// Of the writes since the last `sync`, a `log_store` may keep any prefix, and any one of the
/// ballots. The model receives the same writes as the store. It records the state after each
/// snapshot, truncation and entry, to recognize a recovered state.

#include <understudy/core/digest.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/detail/base/core/log/recovered_state.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>
#include <understudy/detail/cluster/storage/memory_store.hpp>
#include <understudy/storage/entry_record.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace understudy::testing {

/// Returns a hash of the content of a log and its snapshot, independent of how they are stored.
[[nodiscard]] inline std::uint64_t fingerprint_of(const recovered_state& state) {
  std::uint64_t print = 0;
  if (state.base) {
    const auto members = wire::encode(state.base->members.index, state.base->members.content
                                                                     ? *state.base->members.content
                                                                     : configuration{});
    const auto rest = wire::encode(state.base->at, state.base->stamp, state.base->digest);
    print = digest_of(state.base->image.view(), digest_of(members.view(), digest_of(rest.view())));
  }
  std::vector<std::byte> record;
  for (const auto& e : state.entries) {
    const storage::entry_record image{e};
    record.resize(image.size_bytes());
    image.write(record.data());
    print = digest_of(record, print + 1);
  }
  return print;
}

/// A position in the writes to a store, counted in log steps and in ballots.
struct store_extent {
  std::size_t steps = 0;
  std::size_t ballots = 0;
};

/// Records every state that a store passes through.
class store_model {
public:
  /// Records a write that the store also receives.
  void write(const store_write& what) {
    if (what.base)
      step({.base = what.base});
    if (what.keep)
      step({.keep = what.keep});
    for (const auto& e : what.entries)
      step({.entries = {e}});
    if (what.vote)
      ballots_.push_back(*what.vote);
  }

  /// Continues from the state that a restarted process has recovered.
  void resume_from(const recovered_state& found) {
    now_ = {};
    const auto done
        = now_.write({.base = found.base, .entries = found.entries, .vote = found.vote});
    UNDERSTUDY_ASSERT(done, "memory does not fail");
    prints_ = {fingerprint_of(found)};
    ballots_ = {found.vote};
  }

  /// Returns the extent of all writes so far.
  [[nodiscard]] store_extent told() const { return {prints_.size() - 1, ballots_.size() - 1}; }

  /// Returns the reason why a store that synced up to `certain` and received writes up to `told`
  /// cannot hold `found`. Empty if it can.
  [[nodiscard]] std::string complaint(const recovered_state& found, store_extent certain,
                                      store_extent told) const {
    const auto has = [](const auto& all, std::size_t from, std::size_t to, const auto& one) {
      const auto first = all.begin() + static_cast<std::ptrdiff_t>(from);
      const auto last = all.begin() + static_cast<std::ptrdiff_t>(to) + 1;
      return std::find(first, last, one) != last;
    };
    constexpr auto wrong = " was never written, or is older than the last sync";
    if (!has(ballots_, certain.ballots, told.ballots, found.vote))
      return formatted("recover: the vote for {} in term {}{}", found.vote.vote.value,
                       found.vote.term.value, wrong);
    if (!has(prints_, certain.steps, told.steps, fingerprint_of(found)))
      return formatted(
          "recover: the log with {} entries{}{}", found.entries.size(),
          found.entries.empty() ? "" : " up to " + std::to_string(found.entries.back().index.value),
          wrong);
    return {};
  }

  /// Returns the log with all writes applied.
  [[nodiscard]] const memory_store& now() const { return now_; }

private:
  void step(const store_write& one) {
    const auto done = now_.write(one);
    UNDERSTUDY_ASSERT(done, "memory does not fail");
    prints_.push_back(fingerprint_of(*now_.recover()));
  }

  memory_store now_;
  std::vector<std::uint64_t> prints_{fingerprint_of({})}; ///< after each step
  std::vector<ballot> ballots_{ballot{}};
};

} // namespace understudy::testing
