// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/actors/shell/shell.hpp>
#include <understudy/storage/store_reader.hpp>

namespace understudy {

/// The actor around a node's store reader. It has a thread of its own, because it waits for the
/// disk.
class store_reader_actor final : public basic_shell<store_reader_actor, store_reader> {
  using super = basic_shell<store_reader_actor, store_reader>;
  friend typename super::work;

public:
  using super::super;

  [[nodiscard]] const char* name() const override { return "understudy.store_reader_actor"; }
};

} // namespace understudy
