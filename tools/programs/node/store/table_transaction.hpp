// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The parts of a transaction: its tests, its steps and their results.

#include <understudy/core/ids.hpp>
#include <understudy/core/time.hpp>
#include <understudy/structures/revision.hpp>

#include "table_values.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace node_program {

/// A condition on one key. The numbers of the kinds never change.
struct key_test {
  enum class kind : std::uint8_t {
    revision_in = 0,     ///< one of `revisions` accepts the revision, which is 0 for a missing key
    revision_not_in = 1, ///< none of `revisions` accepts the revision
    value_is = 2,        ///< the key exists, and has `value`
    token_is = 3,        ///< the key is a lock, whose holder has `token`
  };

  kind what = kind::revision_in;
  std::string key = {};
  std::vector<understudy::structures::condition> revisions = {};
  std::string value = {};
  understudy::log_index token = {};

  /// Returns true if a test of the revision holds.
  [[nodiscard]] bool accepts(understudy::log_index revision) const {
    const auto has_it = [&](const auto& some) { return some.accepts(revision); };
    return std::ranges::any_of(revisions, has_it) == (what == kind::revision_in);
  }

  template <class Archive> void serialize(Archive& archive) {
    archive(what, key, revisions, value, token);
  }
};

/// A read or a write of one key. The numbers of the kinds never change.
struct key_step {
  enum class kind : std::uint8_t {
    get = 0,
    describe = 1, ///< reads a key without its value
    put = 2,
    erase = 3,
    add = 4,
  };

  kind what = kind::get;
  std::string key = {};
  std::string value = {};
  understudy::interval ttl{0}; ///< with 0, `put` removes the deadline and `add` keeps it
  std::int64_t by = 0;
  bool keep_ttl = false; ///< a key that has a deadline keeps it

  [[nodiscard]] bool writes() const { return what >= kind::put; }

  template <class Archive> void serialize(Archive& archive) {
    archive(what, key, value, ttl, by);
    archive(understudy::added_in<5>(keep_ttl));
  }
};

struct step_result {
  verdict what = verdict::done; ///< `key_missing` is a result here, and fails no transaction
  std::int64_t sum = 0;
  std::optional<key_entry> found = {};

  template <class Archive> void serialize(Archive& archive) { archive(what, sum, found); }
};

/// The reply to a transaction.
struct transacted {
  verdict what = verdict::done;             ///< unless it is `done`, the table is unchanged
  bool succeeded = false;                   ///< all tests have held
  std::optional<std::uint32_t> failed = {}; ///< the position of the step that has caused `what`
  understudy::log_index revision = {};      ///< of all values that the transaction has written
  std::vector<step_result> results = {};    ///< one for each step of the branch that has run
  line_moves moves = {};

  template <class Archive> void serialize(Archive& archive) {
    archive(what, succeeded, failed, revision, results, moves);
  }
};

} // namespace node_program
