// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Provides actors that outlive the process that runs them. docs/developing/named-actors.md is the
/// manual.

#include <understudy/named/hosted_kind.hpp>
#include <understudy/named/named_client.hpp>
#include <understudy/named/named_host.hpp>
#include <understudy/named/short_form.hpp>
