// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// The one include for applications.

#include <understudy/client.hpp>
#include <understudy/core/cow_map.hpp>
#include <understudy/core/cow_set.hpp>
#include <understudy/core/entry_map.hpp>
#include <understudy/core/random.hpp>
#include <understudy/machine.hpp>
#include <understudy/node.hpp>
#include <understudy/options/config_options.hpp>
#include <understudy/options/tcp_network.hpp>
#include <understudy/remote_client.hpp>
#include <understudy/storage/remains_image.hpp>
#include <understudy/storage/survivors.hpp>
#include <understudy/version.hpp>
#include <understudy/wire/json_form.hpp>
