// SPDX-License-Identifier: BSL-1.0
#include <understudy/engine.hpp>         // nodes, clients, structures and named actors
#include <understudy/engine_service.hpp> // only for run_service
#include <understudy/engine_testing.hpp> // only for the simulator
