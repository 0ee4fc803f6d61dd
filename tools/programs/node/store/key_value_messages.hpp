// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Registers the messages between the table and its callers with CAF.

#include <understudy/api/machine_type_ids.hpp>

#include "key_value.hpp"

UNDERSTUDY_MESSAGES_OF(node_program_messages, node_program::key_value)
