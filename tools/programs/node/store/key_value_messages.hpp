// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Registers the messages between the table and its callers with CAF.

#include <understudy/api/caf_version.hpp>

#include "key_value.hpp"

UNDERSTUDY_MESSAGES(node_program_messages, node_program::key_value::put,
                    node_program::key_value::erase, node_program::key_value::compare_and_set,
                    node_program::key_value::add, node_program::key_value::limit,
                    node_program::key_value::clear, node_program::key_value::written,
                    node_program::key_value::get, node_program::key_value::size,
                    node_program::key_value::totals, node_program::key_value::lookup,
                    node_program::key_value::put_for, node_program::key_value::touch,
                    node_program::key_value::lock, node_program::key_value::unlock,
                    node_program::key_value::freed, node_program::key_value::compare_and_set_for,
                    node_program::key_value::add_for, node_program::key_value::transact,
                    node_program::transacted, node_program::key_value::enter_line,
                    node_program::key_value::attend, node_program::key_value::leave_line,
                    node_program::key_value::read, node_program::key_value::found,
                    node_program::key_value::list, node_program::key_value::page)
