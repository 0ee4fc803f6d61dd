// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Marks the functions that run for each command, and their rare branches.
///
/// The engine is one large translation unit, in which g++ stops inlining even small functions. The
/// marks save a raft core a fifth of its instructions. They do not change any behavior.

#if defined(__GNUC__) && !defined(__clang__) && !defined(__SANITIZE_ADDRESS__)
/// Inlines all calls of a function, at any depth, except those of `UNDERSTUDY_RARE` functions.
#define UNDERSTUDY_HOT [[gnu::flatten]]
/// Keeps a function out of its `UNDERSTUDY_HOT` callers.
#define UNDERSTUDY_RARE [[gnu::noinline]]
#else
#define UNDERSTUDY_HOT
#define UNDERSTUDY_RARE
#endif
