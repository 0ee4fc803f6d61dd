// SPDX-License-Identifier: BSL-1.0
// Compiles the kinds once, as tables for the host and for JSON.

#include "order.hpp"
#include "voucher.hpp"

const understudy::kind_tables<orders::bank> orders::kinds{understudy::kind_list<order, voucher>{}};
