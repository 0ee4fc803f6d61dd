// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the node program use the library's parts for routes by their short names. They are
/// internal: an application needs only `admin_options::offers` and `service::route`.

// Helpers for options, tokens and metrics.
#include <understudy/core/digest.hpp>
#include <understudy/core/nearest_name.hpp>
#include <understudy/core/text_file.hpp>
#include <understudy/observe/metric_text.hpp>
#include <understudy/protocol/endpoint.hpp>
#include <understudy/roster/roster.hpp>
#include <understudy/roster/settings.hpp>

// Requests and responses.
#include <understudy/admin/admin_types.hpp>
#include <understudy/admin/event_log.hpp>
#include <understudy/admin/exit_code.hpp>
#include <understudy/admin/http_metrics.hpp>
#include <understudy/admin/probes.hpp>
#include <understudy/admin/process_metrics.hpp>
#include <understudy/admin/status_json.hpp>
#include <understudy/http/call_parameters.hpp>
#include <understudy/http/entity_tags.hpp>
#include <understudy/http/error_answer.hpp>
#include <understudy/http/event_stream.hpp>
#include <understudy/http/http_limits.hpp>
#include <understudy/http/http_parameters.hpp>
#include <understudy/http/http_routes.hpp>
#include <understudy/http/http_target.hpp>
#include <understudy/http/io_loop.hpp>
#include <understudy/http/json_bodies.hpp>
#include <understudy/http/json_bytes.hpp>
#include <understudy/http/openapi.hpp>
#include <understudy/http/port_checks.hpp>
#include <understudy/http/receipt_headers.hpp>
#include <understudy/http/session_routes.hpp>

namespace node_program {

using namespace understudy::web;

} // namespace node_program
