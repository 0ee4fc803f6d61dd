// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Includes the models whose histories can be checked: a compare-and-set register, texts under
/// keys, and any replicable state machine. model_rules.hpp lists the requirements for a new model.

#include <understudy/detail/testing/checker/key_value_model.hpp> // IWYU pragma: export
#include <understudy/detail/testing/checker/machine_model.hpp>   // IWYU pragma: export
#include <understudy/detail/testing/checker/register_model.hpp>  // IWYU pragma: export
