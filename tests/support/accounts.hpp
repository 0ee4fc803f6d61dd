// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// A state machine for tests of views. Its balances add up to 0 after each complete entry.

#include <understudy/core/cow_map.hpp>
#include <understudy/machine.hpp>

#include <stdexcept>

namespace test_support {

struct accounts {
  struct transfer {
    using reply = int; ///< the number of transfers so far
    int from = 0;
    int to = 1;
    bool throws_halfway = false;
    template <class Archive> void serialize(Archive& archive) { archive(from, to, throws_halfway); }
  };
  struct balance {
    using reply = int;
    int of = 0;
    template <class Archive> void serialize(Archive& archive) { archive(of); }
  };
  using commands = understudy::commands<transfer>;
  using queries = understudy::queries<balance>;

  int apply(const transfer& what) {
    --balances[what.from];
    if (what.throws_halfway)
      throw std::runtime_error{"butterfingers"};
    ++balances[what.to];
    return ++transfers;
  }

  [[nodiscard]] int query(const balance& what) const {
    if (what.of < 0)
      understudy::refuse("an account has no negative number");
    return balances.at(what.of);
  }

  [[nodiscard]] int total() const {
    int sum = 0;
    for (const auto& [account, amount] : balances)
      sum += amount;
    return sum;
  }

  understudy::cow_map<int, int> balances;
  int transfers = 0;
  template <class Archive> void serialize(Archive& archive) { archive(balances, transfers); }
  [[nodiscard]] accounts freeze() const { return *this; }
};

} // namespace test_support
