// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides kinds of named actors, their handlers and `run_actors`. With the compiled library it
/// includes no CAF, so a file compiles in seconds. docs/developing/named-actors.md is the manual.

#include <understudy/named/hosted_kind.hpp>
#include <understudy/named/named_handle.hpp>
#include <understudy/service/kind_tables.hpp>
#include <understudy/service/run_actors.hpp>

#ifndef UNDERSTUDY_COMPILED
#include <understudy/named.hpp>
#include <understudy/service.hpp>
#endif
