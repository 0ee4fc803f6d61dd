// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines the part of engine.hpp that needs no CAF. Include it in one file of a program.

#ifndef UNDERSTUDY_COMPILED
#error "a program that includes the engine in one file needs -DUNDERSTUDY_COMPILED in all its files"
#endif

#include <understudy/detail/base/core/errors/error_counts.ipp>
#include <understudy/detail/base/core/log/snapshot.ipp>
#include <understudy/detail/base/core/text/formatted.ipp>
#include <understudy/detail/base/core/text/utc_text.ipp>
#include <understudy/detail/base/core/tools/bytes.ipp>
#include <understudy/detail/base/core/versions/service_name.ipp>
#include <understudy/detail/base/machine/kind_outline.ipp>
#include <understudy/detail/base/machine/request_entries.ipp>
#include <understudy/detail/base/security/cluster_key.ipp>
#include <understudy/detail/base/security/credentials.ipp>
#include <understudy/detail/base/wire/description.ipp>
#include <understudy/detail/base/wire/layout.ipp>
#include <understudy/detail/base/wire/request.ipp>
#include <understudy/detail/base/wire/versioned.ipp>
#include <understudy/detail/named/mailboxes/compiled/mailboxes.ipp>
#include <understudy/detail/runtime/observe/events.ipp>
#include <understudy/detail/runtime/recovery/remains.ipp>
#include <understudy/detail/runtime/recovery/remains_image.ipp>
#include <understudy/detail/runtime/recovery/survivors.ipp>
#include <understudy/detail/runtime/status/node_metrics.ipp>
#include <understudy/detail/runtime/status/status.ipp>
#include <understudy/detail/structures/tables/compiled/event_index.ipp>
#include <understudy/detail/structures/tables/compiled/keys.ipp>
#include <understudy/detail/structures/tables/compiled/locks.ipp>
#include <understudy/detail/structures/tables/compiled/queue.ipp>
