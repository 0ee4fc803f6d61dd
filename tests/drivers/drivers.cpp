// SPDX-License-Identifier: BSL-1.0

// Compiles the entry points of the drivers, which only our own tests and tools use.

#include "drivers/scripts/play.ipp"
#include "drivers/sweeps/sweep.ipp"
