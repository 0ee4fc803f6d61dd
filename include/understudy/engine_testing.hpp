// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adds the simulator to engine.hpp or engine_pure.hpp. Include it in one file of a program.

#ifndef UNDERSTUDY_COMPILED
#error "a program that includes the engine in one file needs -DUNDERSTUDY_COMPILED in all its files"
#endif

#include <understudy/detail/testing/releases/compatibility.ipp>
#include <understudy/detail/testing/simulator/simulated_run.ipp>
