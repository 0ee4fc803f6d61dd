// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Tracks the calls that a leader's request forwarder has passed to its raft core.
///
/// The forwarder proposes writes in batches. The core reports the first index of a batch, and each
/// call then waits for its own index. Indexes only increase within a term, so the calls form a
/// queue with the next outcome at its head. Reads are batched too, and share one confirmation of
/// leadership.
///
/// All attempts are abandoned when the term ends, because another leader may put different entries
/// at their indexes.

#include <understudy/core/outbox.hpp>
#include <understudy/detail/base/core/tools/assert.hpp>

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

namespace understudy {

/// Calls on their way through the log, by ticket. The ticket of a closed call stays queued until
/// its turn, and the owner then ignores it.
class serving {
public:
  /// Adds a write to the next batch. `urgent`: another node waits for its entry.
  void propose(ticket id, std::shared_ptr<const payload> what, bool urgent = false,
               request_number follows = {}) {
    is_urgent_ = is_urgent_ || urgent;
    collected_.push_back(id);
    follows_.push_back(follows);
    payloads_.push_back(std::move(what));
  }

  /// Adds a linearizable read to the next batch.
  void read(ticket id) { reading_.push_back(id); }

  /// Sends the collected batches to the core.
  void flush(outbox& out) {
    if (!collected_.empty()) {
      out.tell(propose_notice{++last_batch_, std::exchange(payloads_, {}),
                              std::exchange(is_urgent_, false), std::exchange(follows_, {})});
      batches_.push_back({last_batch_, std::exchange(collected_, {})});
    }
    if (!reading_.empty()) {
      out.tell(read_request{++last_read_});
      reads_.push_back({last_read_, std::exchange(reading_, {})});
    }
  }

  /// Takes the core's reply to a batch. Calls `refused(ticket, failure)` for each call that is not
  /// in the log.
  template <class Refused> void on(const proposed& m, Refused refused) {
    const auto found = std::find_if(batches_.begin(), batches_.end(),
                                    [&](const auto& b) { return b.name == m.batch; });
    if (found == batches_.end())
      return; // the batch was abandoned
    const auto batch = std::move(found->calls);
    batches_.erase(found);
    UNDERSTUDY_ASSERT(m.count <= batch.size(), "the core proposes no more than the batch");
    UNDERSTUDY_ASSERT(m.count == 0 || in_log_.empty() || in_log_.back().index < m.first,
                      "within a term the log only grows");
    std::size_t skipped = 0;
    for (std::size_t i = 0; i < m.count; ++i)
      if (skipped < m.early.size() && m.early[skipped] == i)
        ++skipped;
      else
        in_log_.push_back({m.first + (i - skipped), batch[i]});
    for (const auto i : m.early)
      refused(batch[i], failure{errc::out_of_order});
    for (std::size_t i = m.count; i < batch.size(); ++i)
      refused(batch[i], m.why);
  }

  /// Takes the outcomes of applied entries. Calls `done(ticket, outcome&)` for each queued call
  /// with an outcome, and `lost(ticket)` for each queued call that was skipped.
  template <class Done, class Lost> void on(applied_outcomes& m, Done done, Lost lost) {
    for (auto& o : m.batch) {
      for (; !in_log_.empty() && in_log_.front().index < o.index; in_log_.pop_front())
        lost(in_log_.front().id);
      if (!in_log_.empty() && in_log_.front().index == o.index) {
        done(in_log_.front().id, o);
        in_log_.pop_front();
      }
    }
  }

  /// Calls `ready(ticket)` for each read that the core has confirmed or refused.
  template <class Ready> void on(const read_ready& m, Ready ready) {
    while (!reads_.empty() && reads_.front().name <= m.ask) {
      const auto calls = std::move(reads_.front().calls);
      reads_.pop_front();
      for (const auto id : calls)
        ready(id);
    }
  }

  /// Abandons all calls when leadership ends. Calls `lost(ticket)` for each, oldest first.
  template <class Lost> void give_up(Lost lost) {
    for (const auto& waiting : std::exchange(in_log_, {}))
      lost(waiting.id);
    for (auto* list : {&batches_, &reads_})
      for (const auto& batch : std::exchange(*list, {}))
        for (const auto id : batch.calls)
          lost(id);
    payloads_.clear();
    follows_.clear();
    for (auto* list : {&collected_, &reading_})
      for (const auto id : std::exchange(*list, {}))
        lost(id);
  }

private:
  using propose_notice = understudy::propose;

  struct batch_of_calls {
    generation name = {};
    std::vector<ticket> calls = {};
  };
  struct waiting_call {
    log_index index = {};
    ticket id = {};
  };

  std::vector<ticket> collected_;
  std::vector<std::shared_ptr<const payload>> payloads_; ///< of `collected_`
  std::vector<request_number> follows_;                  ///< of `collected_`
  std::vector<ticket> reading_;
  std::deque<batch_of_calls> batches_; ///< sent to the core, which has yet to reply
  std::deque<waiting_call> in_log_;    ///< by index
  std::deque<batch_of_calls> reads_;
  generation last_batch_ = {};
  generation last_read_ = {};
  bool is_urgent_ = false; ///< as in `propose`, for `collected_`
};

} // namespace understudy
