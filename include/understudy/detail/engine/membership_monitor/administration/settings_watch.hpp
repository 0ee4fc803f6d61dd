// SPDX-License-Identifier: BSL-1.0
#pragma once

#include <understudy/core/configuration.hpp>
#include <understudy/core/notices.hpp>
#include <understudy/core/outbox.hpp>
#include <understudy/options/monitor_options.hpp>
#include <understudy/roster/settings.hpp>

#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace understudy {

/// Emits an event if the node's configured settings differ from the cluster's, which take
/// precedence. It compares them again whenever the cluster's settings change.
class settings_watch {
public:
  explicit settings_watch(std::shared_ptr<const monitor_inputs> options)
      : options_{std::move(options)} {}

  /// Compares the node's settings with those of `committed`, whose content must not be null.
  void see(const placed_configuration& committed, outbox& out) {
    const auto& rules = committed.content->rules;
    if (seen_ == rules)
      return;
    seen_ = rules;
    auto own = options_->rules;
    // Only the numbers of voters have flags. Another setting counts if the program has chosen it.
    settings::for_each_row([&](int, const char*, auto field, auto...) {
      if (own.*field == options_->default_rules.*field)
        own.*field = rules.*field;
    });
    own.max_voters = options_->rules.max_voters;
    own.min_voters = (options_->compares_min_voters ? options_->rules : rules).min_voters;
    if (auto text = difference(own, rules); !text.empty())
      out.tell(node_event{.what = node_event::kind::settings_differ,
                          .who = options_->self.id,
                          .index = committed.index,
                          .code = errc::settings_differ,
                          .detail = std::move(text)});
  }

private:
  std::shared_ptr<const monitor_inputs> options_;
  std::optional<settings> seen_ = {};
};

} // namespace understudy
