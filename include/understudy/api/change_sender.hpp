// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Sends the changes of a state machine to an actor, one batch at a time.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/watcher.hpp>
#include <understudy/change.hpp>
#include <understudy/core/errors.hpp>

#include <memory>
#include <utility>
#include <vector>

namespace understudy {

/// The message of `caller::subscribe_to_changes`.
template <state_machine M> struct change_batch {
  std::vector<change<M>> changes = {}; ///< in log order; empty only in the last message
  log_index next = {};                 ///< the index at which a new subscription continues
  failure ended = {};                  ///< set in the last message: see docs/developing/watching.md
};

namespace detail {

/// Sends each batch as a request, and fetches the next batch after the reply. It is not a handle of
/// the node.
template <state_machine M> class change_sender final : public caf::event_based_actor {
public:
  change_sender(caf::actor_config& config, std::shared_ptr<watch_cursor> from, caf::actor to)
      : caf::event_based_actor(config), cursor_{std::move(from)}, to_{std::move(to)} {}

  caf::behavior make_behavior() override {
    if (!to_)
      return {};
    watch_actor(*this, forget_type(to_), [this](caf::actor_id) { quit(); });
    fetch();
    return {[this](change_batch<M>& batch) { pass_on(batch); }};
  }

  void on_exit() override {
    cursor_ = nullptr;
    to_ = nullptr;
  }

  [[nodiscard]] const char* name() const override { return "understudy.change_sender"; }

private:
  void fetch() {
    const auto arrived = [self = forget_type(ctrl())](typename watcher<M>::batch got) {
      post_from_outside(self, got ? change_batch<M>{.changes = std::move(*got)}
                                  : change_batch<M>{.ended = std::move(got.error())});
    };
    read_changes<M>(*cursor_, watcher<M>::wait_default, arrived);
  }

  void pass_on(change_batch<M>& batch) {
    batch.next = cursor_->position();
    const auto code = batch.ended.code;
    if (!batch.changes.empty()) {
      ask(this, to_, caf::infinite, std::move(batch))
          .then([this] { fetch(); }, [this](caf::error& why) { quit(std::move(why)); });
    } else if (code == errc::none || watch_cursor::is_passing(code)) {
      fetch();
    } else {
      post_from_outside(forget_type(to_), std::move(batch));
      quit();
    }
  }

  std::shared_ptr<watch_cursor> cursor_;
  caf::actor to_;
};

} // namespace detail

} // namespace understudy
