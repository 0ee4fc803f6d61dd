// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adds the simulator to engine.hpp or engine_pure.hpp. Include it in one file of a program.

#ifndef UNDERSTUDY_COMPILED
#error "a program that includes the engine in one file needs -DUNDERSTUDY_COMPILED in all its files"
#endif

#include <understudy/testing/releases/compatibility_engine.hpp>
#include <understudy/testing/scripts/play_engine.hpp>
#include <understudy/testing/simulator/simulated_run_engine.hpp>
#include <understudy/testing/sweeps/sweep_engine.hpp>
