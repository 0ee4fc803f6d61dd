// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <benchmark/benchmark.h>

#include <exception>

namespace benchmarks {

/// Runs a benchmark and reports an exception as its error, so that the other benchmarks continue.
template <class Measure> void guarded(benchmark::State& state, const Measure& measure) {
  try {
    measure();
  } catch (const std::exception& e) {
    state.SkipWithError(e.what());
  }
}

} // namespace benchmarks
