// SPDX-License-Identifier: BSL-1.0
#pragma once

// Declares what each file of the service provides to `main`. So service.cpp needs no other header
// of theirs, and an edit of a kind or a route leaves it alone.

#include <understudy/actors.hpp>
#include <understudy/routes.hpp>
#include <understudy/structures/counters.hpp>

#include <functional>
#include <optional>

namespace orders {

namespace structures = understudy::structures;
using namespace std::chrono_literals;
using counters = structures::counters<>;

struct payment {
  std::string card;
  std::int64_t cents;
  std::string key; ///< the bank charges once for it
};

/// Charges a card. Returns false for a declined card, and nothing without a reply.
using bank = std::function<std::optional<bool>(const payment&)>;

// bank.cpp
bank bank_at(std::string url);

// kinds.cpp
extern const understudy::kind_tables<bank> kinds;

// routes.cpp
std::vector<std::string> offers();
void add_routes(const understudy::web::router& to, const structures::named_client& names,
                const understudy::async_calls<counters>& stock);

} // namespace orders
