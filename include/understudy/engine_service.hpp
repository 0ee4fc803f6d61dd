// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Adds `run_service` and the admin port to engine.hpp. Include it in one file of a program.

#ifndef UNDERSTUDY_COMPILED
#error "a program that includes the engine in one file needs -DUNDERSTUDY_COMPILED in all its files"
#endif

#include <understudy/admin/admin_table_engine.hpp>
#include <understudy/http/http_server_engine.hpp>
#include <understudy/http/io_loop_engine.hpp>
#include <understudy/json/catalog_engine.hpp>
#include <understudy/json/converter_engine.hpp>
#include <understudy/json/structure_requests_engine.hpp>
#include <understudy/service/admin_port_engine.hpp>
#include <understudy/service/application_engine.hpp>
#include <understudy/service/service_options_engine.hpp>
