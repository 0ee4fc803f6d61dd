// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Lets a `mail::host` control a `serving_actor`.

#include <understudy/api/caf_version.hpp>
#include <understudy/api/public_messages.hpp>
#include <understudy/named/serving_actor.hpp>
#include <understudy/structures/mailboxes/host_driver.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace understudy::structures::detail {

class actor_activation final : public mail::activation {
public:
  actor_activation(caf::actor actor, std::atomic<std::size_t>& count)
      : actor_{std::move(actor)}, serving_{*caf::actor_cast<serving_actor*>(actor_)},
        count_{count} {
    ++count_;
  }
  actor_activation(const actor_activation&) = delete;
  actor_activation& operator=(const actor_activation&) = delete;

  ~actor_activation() override {
    --count_;
    serving_.link->is_discarded = true;
    understudy::detail::kill_urgently(forget_type(actor_));
  }

  void handle(const mail::timed_work& what, std::uint32_t version) override {
    steps_before_ = std::exchange(is_new_, false) ? 0 : serving_.link->steps.load();
    post_from_outside(forget_type(actor_),
                      actor_task{[&to = serving_, what, version] { to.handle(what, version); }});
  }

  [[nodiscard]] bool has_begun() const override { return serving_.link->steps > steps_before_; }
  void stop() override { caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown); }

private:
  caf::actor actor_;
  serving_actor& serving_;
  std::atomic<std::size_t>& count_;
  std::uint64_t steps_before_ = 0;
  bool is_new_ = true;
};

} // namespace understudy::structures::detail
