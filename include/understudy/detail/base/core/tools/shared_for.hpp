// SPDX-License-Identifier: BSL-1.0
#pragma once

/// \file
/// Shares one object among all users in a process, for as long as it has a user.

#include <functional>
#include <map>
#include <memory>
#include <mutex>

namespace understudy::detail {

/// Returns the `T` that exists for `key` in this process, or else the result of `make()`.
template <class T, class Key>
[[nodiscard]] std::shared_ptr<T> shared_for(const Key& key,
                                            const std::function<std::shared_ptr<T>()>& make) {
  static std::mutex mutex;
  static std::map<Key, std::weak_ptr<T>> all;
  const std::lock_guard lock{mutex};
  if (auto found = all[key].lock())
    return found;
  std::erase_if(all, [](const auto& one) { return one.second.expired(); });
  auto made = make();
  all[key] = made;
  return made;
}

} // namespace understudy::detail
