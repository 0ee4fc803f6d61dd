// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Divides one resource of a port among its callers, without a limit that needs tuning.

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace understudy::web::detail {

/// A caller gets more only while it holds less than is free. So one caller can take half of the
/// resource, and a newcomer finds space beside several such callers. Thread-safe.
class fair_shares {
public:
  using share = std::shared_ptr<void>; ///< its last copy returns the amount

  explicit fair_shares(std::size_t capacity) : capacity_{capacity} {}

  /// Returns null if the caller holds too much.
  [[nodiscard]] share take(const std::string& caller, std::size_t amount = 1) const {
    std::unique_lock lock{all_->mutex};
    const auto own = all_->held.try_emplace(caller).first;
    if (own->second > 0 && own->second + all_->total >= capacity_)
      return nullptr;
    own->second += amount;
    all_->total += amount;
    lock.unlock();
    return {all_.get(), [all = all_, own, amount](void*) {
              const std::lock_guard later{all->mutex};
              all->total -= amount;
              own->second -= amount;
              if (own->second == 0)
                all->held.erase(own);
            }};
  }

private:
  struct holdings {
    std::mutex mutex;
    std::map<std::string, std::size_t> held;
    std::size_t total = 0;
  };

  std::size_t capacity_;
  std::shared_ptr<holdings> all_ = std::make_shared<holdings>();
};

} // namespace understudy::web::detail
