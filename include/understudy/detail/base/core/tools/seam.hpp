// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The seam between an application and the engine.
///
/// The headers that applications include only declare the engine's functions. Files named
/// *.ipp define them. A program that links `understudy::compiled` finds them in the library.
/// Another program includes engine.hpp in one file. Both define `UNDERSTUDY_COMPILED`.
/// All other programs get the definitions with the declarations, and compile them in each file.
///
/// The engine also has the common instances of the structures, in the folders named compiled/.

#ifdef UNDERSTUDY_COMPILED
#define UNDERSTUDY_SEAM
#else
#define UNDERSTUDY_SEAM inline
#endif

/// Declares that the engine defines an instance of a function template, which is not inline.
#define UNDERSTUDY_DECLARE_INSTANCE(...) extern template decltype(__VA_ARGS__) __VA_ARGS__
/// Defines an instance of a function template in the engine.
#define UNDERSTUDY_DEFINE_INSTANCE(...) template decltype(__VA_ARGS__) __VA_ARGS__
