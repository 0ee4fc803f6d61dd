// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Defines nodes, clients, the structures and named actors, in place of `understudy::compiled`.
///
/// Include it in one file of a program, and compile all files with `-DUNDERSTUDY_COMPILED`.

#include <understudy/engine_pure.hpp>

// The parts that need CAF.
#include <understudy/actors/parts/parts_engine.hpp>
#include <understudy/actors/replica_actor_engine.hpp>
#include <understudy/api/caf_errors_engine.hpp>
#include <understudy/api/machine_messages_engine.hpp>
#include <understudy/api/member_route_engine.hpp>
#include <understudy/api/message_code_engine.hpp>
#include <understudy/coordination/compiled/key_messages_engine.hpp>
#include <understudy/coordination/compiled/lock_client_engine.hpp>
#include <understudy/coordination/compiled/queue_client_engine.hpp>
#include <understudy/coordination/lease_handler_engine.hpp>
#include <understudy/coordination/singleton_engine.hpp>
#include <understudy/fanout/feed/compiled/subscribers_engine.hpp>
#include <understudy/fanout/feed/compiled/topic_feed_engine.hpp>
#include <understudy/named/bench/bench_engine.hpp>
#include <understudy/named/compiled/mail_messages_engine.hpp>
#include <understudy/named/handler_calls_engine.hpp>
#include <understudy/named/named_client_engine.hpp>
#include <understudy/named/named_host_engine.hpp>
#include <understudy/start/node_body_engine.hpp>
#include <understudy/start/node_remains_engine.hpp>
#include <understudy/start/start_engine.hpp>
#include <understudy/start/watch_cursor_engine.hpp>
#include <understudy/transport/config_options_engine.hpp>
#include <understudy/transport/tcp_network_engine.hpp>
#include <understudy/transport/tcp_options_engine.hpp>
#include <understudy/transport/tcp_seed_engine.hpp>
