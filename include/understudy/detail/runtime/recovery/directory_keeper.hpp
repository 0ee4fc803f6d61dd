// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Prepares a node's directory for the next id, and frees the log of the previous id.

#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/detail/runtime/recovery/head_start.hpp>
#include <understudy/detail/runtime/recovery/sum_file.hpp>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace understudy::detail {

/// A component that writes the notes of recovery/head_start.hpp and the `sum_file`. It waits for
/// the disk.
class directory_keeper {
public:
  using peer_messages = type_list<>;
  using notices = type_list<entered_cluster, node_event, state_judged>;

  /// `directory` is empty if the node has another store. `old_log` is the path of a log that did
  /// not fit on the disk twice, if there is one.
  directory_keeper(member_id self, std::string directory, std::string old_log,
                   std::shared_ptr<sum_file> sums = nullptr)
      : self_{self}, directory_{std::move(directory)}, old_log_{std::move(old_log)},
        sums_{std::move(sums)} {}

  /// The cluster has committed the admission, so it has all committed entries of the old log.
  void on(entered_cluster& m, instant, outbox&) {
    if (!old_log_.empty())
      drop_log(std::exchange(old_log_, {}), *m.roster.content);
  }

  /// If the note cannot be stored, the members report the next id as diverged too.
  void on(node_event& e, instant, outbox&) {
    if (e.what == node_event::kind::diverged && !directory_.empty())
      static_cast<void>(store_note(directory_, diverged_note, self_));
  }

  void on(state_judged& m, instant, outbox&) {
    unstored_ = m.record;
    store_verdict();
  }

  void wake(instant now, outbox& out) {
    store_verdict();
    if (!sums_)
      return;
    sums_->store();
    out.wake(now + std::chrono::seconds{1});
  }

  void settle(instant, outbox&) {}

private:
  /// After a failure, the next call tries again.
  void store_verdict() {
    if (unstored_ && !directory_.empty()
        && store_note(directory_, verdict_note, stored_verdict{self_, *unstored_}))
      unstored_.reset();
  }

  member_id self_;
  std::string directory_;
  std::string old_log_;
  std::shared_ptr<sum_file> sums_;
  std::optional<verdict_record> unstored_;
};

} // namespace understudy::detail
