// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The one include for an application's own actors and components in a node
/// (docs/reference/parts.md).
///
/// A node has up to 64 parts, and each built-in component can have one. Components send each other
/// notices (core/notices.hpp) within a node, and peer messages (core/messages.hpp) between nodes. A
/// part usually derives from `basic_part`. It lists the types that it takes, and has a handler for
/// each:
/// - `notices`: `on(N&, now, out)`, which forwards with `out.pass_on(n)`.
/// - `peer_messages`: `on(from, M&, now, out)`, which forwards with `out.pass_on(from, m)`.
/// - `outbound_messages`, which the built-in component sends: `on(outbound, N&, now, out)` forwards
///   with `out.tell(n)`, and `on(outbound, to, M&, now, out)` with `out.send(to, m)`.
///
/// A part may copy the lists of a built-in component, such as `puller::notices`. A release can
/// extend those lists, and the part then needs further handlers. A replaced forwarder needs
/// `relayed_requests` for calls through a relay. A wrapped puller slows down while idle only if it
/// takes `keep_fresh`.
///
/// A part in front receives only the listed messages, and the others pass in order. It must forward
/// or answer every request, including queries of the kind `query_kind::read_index`. It can change a
/// command with `decode_command` and `encode_command`. The forwarder decodes and checks each
/// command from a part. A part's error replies count in `understudy_calls_refused_total`, and an
/// `overloaded` without `retry_after` gets the forwarder's default.
///
/// A replacement has all duties of the built-in component, and may contain it. The status omits
/// that component's figures. With a replaced monitor, `journal()` is empty, and `plan_if` and
/// `safe_to_stop` fail with `not_leader`.
///
/// An added part sends `local_call` and `local_order`, and receives `local_answer` and
/// `order_done`. It reaches other nodes through the log. A new `core_view` replaces an unread one.
/// All other notices fill its backlog, including the replies for other added parts. A node's
/// `stop()` waits for the backlog.
///
/// An actor as a part (`as_actor`) sends through its `part_link` at any time. Spawn it with
/// `caf::detached` if it blocks. If it wraps a component, pass that component's outbox to
/// `link.carry_out`. If the actor fails to handle a message, the result depends on the message:
/// - The caller of a `local_call` gets the error.
/// - A peer message, or a notice for an added part, is dropped.
/// - Any other notice stops the node.
///
/// The part waits while its actor skips a message or keeps a promise open.
///
/// In the simulator, parts crash, pause and restart with their node, and an exception fails the
/// run. `run.stall(node, place_of::added_parts, time)` delays their notices. The simulator ignores
/// `backlog_max`, and delivers every `core_view`. parts/make_part.hpp and parts/call_gate.hpp
/// compile without CAF.

#include <understudy/api/component_actor.hpp>
#include <understudy/api/parts.hpp>
