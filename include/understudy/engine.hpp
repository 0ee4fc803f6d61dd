// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines nodes, clients, the structures and named actors, in place of `understudy::compiled`.
///
/// Include it in one file of a program, and compile all files with `-DUNDERSTUDY_COMPILED`.

#include <understudy/engine_pure.hpp>

// The parts that need CAF.
#include <understudy/detail/named/actors/compiled/mail_messages.ipp>
#include <understudy/detail/named/actors/handler_calls.ipp>
#include <understudy/detail/named/actors/named_client.ipp>
#include <understudy/detail/named/actors/named_host.ipp>
#include <understudy/detail/named/actors/serving_state.ipp>
#include <understudy/detail/named/bench/bench.ipp>
#include <understudy/detail/runtime/actors/parts/parts.ipp>
#include <understudy/detail/runtime/actors/replica_actor.ipp>
#include <understudy/detail/runtime/api/caf_errors.ipp>
#include <understudy/detail/runtime/api/encoded_requests.ipp>
#include <understudy/detail/runtime/api/machine_messages.ipp>
#include <understudy/detail/runtime/api/member_route.ipp>
#include <understudy/detail/runtime/api/message_code.ipp>
#include <understudy/detail/runtime/command_line/config_options.ipp>
#include <understudy/detail/runtime/start/node_body.ipp>
#include <understudy/detail/runtime/start/node_remains.ipp>
#include <understudy/detail/runtime/start/start.ipp>
#include <understudy/detail/runtime/start/watch_cursor.ipp>
#include <understudy/detail/runtime/transport/tcp_network.ipp>
#include <understudy/detail/runtime/transport/tcp_options.ipp>
#include <understudy/detail/runtime/transport/tcp_seed.ipp>
#include <understudy/detail/structures/leases/compiled/key_messages.ipp>
#include <understudy/detail/structures/leases/compiled/lock_client.ipp>
#include <understudy/detail/structures/leases/compiled/queue_client.ipp>
#include <understudy/detail/structures/leases/lease_handler.ipp>
#include <understudy/detail/structures/leases/singleton.ipp>
#include <understudy/detail/structures/topics/feed/compiled/subscribers.ipp>
#include <understudy/detail/structures/topics/feed/compiled/topic_feed.ipp>
