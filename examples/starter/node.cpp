// SPDX-License-Identifier: BSL-1.0
//
// Compiles the node of the shop. That takes longest, so an edit of a cart leaves this file alone.

#include <understudy/named.hpp>
#include <understudy/service.hpp>

#include "shop.hpp"

template class understudy::actors_node<shop>;
