// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lists all factors of the flow control, each with the load that chose it. A new rule has to
/// replace an old one: docs/internals/flow.md.

#include <understudy/core/time.hpp>

#include <cstddef>

namespace understudy::detail {

template <class T> [[nodiscard]] constexpr T scaled(T amount, double by) {
  return static_cast<T>(static_cast<double>(amount) * by);
}
[[nodiscard]] constexpr interval scaled(interval time, double by) {
  return interval{scaled(time.count(), by)};
}

namespace factors {

using std::chrono::milliseconds;

// Windows. Load: items that cost from 20 us to 200 ms, and round trips up to 200 ms.
inline constexpr std::size_t first_items = 64;        ///< an `apply` of 10 ms fits a deadline
inline constexpr std::size_t first_bytes = 256 << 10; ///< a slow link keeps its heartbeats
inline constexpr double growth_max = 4;               ///< in a round; values of 500 kB at 80 ms
inline constexpr double cost_min = 1. / 32;           ///< of the aim, if more load cost no time
inline constexpr double round_margin = 1.5;           ///< the next round of a growing window
inline constexpr double deeper_cut = 0.75;            ///< ends a backlog within `late_max` rounds
inline constexpr int late_max = 4;                    ///< rounds until a slow disk sets the base
inline constexpr int stall_backlogs = 4;              ///< an older or longer round predicts nothing
inline constexpr int overdue_backlogs = 8;            ///< a costly `apply` after a cheap one
inline constexpr double stuck_share = 0.25;           ///< of a round, as after lost messages
static_assert(1 < round_margin && round_margin < growth_max && stall_backlogs < overdue_backlogs);

// The spread. Load: syncs of 10 to 310 ms by chance, alone and beside a real bottleneck.
inline constexpr double noise = 0.125;      ///< loads or times that differ by less are equal
inline constexpr double clear_cut = 2. / 3; ///< must shorten a round that load has caused
inline constexpr int pause_rounds = 2;      ///< a round that is longer than so many is a pause
inline constexpr int spread_margin = 2;     ///< two rounds rarely show the whole spread
inline constexpr std::size_t spread_rounds = 12;
inline constexpr int spread_fading = 16;                  ///< rounds
inline constexpr interval spread_max = milliseconds{600}; ///< batches look like chance too
static_assert(clear_cut < deeper_cut && deeper_cut < 1 - noise && late_max < spread_rounds);

// Commands. Load: ten times the capacity of a disk, a link or an `apply`, at each role.
inline constexpr double leader_backlog = 0.25;   ///< of an attempt; the rest is for way and line
inline constexpr double entry_backlog = 1. / 3;  ///< of `core.suspect_after`, for each follower
inline constexpr double sender_backlog = 0.75;   ///< its next commands already wait at the leader
inline constexpr double reserve = 0.25;          ///< of a queue, a limit or a peer's attempt
inline constexpr double vital_excess = 0.5;      ///< beyond the limits, for peers, hosts and leases
inline constexpr std::size_t minor_part = 8;     ///< of a line or window; a bystander has less
inline constexpr std::size_t small_bytes = 1024; ///< small writes beside uploads of their route
inline constexpr int margin_max = 8;             ///< rounds; they vary most after a long wait
inline constexpr interval burst_memory = milliseconds{1'000}; ///< outlasts a stalled round
static_assert(leader_backlog < entry_backlog && entry_backlog < sender_backlog
              && leader_backlog + sender_backlog <= 1);

// Attempts, in timeouts. Load: a burst at a client or a listener, and a message lost in it.
inline constexpr unsigned doublings_max = 3;
inline constexpr int attempts_max = 16;
inline constexpr int miss_attempts = 4;  ///< until the repetitions of a missed attempt are back
inline constexpr int slowest_margin = 4; ///< multiple of the slowest recent reply
inline constexpr int slowest_memory = 8; ///< multiple of its own time for which that reply counts
inline constexpr interval byte_time{1'000}; ///< a link of 1 MB a second
static_assert(1 << doublings_max <= attempts_max / 2 && slowest_margin >= growth_max);

// Successors. Load: all voters stop in a burst, and the listeners have slower disks.
inline constexpr int rest_rounds = 2;     ///< leave a successor two thirds of the capacity
inline constexpr int successor_lags = 20; ///< seconds of pulled entries delay its replies

// Queries and named actors. Load: 600 callers of 20 to 400 ms each, beside quick lookups.
inline constexpr interval query_slice = milliseconds{10};
inline constexpr interval query_turn_max = milliseconds{500}; ///< renewals after a stall
inline constexpr interval pace_span = milliseconds{1'000};    ///< holds several uneven syncs
inline constexpr double last_chance = 0.875; ///< of a timeout or patience; the reply needs the rest
inline constexpr std::size_t first_requests = 16;
inline constexpr double name_backlog = 0.25; ///< of a request's timeout
inline constexpr interval name_backlog_min = milliseconds{50};
inline constexpr interval name_backlog_max = milliseconds{500};
static_assert(query_slice < query_turn_max && name_backlog * round_margin < last_chance);

// Callers who leave. Load: 1,000 callers who wait for 2 s, and a stall under 300 who wait for 3 s.
inline constexpr interval sweep_pause = milliseconds{100};
inline constexpr interval patience_min = milliseconds{980};      ///< a timeout of 1 s, less the way
inline constexpr interval patience_memory = milliseconds{5'000}; ///< rules F6 and F7 bound it
inline constexpr int replies_per_hang_up = 4; ///< fewer hang-ups are those of single callers
inline constexpr int hang_ups_min = 8;
static_assert(sweep_pause < patience_min && patience_min < patience_memory
              && name_backlog_max < scaled(patience_min, last_chance));

} // namespace factors
} // namespace understudy::detail
