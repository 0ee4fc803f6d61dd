// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Limits the messages that an actor handles in one run. The CAF after 1.1 has such a limit only
/// for a whole actor system, whose options belong to the application.

#include <understudy/api/caf_version.hpp>

#if UNDERSTUDY_CAF_EVENTS

#include <caf/detail/default_mailbox.hpp>
#include <caf/detail/mailbox_factory.hpp>

#include <cstddef>

namespace understudy::detail {

/// A mailbox that appears empty after its ration of messages. Senders still see a running actor
/// then, so the actor must schedule itself again.
class rationed_mailbox final : public caf::detail::default_mailbox {
public:
  /// Makes the actor of `config` use a `rationed_mailbox`.
  [[nodiscard]] static caf::actor_config& install(caf::actor_config& config) {
    static struct : caf::detail::mailbox_factory {
      caf::abstract_mailbox* make(caf::local_actor*) override { return new rationed_mailbox; }
    } factory;
    config.mbox_factory = &factory;
    return config;
  }

  void begin_run(std::size_t ration) {
    left_ = ration;
    interrupted_ = false;
  }

  /// Returns true if the run has ended because of its ration.
  [[nodiscard]] bool interrupted() const { return interrupted_; }

  caf::mailbox_element_ptr pop_front() override {
    if (left_ == 0)
      return nullptr;
    --left_;
    return default_mailbox::pop_front();
  }

  bool try_block() override {
    interrupted_ = left_ == 0;
    return interrupted_ || default_mailbox::try_block();
  }

private:
  std::size_t left_ = 1;
  bool interrupted_ = false;
};

} // namespace understudy::detail

#endif
