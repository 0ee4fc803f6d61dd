// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/shell/shell.hpp>
#include <understudy/storage/snapshot_writer.hpp>

namespace understudy {

/// The actor around a node's snapshot writer. It has a thread of its own if it encodes states or
/// waits for a disk.
class snapshot_writer_actor final : public basic_shell<snapshot_writer_actor, snapshot_writer> {
  using super = basic_shell<snapshot_writer_actor, snapshot_writer>;
  friend typename super::work;

public:
  using super::super;

  [[nodiscard]] const char* name() const override { return "understudy.snapshot_writer_actor"; }
};

} // namespace understudy
