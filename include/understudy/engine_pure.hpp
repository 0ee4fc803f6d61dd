// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the part of engine.hpp that needs no CAF. Include it in one file of a program.

#ifndef UNDERSTUDY_COMPILED
#error "a program that includes the engine in one file needs -DUNDERSTUDY_COMPILED in all its files"
#endif

#include <understudy/core/bytes_engine.hpp>
#include <understudy/core/error_counts_engine.hpp>
#include <understudy/core/service_name_engine.hpp>
#include <understudy/core/snapshot_engine.hpp>
#include <understudy/observe/events_engine.hpp>
#include <understudy/recovery/remains_engine.hpp>
#include <understudy/recovery/remains_image_engine.hpp>
#include <understudy/recovery/survivors_engine.hpp>
#include <understudy/security/cluster_key_engine.hpp>
#include <understudy/security/credentials_engine.hpp>
#include <understudy/status/node_metrics_engine.hpp>
#include <understudy/status/status_engine.hpp>
#include <understudy/structures/compiled/event_index_engine.hpp>
#include <understudy/structures/compiled/keys_engine.hpp>
#include <understudy/structures/compiled/locks_engine.hpp>
#include <understudy/structures/compiled/mailboxes_engine.hpp>
#include <understudy/structures/compiled/queue_engine.hpp>
#include <understudy/wire/description_engine.hpp>
#include <understudy/wire/layout_engine.hpp>
#include <understudy/wire/versioned_engine.hpp>
