// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The seam between an application and the engine.
///
/// The headers that applications include only declare the engine's functions. Headers named
/// *_engine.hpp define them. A program that links `understudy::compiled` finds them in the library.
/// Other programs get the definitions with the declarations, and compile them in each file.

#ifdef UNDERSTUDY_COMPILED
#define UNDERSTUDY_SEAM
#else
#define UNDERSTUDY_SEAM inline
#endif
