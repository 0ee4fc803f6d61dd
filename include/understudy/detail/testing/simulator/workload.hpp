// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A state machine that counts, and a ledger that checks its replies.
///
/// Every caller has its own counter. Each command increments it and returns the new value, so the
/// replies show the order of application. A command applied twice leaves a gap. A command lost
/// after its acknowledgement makes a number repeat.

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/detail/base/core/text/formatted.hpp>
#include <understudy/machine.hpp>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>

namespace understudy::testing {

/// Counts, for each caller, the commands that were applied.
struct tally {
  /// Increments the counter of `who`. The reply is the new value.
  struct bump {
    using reply = std::uint64_t;
    std::uint64_t who = 0;
    /// Pads the command. If it ends in `r`, the command is refused while the counter is odd. So a
    /// refused command could succeed if it were applied again later.
    std::string ballast = {};

    template <class Archive> void serialize(Archive& archive) { archive(who, ballast); }
  };

  /// Reads the counter of `who`.
  struct count {
    using reply = std::uint64_t;
    std::uint64_t who = 0;

    template <class Archive> void serialize(Archive& archive) { archive(who); }
  };

  using commands = understudy::commands<bump>;
  using queries = understudy::queries<count>;
  static constexpr bool refuses_first = true;

  std::uint64_t apply(const bump& c) {
    if (broken && *broken)
      throw std::runtime_error{"the machine was broken"};
    if (c.ballast.ends_with('r') && query(count{c.who}) % 2 == 1)
      refuse("the number is odd");
    return ++counts[c.who];
  }
  /// Records the version in the state, so nodes that switch at different entries differ.
  void use_version(std::uint32_t version) { counts[noted_versions] += version; }

  std::uint64_t query(const count& q) const {
    const auto found = counts.find(q.who);
    return found == counts.end() ? 0 : found->second;
  }

  static constexpr std::uint64_t noted_versions = ~std::uint64_t{0}; ///< a key of no caller
  std::map<std::uint64_t, std::uint64_t> counts = {};
  const bool* broken = nullptr; ///< `apply` throws while this flag is true

  template <class Archive> void serialize(Archive& archive) { archive(counts); }
};

/// Records the requests and replies of one caller of a `tally`. Each check returns the violation,
/// or nothing.
class tally_ledger {
public:
  /// Records that a command was sent, and returns the highest number known so far. The reply to a
  /// command must exceed that number, and the reply to a linearizable query must reach it (I7).
  std::uint64_t asked_to_bump() {
    ++asked_;
    return highest_;
  }
  [[nodiscard]] std::uint64_t asked_to_count() const { return highest_; }

  /// Checks the result of a `bump` that was sent when `floor` was known.
  [[nodiscard]] std::optional<std::string> bumped(std::uint64_t floor,
                                                  const expected<std::uint64_t>& count) {
    ++ended_;
    if (!count) {
      (is_uncertain(count.error().code) ? uncertain_ : refused_) += 1;
      return std::nullopt;
    }
    if (*count <= floor)
      return formatted("a command returned {}, but {} was known before it was sent", *count, floor);
    if (!counted_.insert(*count).second)
      return formatted("two commands returned {}", *count);
    highest_ = std::max(highest_, *count);
    return std::nullopt;
  }

  /// Checks the reply to a `count` that was sent when `floor` was known.
  [[nodiscard]] std::optional<std::string> counted(std::uint64_t floor, std::uint64_t count) {
    highest_ = std::max(highest_, count);
    if (count < floor)
      return formatted("a read returned {}, but {} was known before it was sent", count, floor);
    if (count > asked_)
      return formatted("a read returned {}, but only {} commands were sent", count, asked_);
    return std::nullopt;
  }

  /// Checks that the state machine's final counter agrees with the replies (I8).
  [[nodiscard]] std::optional<std::string> wrong_in_the_end(std::uint64_t held) const {
    const auto certain = counted_.size();
    if (held < certain || held > certain + uncertain_)
      return formatted("the state machine counted {} commands, but {} were acknowledged and {} "
                       "have an unknown outcome",
                       held, certain, uncertain_);
    if (!counted_.empty() && *counted_.rbegin() > held)
      return formatted("command {} was acknowledged, but the state machine counted only {}",
                       *counted_.rbegin(), held);
    return std::nullopt;
  }

  [[nodiscard]] std::uint64_t asked() const { return asked_; }
  [[nodiscard]] std::uint64_t open() const { return asked_ - ended_; }
  [[nodiscard]] std::uint64_t acknowledged() const { return counted_.size(); }
  [[nodiscard]] std::uint64_t uncertain() const { return uncertain_; }
  [[nodiscard]] std::uint64_t refused() const { return refused_; }

private:
  std::uint64_t asked_ = 0;
  std::uint64_t ended_ = 0;
  std::uint64_t uncertain_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t highest_ = 0;
  std::set<std::uint64_t> counted_;
};

} // namespace understudy::testing
