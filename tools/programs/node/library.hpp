// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets the node program use the library's parts for routes by their short names. They are
/// internal: an application needs only `admin_options::offers` and `service::route`.

// Helpers for options, tokens and metrics.
#include <understudy/core/digest.hpp>
#include <understudy/core/text_file.hpp>
#include <understudy/detail/base/core/text/nearest_name.hpp>
#include <understudy/detail/cluster/protocol/endpoint.hpp>
#include <understudy/detail/cluster/roster/roster.hpp>
#include <understudy/detail/runtime/observe/metric_text.hpp>
#include <understudy/roster/settings.hpp>

// Requests and responses.
#include <understudy/detail/service/admin/admin_types.hpp>
#include <understudy/detail/service/admin/event_log.hpp>
#include <understudy/detail/service/admin/exit_code.hpp>
#include <understudy/detail/service/admin/http_metrics.hpp>
#include <understudy/detail/service/admin/probes.hpp>
#include <understudy/detail/service/admin/process_metrics.hpp>
#include <understudy/detail/service/admin/status_json.hpp>
#include <understudy/detail/service/http/call_parameters.hpp>
#include <understudy/detail/service/http/entity_tags.hpp>
#include <understudy/detail/service/http/error_answer.hpp>
#include <understudy/detail/service/http/event_stream.hpp>
#include <understudy/detail/service/http/http_limits.hpp>
#include <understudy/detail/service/http/http_parameters.hpp>
#include <understudy/detail/service/http/http_routes.hpp>
#include <understudy/detail/service/http/http_target.hpp>
#include <understudy/detail/service/http/io_loop.hpp>
#include <understudy/detail/service/http/json_bodies.hpp>
#include <understudy/detail/service/http/json_bytes.hpp>
#include <understudy/detail/service/http/openapi.hpp>
#include <understudy/detail/service/http/port_checks.hpp>
#include <understudy/detail/service/http/receipt_headers.hpp>
#include <understudy/detail/service/http/session_routes.hpp>

namespace node_program {

using namespace understudy::web;

} // namespace node_program
