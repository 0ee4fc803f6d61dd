// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/notices.hpp>
#include <understudy/detail/cluster/storage/log_writer.hpp>
#include <understudy/detail/runtime/actors/shell/shell.hpp>
#include <understudy/storage/any_store.hpp>

namespace understudy {

/// The actor around a node's log writer. It has a thread of its own, because it waits for the disk.
///
/// It closes the store when the node stops. When the node crashes it destroys the store without
/// closing it, which leaves the files as a killed process would. It retires the store when the node
/// leaves the cluster, is evicted or is refused, so that the next start there gets a new id.
class log_writer_actor final : public basic_shell<log_writer<any_store>> {
public:
  using basic_shell::basic_shell;

  /// The notices that this actor takes in addition to those of the log writer.
  struct farewells {
    using notices = type_list<sent_away, leave_ended>;
  };

  caf::behavior make_behavior() override {
    return handlers_for<shell_handle<node_disowned>>(
        [this](const node_disowned&) { retire(storage::retirement::refused); });
  }

  [[nodiscard]] const char* name() const override { return "understudy.log_writer_actor"; }

private:
  bool overhear(sibling_message& notice) override {
    const auto* ended = notice.as<leave_ended>();
    const bool away = notice.is<sent_away>();
    if (away || (ended && ended->how == leave_outcome::left))
      retire(storage::retirement::departed);
    return away || ended;
  }

  void closing() override { closing_ = true; }

  /// Closes the store. A failure loses nothing that was confirmed, and the next start detects it.
  void ending() override {
    if (closing_ && !frozen())
      static_cast<void>(store().close());
  }

  /// Retires the store. If that fails, the next start learns again that it is not a member.
  void retire(storage::retirement why) {
    if (!frozen())
      static_cast<void>(store().retire(why));
  }

  any_store& store() { return part<log_writer<any_store>>().store(); }

  bool closing_ = false;
};

} // namespace understudy
