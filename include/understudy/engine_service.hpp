// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adds `run_service` and the admin port to engine.hpp. Include it in one file of a program.

#ifndef UNDERSTUDY_COMPILED
#error "a program that includes the engine in one file needs -DUNDERSTUDY_COMPILED in all its files"
#endif

#include <understudy/detail/service/actors/compiled/actors_service.ipp>
#include <understudy/detail/service/admin/admin_table.ipp>
#include <understudy/detail/service/http/http_server.ipp>
#include <understudy/detail/service/http/io_loop.ipp>
#include <understudy/detail/service/json/catalog.ipp>
#include <understudy/detail/service/json/converter.ipp>
#include <understudy/detail/service/json/structure_requests.ipp>
#include <understudy/detail/service/process/admin_port.ipp>
#include <understudy/detail/service/process/application.ipp>
#include <understudy/detail/service/process/service_options.ipp>
