// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The one include for applications.

#include <understudy/client.hpp>
#include <understudy/containers/cow_map.hpp>
#include <understudy/containers/cow_set.hpp>
#include <understudy/core/random.hpp>
#include <understudy/machine.hpp>
#include <understudy/node.hpp>
#include <understudy/recovery/remains_image.hpp>
#include <understudy/recovery/survivors.hpp>
#include <understudy/remote_client.hpp>
#include <understudy/transport/config_options.hpp>
#include <understudy/transport/tcp_network.hpp>
#include <understudy/version.hpp>
