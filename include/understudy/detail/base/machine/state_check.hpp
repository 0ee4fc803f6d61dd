// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Describes a check of this build against the replicated state, in bytes.

#include <understudy/core/bytes.hpp>
#include <understudy/core/errors.hpp>
#include <understudy/core/machine_port.hpp>

#include <functional>

namespace understudy::detail {

struct state_check {
  bytes query = {};
  std::function<expected<void>(const bytes& reply)> judge = {}; ///< empty: there is no check

  /// A state that cannot answer the query passes.
  [[nodiscard]] expected<void> run(const machine_port& on) const {
    if (!judge)
      return {};
    const auto got = on.answer(query, {});
    return got ? judge(*got) : expected<void>{};
  }
};

} // namespace understudy::detail
