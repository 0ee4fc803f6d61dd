// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/errors.hpp>
#include <understudy/core/ids.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/engine/raft_core/durability.hpp>
#include <understudy/detail/engine/raft_core/hot_path.hpp>

#include <deque>
#include <string>
#include <utility>
#include <vector>

namespace understudy {

/// Admin requests for a snapshot, from their arrival until the snapshot is stored.
class snapshot_orders {
public:
  void give(ticket id) { given_.push_back(id); }

  /// Returns true if some requests still need a snapshot.
  [[nodiscard]] bool wait() const { return !given_.empty(); }

  /// Records that the replica takes a snapshot, which covers everything applied at the time of the
  /// requests.
  void asked() { asked_.swap(given_); }

  /// Records that the replica has put the snapshot off.
  void put_off() {
    given_.insert(given_.end(), asked_.begin(), asked_.end());
    asked_.clear();
  }

  /// Records a snapshot up to `covers`. The next write stores it.
  void taken(log_index covers, const durability& store) { leave(asked_, covers, store); }

  /// Records that the last snapshot is already up to date.
  void nothing_new(log_index covers, const durability& store) { leave(given_, covers, store); }

  /// Refuses all requests.
  UNDERSTUDY_RARE void refuse(errc why, outbox& out, const std::string& detail = {}) {
    for (auto* all : {&asked_, &given_})
      for (const auto id : std::exchange(*all, {}))
        out.tell(order_done{id, fail(why, detail)});
  }

  /// Replies to the requests whose snapshot is stored, or did not fit on the disk.
  void answer(const durability& store, outbox& out) {
    for (; !in_store_.empty() && store.is_durable(in_store_.front().by); in_store_.pop_front()) {
      const auto& [id, covers, by] = in_store_.front();
      expected<log_index> stored{covers};
      if (store.lacks_snapshot(covers))
        stored = fail(errc::storage_full,
                      "the disk has no space for the snapshot: free space and try again");
      out.tell(order_done{id, std::move(stored)});
    }
  }

private:
  struct order_in_store {
    ticket id;
    log_index covers;
    generation by; ///< the write that stores it
  };

  UNDERSTUDY_RARE void leave(std::vector<ticket>& from, log_index covers, const durability& store) {
    for (const auto id : std::exchange(from, {}))
      in_store_.push_back({id, covers, store.covering()});
  }

  std::vector<ticket> given_;
  std::vector<ticket> asked_;
  std::deque<order_in_store> in_store_;
};

} // namespace understudy
