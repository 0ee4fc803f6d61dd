// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides all that a route or a hook needs to call named actors and state machines. With the
/// compiled library it includes no CAF. docs/developing/services.md is the manual.

#include <understudy/api/async_calls.hpp>
#include <understudy/json/json_codec.hpp>
#include <understudy/named/name_calls.hpp>
#include <understudy/service/authorize.hpp>
#include <understudy/service/router.hpp>

#ifndef UNDERSTUDY_COMPILED
#include <understudy/named.hpp>
#include <understudy/service.hpp>
#endif
